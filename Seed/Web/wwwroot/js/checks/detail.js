import { isOpen } from '../alerts/model.js';
import { renderTargetAlerts } from '../alerts/target-alerts.js';
import { createBars, getDayBars, getHalfHourBars } from '../charts/bars.js';
import { createRangePicker, getRange, setRange } from '../charts/range.js';
import { ApiError, get, getErrorMessage, post } from '../lib/api.js';
import { formatComparison } from '../lib/catalog.js';
import { isEnabled, listEntries, toggleEnabled } from '../lib/config.js';
import { renderCopyable } from '../lib/copy.js';
import { quoteIfNeeded } from '../lib/quoting.js';
import { find, h, setText } from '../lib/dom.js';
import { confirmDelete, renderSource } from '../lib/editor.js';
import { openDialog } from '../lib/form.js';
import { formatAvailability, formatUnobserved, getFormatter, pluralize } from '../lib/format.js';
import { createList } from '../lib/list.js';
import { showErrorToast } from '../lib/notices.js';
import { poll } from '../lib/poll.js';
import { renderStatus } from '../lib/states.js';
import { MINUTE, SECOND, formatDate, formatDateTime, formatDuration, now } from '../lib/time.js';
import { getPageUrl } from '../lib/url.js';
import { currentUser } from '../lib/user.js';
import { getFieldLabel, getType } from './catalog.js';
import { createResponseCharts } from './charts.js';
import { openCheckEditor } from './editor.js';
import { RESULTS, STATUSES, createIdleCheck, getActiveLocations, getCertificateExpiry, getResponseTime, getStatus } from './model.js';
import { EMPTY_TIMELINE, loadTimelines } from './timelines.js';

/** @typedef {import('./model.js').Check} Check */
/** @typedef {import('./timelines.js').Timeline} Timeline */
/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */

const POLL_INTERVAL_MS = 2 * SECOND;
const HISTORY_POLL_INTERVAL_MS = 10 * SECOND;
const CONFIG_POLL_INTERVAL_MS = MINUTE;
const HISTORY_DAYS = 90;
const OUTAGE_DAYS = 30;

const formatSeconds = getFormatter('s');

/**
 * Replaces the children only if they have changed, to preserve focus and text selection.
 * @param {Element} parent
 * @param {(Node | false | null | undefined)[]} children
 */
function replaceIfChanged(parent, children) {
  const nodes = children.filter(child => child instanceof Node);
  if (nodes.length !== parent.childNodes.length || nodes.some((node, index) => !node.isEqualNode(parent.childNodes[index]))) {
    parent.replaceChildren(...nodes);
  }
}

/** @param {import('./model.js').Location} location */
function renderLocation({ node, says, reason, warning, ms, recent_probes: probes, recent_failures: failures }) {
  const share = failures > 0 ? `${failures} of the last ${pluralize(probes, 'probe')} failed` : null;
  return h('tr', {},
    h('td', {}, h('a', { class: 'name', href: getPageUrl('node', { name: node }, null) }, node)),
    h('td', { class: 'wrap' }, renderStatus(RESULTS[says]),
      [...new Set([reason, warning, share])].filter(Boolean).map(text => h('span', { class: 'sub' }, text))),
    h('td', { class: 'num' }, formatSeconds(ms.all === null ? null : ms.all / 1000)));
}

/** @param {Timeline} timeline */
function describeDowntime({ outage_count: count, downtime_s: seconds, unobserved }) {
  const downtime = count > 0 ? `${formatDuration(seconds * SECOND)} down, ${pluralize(count, 'outage')}` : 'No outages';
  return [downtime, formatUnobserved(unobserved)].filter(Boolean).join(', ');
}

/**
 * @param {Check} check
 * @param {Timeline} day
 * @param {Timeline} month
 */
