// Classifies, matches and groups alerts. This module does not use the DOM.
import { matchesPattern } from '../lib/patterns.js';

/**
 * An item of /api/v1/alerts.
 * @typedef {object} Alert
 * @property {string} id Empty while the alert is pending.
 * @property {'pending' | 'firing' | 'unknown' | 'resolved'} state
 * @property {string} severity
 * @property {string} rule
 * @property {string} node The name of the node or check.
 * @property {string} node_id `service:NAME` for a check, and `seed` for the seed itself.
 * @property {string | null} machine_id The node that hosts the target of a check.
 * @property {string} text
 * @property {string} [fired_text] The text with which the alert fired, if it has changed since.
 * @property {string} since
 * @property {string | null} fired
 * @property {string | null} resolved
 * @property {number} [duration_seconds] How long the condition of a resolved alert was true.
 * @property {string} ended
 * @property {{ who: string, why: string } | null} acknowledged
 * @property {string | null} silenced_until
 * @property {string} silence
 * @property {boolean} maintenance
 * @property {string} cause The alert that inhibits this one.
 * @property {Suppression[]} [suppressions] Why an open alert is not being sent. The reason that ends last is first.
 * @property {string} incident The ID of the alert group.
 * @property {boolean} flapping
 * @property {string[]} told The receivers that accepted a notification.
 * @property {Delivery[]} deliveries Sorted with failures first. Empty if a seed before 0.6.0 sent the notifications.
 * @property {Delivery[]} [recovery_deliveries] The deliveries of the resolved notification.
 * @property {string} [delay_reason] What delayed the first notification.
 * @property {boolean} [told_unknown] Whether the alert was resolved by a release that did not record its receivers.
 * @property {string} [suppression_reason] Why no notification was due for a resolved alert.
 * @property {string} [former_node] The name that the node had when the alert fired.
 * @property {string[]} evidence The top consumers and the changes that were found when the alert fired.
 * @property {string} metric
 * @property {Record<string, string>} attributes
 * @property {Record<string, string>} labels
 * @property {{ text: string }[]} actions
 */

/** @typedef {{ state: string, label: string, time: string | null, error: string | null }} Delivery */
/** @typedef {{ kind: string, reason: string, until: string | null }} Suppression */
/** @typedef {{ rule?: string, node?: string, labels?: Record<string, string> }} Matchers */
/** @typedef {Matchers & { id: string, alert: string, description: string, until: string, why: string | null }} Mute */
/** @typedef {'firing' | 'pending' | 'silenced' | 'resolved'} Category */
/** @typedef {{ id: string, title: string, alerts: Alert[] }} AlertGroup */
/**
 * @typedef {{ rule: string, state: Alert['state'], severity: string, acknowledged: boolean, muted: boolean, inhibited: boolean,
 *   count: number }} OmittedAlerts
 */

const SEVERITY_ORDER = ['critical', 'warning', 'info'];

/**
 * Returns the display category of an alert. Alerts that are inhibited or in maintenance count as `silenced`.
 * @param {Alert} alert
 * @returns {Category}
 */
export function getCategory({ state, silenced_until: mutedUntil, maintenance, cause }) {
  return categorize(state, Boolean(mutedUntil || maintenance || cause));
}

/**
 * @param {Alert['state']} state
 * @param {boolean} isMuted
 * @returns {Category}
 */
function categorize(state, isMuted) {
  if (state === 'pending' || state === 'resolved') {
    return state;
  }
  return isMuted ? 'silenced' : 'firing';
}

/**
 * Counts the listed and omitted alerts of a category.
 * @param {Alert[]} alerts
 * @param {OmittedAlerts[]} omitted
 * @param {string | undefined} category
 */
export function countAlerts(alerts, omitted, category) {
  return omitted.filter(group => !group.inhibited && categorize(group.state, group.muted) === category)
    .reduce((sum, group) => sum + group.count, alerts.filter(alert => getCategory(alert) === category).length);
}

/**
 * Counts the open alerts that are not muted, in the same way as the seed. Each alert is counted once.
 * @param {Alert[]} alerts
 * @param {OmittedAlerts[]} omitted
 */
export function countUnmuted(alerts, omitted) {
  const count = (/** @type {(item: Alert | OmittedAlerts) => boolean} */ predicate) =>
    countAlerts(alerts.filter(predicate), omitted.filter(predicate), 'firing');
  return {
    firing: count(item => !item.acknowledged && item.state === 'firing' && item.severity !== 'info'),
    info: count(item => !item.acknowledged && item.state === 'firing' && item.severity === 'info'),
    withoutData: count(item => !item.acknowledged && item.state === 'unknown'),
    acknowledged: count(item => Boolean(item.acknowledged)),
  };
}

