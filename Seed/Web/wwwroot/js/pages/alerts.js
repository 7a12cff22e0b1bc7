import { acknowledge, openAcknowledgeDialog, openIncidentDialog, sendCommand } from '../alerts/commands.js';
import {
  compareAlerts, countAlerts, countUnmuted, getAlertKey, getCategory, groupAlerts, isCheckAlert, withoutSymptoms,
} from '../alerts/model.js';
import { initMuted } from '../alerts/muted.js';
import { initSchedules } from '../alerts/schedules.js';
import { openMuteDialog } from '../alerts/mute-dialog.js';
import { AlertTable } from '../alerts/table.js';
import { get, send, withQuery } from '../lib/api.js';
import { find, findAll, isReservedKey, setText } from '../lib/dom.js';
import { pluralize } from '../lib/format.js';
import { createOrderLock, createTextFilter } from '../lib/list.js';
import { subscribe } from '../lib/live.js';
import { showErrorToast, showPageNotice } from '../lib/notices.js';
import { poll } from '../lib/poll.js';
import { initShell } from '../lib/shell.js';
import { bindParam, getParam, onUrlChange, setParams } from '../lib/url.js';
import { currentUser } from '../lib/user.js';
import { showReceiverNotice } from '../receivers/notice.js';

/** @type {Record<string, string>} */
const EMPTY_TEXTS = {
  firing: 'No firing alerts. An alert appears here when one of the alert rules fires.',
  pending: 'No pending alerts. An alert is pending until its condition has lasted long enough to fire.',
  silenced: 'No muted alerts. Select Mute on a firing alert to stop its notifications for a while.',
  resolved: 'No resolved alerts. An alert moves here when its condition ends.',
};

/** @typedef {import('../alerts/model.js').Alert} Alert */
/** @typedef {import('../alerts/model.js').OmittedAlerts} OmittedAlerts */

const HISTORY_POLL_INTERVAL_MS = 30_000;
const SEARCH_POLL_INTERVAL_MS = 3000;
const SEARCH_DEBOUNCE_MS = 300;
const DEFAULT_HISTORY_RANGE = '7d';

/** @type {{ alerts: Alert[] | null, omitted: OmittedAlerts[], mutes: import('../alerts/model.js').Mute[], frame: number }} */
const live = { alerts: null, omitted: [], mutes: [], frame: 0 };
/** @type {Alert[] | null} */
let pastAlerts = null;
/** The filter with which the seed selected the past alerts. */
let pastFilter = '';
let omittedHistoryCount = 0;
/**
 * The matches found by the seed while the live list is truncated.
 * @type {{ filter: string, alerts: Alert[], omitted: OmittedAlerts[] } | null}
 */
let search = null;

const table = new AlertTable(find('#alerts table'), renderBulkBar, alert => COMMANDS.mute.run([alert]).catch(showErrorToast));
let preselectedId = '';

const lockOrder = createOrderLock(find('#alerts tbody'), getAlertKey);
const getActive = () => (live.alerts ?? []).filter(alert => alert.state !== 'resolved');
const getPreview = () => ({ active: getActive(), isTruncated: live.omitted.some(group => group.state !== 'resolved') });
const reloadMuted = initMuted(find('#muted'),
  id => openMuteDialog({ ...getPreview(), mute: live.mutes.find(mute => mute.id === id) }));
const getMutedIds = () => [...live.mutes, ...getActive().filter(alert => alert.acknowledged)].map(({ id }) => id).join();
const getFilter = () => getParam('id') || getParam('filter').trim();
const getHistoryKey = () => getParam('id') || (getParam('state') === 'resolved' ? getParam('range', DEFAULT_HISTORY_RANGE) : '');

/** @type {Record<string, { appliesTo: (selected: Alert[]) => boolean, run: (selected: Alert[]) => Promise<unknown> }>} */
const COMMANDS = {
  acknowledge: {
    appliesTo: selected => selected.some(alert => !alert.acknowledged),
    run: selected => openAcknowledgeDialog(selected.filter(alert => !alert.acknowledged)),
  },
  unacknowledge: {
    appliesTo: selected => selected.some(alert => alert.acknowledged),
    run: selected => sendCommand(selected.filter(alert => alert.acknowledged), 'unacknowledge'),
  },
  mute: { appliesTo: selected => selected.length > 0, run: selected => openMuteDialog({ ...getPreview(), selected }) },
  incident: { appliesTo: selected => selected.length > 0, run: ([alert]) => openIncidentDialog(alert) },
  actions: {
    appliesTo: ([alert, other]) => alert && !other && (isCheckAlert(alert) ? alert.machine_id !== null : alert.node_id !== 'seed'),
    run: async ([{ id, text, node_id: nodeId, machine_id: machineId, attributes: { unit, container } }]) =>
      (await import('../actions/dialog.js')).openActionsDialog(
        { node: machineId ?? nodeId, title: text, target: unit ?? (container ? `container:${container}` : ''), alert: id }),
  },
};

