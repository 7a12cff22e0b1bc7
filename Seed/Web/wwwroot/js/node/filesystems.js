import { find, h } from '../lib/dom.js';
import { NO_DATA, formatPercent, formatSize } from '../lib/format.js';
import { createList } from '../lib/list.js';
import { getUsageTone } from '../lib/states.js';
import { DAY, formatDateTime, formatDuration, now } from '../lib/time.js';
import { setParams } from '../lib/url.js';

/** @typedef {import('./metrics.js').Filesystem} Filesystem */

/** @param {Filesystem['forecast']} forecast */
function describeForecast(forecast) {
  if (!forecast?.full) {
    return { text: forecast ? 'Not in 30 days' : NO_DATA, className: 'quiet', start: '' };
  }
  const timeToFull = Date.parse(forecast.full) - now();
  const tone = timeToFull < DAY ? 'tone crit' : 'tone warn';
  const since = forecast.growing_since;
  return {
    text: timeToFull > 0 ? `Full in ${formatDuration(timeToFull)}` : 'Full',
    className: timeToFull < 7 * DAY ? tone : 'quiet',
    start: since ? `growing since ${formatDateTime(since)}${forecast.may_have_started_earlier ? ' or earlier' : ''}` : '',
  };
}

/** @param {Filesystem} filesystem */
function toRow(filesystem) {
  const { attributes: { mountpoint, device = '', type = '' }, utilization, fault } = filesystem;
  return {
    mountpoint,
    device,
    type,
    percent: utilization === null ? null : Math.round(utilization * 100),
    limitedBy: filesystem.limited_by,
    fault: fault && fault[0].toUpperCase() + fault.slice(1),
    isUnmeasured: filesystem.unmeasured && !fault,
    free: formatSize(filesystem.free_bytes),
    size: formatSize(filesystem.size_bytes),
    forecast: describeForecast(filesystem.forecast),
  };
}

/**
 * @param {ReturnType<typeof toRow>} row
 * @param {string} nodeName
 */
function renderRow({ mountpoint, device, type, percent, limitedBy, fault, isUnmeasured, free, size, forecast }, nodeName) {
  const scan = async () => (await import('../disk/dialog.js')).openDiskUsageDialog(nodeName, mountpoint);
  const tone = getUsageTone(percent);
  return h('tr', {},
    h('td', { class: 'wrap' },
      h('a', { href: '#storage', onclick: () => setParams({ q: `${mountpoint} ${device}` }) }, mountpoint),
      ' ',
      h('button', { class: 'btn sm', 'aria-label': `Scan ${mountpoint}`, 'data-needs': 'operate', onclick: scan }, 'Scan'),
      limitedBy ? h('div', { class: 'quiet' }, `${formatPercent(percent)} of ${limitedBy} used`) : '',
      isUnmeasured ? h('div', { class: 'quiet' }, 'Unmeasured') : '',
      fault ? h('div', { class: 'tone crit' }, fault) : ''),
    h('td', { class: 'p3 wrap quiet' }, device && `${device} · ${type}`),
    h('td', { class: 'gauge' },
      h(tone ? 'b' : 'span', { class: tone && `tone ${tone}` }, formatPercent(percent)),
      h('meter', { class: tone, max: 100, value: percent ?? 0, 'aria-hidden': 'true' })),
    h('td', { class: 'num' }, free),
    h('td', { class: 'num p2' }, size),
    h('td', { class: 'num p2' }, h('span', { class: forecast.className }, forecast.text),
      forecast.start ? h('div', { class: 'quiet' }, forecast.start) : ''));
}

/**
 * @param {HTMLElement} card
 * @param {string} nodeName
 * @returns {(filesystems: Filesystem[]) => void} A function that updates the table.
 */
export function initFilesystems(card, nodeName) {
  const updateRows = createList(find('tbody', card), row => `${row.mountpoint} ${row.device}`,
    (/** @type {ReturnType<typeof toRow>} */ row) => renderRow(row, nodeName));
  return filesystems => {
    card.hidden = filesystems.length === 0;
    updateRows(filesystems.map(toRow));
  };
}
