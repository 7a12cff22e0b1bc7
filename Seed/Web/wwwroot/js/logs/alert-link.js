import { isCheckAlert } from '../alerts/model.js';
import { h } from '../lib/dom.js';
import { DAY, HOUR, MINUTE, SECOND } from '../lib/time.js';
import { getPageUrl } from '../lib/url.js';

// A search returns the newest lines, so the range ends soon after the alert.
const BEFORE_ALERT_MS = 9 * MINUTE;
const AFTER_ALERT_MS = MINUTE;

/** @type {Record<string, number>} */
const UNITS = { s: SECOND, m: MINUTE, h: HOUR, d: DAY };

/** @param {string} text A duration such as "1h30m". */
export const parseDuration = text => [...text.matchAll(/([\d.]+)([smhd])/g)].reduce((sum, [, n, unit]) => sum + Number(n) * UNITS[unit], 0);

/**
 * Renders a link to the logs around the start of an alert. Returns null for SNMP devices and for checks that have no host node.
 * @param {import('../alerts/model.js').Alert & { metric?: string }} alert
 */
export function renderLogsLink(alert) {
  const nodeId = isCheckAlert(alert) ? alert.machine_id : alert.node_id;
  if (!nodeId || /^snmp-.{24}$/.test(nodeId)) {
    return null;
  }
  const { unit, container } = alert.attributes;
  /** @type {Record<string, string | undefined>} */
  const rule = alert.metric === 'log.matches' ? alert.attributes : {};
  const href = getPageUrl('logs', {
    text: rule.pattern,
    nodes: isCheckAlert(alert) ? nodeId : nodeId === 'seed' ? null : alert.node,
    source: rule.source ?? unit ?? (container && `container:${container}`),
    since: new Date(Date.parse(alert.since) - Math.max(BEFORE_ALERT_MS, parseDuration(rule.window ?? ''))).toISOString(),
    until: new Date(Date.parse(alert.fired ?? alert.since) + AFTER_ALERT_MS).toISOString(),
  }, null);
  return h('a', { href, 'data-logs': true, 'data-needs': 'run-actions', 'aria-label': `Logs for ${alert.text}` }, 'Logs');
}