function renderBulkBar() {
  const selected = table.getSelection();
  setText(find('.bulk output'), `${selected.length} selected`);
  for (const button of findAll('[data-command]')) {
    button.toggleAttribute('disabled', !COMMANDS[button.dataset.command ?? ''].appliesTo(selected));
  }
}

/** @param {Alert[]} alerts */
function renderHeading(alerts) {
  if (countAlerts(alerts, live.omitted, 'firing') === 0) {
    const muted = countAlerts(alerts, live.omitted, 'silenced');
    setText(find('h1'), muted ? `${pluralize(muted, 'alert')} muted` : 'No active alerts');
    return;
  }

  const { firing, info, withoutData, acknowledged } = countUnmuted(alerts, live.omitted);
  const others = Object.entries({ info, 'without data': withoutData, acknowledged })
    .filter(([, count]) => count > 0)
    .map(([label, count]) => `${count.toLocaleString('en')} ${label}`);
  setText(find('h1'), [`${pluralize(firing, 'alert')} firing`, ...others].join(', '));
}

/**
 * The firing list also has the info alerts, the acknowledged ones and those without data, which no count of firing alerts includes.
 * @param {Alert[]} alerts
 * @param {OmittedAlerts[]} omitted
 * @param {string | undefined} category
 */
function formatCount(alerts, omitted, category) {
  const total = countAlerts(alerts, omitted, category);
  const count = category === 'firing' ? countUnmuted(alerts, omitted).firing : total;
  return count.toLocaleString('en') + (total > count ? ` +${(total - count).toLocaleString('en')} other` : '');
}

/**
 * Returns the alerts of a notification link. Only the seed knows all groups of an alert, but the live list has the newer state.
 * @param {Alert[]} current
 * @param {string} id An alert ID, a group ID, or several IDs separated by commas.
 */
function findLinked(current, id) {
  const found = new Map((pastAlerts ?? []).map(alert => [alert.id, alert]));
  for (const alert of current) {
    if (found.has(alert.id) || alert.id === id || alert.incident === id) {
      found.set(alert.id, alert);
    }
  }
  return [...found.values()];
}

/**
 * @param {Alert[]} linked
 * @param {string} id
 */
function describeLink(linked, id) {
  const isList = id.includes(',');
  if (linked.length === 0) {
    return `${isList ? 'These alerts were' : `${id} was`} not found. ${isList ? 'They' : 'It'} may have been resolved long ago.`;
  }
  if (linked.every(alert => alert.resolved)) {
    return isList ? 'These alerts are resolved.' : `${id} is resolved.`;
  }
  return `Showing only ${id}.`;
}

function render() {
  if (!live.alerts) {
    return;
  }
  const id = getParam('id');
  const filter = getParam('filter');
  const category = getParam('state', 'firing');
  const matches = createTextFilter(filter);
  const matchesFilter = (/** @type {Alert} */ alert) => matches(alert.id, alert.incident, alert.node, alert.rule, alert.text,
    alert.resolved ? alert.fired_text ?? '' : '',
    alert.severity, alert.state, ...[alert.labels, alert.attributes].flatMap(Object.entries).map(label => label.join('=')));
  const isSearching = live.omitted.length > 0 && getFilter() !== '' && search?.filter !== getFilter();
  const { alerts, omitted } = search?.filter === getFilter() ? search : { alerts: live.alerts, omitted: isSearching ? [] : live.omitted };
  const filtered = withoutSymptoms(alerts.filter(matchesFilter));
  const linked = id ? findLinked(alerts, id) : [];
  const isHistory = category === 'resolved' && linked.length === 0;
  const history = pastFilter === getFilter() ? pastAlerts ?? [] : (pastAlerts ?? []).filter(matchesFilter);
  const visible = linked.length ? linked
    : (isHistory ? withoutSymptoms(history) : filtered).filter(alert => getCategory(alert) === category);

  renderHeading(withoutSymptoms(live.alerts));
  findAll('[data-category]').forEach(element =>
    setText(element, isSearching ? '…' : formatCount(filtered, omitted, element.dataset.category)));
  table.update(groupAlerts(lockOrder(visible.toSorted(compareAlerts)), getParam('group', 'auto')));
  find('#linked').hidden = !id || (linked.length === 0 && !pastAlerts);
  setText(find('#linked span'), describeLink(linked, id));
  find('#controls').hidden = linked.length > 0;
  find('[name=range]').hidden = !isHistory;
  setText(find('#alerts caption'), isHistory ? 'Alerts, most recently resolved first' : 'Alerts, most severe first');
  find('#severity-heading').ariaSort = isHistory ? null : 'descending';
  find('.bulk').hidden = !visible.some(alert => alert.id && !alert.resolved);
  find('#alerts table').hidden = visible.length === 0;
  find('#alerts .empty').hidden = visible.length > 0;
  const isLoading = isHistory ? !pastAlerts : isSearching;
  const emptyText = filter.trim() ? 'No alerts match the filter.' : EMPTY_TEXTS[category];
  setText(find('#alerts .empty'), isLoading ? 'Loading…' : emptyText);
  const omittedCount = isHistory ? omittedHistoryCount : countAlerts([], omitted, category);
  find('#omitted').hidden = omittedCount === 0 || linked.length === 1;
  setText(find('#omitted'), `${pluralize(omittedCount, 'more alert')} not shown. Use the filter to search all alerts.`);

  // A phone has no buttons in the rows. Alerts that join the group later are not selected, because the user may not notice them.
  if (linked.length > 0 && preselectedId !== id && (pastAlerts || linked[0].id === id)) {
    preselectedId = id;
    table.select(linked, true);
  }
}