function renderStats(check, day, month) {
  const stat = (/** @type {string} */ title, /** @type {string} */ value, /** @type {string} */ note) =>
    h('div', {}, h('h2', {}, title), h('strong', {}, value), h('div', { class: 'row quiet' }, note));
  const expiry = getCertificateExpiry(check);
  return [
    stat('Uptime, 24 hours', formatAvailability(day.availability), describeDowntime(day)),
    stat('Uptime, 30 days', formatAvailability(month.availability), describeDowntime(month)),
    check.push
      ? stat('Last push', check.push.last ? formatDateTime(check.push.last) : 'None yet', `Deadline ${formatDateTime(check.push.deadline)}`)
      : stat('Response time', formatSeconds(getResponseTime(check)), 'Median across locations'),
    check.push?.duration_s ? stat('Duration', formatSeconds(check.push.duration_s), 'Of the last run') : null,
    expiry !== null
      && stat('Certificate expires in', expiry < now() ? 'Expired' : formatDuration(expiry - now()), formatDate(expiry)),
  ];
}

/** @param {Check} check */
function describe(check) {
  const count = getActiveLocations(check).length;
  return [
    check.title && check.name,
    check.group,
    `${getType(check.kind)?.description ?? ''} ${check.target}`,
    check.tls_insecure && 'TLS not verified',
    check.interval_s && `every ${formatDuration(check.interval_s * SECOND)}`,
    count > 1 && `down when ${Math.min(count, check.quorum ?? count)} of ${count} locations fail`,
  ].filter(Boolean).join(' · ');
}

/**
 * @param {ConfigEntry} entry
 * @param {string} kind
 */
function renderConfiguration(entry, kind) {
  const format = (/** @type {any} */ value) => Array.isArray(value) ? value.join(', ')
    : typeof value === 'object' && value !== null ? Object.entries(value).map(pair => pair.join(' = ')).join('\n') : String(value);
  return [
    h('header', {}, h('h2', {}, 'Settings'), h('span', { class: 'end' }, renderSource(entry))),
    h('dl', { class: 'body facts' }, Object.entries(entry.body).filter(([key]) => key !== 'enabled' && key !== 'push')
      .flatMap(([key, value]) => [h('dt', {}, getFieldLabel(kind, key)),
        h('dd', {}, key === 'json' ? [value ?? []].flat().map(formatComparison).join('\n') : format(value))])),
  ];
}

/** @param {ConfigEntry} entry */
async function confirmDeleteCheck(entry) {
  const [{ PAGES, parseGroups }, { scoped }] = await Promise.all([import('../status/model.js'), currentUser]);
  const titles = (scoped ? [] : await listEntries(PAGES))
    .filter(page => parseGroups(page.body).flatMap(group => group.components)
      .some(({ type, target }) => type === 'check' && target === entry.name))
    .map(page => page.body.title ?? page.name);
  const usage = titles.length === 0 ? ''
    : ` It is used by the status ${titles.length === 1 ? 'page' : 'pages'} ${titles.join(', ')}, which will show No data for this check.`;
  return confirmDelete('checks', 'check', entry, `The check will be stopped and its alerts will be resolved.${usage}`);
}

/**
 * Uses the address of this page, because a seed without a configured address only knows its local one.
 * @param {string} url
 * @param {string} [pin] Applies unless this page was loaded from another port, such as that of a proxy.
 */
function renderPushUrl(url, pin) {
  const pageUrl = new URL(`api/push/${url.split('/').at(-1)}`, location.href);
  const pinOptions = pin && pageUrl.protocol === 'https:' && pageUrl.port === new URL(url).port ? `-k --pinnedpubkey ${pin} ` : '';
  return [
    h('header', {}, h('h2', {}, 'Push URL')),
    h('div', { class: 'body stack tight' },
      renderCopyable(`curl -fsS --retry 3 ${pinOptions}${quoteIfNeeded(pageUrl.href)}`),
      h('p', { class: 'quiet' }, 'Call this secret URL after each run. You can append /start, /fail or the exit code.')),
  ];
}

/** @param {string} name */
function confirmReplaceUrl(name) {
  return openDialog({
    title: `Replace the URL of ${name}?`,
    content: [h('p', {}, 'The current URL will stop working, so the job must be updated.')],
    submitLabel: 'Replace URL',
    submit: async () => void await post(`checks/${encodeURIComponent(name)}/push-url`),
  });
}

