import { isCheckAlert } from '../alerts/model.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { DAY, HOUR, MINUTE, SECOND } from '../lib/time.js';
import { getPageUrl } from '../lib/url.js';
import { currentUser } from '../lib/user.js';

// A search returns the newest lines, so the range ends soon after the alert.
const BEFORE_ALERT_MS = 9 * MINUTE;
const AFTER_ALERT_MS = MINUTE;

/** @type {Record<string, number>} */
const UNITS = { s: SECOND, m: MINUTE, h: HOUR, d: DAY };

/** @param {string} text A duration such as "1h30m". */
export const parseDuration = text => [...text.matchAll(/([\d.]+)([smhd])/g)].reduce((sum, [, n, unit]) => sum + Number(n) * UNITS[unit], 0);

/** Each request starts the helper on a node, so the links of further nodes are shown without asking. */
const MAX_QUERIED_NODES = 10;

/** @type {Map<string, { isAllowed: boolean, loaded: Promise<void> }>} */
const accessByNode = new Map();

/** @param {string} nodeId */
async function queryAccess(nodeId) {
  if (!(await currentUser).permissions.includes('run-actions')) {
    return false;
  }

  // If the request fails, the search reports the reason.
  return get(`nodes/${encodeURIComponent(nodeId)}/actions`).then(response => !response.logs_denied, () => true);
}

/**
 * Hides a link until the node has answered, and permanently if it allows no log.
 * @param {HTMLElement} link
 * @param {string} nodeId
 */
function hideUnlessAllowed(link, nodeId) {
  if (!accessByNode.has(nodeId) && accessByNode.size < MAX_QUERIED_NODES) {
    const entry = { isAllowed: false, loaded: queryAccess(nodeId).then(isAllowed => {
      entry.isAllowed = isAllowed;
    }) };
    accessByNode.set(nodeId, entry);
  }
  const access = accessByNode.get(nodeId);
  if (access) {
    link.hidden = !access.isAllowed;
    access.loaded.then(() => link.hidden = !access.isAllowed);
  }
}

/**
 * Renders a link to the logs around the start of an alert. Returns null for SNMP devices and for alerts that have no node.
 * @param {import('../alerts/model.js').Alert & { metric?: string }} alert
 */
export function renderLogsLink(alert) {
  const nodeId = isCheckAlert(alert) ? alert.machine_id : alert.node_id;
  if (!nodeId || nodeId === 'seed' || /^snmp-.{24}$/.test(nodeId)) {
    return null;
  }
  const { unit, container } = alert.attributes;
  /** @type {Record<string, string | undefined>} */
  const rule = alert.metric === 'log.matches' ? alert.attributes : {};
  const href = getPageUrl('logs', {
    text: rule.pattern,
    nodes: isCheckAlert(alert) ? nodeId : alert.node,
    source: rule.source ?? unit ?? (container && `container:${container}`),
    since: new Date(Date.parse(alert.since) - Math.max(BEFORE_ALERT_MS, parseDuration(rule.window ?? ''))).toISOString(),
    until: new Date(Date.parse(alert.fired ?? alert.since) + AFTER_ALERT_MS).toISOString(),
  }, null);
  const link = h('a', { href, 'data-logs': true, 'data-needs': 'run-actions', 'aria-label': `Logs for ${alert.text}` }, 'Logs');
  hideUnlessAllowed(link, nodeId);
  return link;
}
