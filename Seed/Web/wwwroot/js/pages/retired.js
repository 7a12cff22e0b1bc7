import { get, getErrorMessage } from '../lib/api.js';
import { find, h, setText } from '../lib/dom.js';
import { pluralize } from '../lib/format.js';
import { subscribe } from '../lib/live.js';
import { initShell } from '../lib/shell.js';
import { formatDateTime } from '../lib/time.js';
import { bindParam, getPageUrl, getParam, onUrlChange } from '../lib/url.js';

/**
 * @typedef {object} RetiredNode
 * @property {string} id
 * @property {string} name
 * @property {Record<string, string>} labels
 * @property {string} first_seen
 * @property {string} last_seen
 * @property {string | null} retired_by
 */

/** @param {RetiredNode} node */
function renderRow(node) {
  const lastSeen = Date.parse(node.last_seen);
  return h('tr', {},
    h('td', {}, h('a', { href: getPageUrl('node', { name: node.id }, lastSeen - 1) }, node.name)),
    h('td', { class: 'p2' }, formatDateTime(Date.parse(node.first_seen))),
    h('td', {}, formatDateTime(lastSeen)),
    h('td', { class: 'p2' }, node.retired_by ?? 'system'),
    h('td', { class: 'p2' }, Object.entries(node.labels).map(([key, value]) => h('span', { class: 'tag' }, `${key}=${value}`))));
}

async function load() {
  const selector = getParam('nodes');
  try {
    /** @type {{ total: number, nodes: RetiredNode[] }} */
    const { total, nodes } = await get(`retired-nodes?nodes=${encodeURIComponent(selector)}`);
    if (selector !== getParam('nodes')) {
      return;
    }
    const count = total > nodes.length ? `The last ${nodes.length} of ${total} nodes` : pluralize(total, 'node');
    setText(find('#summary'), `${count}. Retire a stopped node to remove it from the list but keep its history until retention ends.`);
    find('#retired tbody').replaceChildren(...nodes.map(renderRow));
    find('#retired').hidden = total === 0;
  } catch (error) {
    setText(find('#summary'), getErrorMessage(error));
    find('#retired').hidden = true;
  }
}

initShell('nodes', { title: 'Retired nodes' });
bindParam('nodes');
subscribe(() => 'time', () => {});
onUrlChange(load);
load();