/** @param {KeyboardEvent} event */
function handleShortcut(event) {
  if (isReservedKey(event)) {
    return;
  }
  const selected = table.getSelection();
  if (event.key === 'j' || event.key === 'k') {
    table.moveFocus(event.key === 'j' ? 1 : -1);
  } else if (event.key === 'W') {
    findAll('#alerts tr:focus-within [data-changes]')[0]?.click();
  } else if (event.key === 'L') {
    const row = ['tr:focus-within', 'tr:has(:checked)'].find(selector => findAll(`#alerts ${selector}`).length > 0) ?? 'tr';
    findAll(`#alerts ${row} [data-logs]`).find(link => link.checkVisibility())?.click();
  } else if (event.key === 'a' && COMMANDS.acknowledge.appliesTo(selected) && find('.bulk').checkVisibility()) {
    acknowledge(selected.filter(alert => !alert.acknowledged)).catch(showErrorToast);
  } else if (event.key === 'm' && selected.length > 0 && find('.bulk').checkVisibility()) {
    event.preventDefault();
    COMMANDS.mute.run(selected);
  }
}

// This page only shows live data, so clear any pinned time carried over from another page.
setParams({ at: null });
initShell('alerts');
showReceiverNotice();
bindParam('state', 'firing');
bindParam('filter');
bindParam('group', 'auto');
bindParam('range', DEFAULT_HISTORY_RANGE);
addEventListener('keydown', handleShortcut);
find('#new-mute').addEventListener('click', () => openMuteDialog(getPreview()));
findAll('[data-command]').forEach(button => button.addEventListener('click',
  () => COMMANDS[button.dataset.command ?? ''].run(table.getSelection()).catch(showErrorToast)));

const reloadSearch = poll(SEARCH_POLL_INTERVAL_MS, async signal => {
  const filter = getFilter();
  if (filter && live.omitted.length > 0) {
    const { alerts, omitted_groups: omitted } = await get('alerts', { filter }, signal);
    search = { filter, alerts, omitted };
    render();
  } else if (search) {
    search = null;
    render();
  }
});

subscribe(isFirst => `alerts ${isFirst ? 0 : live.frame}`, message => {
  const { alerts, omitted_groups: omitted = [], silences: mutes, troubles, error, frame } = message;
  showPageNotice('alerts', error ?? null);
  if (troubles) {
    showPageNotice('troubles', troubles.join('; ') || null, 'warn');
  }
  if (alerts) {
    const wasComplete = live.omitted.length === 0;
    live.omitted = omitted;
    if (wasComplete && omitted.length > 0) {
      reloadSearch();
    }
  }
  const previousIds = getMutedIds();
  Object.assign(live, { alerts: alerts ?? live.alerts, mutes: mutes ?? live.mutes, frame: error ? 0 : frame });
  if (getMutedIds() !== previousIds) {
    reloadMuted();
  }
  if (alerts || mutes) {
    render();
  }
});

let historyKey = getHistoryKey();
const reloadHistory = poll(HISTORY_POLL_INTERVAL_MS, async signal => {
  if (historyKey) {
    const id = getParam('id');
    const filter = getFilter();
    const query = id ? { id } : { since: historyKey, filter, state: 'resolved' };
    const { json, headers } = await send('GET', withQuery('alerts/history', query), { signal });
    pastAlerts = json;
    pastFilter = filter;
    omittedHistoryCount = Number(headers.get('X-Omitted-Count'));
    render();
  }
});
let previousFilter = getFilter();
let searchTimer = 0;
onUrlChange(() => {
  if (previousFilter !== getFilter()) {
    previousFilter = getFilter();
    clearTimeout(searchTimer);
    searchTimer = window.setTimeout(() => {
      reloadSearch();
      reloadHistory();
    }, SEARCH_DEBOUNCE_MS);
  }
  if (historyKey !== getHistoryKey()) {
    historyKey = getHistoryKey();
    pastAlerts = null;
    reloadHistory();
  }
  render();
});

const user = await currentUser;
find('[data-command=incident]').hidden = !user.public_page || user.scoped;
find('#new-mute').hidden = user.scoped;
if (!user.scoped) {
  initSchedules(find('#schedules'));
}
