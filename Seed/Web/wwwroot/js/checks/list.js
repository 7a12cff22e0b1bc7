import { describeBar, getHalfHourBars } from '../charts/bars.js';
import { get } from '../lib/api.js';
import { isEnabled, listEntries } from '../lib/config.js';
import { find, findAll, h, setText } from '../lib/dom.js';
import { NO_DATA, formatAvailability, formatUnobserved, getFormatter, pluralize } from '../lib/format.js';
import { createList, createOrderLock } from '../lib/list.js';
import { showErrorToast, showPageNotice } from '../lib/notices.js';
import { poll } from '../lib/poll.js';
import { renderStatus } from '../lib/states.js';
import { DAY, MINUTE, SECOND, now } from '../lib/time.js';
import { bindParam, getPageUrl, getParam, onUrlChange } from '../lib/url.js';
import { currentUser } from '../lib/user.js';
import { getLabelTerm, replaceTerm, splitTerms } from '../nodes/filter.js';
import { getType } from './catalog.js';
import { openCheckEditor } from './editor.js';
import {
  STATUSES, compareChecks, createIdleCheck, findCheckFilterError, getActiveLocations, getCertificateExpiry, getResponseTime, getStatus,
  parseCheckFilter,
} from './model.js';
import { SELECTION_VERBS, changeChecks } from './selection.js';
import { loadTimelines } from './timelines.js';

/** @typedef {import('./model.js').Check} Check */
/** @typedef {import('./timelines.js').Timeline} Timeline */

const POLL_INTERVAL_MS = 2 * SECOND;
const CONFIG_POLL_INTERVAL_MS = 30 * SECOND;

/** A timeline is also reloaded when the state of its check changes. */
const MAX_TIMELINE_AGE_MS = 5 * MINUTE;

/** @type {Record<string, (check: Check) => boolean>} */
const VIEWS = {
  all: () => true,
  failing: check => ['down', 'degraded'].includes(getStatus(check)),
  paused: check => check.state === 'paused',
};

/** @param {Check[]} checks */
function summarize(checks) {
  const count = (/** @type {string} */ status) => checks.filter(check => getStatus(check) === status).length;
  const down = count('down');
  const degraded = count('degraded');
  const up = count('up');
  const inMaintenance = count('expected-off');
  const active = checks.length - count('paused') - inMaintenance;
  if (down > 0 || degraded > 0) {
    return down === 0 ? `${pluralize(degraded, 'check')} degraded`
      : `${pluralize(down, 'check')} down${degraded ? `, ${degraded} degraded` : ''}`;
  }
  if (active === 0) {
    return inMaintenance > 0 ? `${pluralize(inMaintenance, 'check')} in maintenance` : 'No active checks';
  }
  if (inMaintenance > 0 && up === active) {
    return `${pluralize(up, 'check')} up, ${inMaintenance} in maintenance`;
  }
  return count('joining') === active ? 'Waiting for the first results'
    : up < active ? `${up} of ${pluralize(active, 'check')} up` : active === 1 ? '1 check up' : `All ${pluralize(active, 'check')} up`;
}

/** @param {Check} check */
function renderCertificate(check) {
  const expiry = getCertificateExpiry(check);
  const label = expiry === null ? NO_DATA : expiry < now() ? 'Expired' : `${Math.floor((expiry - now()) / DAY)} d`;
  return expiry !== null && (expiry < now() || (check.kind !== 'version' && check.places.some(location => location.warning)))
    ? renderStatus({ label, tone: expiry < now() ? 'crit' : 'warn' }) : label;
}

/**
 * @param {Check} check
 * @param {import('../charts/periods.js').Period[] | undefined} periods
 */
function renderBars(check, periods) {
  const bars = getHalfHourBars().map(bar => describeBar(bar, periods ?? []));
  const label = `Uptime in the last 24 hours: ${formatAvailability(check.availability['24h'], check.unobserved['24h'])}`;
  return h('div', { class: 'bars', role: 'img', 'aria-label': label }, bars.map(({ tone, text }) => h('i', { class: tone, title: text })));
}

/**
 * Renders a button that filters the list by a group or label.
 * @param {string} key
 * @param {string} value
 * @param {...import('../lib/dom.js').Child} content
 */
