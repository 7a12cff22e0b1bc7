import { formatSelector, loadHistory } from '../charts/history.js';
import { find, h } from '../lib/dom.js';
import { NO_DATA, formatPercent, formatSize } from '../lib/format.js';
import { createList } from '../lib/list.js';
import { poll } from '../lib/poll.js';
import { getUsageTone } from '../lib/states.js';
import { DAY, HOUR, MINUTE, formatDuration, now } from '../lib/time.js';
import { setParams } from '../lib/url.js';
import { estimateTimeToFull } from './live-history.js';

const FORECAST_WINDOW = 6 * HOUR;
const FORECAST_STEP = 5 * MINUTE;
const FORECAST_HORIZON = 365 * DAY;

/** Limits the history query to the fullest filesystems. */
const MAX_FORECASTS = 20;

/** @typedef {import('./metrics.js').Filesystem} Filesystem */

/** @param {number | null | undefined} timeToFull */
function describeForecast(timeToFull) {
  if (timeToFull == null || timeToFull > FORECAST_HORIZON) {
    return { text: timeToFull == null ? NO_DATA : 'Stable', className: 'quiet' };
  }
  const rounded = timeToFull > 2 * DAY ? Math.round(timeToFull / DAY) * DAY : timeToFull;
  const className = timeToFull < DAY ? 'tone crit' : timeToFull < 7 * DAY ? 'tone warn' : 'quiet';
  return { text: `Full in ${formatDuration(rounded)}`, className };
}

/**
 * @param {Filesystem} filesystem
 * @param {number | null | undefined} timeToFull
 */
function toRow(filesystem, timeToFull) {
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
    forecast: describeForecast(timeToFull),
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
    h('td', { class: 'num p2' }, h('span', { class: forecast.className }, forecast.text)));
}

/**
 * @param {HTMLElement} card
 * @param {string} nodeName
 * @returns {(filesystems: Filesystem[], isCurrent: boolean) => void} A function that updates the table. Only current values get a forecast.
 */
export function initFilesystems(card, nodeName) {
  const updateRows = createList(find('tbody', card), row => `${row.mountpoint} ${row.device}`,
    (/** @type {ReturnType<typeof toRow>} */ row) => renderRow(row, nodeName));
  const getFreeSelector = (/** @type {Filesystem} */ { attributes }) =>
    formatSelector('system.filesystem.usage', { ...attributes, state: 'free' });
  /** @type {Filesystem[]} */
  let filesystems = [];
  /** @type {Map<string, number | null>} */
  let forecasts = new Map();
  let isPolling = false;

  /** @param {AbortSignal} signal */
  async function loadForecasts(signal) {
    const range = { from: now() - FORECAST_WINDOW, to: now(), step: FORECAST_STEP };
    const { series, step } = await loadHistory(nodeName, filesystems.slice(0, MAX_FORECASTS).map(getFreeSelector), range, signal);
    forecasts = new Map(series.map(({ name, values }) => [name, estimateTimeToFull(values, step)]));
  }

  return (newFilesystems, isCurrent) => {
    filesystems = newFilesystems;
    card.hidden = filesystems.length === 0;
    updateRows(filesystems.map(filesystem => toRow(filesystem, isCurrent ? forecasts.get(getFreeSelector(filesystem)) : null)));
    if (isCurrent && !isPolling && filesystems.length > 0) {
      isPolling = true;
      poll(FORECAST_STEP, loadForecasts);
    }
  };
}
