// The time range of a page's charts. The `range` query parameter selects a relative range; `from` and `to` select an absolute range.
import { h, icon, setText } from '../lib/dom.js';
import {
  DAY, HOUR, MINUTE, SECOND, formatDate, formatDateTime, formatDuration, formatTime, now, parseLocalInputValue, toLocalInputValue,
} from '../lib/time.js';
import { getParam, getPinnedTime, onUrlChange, setParams } from '../lib/url.js';

const PRESETS = ['5m', '1h', '6h', '24h', '7d', '30d'];
const MIN_DURATION = 10 * SECOND;
const MAX_DURATION = 3650 * DAY;
const MAX_STEPS = 400;

/** Steps of whole minutes or hours are served from rollups. */
const STEPS = [
  ...[1, 2, 5, 10, 20].map(count => count * SECOND),
  ...[1, 2, 5, 10, 30].map(count => count * MINUTE),
  ...[1, 2, 6, 12, 24, 48, 240].map(count => count * HOUR),
];

/** @type {Record<string, number>} */
const UNITS = { s: SECOND, m: MINUTE, h: HOUR, d: DAY };

/**
 * @typedef {object} Range Times are Unix milliseconds.
 * @property {number} from
 * @property {number} to
 * @property {number} step The resolution to request.
 * @property {boolean} isLive Whether the range moves with the current time.
 */

let defaultPreset = '1h';

/** @type {Range | undefined} */
let lastRange;

/** @type {{ start: number, end: number | null } | null} The period for which the page's node has data. The end is null while it reports. */
let dataPeriod = null;

/** Updates the range picker, if the page has one. */
let updatePicker = () => {};

/**
 * @param {string} text
 * @returns {number} Milliseconds, or 0 if the text is not a supported duration.
 */
function parseDuration(text) {
  const match = /^(\d+)([smhd])$/.exec(text);
  const duration = match ? Number(match[1]) * UNITS[match[2]] : 0;
  return duration >= MIN_DURATION && duration <= MAX_DURATION ? duration : 0;
}

/** @param {number} duration */
function getStep(duration) {
  return STEPS.find(step => duration / step <= MAX_STEPS) ?? STEPS[STEPS.length - 1];
}

/** @returns {Range | null} */
function getFixedRange() {
  const from = Date.parse(getParam('from'));
  const to = Date.parse(getParam('to'));
  return from < to && from < now() && to - from <= MAX_DURATION ? { from, to, step: getStep(to - from), isLive: false } : null;
}

/** Returns the default duration, or the age of a new node in whole minutes if that is shorter. */
function getDefaultDuration() {
  const age = dataPeriod ? (dataPeriod.end ?? now()) - dataPeriod.start : Infinity;
  return Math.min(parseDuration(defaultPreset), Math.max(1, Math.ceil(age / MINUTE)) * MINUTE);
}

/**
 * Fits the default range to the age of a node, and ends relative ranges at the last sample of a node that has stopped reporting.
 * @param {number} start
 * @param {number | null} end Null while the node reports.
 */
export function setDataPeriod(start, end) {
  dataPeriod = { start, end };
  updatePicker();
}

/**
 * Returns the time range from the URL. A relative range is frozen if it contains the pinned time, and is otherwise centered on that time.
 * @returns {Range}
 */
export function getRange() {
  const fixed = getFixedRange();
  if (fixed) {
    return fixed;
  }
  const duration = parseDuration(getParam('range')) || getDefaultDuration();
  const pinned = getPinnedTime();
  if (pinned !== null && lastRange && lastRange.to - lastRange.from === duration && pinned >= lastRange.from && pinned <= lastRange.to) {
    return { ...lastRange, isLive: false };
  }
  const step = getStep(duration);
  const stoppedAt = pinned === null ? dataPeriod?.end ?? null : null;
  const end = pinned === null || pinned > now() - duration ? stoppedAt ?? now() : pinned + duration / 2;
  const to = Math.ceil(end / step) * step;
  return lastRange = { from: to - duration, to, step, isLive: pinned === null && stoppedAt === null };
}

/**
 * Sets an absolute time range and adds a history entry, so that the Back button restores the previous range.
 * @param {number} from
 * @param {number} to
 */
export function setRange(from, to) {
  const duration = Math.min(MAX_DURATION, Math.max(MIN_DURATION, to - from));
  const end = Math.min(now(), (from + to + duration) / 2);
  const format = (/** @type {number} */ time) => new Date(Math.round(time / SECOND) * SECOND).toISOString().replace('.000', '');
  const start = to > now() && now() - from >= MIN_DURATION ? Math.max(from, end - duration) : end - duration;
  setParams({ from: format(start), to: format(end) }, { push: true });
}