function renderFilterButton(key, value, ...content) {
  const onclick = () => {
    const input = /** @type {HTMLInputElement} */ (find('[name=filter]'));
    const term = getLabelTerm(key, value);
    input.value = replaceTerm(input.value, getLabelTerm(key, ''), splitTerms(input.value).includes(term) ? '' : term);
    input.dispatchEvent(new Event('input', { bubbles: true }));
  };
  return h('button', { type: 'button', class: 'badge', onclick }, content);
}

/**
 * Omits the labels that an import adds to every check, to leave room for user-defined labels.
 * @param {Check} check
 */
function getListedLabels({ labels }) {
  return Object.entries(labels).filter(([key]) => !('imported-from' in labels && /^(imported-from$|notify-)/.test(key)));
}

/** @param {Check[]} checks */
function summarizeGroups(checks) {
  /** @type {Map<string, { name: string, count: number, down: number }>} */
  const groups = new Map();
  for (const { group: name, state } of checks) {
    if (name) {
      const { count = 0, down = 0 } = groups.get(name) ?? {};
      groups.set(name, { name, count: count + 1, down: down + Number(state === 'down') });
    }
  }
  return [...groups.values()].sort((first, second) => first.name.localeCompare(second.name));
}

export function showCheckList() {
  /** @type {Set<string>} The selected checks. A change never applies to a check that the filter hides. */
  const selected = new Set();
  /** @type {Check[]} */
  let visible = [];
  const getSelectedNames = () => visible.map(check => check.name).filter(name => selected.has(name));
  const selectAll = /** @type {HTMLInputElement} */ (find('#select-all'));
  const updateGroups = createList(find('#groups'), group => group.name,
    (/** @type {{ name: string, count: number, down: number }} */ { name, count, down }) => renderFilterButton('group', name,
      `${name} `, down > 0 ? renderStatus({ label: `${down} of ${count} down`, tone: 'down' }) : `(${count})`));
  /** @type {Check[] | undefined} */
  let running;
  /** @type {import('../lib/config.js').ConfigEntry[]} */
  let entries = [];
  let isScoped = false;
  /** @type {Map<string, { since: string | null, loadedAt: number, day?: Timeline, month?: Timeline }>} */
  const timelines = new Map();
  const body = find('#checks tbody');
  const lockOrder = createOrderLock(body, (/** @type {Check} */ check) => check.name);
  const updateRows = createList(body, row => row.check.name, renderRow);

  /** @param {{ check: Check, isSelected: boolean, timelineVersion: number | undefined }} row */
  function renderRow({ check, isSelected }) {
    const onchange = () => {
      selected[isSelected ? 'delete' : 'add'](check.name);
      render();
    };
    const status = getStatus(check);
    const locations = getActiveLocations(check);
    const passing = locations.filter(location => location.says === 'good').length;
    const details = status === 'down' || status === 'unknown' ? check.reason
      : locations.find(location => location.warning)?.warning ?? `${check.target}${check.tls_insecure ? ' · TLS not verified' : ''}`;
    return h('tr', { class: status === 'down' && 'down', 'data-name': check.name },
      h('td', { class: 'select', 'data-needs': 'configure' },
        h('input', { type: 'checkbox', checked: isSelected, 'aria-label': `Select ${check.name}`, onchange })),
      h('td', { class: 'check' },
        h('a', { class: 'name', href: getPageUrl('checks', { name: check.name }, null) }, check.title ?? check.name),
        h('span', { class: 'sub', title: check.target }, details),
        h('div', { class: 'p2' },
          check.group && renderFilterButton('group', check.group, check.group),
          getListedLabels(check).map(([key, value]) => renderFilterButton(key, value, `${key}=${value}`)))),
      h('td', { title: check.reason }, renderStatus(STATUSES[status])),
      h('td', { class: 'quiet p3' }, getType(check.kind)?.description),
      h('td', {}, renderBars(check, timelines.get(check.name)?.day?.periods)),
      h('td', { class: 'num p2' }, formatAvailability(check.availability['30d']),
        h('span', { class: 'sub' }, formatUnobserved(check.unobserved['30d']))),
      h('td', { class: 'num p2' }, getFormatter('s')(getResponseTime(check))),
      h('td', { class: 'num p3' }, locations.length ? `${passing}/${locations.length}` : NO_DATA),
      h('td', { class: 'num p2' }, renderCertificate(check)));
  }

  function getChecks() {
    const names = new Set(running?.map(check => check.name));
    const paused = entries.filter(entry => !names.has(entry.name) && !isEnabled(entry));
    return [...running ?? [], ...paused.map(entry => {
      const { day, month } = timelines.get(entry.name) ?? {};
      return {
        ...createIdleCheck(entry, false),
        availability: { '24h': day?.availability, '30d': month?.availability },
        unobserved: { '24h': day?.unobserved, '30d': month?.unobserved },
      };
    })];
  }

  function render() {
    if (!running) {
      return;
    }
    const checks = getChecks();
    const filtered = checks.filter(parseCheckFilter(getParam('filter')));
    visible = lockOrder(filtered.filter(VIEWS[getParam('state')] ?? VIEWS.all).sort(compareChecks));
    updateRows(visible.map(check =>
      ({ check, isSelected: selected.has(check.name), timelineVersion: timelines.get(check.name)?.loadedAt })));
    updateGroups(summarizeGroups(checks));
    find('#groups').hidden = !find('#groups').hasChildNodes();
    const selectedCount = getSelectedNames().length;
    selectAll.checked = selectedCount > 0 && selectedCount === visible.length;
    find('#selection').hidden = selectedCount === 0;
    setText(find('#selection b'), `${selectedCount} selected`);
    setText(find('h1'), checks.length ? summarize(checks) : isScoped ? 'No checks in your scope' : 'No checks yet');
    findAll('[data-view]').forEach(element => setText(element, String(filtered.filter(VIEWS[element.dataset.view ?? '']).length)));
    find('#checks table').hidden = find('#checks footer').hidden = visible.length === 0;
    find('#checks .empty').hidden = visible.length > 0;
    const filterError = filtered.length === 0 && findCheckFilterError(getParam('filter'), checks);
    const noMatchText = filterError ? `Invalid filter: ${filterError}.` : 'No checks match the filter.';
    setText(find('#checks .empty'),
      checks.length ? noMatchText : 'Add a check to probe a website, port, certificate or DNS record from your nodes.');
  }

  /**
   * Reloads stale timelines for the rendered rows only.
   * @param {AbortSignal} signal
   */
  async function refreshTimelines(signal) {
    const rendered = new Set(findAll('tr', body).map(row => row.dataset.name));
    const stale = getChecks().filter(({ name, since }) => {
      const timeline = timelines.get(name);
      return rendered.has(name) && (!timeline || timeline.since !== since || now() - timeline.loadedAt > MAX_TIMELINE_AGE_MS);
    });
    if (stale.length > 0) {
      const days = await loadTimelines(stale.map(({ name }) => name), '24h', signal);

      // The check list does not include paused checks, so their uptime comes from their timelines.
      const months = await loadTimelines(stale.filter(VIEWS.paused).map(({ name }) => name), '30d', signal);
      stale.forEach(({ name, since }) => timelines.set(name, { since, loadedAt: now(), day: days.get(name), month: months.get(name) }));
      render();
    }
  }

  bindParam('filter');
  bindParam('state', 'all');
  onUrlChange(render);
  poll(POLL_INTERVAL_MS, async signal => {
    const { services, problem } = await get('checks', {}, signal);
    isScoped = (await currentUser).scoped;
    running = services;
    showPageNotice('checks-file', problem && `The checks file is invalid, so the last valid version is being used: ${problem}`, 'warn');
    render();
    await refreshTimelines(signal);
  });
  const reloadEntries = poll(CONFIG_POLL_INTERVAL_MS, async () => {
    entries = await listEntries('checks');
    render();
  });
  selectAll.addEventListener('change', () => {
    visible.forEach(check => selected[selectAll.checked ? 'add' : 'delete'](check.name));
    render();
  });
  find('#selection').append(...SELECTION_VERBS.map(verb => h('button', {
    class: 'btn sm',
    onclick: () => changeChecks(verb, getSelectedNames()).then(isDone => isDone && selected.clear()).then(reloadEntries),
  }, verb)));
  find('#add').addEventListener('click', () => openCheckEditor().then(
    entry => entry && location.assign(getPageUrl('checks', { name: entry.name }, null)), showErrorToast));
}
