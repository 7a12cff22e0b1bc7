import { get } from '../lib/api.js';
import { HOUR, MINUTE, SECOND } from '../lib/time.js';

const MIN_WINDOW = 10 * SECOND;
const DEFAULT_WINDOW = 10 * MINUTE;
const MAX_WINDOW = 4 * HOUR;

/**
 * @typedef {object} ChangesQuery
 * @property {string} [node] The name or ID of the node.
 * @property {string} [check] The name of a check, which takes precedence over the node.
 * @property {number | null} at The end of the window in Unix milliseconds, or null for now.
 * @property {number} [duration] The length of the window in milliseconds.
 * @property {string | null} [alertSeries]
 */

/**
 * @param {ChangesQuery} query
 * @param {AbortSignal} signal
 * @returns {Promise<import('./dialog.js').Changes>}
 */
export function loadChanges({ node = '', check, at, duration = DEFAULT_WINDOW, alertSeries = null }, signal) {
  return get(`${check ? 'checks' : 'nodes'}/${encodeURIComponent(check ?? node)}/changes`, {
    at: at === null ? null : new Date(at).toISOString(),
    window: `${Math.round(Math.min(MAX_WINDOW, Math.max(MIN_WINDOW, duration)) / SECOND)}s`,
    alert_series: check ? null : alertSeries,
  }, signal);
}

/**
 * Uses the same window as the alert's notification, which includes the time that the alert was pending.
 * @param {import('../alerts/model.js').Alert} alert
 * @returns {ChangesQuery}
 */
export function createAlertQuery({ node_id: nodeId, machine_id: machineId, since, fired, metric, attributes }) {
  const at = fired ? Date.parse(fired) : null;

  // The selector syntax has no escape sequences.
  const pairs = Object.entries(attributes).filter(([, value]) => /^[^,{}=]+$/.test(value)).map(pair => pair.join('=')).join(',');
  return {
    node: machineId ?? nodeId,
    check: /^service:(.+)/.exec(nodeId)?.[1] ?? (metric?.startsWith('check.') ? attributes.check : undefined),
    at,
    duration: DEFAULT_WINDOW + (at === null ? 0 : Math.max(0, at - Date.parse(since))),
    alertSeries: metric ? metric + (pairs && `{${pairs}}`) : null,
  };
}
