// Alert table cells shared by the alerts, node and check pages.
import { renderDiskUsageButton } from '../disk/button.js';
import { findAll, h, renderMessage, setText } from '../lib/dom.js';
import { liveEvents } from '../lib/live.js';
import { showErrorToast } from '../lib/notices.js';
import { SEVERITIES } from '../lib/states.js';
import { formatDateTime, formatDuration, now } from '../lib/time.js';
import { getPageUrl } from '../lib/url.js';
import { currentUser } from '../lib/user.js';
import { renderLogsLink } from '../logs/alert-link.js';
import { getStartTime, getSummary, isCheckAlert } from './model.js';

/** @typedef {import('./model.js').Alert} Alert */

/** This rule is built into the seed and has no config entry. */
const RECEIVER_FAILURE_RULE = 'receiver-broken';

/** @type {Record<string, string>} */
const DELIVERY_TONES = { retrying: 'crit', 'not-delivered': 'crit', delivered: 'ok', accepted: 'ok' };

liveEvents.addEventListener('message', () =>
  findAll('[data-since]').forEach(element => setText(element, formatDuration(now() - Number(element.dataset.since)))));

/** @param {Alert} alert */
const isKubernetesAlert = alert => /^kubernetes\./.test(alert.metric);

/** @param {Alert} alert */
export function renderSeverity({ severity }) {
  const { label, tone } = SEVERITIES[severity];
  return h('span', { class: `status ${tone}` }, h('span', { class: 'word' }, label));
}

/**
 * Renders a link to the node, check or workload. For a resolved alert, the link opens the node page at the time the alert fired.
 * @param {Alert} alert
 */
export function renderTarget(alert) {
  const { namespace, workload, kubernetes_node: kubernetesNode } = alert.attributes;
  const name = workload ? `${namespace}/${workload}` : kubernetesNode;
  if (name && isKubernetesAlert(alert)) {
    const query = { kind: 'kubernetes', namespace: namespace ?? null, filter: name };
    return h('a', { class: 'name', href: getPageUrl('containers', query, null) }, name);
  }
  const href = isCheckAlert(alert) ? getPageUrl('checks', { name: alert.node }, null)
    : getPageUrl('node', { name: alert.node }, alert.resolved ? getStartTime(alert) : null);
  return alert.node_id === 'seed' ? h('b', {}, alert.node) : h('a', { class: 'name', href }, alert.node);
}

/**
 * Renders a link that opens the rule with an override for the alert's target. Scoped users get plain text because they cannot view rules.
 * @param {Alert} alert
 */
export function renderRule({ rule, node, node_id: nodeId }) {
  const link = h('a', { class: 'quiet' }, rule);
  currentUser.then(({ scoped }) => {
    if (!scoped && rule !== RECEIVER_FAILURE_RULE) {
      link.href = getPageUrl('rule', { name: rule, node: nodeId === 'seed' ? null : node }, null);
    }
  });
  return link;
}

/** @param {import('./model.js').Suppression} suppression */
const describeSuppression = ({ reason, until }) => until ? `${reason} until ${formatDateTime(until)}` : reason;

/**
 * Returns the text that explains why the first notification was delayed or has no deliveries.
 * @param {Alert} alert
 */
function getDeliveryNote(alert) {
  const { deliveries, told, told_unknown: isUnknown, suppression_reason: suppressionReason, delay_reason: delayReason } = alert;
  if (alert.suppressions && deliveries.length === 0) {
    return `Not sent: ${alert.suppressions.map(describeSuppression).join(', ')}`;
  }
  if (suppressionReason) {
    return `Not sent: ${suppressionReason}`;
  }
  if (deliveries.length > 0 || delayReason) {
    return delayReason && `Delayed while ${delayReason}`;
  }
  return isUnknown ? 'Receivers not recorded' : told.length > 0 && `Notified ${told.join(', ')}`;
}

