import { STATUSES } from '../checks/model.js';
import { EventLog, loadNodeEvents, summarizeOutages } from '../events/log.js';
import { find, h, isReservedKey, renderMessage, setText } from '../lib/dom.js';
import { pluralize } from '../lib/format.js';
import { createList, createTextFilter } from '../lib/list.js';
import { subscribe } from '../lib/live.js';
import { showErrorToast } from '../lib/notices.js';
import { poll } from '../lib/poll.js';
import { initShell } from '../lib/shell.js';
import { SEVERITIES, STATES, renderStatus } from '../lib/states.js';
import { DAY, HOUR, formatDateTime, localizeTimestamps, now } from '../lib/time.js';
import { bindParam, getPageUrl, getParam, getPinnedTime, onUrlChange, setParams } from '../lib/url.js';

/** @typedef {import('../events/log.js').LogEvent} LogEvent */

const POLL_INTERVAL_MS = 2000;
const NODE_EVENTS_POLL_INTERVAL_MS = 5000;
const DEFAULT_RANGE = '24h';
const RANGES = new Map([['1h', HOUR], ['24h', DAY], ['7d', 7 * DAY], ['30d', 30 * DAY]]);

/** @type {Record<string, string>} */
const KIND_LABELS = {
  mark: 'Mark', reboot: 'Reboot', package: 'Package', unit: 'Unit', container: 'Container', job: 'Job', 'job-failure': 'Job failure',
};

const getSelection = () => getParam('show') === 'all' || getParam('filter') ? 'all' : 'summary';
const getRangeMs = () => RANGES.get(getParam('range', DEFAULT_RANGE)) ?? DAY;
const getViewKey = () => `${getRangeMs()} ${getPinnedTime()}`;
const updateRows = createList(find('tbody'), event => JSON.stringify(event), renderEvent);

let log = new EventLog();
let viewKey = getViewKey();
let selection = getSelection();

/** @type {LogEvent[]} */
let summary = [];
let isSummaryOutdated = true;

/** @type {Awaited<ReturnType<typeof loadNodeEvents>>} */
let nodeEvents = { events: [], isTruncated: false };

/** @param {LogEvent} event */
function getStatus({ to, reason, service, alert, isCorrection }) {
  if (isCorrection) {
    return { label: 'Corrected', tone: STATES[to].tone };
  }
  if (alert) {
    return SEVERITIES[to] ?? { label: 'Resolved', tone: 'ok' };
  }
  if (service && to === 'left') {
    return reason === 'check paused' ? STATUSES.paused : { label: 'Removed', tone: 'off' };
  }
  return service && to === 'joining' ? STATUSES.joining : STATES[to] ?? { label: to, tone: 'off' };
}

/** @param {LogEvent} event */
function renderEvent(event) {
  const { time, node, to, service, isFleet, kind } = event;
  const reason = kind ? event.reason : localizeTimestamps(event.reason, true);
  const href = service ? getPageUrl('checks', { name: node }, null) : getPageUrl('node', { name: node }, Date.parse(time));
  const renderReason = () => kind ? reason : renderMessage(reason);
  return h('tr', {},
    h('td', { class: 'fit quiet' }, h('time', { datetime: time }, formatDateTime(time, true))),
    h('td', { class: 'wrap' }, (to || kind) && !isFleet ? h('a', { class: 'name', href }, node) : node,
      h('span', { class: 'sub only-narrow' }, renderReason())),
    h('td', { class: 'fit' }, to ? renderStatus(getStatus(event)) : h('span', { class: 'badge' }, kind ? KIND_LABELS[kind] : 'Operator')),
    h('td', { class: 'wrap p2' }, renderReason()));
}

function render() {
  const events = log.getEvents();
  const changes = events.filter(event => event.to && !event.alert && !event.isCorrection);
  const alertCount = new Set(events.map(event => event.alert).filter(Boolean)).size;
  const otherCount = nodeEvents.events.length + events.filter(event => !event.to || event.isCorrection).length;
  const matches = createTextFilter(getParam('filter'));
  const visible = [...getParam('show') === 'all' ? events : summary, ...nodeEvents.events]
    .filter(event => matches(event.node, event.kind ?? event.to, getStatus(event).label, event.reason))
    .sort((first, second) => second.time.localeCompare(first.time));
  const oldest = changes.at(-1);
  updateRows(visible);
  const outages = summarizeOutages([...events.filter(event => !event.alert), ...summary.filter(event => event.isOutage)]);
  setText(find('h1'), outages + (log.hasOlder && oldest ? ` since ${formatDateTime(oldest.time)}` : ' in this time range'));
  setText(find('#summary'), `${log.hasOlder ? 'Showing the latest ' : ''}${pluralize(changes.length, 'state change')}`
    + (alertCount > 0 ? `, ${pluralize(alertCount, 'alert')}` : '')
    + (otherCount > 0 ? `, ${pluralize(otherCount, 'other event')}` : '')
    + (getParam('show') === 'all' ? '' : `, summarized in ${pluralize(summary.length + nodeEvents.events.length, 'row')}`)
    + (nodeEvents.isTruncated ? '. Older jobs, package changes, starts or stops are not shown' : '')
    + (log.hasOmittedCorrections ? '. Older corrections are not shown' : '')
    + (log.hasOmittedOperations ? '. Older renames or removals are not shown' : '')
    + (log.hasOmittedAlerts ? '. Further alerts are not shown or searched; use the Alerts page.' : ''));
  setText(find('.empty'),
    events.length + nodeEvents.events.length > 0 ? 'No events match. Select "All events" to include intermediate states.'
      : 'No events in this time range. State changes, alerts and actions appear here.');
  find('table').hidden = visible.length === 0;
  find('.empty').hidden = visible.length > 0;
  find('#older').hidden = !log.hasOlder;
}

initShell('events', { pinnable: true });
bindParam('range', DEFAULT_RANGE);
bindParam('filter');
bindParam('show', 'summary');
subscribe(() => 'time', () => {});
addEventListener('clockjump', () => log = new EventLog());
const reload = poll(POLL_INTERVAL_MS, async signal => {
  const end = getPinnedTime() ?? now();
  if (!(log.isLoaded && getPinnedTime()) && await log.loadNewer(end - getRangeMs(), end, signal)) {
    isSummaryOutdated = true;
  }
  if (isSummaryOutdated) {
    summary = await log.loadSummary(signal);
    isSummaryOutdated = false;
    render();
  }
});
const reloadNodeEvents = poll(NODE_EVENTS_POLL_INTERVAL_MS, async signal => {
  const end = getPinnedTime() ?? now();
  nodeEvents = await loadNodeEvents(end - getRangeMs(), end, getSelection(), signal);
  if (log.isLoaded) {
    render();
  }
});
find('#older button').addEventListener('click', () => log.loadOlder().then(() => {
  isSummaryOutdated = true;
  return reload();
}, showErrorToast));
addEventListener('keydown', event => {
  if (event.key === 'e' && !isReservedKey(event)) {
    setParams({ show: getParam('show') === 'all' ? null : 'all' });
  }
});
onUrlChange(() => {
  if (getViewKey() !== viewKey || getSelection() !== selection) {
    selection = getSelection();
    reloadNodeEvents();
  }
  if (getViewKey() !== viewKey) {
    viewKey = getViewKey();
    log = new EventLog();
    reload();
  } else if (log.isLoaded) {
    render();
  }
});