/** @param {string} name */
function runTest(name) {
  const result = h('div', { role: 'status' }, 'Running the check from each location…');
  post(`checks/${encodeURIComponent(name)}/test`).then(
    locations => result.replaceChildren(h('table', {}, h('tbody', {}, locations.map(renderLocation)))),
    error => result.replaceChildren(h('p', { class: 'notice crit' }, getErrorMessage(error))));
  return openDialog({ title: `Test ${name}`, content: [result] });
}

/** @param {string} name */
export function showCheck(name) {
  /** @type {Check | null | undefined} Null if the check is not running, and undefined until it is loaded. */
  let running;
  /** @type {ConfigEntry | null | undefined} */
  let entry;
  let day = EMPTY_TIMELINE;
  let month = EMPTY_TIMELINE;
  let quarter = EMPTY_TIMELINE;
  /** @type {import('../alerts/model.js').Alert[]} */
  let alerts = [];
  /** @type {string | undefined} */
  let pushUrl;
  const charts = createResponseCharts(name);
  const [hours, days] = ['Last 24 hours', `Last ${HISTORY_DAYS} days`].map(createBars);
  const updateLocations = createList(find('#locations tbody'), location => location.node, renderLocation);
  const updateOutages = createList(find('#outages tbody'), outage => String(outage.from), renderOutage);

  /** @param {Timeline['outages'][number] & { isOngoing: boolean }} outage */
  function renderOutage({ from, to, reason, isOngoing }) {
    const margin = Math.max(MINUTE, (to - from) / 2);
    return h('tr', {},
      h('td', {}, h('button', { class: 'name', title: 'Show in the charts', onclick: () => setRange(from - margin, to + margin) },
        formatDateTime(from))),
      h('td', {}, isOngoing ? renderStatus({ label: 'Ongoing', tone: 'down' }) : formatDuration(to - from)),
      h('td', { class: 'wrap' }, reason));
  }

  /**
   * @param {string} label
   * @param {string} permission
   * @param {() => Promise<unknown>} action
   */
  function renderButton(label, permission, action) {
    const onclick = () => action().catch(showErrorToast).then(reloadEntry).then(reloadCheck);
    return h('button', { class: 'btn', 'data-needs': permission, onclick }, label);
  }

  /** Uses the config entry because the seed keeps running a check briefly after it is paused. */
  function isPaused() {
    return entry != null && !isEnabled(entry);
  }

  function renderButtons() {
    const getEntry = () => /** @type {ConfigEntry} */ (entry);
    const remove = async () => await confirmDeleteCheck(getEntry()) && location.assign('checks');
    const copy = async () => {
      const added = await openCheckEditor(undefined, getEntry());
      return added && location.assign(getPageUrl('checks', { name: added.name }, null));
    };
    const openMaintenance = async () => (await import('../alerts/maintenance.js'))
      .openMaintenanceDialog(name, Date.parse(running?.maintenance_until ?? '') > now(), 'check');
    const showChanges = async () => {
      const { from, to, isLive } = getRange();
      const { openCheckChangesDialog } = await import('../changes/dialog.js');
      return isLive ? openCheckChangesDialog(name, null) : openCheckChangesDialog(name, to, to - from);
    };
    const isRunning = Boolean(running) && !isPaused();
    return [
      isRunning && renderButton('What changed', 'read', showChanges),
      isRunning && (running?.kind === 'push'
        ? renderButton('Replace URL', 'configure', () => confirmReplaceUrl(name))
        : renderButton('Test', 'configure', () => runTest(name))),
      entry && renderButton('Duplicate', 'configure', copy),
      isRunning && renderButton('Start maintenance', 'operate', openMaintenance),
      ...entry?.source === 'store' ? [
        renderButton(isEnabled(entry) ? 'Pause' : 'Resume', 'configure', () => toggleEnabled('checks', getEntry())),
        renderButton('Edit', 'configure', () => openCheckEditor(getEntry())),
        renderButton('Delete', 'configure', remove),
      ] : [],
    ];
  }

  /** @param {Check} check */
  function renderProblems({ state, state_start: since, reason, maintenance_until: maintenanceUntil }) {
    return [
      alerts.length > 0 && state !== 'paused' && renderTargetAlerts(alerts),
      alerts.length === 0 && state !== 'up' && reason !== '' && h('p', { class: `notice ${state === 'down' ? 'crit' : 'info'}` },
        since && h('b', {}, `Since ${formatDateTime(since)}`), reason),
      maintenanceUntil && Date.parse(maintenanceUntil) > now()
        ? h('p', { class: 'notice maint' }, `In maintenance until ${formatDateTime(maintenanceUntil)}`) : null,
    ];
  }

  function render() {
    const check = entry && (running === null || isPaused()) ? createIdleCheck(entry, isEnabled(entry)) : running;
    find('#content').hidden = !check;
    if (!check) {
      setText(find('#description'), running === null && entry === null ? 'This check does not exist. It may have been deleted.' : '');
      return;
    }
    const status = STATUSES[getStatus(check)];
    replaceIfChanged(find('#status'), [h('span', { class: `badge status ${status.tone}` }, status.label)]);
    setText(find('h1'), check.title ?? name);
    setText(find('#description'), describe(check));
    setText(find('#notes'), check.description ?? '');
    if (check.push_url !== pushUrl) {
      pushUrl = check.push_url;
      find('#push').replaceChildren(...pushUrl ? renderPushUrl(pushUrl, check.push_public_key_pin) : []);
      find('#push').hidden = !pushUrl;
    }
    find('#toolbar').hidden = find('#charts').hidden = check.kind === 'push';
    replaceIfChanged(find('#buttons'), renderButtons());
    replaceIfChanged(find('#problems'), renderProblems(check));
    find('#problems').hidden = !find('#problems').hasChildNodes();
    replaceIfChanged(find('.stats'), renderStats(check, day, month));
    hours.update(getHalfHourBars(), day.periods, day.availability, day.unobserved);
    days.update(getDayBars(HISTORY_DAYS), quarter.periods, quarter.availability, quarter.unobserved);
    updateLocations([...getActiveLocations(check), ...check.places.filter(location => location.says === 'not-done')]);
    find('#locations').hidden = check.places.length === 0;
    const { outages, periods } = month;
    updateOutages(outages.map(outage => ({ ...outage, isOngoing: check.state === 'down' && outage.to === periods.at(-1)?.to })).reverse());
    find('#outages table').hidden = outages.length === 0;
    find('#outages .empty').hidden = outages.length > 0;
    replaceIfChanged(find('#configuration'), entry ? renderConfiguration(entry, check.kind) : []);
    find('#configuration').hidden = !entry;
  }

  setText(find('h1'), name);
  find('#availability').append(hours.element, days.element);
  find('#toolbar').append(createRangePicker());
  find('#charts').append(...charts.elements);

  const reloadEntry = poll(CONFIG_POLL_INTERVAL_MS, async () => {
    entry = (await listEntries('checks')).find(candidate => candidate.name === name) ?? null;
    render();
  });
  const reloadHistory = poll(HISTORY_POLL_INTERVAL_MS, async signal => {
    if (running === undefined) {
      return;
    }
    const [timelines, response] = await Promise.all([
      Promise.all([1, OUTAGE_DAYS, HISTORY_DAYS].map(count => loadTimelines([name], `${count}d`, signal))),
      get('alerts', { node: `service:${name}` }, signal),
    ]);
    [day, month, quarter] = timelines.map(loaded => loaded.get(name) ?? EMPTY_TIMELINE);
    alerts = response.alerts.filter(isOpen);
    render();
    await charts.load(running ? getActiveLocations(running).filter(location => location.says !== 'nothing') : [], quarter.periods, signal);
  }, { followUrl: true });
  const reloadCheck = poll(POLL_INTERVAL_MS, async signal => {
    const previous = running;
    running = await get(`checks/${encodeURIComponent(name)}`, {}, signal).catch(error => {
      if (error instanceof ApiError && error.status === 404) {
        return null;
      }
      throw error;
    });
    if (running && isPaused()) {
      // Another user may have resumed the check.
      await reloadEntry();
    }
    render();
    if (previous === undefined || previous?.since !== running?.since) {
      reloadHistory();
    }
  });
}
