import { getFormatter } from '../lib/format.js';
import { DAY, HOUR, MINUTE, SECOND, formatDate, formatTime } from '../lib/time.js';

const MIN_TICK_SPACING_PX = 56;
const TICK_INTERVALS = [
  ...[1, 2, 5, 10, 15, 30].flatMap(count => [count * SECOND, count * MINUTE]),
  ...[1, 2, 3, 6, 12].map(count => count * HOUR),
  ...[1, 2, 7, 14].map(count => count * DAY),
].sort((first, second) => first - second);
const TICK_INTERVALS_IN_MONTHS = [1, 2, 3, 6, 12];

/** Aligns weekly ticks to Monday. The Unix epoch was a Thursday. */
const FIRST_MONDAY = 4 * DAY;

/** Beyond this magnitude or its reciprocal, the arithmetic for a value axis overflows or underflows. */
const MAX_AXIS_VALUE = 1e300;

/** @typedef {{ value: number, label: string }} Tick */

/**
 * Returns ticks at round times in the browser's time zone. When daylight saving time changes, a repeated hour is labeled once and a
 * skipped hour is omitted.
 * @param {number} from
 * @param {number} to
 * @param {number} width The length of the axis in pixels.
 * @returns {Tick[]}
 */
export function getTimeTicks(from, to, width) {
  const minInterval = (to - from) * MIN_TICK_SPACING_PX / width;
  const interval = TICK_INTERVALS.find(candidate => candidate >= minInterval);
  if (interval === undefined) {
    return getMonthTicks(from, to, TICK_INTERVALS_IN_MONTHS.find(months => months * 30 * DAY >= minInterval) ?? 12);
  }

  // Generate ticks for each UTC offset in the range, because a daylight saving time transition repeats or skips local times.
  const getOffset = (/** @type {number} */ time) => new Date(time).getTimezoneOffset() * MINUTE;
  /** @type {Map<number, number>} */
  const times = new Map();
  for (const offset of new Set([from, (from + to) / 2, to].map(getOffset))) {
    const first = Math.ceil((from - offset - FIRST_MONDAY) / interval) * interval + FIRST_MONDAY;
    for (let wallTime = first; wallTime + offset <= to; wallTime += interval) {
      const time = wallTime + offset;
      if (getOffset(time) === offset) {
        const key = interval < HOUR ? time : wallTime;
        times.set(key, times.get(key) ?? time);
      }
    }
  }
  return [...times.values()].sort((first, second) => first - second).map(value => ({
    value,
    label: formatTime(value) === '00:00:00' ? formatDay(value) : formatTime(value, interval < MINUTE),
  }));
}

/**
 * Formats a date without the year, which would not fit between two ticks.
 * @param {number} time
 */
function formatDay(time) {
  return formatDate(time).replace(/ \d{4}$/, '');
}

/**
 * @param {number} from
 * @param {number} to
 * @param {number} months
 */
function getMonthTicks(from, to, months) {
  const ticks = [];
  for (const date = new Date(new Date(from).getFullYear(), 0); date.getTime() <= to; date.setMonth(date.getMonth() + months)) {
    if (date.getTime() >= from) {
      const label = date.getMonth() === 0 ? String(date.getFullYear()) : formatDay(date.getTime());
      ticks.push({ value: date.getTime(), label });
    }
  }
  return ticks;
}

/**
 * Rounds up to a round number in the display unit.
 * @param {number} value A positive number.
 * @param {string} unit
 */
function roundUp(value, unit) {
  const base = unit === 'By' ? 1024 ** Math.max(0, Math.floor(Math.log2(value) / 10))
    : unit === 's' ? [86_400, 3600, 60].find(seconds => value > seconds / 3) ?? 1 : 1;

  // From a third of a minute, hour or day on, some ticks are labeled in that unit.
  if (unit === 's' && base > 1 && value <= base) {
    return value <= base / 2 ? base / 2 : base;
  }
  const magnitude = base * 10 ** Math.floor(Math.log10(value / base));
  const rounded = magnitude * ([1, 1.5, 2, 2.5, 3, 4, 5, 6, 8].find(factor => factor * magnitude >= value * (1 - 1e-9)) ?? 10);
  return unit === 'By' && rounded === 1000 * base ? 1024 * base : rounded;
}

/**
 * Returns evenly spaced ticks that include zero and cover the values.
 * @param {{ low: number, high: number, max?: number }} extent `max` is the top of the axis unless a value exceeds it.
 * @param {string} unit
 * @param {number} intervals
 * @returns {Tick[]}
 */
export function getValueTicks({ low, high, max }, unit, intervals) {
  const bottom = low < 0 ? Math.max(low, -MAX_AXIS_VALUE) : 0;
  const top = high > 0 ? Math.min(high, MAX_AXIS_VALUE) : 0;

  // Allow a 2% tolerance, because rounding errors can push stacked ratios above the maximum.
  const hasFixedTop = max !== undefined && max > 0 && bottom === 0 && high <= max * 1.02;
  const minSpan = unit === '1' ? 0.01 : unit.startsWith('By') ? 1000 : 0;
  const span = Math.max(Math.max(minSpan, top - bottom) || 1, 1 / MAX_AXIS_VALUE);
  const step = hasFixedTop ? max / intervals : roundUp(span / intervals, unit);
  const first = Math.floor(bottom / step);
  const last = hasFixedTop ? intervals : Math.max(first + intervals, Math.ceil(top / step - 1e-9));
  const format = getFormatter(unit);
  return Array.from({ length: last - first + 1 }, (_, index) => {
    const value = (first + index) * step;
    return { value, label: value === 0 && unit !== '1' ? '0' : format(value).replace(/\.0+(?!\d)|(\.\d*[1-9])0+(?!\d)/, '$1') };
  });
}
