import { compareAlerts, isOpen, withoutSymptoms } from '../alerts/model.js';
import { renderTargetAlerts } from '../alerts/target-alerts.js';
import { get } from '../lib/api.js';
import { liveEvents } from '../lib/live.js';
import { poll } from '../lib/poll.js';
import { SECOND } from '../lib/time.js';
import { updateChildren } from './details.js';

/** The alerts of these rules contain the state of the node and its reason. */
const STATE_RULES = ['node-unreachable', 'node-left'];

const POLL_INTERVAL_MS = 15 * SECOND;

/** Throttles reloads, because in a large fleet the number of firing alerts can change every second. */
const MIN_RELOAD_INTERVAL_MS = 3 * SECOND;

/**
 * Shows the open alerts of a node. Always shows current alerts, even when the page is pinned to a time.
 * @param {HTMLElement} parent
 * @param {string} nodeId
 */
export function initAlerts(parent, nodeId) {
  let requestedAt = 0;
  /** @type {number | undefined} */
  let fleetCount;
  const reload = poll(POLL_INTERVAL_MS, async signal => {
    requestedAt = performance.now();
    const response = await get('alerts', { node: nodeId }, signal);
    const alerts = withoutSymptoms(response.alerts.filter(isOpen)).sort(compareAlerts);
    fleetCount = response.firing;
    parent.hidden = alerts.length === 0;
    parent.classList.toggle('explains-state', alerts.some(alert => STATE_RULES.includes(alert.rule)));
    updateChildren(parent, alerts.length ? [renderTargetAlerts(alerts, response.omitted_groups)] : []);
  });
  liveEvents.addEventListener('message', event => {
    const { firing } = /** @type {CustomEvent} */ (event).detail;
    if (firing !== undefined && fleetCount !== undefined && firing !== fleetCount
      && performance.now() - requestedAt > MIN_RELOAD_INTERVAL_MS) {
      fleetCount = undefined;
      reload();
    }
  });
}