/**
 * Renders one line for each delivery of the alert and of its recovery. Returns no lines if the alert has neither deliveries nor receivers.
 * @param {Alert} alert
 */
export function renderDeliveries(alert) {
  const note = getDeliveryNote(alert);
  const deliveries = [...alert.deliveries, ...alert.recovery_deliveries ?? []];
  const lines = deliveries.map(({ state, label, time, error }) => h('span', { class: 'sub delivery' },
    h('span', { class: `status ${DELIVERY_TONES[state] ?? 'info'}` }, time ? `${label} ${formatDateTime(time, true)}` : label),
    error && `: ${error}`));
  return note ? [h('span', { class: lines.length > 0 ? 'sub delivery' : 'sub' }, note), ...lines] : lines;
}

/**
 * Renders the rule and the deliveries inline, for narrow screens where those columns are hidden.
 * @param {Alert} alert
 */
export function renderCompactDetails(alert) {
  return h('span', { class: 'sub only-compact' }, 'Rule ', renderRule(alert), renderDeliveries(alert));
}

/** @param {Alert} alert */
function renderChangesButton(alert) {
  const onclick = () => import('../changes/dialog.js').then(dialog => dialog.openAlertChangesDialog(alert)).catch(showErrorToast);
  return alert.node_id !== 'seed' && !isKubernetesAlert(alert) ? [' ', h('button', { 'data-changes': true, onclick }, 'What changed')] : [];
}

/** @param {Alert} alert */
export function renderSummary(alert) {
  const { acknowledged, silenced_until: mutedUntil } = alert;
  const acknowledgment = acknowledged && `Acknowledged by ${acknowledged.who}`;
  const maintenanceEnd = alert.suppressions?.find(({ kind }) => kind === 'maintenance')?.until;
  const period = alert.resolved && `Started ${formatDateTime(alert.since)}, resolved ${formatDateTime(alert.resolved)}`;
  const badges = alert.resolved ? ['Resolved', acknowledgment] : [
    acknowledgment,
    mutedUntil && `Muted until ${formatDateTime(mutedUntil)}`,
    alert.maintenance && (maintenanceEnd ? `Maintenance until ${formatDateTime(maintenanceEnd)}` : 'Maintenance'),
    alert.cause && `Inhibited by ${alert.cause}`,
    alert.state === 'unknown' && 'No data',
    alert.flapping && 'Flapping',
  ];
  const problemText = alert.resolved && alert.fired_text;
  const notes = [
    problemText && `Resolved: ${getSummary(alert)}`,
    period,
    alert.former_node && `Formerly ${alert.former_node}`,
    acknowledged?.why && `${acknowledged.who}: ${acknowledged.why}`,
    alert.ended !== 'cleared' && !alert.ended.split(' ').every(word => alert.text.includes(word)) && alert.ended,
    ...alert.actions.map(action => action.text),
  ];
  return [
    ...renderMessage(getSummary({ ...alert, text: problemText || alert.text })),
    ...badges.filter(Boolean).flatMap(text => [' ', h('span', { class: 'badge' }, text)]),
    ...renderChangesButton(alert),
    ...renderDiskUsageButton(alert),
    ' ',
    isKubernetesAlert(alert) ? '' : renderLogsLink(alert),
    ...notes.filter(Boolean).map(note => h('span', { class: 'sub' }, renderMessage(String(note)))),
    ...alert.evidence.map((line, index) => h('span', { class: 'sub evidence' }, index === 0 ? `When it fired: ${line}` : line)),
  ];
}

/** @param {Alert} alert */
export function renderDuration(alert) {
  const start = Date.parse(alert.since);
  const end = alert.resolved ? Date.parse(alert.resolved) : now();
  return h('span', { title: `Started ${formatDateTime(start, true)}`, 'data-since': !alert.resolved && start },
    formatDuration(alert.duration_seconds === undefined ? end - start : alert.duration_seconds * 1000));
}