/**
 * Tests whether an alert has fired and is not resolved. An alert without data is still open.
 * @param {Alert | OmittedAlerts} alert
 */
export function isOpen({ state }) {
  return state === 'firing' || state === 'unknown';
}

/**
 * Omits the alerts that another of the given alerts inhibits, so that each problem is shown once.
 * @param {Alert[]} alerts
 */
export function withoutSymptoms(alerts) {
  const alertsById = new Map(alerts.filter(alert => alert.id).map(alert => [alert.id, alert]));
  return alerts.filter(alert => {
    const cause = alertsById.get(alert.cause);
    return !cause || !(isOpen(cause) || alert.state === 'resolved');
  });
}

/** @param {Alert} alert */
export function getAlertKey({ id, rule, node_id: nodeId, attributes }) {
  return id || JSON.stringify([rule, nodeId, attributes]);
}

/** @param {Alert} alert */
export function getStartTime(alert) {
  return Date.parse(alert.fired ?? alert.since);
}

/** @param {Alert} alert */
export function isCheckAlert(alert) {
  return alert.node_id.startsWith('service:');
}

/**
 * Returns the alert text without the "NODE: " prefix, for display next to the node name.
 * @param {Alert} alert
 */
export function getSummary({ node, text, rule }) {
  return (text.startsWith(`${node}: `) ? text.slice(node.length + 2) : text) || rule;
}

/** @param {Alert} alert */
function getNotificationRank(alert) {
  if (alert.acknowledged) {
    return 1;
  }
  return getCategory(alert) === 'silenced' ? 2 : 0;
}

/**
 * Sorts alerts that send notifications before acknowledged and muted alerts. BrowserParityTests compares the order with the dashboard.
 * Resolved alerts are sorted by the time of resolution.
 * @param {Alert} first
 * @param {Alert} second
 */
export function compareAlerts(first, second) {
  return (first.resolved && second.resolved ? second.resolved.localeCompare(first.resolved)
    : Number(Boolean(first.resolved)) - Number(Boolean(second.resolved)))
    || getNotificationRank(first) - getNotificationRank(second)
    || SEVERITY_ORDER.indexOf(first.severity) - SEVERITY_ORDER.indexOf(second.severity)
    || Number(first.state === 'unknown') - Number(second.state === 'unknown')
    || Date.parse(second.since) - Date.parse(first.since);
}

/**
 * Groups sorted alerts. A group is placed at the position of its first alert.
 * @param {Alert[]} alerts
 * @param {string} groupBy One of `auto`, `target`, `rule` or `none`. `auto` uses the same grouping as notifications.
 * @returns {AlertGroup[]}
 */
export function groupAlerts(alerts, groupBy) {
  /** @type {Map<string, Alert[]>} */
  const groups = new Map();
  for (const alert of alerts) {
    const key = (groupBy === 'auto' ? alert.incident : groupBy === 'target' ? alert.node : groupBy === 'rule' ? alert.rule : '')
      || getAlertKey(alert);
    const members = groups.get(key) ?? [];
    members.push(alert);
    groups.set(key, members);
  }
  return [...groups].map(([id, members]) => {
    const { node, rule } = getCommonMatchers(members);
    return { id, title: groupBy === 'auto' ? node ?? rule ?? 'Related alerts' : id, alerts: members };
  });
}

/**
 * Returns the `rule` and `node` matchers that all alerts have in common.
 * @param {Alert[]} alerts
 * @returns {Matchers}
 */
export function getCommonMatchers(alerts) {
  const getCommon = (/** @type {'rule' | 'node'} */ key) =>
    alerts.every(alert => alert[key] === alerts[0][key]) ? alerts[0]?.[key] : undefined;
  return { rule: getCommon('rule'), node: getCommon('node') };
}

/**
 * Tests whether a mute would match an alert, for the preview. BrowserParityTests compares it with the seed.
 * @param {Matchers} matchers
 * @param {Alert} alert
 */
export function matchesMute({ rule, node, labels = {} }, alert) {
  return [['rule', rule || '*'], ['node', node || '*'], ...Object.entries(labels)].every(([key, pattern]) => key === 'node'
    ? matchesPattern(pattern.toLowerCase(), alert.node.toLowerCase())
    : matchesPattern(pattern, key === 'rule' ? alert.rule : String(alert.attributes[key] ?? alert.labels[key] ?? '')));
}
