// Uptime bars for nodes and checks.
import { find, h, setText } from '../lib/dom.js';
import { formatAvailability } from '../lib/format.js';
import { STATES } from '../lib/states.js';
import { DAY, HOUR, formatDate, formatDateTime, formatDuration, localizeTimestamps, now } from '../lib/time.js';
import { clamp } from './geometry.js';
import { getWorstState } from './periods.js';
import { setRange } from './range.js';

/** @typedef {import('./periods.js').Period} Period */
/** @typedef {{ from: number, to: number, label: string }} Bar */

const HALF_HOUR = HOUR / 2;

/** @type {Record<string, string>} */
const TONES = { down: 'crit', unreachable: 'crit', suspect: 'warn', 'expected-off': 'maint' };

/** @returns {Bar[]} The last 24 hours. */
export function getHalfHourBars() {
  const start = Math.floor(now() / HALF_HOUR + 1) * HALF_HOUR - DAY;
  return Array.from({ length: DAY / HALF_HOUR }, (_, index) => start + index * HALF_HOUR)
    .map(from => ({ from, to: from + HALF_HOUR, label: formatDateTime(from) }));
}

/**
 * @param {number} count
 * @returns {Bar[]} Local calendar days, ending with today.
 */
export function getDayBars(count) {
  const today = new Date(now());
  const getMidnight = (/** @type {number} */ index) =>
    new Date(today.getFullYear(), today.getMonth(), today.getDate() - count + 1 + index).getTime();
  return Array.from({ length: count }, (_, index) =>
    ({ from: getMidnight(index), to: getMidnight(index + 1), label: formatDate(getMidnight(index)) }));
}

/**
 * Returns the color and description of a bar, based on the worst state in the bar's time range.
 * @param {Bar} bar
 * @param {Period[]} periods
 */
export function describeBar({ from, to, label }, periods) {
  const worst = getWorstState(periods, from, to);
  if (worst === null || worst.state === 'up') {
    return { tone: worst ? '' : 'off', text: `${label}: ${worst ? 'Up' : 'No data'}` };
  }
  const reason = worst.reason && ` (${localizeTimestamps(worst.reason, true)})`;
  return {
    tone: TONES[worst.state] ?? 'off',
    text: `${label}: ${STATES[worst.state].label} for ${formatDuration(worst.duration)}${reason}`,
  };
}

/**
 * Creates a row of bars. Clicking a bar or pressing Enter sets the chart time range to that bar's period.
 * @param {string} title
 */
export function createBars(title) {
  const ratio = h('b', { class: 'end' });
  const output = h('output', { 'aria-live': 'off' });
  const row = h('div', { class: 'bars', tabindex: 0, role: 'slider', 'aria-valuemin': 0, 'aria-valuenow': 0,
    'aria-label': `Status, ${title}. Press Enter to show the selected period in the charts.` });
  /** @type {(Bar & { text: string })[]} */
  let bars = [];
  /** @type {number | null} */
  let selected = null;

  /** @param {number | null} index */
  function select(index) {
    selected = index === null || bars.length === 0 ? null : clamp(index, 0, bars.length - 1);
    [...row.children].forEach((bar, position) => bar.toggleAttribute('aria-current', position === selected));
    setText(output, selected === null ? '' : bars[selected].text);
    row.setAttribute('aria-valuemax', String(bars.length - 1));
    row.setAttribute('aria-valuenow', String(selected ?? bars.length - 1));
    row.setAttribute('aria-valuetext', bars[selected ?? bars.length - 1]?.text ?? '');
  }

  /** @param {MouseEvent} event */
  function selectAtPointer({ clientX }) {
    const { left, width } = row.getBoundingClientRect();
    select(Math.floor((clientX - left) / width * bars.length));
  }

  function open() {
    if (selected !== null) {
      setRange(bars[selected].from, bars[selected].to);
      find('#toolbar').scrollIntoView({ block: 'nearest' });
    }
  }

  row.addEventListener('pointermove', selectAtPointer);
  row.addEventListener('pointerleave', () => select(null));
  row.addEventListener('focus', () => select(selected ?? Infinity));
  row.addEventListener('blur', () => select(null));
  row.addEventListener('click', event => {
    selectAtPointer(event);
    open();
  });
  row.addEventListener('keydown', event => {
    const distance = { ArrowLeft: -1, ArrowRight: 1, PageUp: -4, PageDown: 4, Home: -Infinity, End: Infinity }[event.key];
    if (distance && !event.altKey) {
      event.preventDefault();
      select((selected ?? bars.length - 1) + distance);
    } else if (event.key === 'Enter') {
      open();
    }
  });
  return {
    element: h('div', { class: 'body stack tight uptime' }, h('div', { class: 'scale' }, h('span', {}, title), output, ratio), row),

    /**
     * @param {Bar[]} ranges
     * @param {Period[]} periods
     * @param {number | null} availability
     * @param {number} unobserved
     */
    update(ranges, periods, availability, unobserved) {
      setText(ratio, formatAvailability(availability, unobserved));
      bars = ranges.map((bar, index) => {
        const { tone, text } = describeBar(bar, periods);
        const element = row.children[index] ?? row.appendChild(h('i'));
        element.className = tone;
        element.setAttribute('title', text);
        return { ...bar, text };
      });
      select(selected);
    },
  };
}
