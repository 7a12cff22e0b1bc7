// The parts of the node page that are specific to SNMP devices.
import { ApiError, get } from '../lib/api.js';
import { find, findAll, h } from '../lib/dom.js';
import { formatBitRate, formatNumber, formatRate } from '../lib/format.js';
import { poll } from '../lib/poll.js';
import { renderStatus } from '../lib/states.js';
import { SECOND } from '../lib/time.js';
import { getPageUrl } from '../lib/url.js';

const POLL_INTERVAL_MS = 10 * SECOND;

/**
 * The seed reserves these IDs for devices (see DeviceNode.cs).
 * @param {import('./metrics.js').NodeDetail} node
 */
export function isDevice(node) {
  return /^snmp-.{24}$/.test(node.node.id);
}

/**
 * @param {string} nodeName
 * @param {import('./metrics.js').Port} port
 */
export function renderPort(nodeName, { name, up, speed, received, sent, errors }) {
  return h('tr', {},
    h('td', {}, h('a', { href: `${getPageUrl('node', { name: nodeName, q: name }, null)}#network` }, name)),
    h('td', {}, up === null ? formatNumber(null) : renderStatus(up ? { label: 'Up', tone: 'ok' } : { label: 'Down', tone: 'crit' })),
    h('td', { class: 'num p2' }, formatBitRate(speed ? speed * 8 : null)),
    h('td', { class: 'num' }, formatRate(received)),
    h('td', { class: 'num' }, formatRate(sent)),
    h('td', { class: 'num p2' }, formatNumber(errors, '/s')));
}

/**
 * Hides the sections that require an agent and links to the device's check.
 * @param {string} nodeName
 */
export function initDevice(nodeName) {
  const name = nodeName.replace(/~snmp$/, '');
  findAll('[data-agent-only]').forEach(element => element.toggleAttribute('hidden', true));
  find('#check-link').setAttribute('href', getPageUrl('checks', { name }, null));
  poll(POLL_INTERVAL_MS, async signal => {
    const check = await get(`checks/${encodeURIComponent(name)}`, {}, signal).catch(error => {
      // The check can be paused, removed or outside the user's scope.
      if (error instanceof ApiError && error.status === 404) {
        return null;
      }
      throw error;
    });
    find('#check-link').hidden = !check;
  });
}
