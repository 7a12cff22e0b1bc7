import { get, getErrorMessage, post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { openDialog } from '../lib/form.js';
import { formatSize } from '../lib/format.js';

/**
 * @typedef {object} DiskEntry
 * @property {string} path
 * @property {string} name
 * @property {string} kind
 * @property {number | null} bytes
 * @property {string} size_text
 * @property {number | null} recent_bytes
 * @property {number | null} files
 */

/**
 * The response of /api/v1/nodes/NAME/disk-usage.
 * @typedef {object} DiskUsage
 * @property {string} node
 * @property {string} path
 * @property {string | null} parent
 * @property {string} state
 * @property {string} text
 * @property {string[]} summary
 * @property {string[]} notes
 * @property {DiskEntry[]} entries
 */

/** @typedef {'bytes' | 'recent_bytes' | 'files'} Order */

const POLL_INTERVAL_MS = 700;

/** @type {[Order, string][]} */
const COLUMNS = [['bytes', 'Size'], ['recent_bytes', 'Last hour'], ['files', 'Items']];

/**
 * @param {DiskEntry} entry
 * @param {(path: string) => void} scan
 */
function renderRow({ path, name, kind, size_text: sizeText, recent_bytes: recentBytes, files }, scan) {
  return h('tr', {},
    h('td', { class: 'wrap' }, kind === 'file' ? name
      : h('button', { type: 'button', 'data-path': true, onclick: () => scan(path) }, name)),
    h('td', { class: 'num' }, sizeText),
    h('td', { class: 'num' }, recentBytes ? formatSize(recentBytes) : ''),
    h('td', { class: 'num' }, files?.toLocaleString('en') ?? ''));
}

/**
 * @param {DiskUsage} usage
 * @param {Order} order
 * @param {(path: string) => void} scan
 * @param {(order: Order) => void} sort
 */
function renderUsage({ node, path, parent, text, summary, notes, entries }, order, scan, sort) {
  const sorted = entries.toSorted((first, second) => (second[order] ?? -1) - (first[order] ?? -1));
  return h('div', { class: 'stack' },
    h('p', { role: 'status' }, h('b', {}, `${path} on ${node}`), `: ${text}`),
    summary.length > 0 && h('ul', { class: 'stack tight summary' }, summary.map(line => h('li', {}, line))),
    notes.length > 0 && h('ul', { class: 'quiet' }, notes.map(note => h('li', {}, note))),
    h('p', {},
      parent !== null && h('button', { type: 'button', class: 'btn sm', onclick: () => scan(parent) }, 'Up'), ' ',
      h('button', { type: 'button', class: 'btn sm', onclick: () => scan(path) }, 'Scan again')),
    sorted.length > 0 && h('table', {},
      h('thead', {}, h('tr', {}, h('th', {}, 'Name'), COLUMNS.map(([key, title]) =>
        h('th', { class: 'num', 'aria-sort': key === order ? 'descending' : null },
          h('button', { type: 'button', onclick: () => sort(key) }, title))))),
      h('tbody', {}, sorted.map(entry => renderRow(entry, scan)))));
}

/**
 * Shows what fills a directory of a node.
 * @param {string} node The name or ID of the node.
 * @param {string} firstPath
 * @param {Order} [order]
 */
export async function openDiskUsageDialog(node, firstPath, order = 'bytes') {
  const url = `nodes/${encodeURIComponent(node)}/disk-usage`;
  const panel = h('div', { class: 'changes', tabindex: 0, role: 'region', 'aria-label': 'Disk usage' }, 'Loading…');
  let scanNumber = 0;

  /** @param {DiskUsage} usage */
  function show(usage) {
    const hasFocus = panel.contains(document.activeElement);
    panel.replaceChildren(renderUsage(usage, order, scan, key => {
      order = key;
      show(usage);
    }));
    if (hasFocus) {
      panel.focus();
    }
  }

  /** @param {string} path */
  async function scan(path) {
    const number = ++scanNumber;
    try {
      let usage = await post(url, { path });
      while (number === scanNumber) {
        show(usage);
        if (usage.state !== 'running') {
          return;
        }
        await new Promise(resolve => setTimeout(resolve, POLL_INTERVAL_MS));
        usage = await get(url, { path });
      }
    } catch (error) {
      if (number === scanNumber) {
        panel.replaceChildren(h('p', { class: 'notice crit' }, getErrorMessage(error)));
      }
    }
  }

  scan(firstPath);
  await openDialog({ title: 'Disk usage', content: [panel], wide: true });
  scanNumber++;
}
