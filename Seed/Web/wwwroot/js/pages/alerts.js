import { acknowledge, openAcknowledgeDialog, openIncidentDialog, sendCommand } from '../alerts/commands.js';
import { compareAlerts, getAlertKey, getCategory, groupAlerts, isCheckAlert } from '../alerts/model.js';
import { initMuted } from '../alerts/muted.js';
import { initSchedules } from '../alerts/schedules.js';
import { openSilenceDialog } from '../alerts/silences.js';
import { AlertTable } from '../alerts/table.js';
import { get } from '../lib/api.js';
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

/** @typedef {import('../alerts/model.js').Alert} Alert */

const HISTORY_POLL_INTERVAL_MS = 30_000;
const DEFAULT_HISTORY_RANGE = '7d';

/** The maximum number of alerts that /api/v1/alerts/history returns. */
const MAX_HISTORY_ALERTS = 1000;

/** @type {{ alerts: Alert[] | null, silences: import('../alerts/model.js').Silence[], frame: number }} */
const live = { alerts: null, silences: [], frame: 0 };
/** @type {Alert[] | null} */
let pastAlerts = null;

const table = new AlertTable(find('#alerts table'), renderBulkBar, alert => COMMANDS.silence.run([alert]).catch(showErrorToast));
const lockOrder = createOrderLock(find('#alerts tbody'), getAlertKey);
const getActive = () => (live.alerts ?? []).filter(alert => alert.state !== 'resolved');
const reloadMuted = initMuted(find('#silences'),
  id => openSilenceDialog({ active: getActive(), silence: live.silences.find(silence => silence.id === id) }));
const getMutedIds = () => [...live.silences, ...getActive().filter(alert => alert.acknowledged)].map(({ id }) => id).join();
const getHistoryKey = () => getParam('id') ? '365d' : getParam('state') === 'resolved' ? getParam('range', DEFAULT_HISTORY_RANGE) : '';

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
  silence: { appliesTo: selected => selected.length > 0, run: selected => openSilenceDialog({ active: getActive(), selected }) },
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
  const firing = alerts.filter(alert => getCategory(alert) === 'firing');
  const unacknowledged = firing.filter(alert => !alert.acknowledged).length;
  const silenced = alerts.filter(alert => getCategory(alert) === 'silenced').length;
  setText(find('h1'), firing.length
    ? `${pluralize(firing.length, 'alert')} firing${unacknowledged < firing.length ? `, ${unacknowledged} unacknowledged` : ''}`
    : silenced ? `${pluralize(silenced, 'alert')} muted` : 'No active alerts');
}

/**
 * Returns the alerts that match the alert ID or group ID in a notification link.
 * @param {Alert[]} current
 * @param {string} id
 */
function findLinked(current, id) {
  const currentIds = new Set(current.map(alert => alert.id));
  return [...current, ...(pastAlerts ?? []).filter(alert => !currentIds.has(alert.id))]
    .filter(alert => alert.id === id || alert.incident === id);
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
    alert.severity, ...Object.entries(alert.labels).map(label => label.join('=')));
  const filtered = live.alerts.filter(matchesFilter);
  const linked = id ? findLinked(live.alerts, id) : [];
  const isHistory = category === 'resolved' && linked.length === 0;
  const visible = linked.length ? linked
    : (isHistory ? (pastAlerts ?? []).filter(matchesFilter) : filtered).filter(alert => getCategory(alert) === category);

  renderHeading(live.alerts);
  findAll('[data-category]').forEach(element =>
    setText(element, String(filtered.filter(alert => getCategory(alert) === element.dataset.category).length)));
  table.update(groupAlerts(lockOrder(visible.toSorted(compareAlerts)), getParam('group', 'auto')));
  find('#linked').hidden = !id || (linked.length === 0 && !pastAlerts);
  setText(find('#linked span'), linked.length === 0 ? `${id} was not found. It may have been resolved long ago.`
    : linked.every(alert => alert.resolved) ? `${id} is resolved.` : `Showing only ${id}.`);
  find('#controls').hidden = linked.length > 0;
  find('[name=range]').hidden = !isHistory;
  find('.bulk').hidden = !visible.some(alert => alert.id && !alert.resolved);
  find('#alerts table').hidden = visible.length === 0;
  find('#alerts .empty').hidden = visible.length > 0;
  setText(find('#alerts .empty'),
    isHistory && !pastAlerts ? 'Loading…' : filter.trim() ? 'No alerts match the filter.'
      : `No ${category === 'silenced' ? 'muted' : category} alerts`);
  find('#alerts footer').hidden = !isHistory || pastAlerts?.length !== MAX_HISTORY_ALERTS;
  setText(find('#alerts footer'), `Only the latest ${pluralize(MAX_HISTORY_ALERTS, 'alert')} of this time range were loaded.`);
  if (linked.length === 1 && !linked[0].resolved && table.getSelection().length === 0) {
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
  } else if (event.key === 'w') {
    findAll('#alerts tr:focus-within [data-changes]')[0]?.click();
  } else if (event.key.toLowerCase() === 'l') {
    const row = ['tr:focus-within', 'tr:has(:checked)'].find(selector => findAll(`#alerts ${selector}`).length > 0) ?? 'tr';
    findAll(`#alerts ${row} [data-logs]`).find(link => link.checkVisibility())?.click();
  } else if (event.key === 'x') {
    findAll('#alerts tr:focus-within input').find(input => input.checkVisibility())?.click();
  } else if (event.key === 'a' && COMMANDS.acknowledge.appliesTo(selected) && find('.bulk').checkVisibility()) {
    acknowledge(selected.filter(alert => !alert.acknowledged)).catch(showErrorToast);
  } else if (event.key === 's' && selected.length > 0 && find('.bulk').checkVisibility()) {
    event.preventDefault();
    COMMANDS.silence.run(selected);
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
find('#new-silence').addEventListener('click', () => openSilenceDialog({ active: getActive() }));
findAll('[data-command]').forEach(button => button.addEventListener('click',
  () => COMMANDS[button.dataset.command ?? ''].run(table.getSelection()).catch(showErrorToast)));

subscribe(isFirst => `alerts ${isFirst ? 0 : live.frame}`, ({ alerts, silences, troubles, error, frame }) => {
  showPageNotice('alerts', error ?? null);
  if (troubles) {
    showPageNotice('troubles', troubles.join('; ') || null, 'warn');
  }
  const previousIds = getMutedIds();
  Object.assign(live, { alerts: alerts ?? live.alerts, silences: silences ?? live.silences, frame: error ? 0 : frame });
  if (getMutedIds() !== previousIds) {
    reloadMuted();
  }
  if (alerts || silences) {
    render();
  }
});

let historyKey = getHistoryKey();
const reloadHistory = poll(HISTORY_POLL_INTERVAL_MS, async signal => {
  if (historyKey) {
    pastAlerts = await get('alerts/history', { since: historyKey, id: /^a\d+$/.test(getParam('id')) ? getParam('id') : null }, signal);
    render();
  }
});
onUrlChange(() => {
  if (historyKey !== getHistoryKey()) {
    historyKey = getHistoryKey();
    pastAlerts = null;
    reloadHistory();
  }
  render();
});

const user = await currentUser;
find('[data-command=incident]').hidden = !user.public_page || user.scoped;
find('#new-silence').hidden = user.scoped;
if (!user.scoped) {
  initSchedules(find('#schedules'));
}