/** Doubles the range around its center. */
export function zoomOut() {
  const { from, to } = getRange();
  const end = Math.min(now(), to + (to - from) / 2);
  setRange(end - 2 * (to - from), end);
}

/** @param {Range} range */
export function formatRange({ from, to, isLive }) {
  if (isLive) {
    return `Last ${formatDuration(to - from)}`;
  }
  const withSeconds = to - from < 10 * MINUTE;
  const endDate = formatDate(from) === formatDate(to) ? '' : `${formatDate(to)} `;
  return `${formatDateTime(from, withSeconds)} – ${endDate}${formatTime(to, withSeconds)}`;
}

function createRangeMenu() {
  const [from, to] = ['from', 'to'].map(name => h('input', { name, type: 'datetime-local', step: 1, required: true }));
  const error = h('span', { class: 'error', id: 'range-error', role: 'alert' });
  const form = h('form', { class: 'stack tight' },
    h('label', { class: 'field' }, 'From', from),
    h('label', { class: 'field' }, 'To', to),
    h('div', { class: 'field' }, error, h('small', {}, `Time zone: ${Intl.DateTimeFormat().resolvedOptions().timeZone}`)),
    h('button', { class: 'btn primary' }, 'Apply'));
  const menu = h('div', { class: 'menu range-menu', id: 'range-menu', popover: true }, form);
  let initialTimes = [0, 0];

  /**
   * @param {HTMLInputElement | null} invalidInput
   * @param {string} message
   */
  function showError(invalidInput, message) {
    setText(error, message);
    for (const input of [from, to]) {
      input.setAttribute('aria-invalid', String(input === invalidInput));
      input.setAttribute('aria-describedby', error.id);
    }
    invalidInput?.focus();
  }

  menu.addEventListener('beforetoggle', () => {
    const range = getRange();
    initialTimes = [range.from, Math.min(range.to, now())];
    [from.value, to.value] = initialTimes.map(toLocalInputValue);
    showError(null, '');
  });
  form.addEventListener('submit', event => {
    event.preventDefault();
    const [start, end] = [from, to].map((input, index) => parseLocalInputValue(input.value, initialTimes[index]));
    if (!(start < now())) {
      showError(from, 'The start time must be in the past.');
    } else if (!(end > start)) {
      showError(to, 'The end time must be after the start time.');
    } else if (Math.min(end, now()) - start > MAX_DURATION) {
      showError(from, 'The range must not exceed 10 years.');
    } else {
      setRange(start, Math.min(end, now()));
      menu.hidePopover();
    }
  });
  return menu;
}

/**
 * Creates the time range picker. Only one picker per page is supported. Use `onUrlChange` and `getRange` to observe changes.
 * @param {{ presets?: string[], defaultRange?: string }} [options] Durations such as `5m`, `24h` or `7d`.
 */
export function createRangePicker({ presets = PRESETS, defaultRange = '1h' } = {}) {
  defaultPreset = defaultRange;
  const inputs = presets.map(value => h('input', {
    type: 'radio',
    name: 'range',
    value,
    onchange() {
      const isDefault = parseDuration(value) === getDefaultDuration() && value === defaultRange;
      setParams({ range: isDefault ? null : value, from: null, to: null }, { push: true });
    },
  }));
  const label = h('time');
  const zoomOutButton = h('button', { class: 'btn', type: 'button', onclick: zoomOut }, 'Zoom out');
  updatePicker = () => {
    const range = getRange();
    const isFixed = getFixedRange() !== null;
    for (const input of inputs) {
      input.checked = !isFixed && parseDuration(input.value) === range.to - range.from;
    }
    setText(label, formatRange(range));
    label.classList.toggle('p2', !isFixed && !dataPeriod?.end);
    zoomOutButton.hidden = !isFixed;
  };
  onUrlChange(updatePicker);
  addEventListener('clockjump', updatePicker);
  updatePicker();
  return h('div', { class: 'row' },
    h('div', { class: 'seg', role: 'radiogroup', 'aria-label': 'Time range' }, inputs.map(input => h('label', {}, input, input.value))),
    h('button', { class: 'btn', type: 'button', popovertarget: 'range-menu' },
      icon('events'), h('span', { class: 'sr' }, 'Custom range'), label, icon('down')),
    createRangeMenu(),
    zoomOutButton);
}
