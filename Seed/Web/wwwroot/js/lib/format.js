import { FLAG_METRICS } from './metric-catalog.js';

/** @typedef {number | null | undefined} Value A number, or null or undefined if there is no data. */
/** @typedef {(value: Value) => string} Formatter */

export const NO_DATA = '–';

const MAX_LISTED = 10;

/** Larger numbers are written with an exponent, and so are numbers below the reciprocal. */
const MAX_PLAIN_NUMBER = 1e15;

// `toLocaleString` with options creates a formatter on each call.
const INTEGER_FORMAT = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const THREE_DIGIT_FORMAT = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });

/**
 * Returns the text for a number that cannot be written with plain digits, or null for any other number.
 * @param {number} value
 */
function formatExtreme(value) {
  if (Number.isNaN(value)) {
    return NO_DATA;
  }
  if (!Number.isFinite(value)) {
    return value > 0 ? '+Inf' : '-Inf';
  }
  const magnitude = Math.abs(value);
  return magnitude >= MAX_PLAIN_NUMBER || (magnitude > 0 && magnitude < 1 / MAX_PLAIN_NUMBER) ? value.toExponential(2) : null;
}

/** @type {Formatter} Formats a value from 0 to 100. */
export const formatPercent = value => value == null ? NO_DATA : `${formatExtreme(Math.round(value)) ?? Math.round(value)}%`;

/**
 * @param {Value} value
 * @param {number} base
 * @param {string[]} units
 */
function formatScaled(value, base, units) {
  if (value == null) {
    return NO_DATA;
  }
  let scaled = value;
  let index = 0;
  for (; Math.abs(scaled) >= 999.5 && index < units.length - 1; index++) {
    scaled /= base;
  }
  const magnitude = Math.abs(scaled);
  return `${formatExtreme(scaled) ?? scaled.toFixed(index === 0 || magnitude >= 99.95 ? 0 : magnitude < 9.995 ? 2 : 1)} ${units[index]}`;
}

/** @type {Formatter} Formats memory and disk sizes, in powers of 1024. */
export const formatSize = value => formatScaled(value, 1024, ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']);

/** @type {Formatter} Formats bytes per second, in powers of 1000. */
export const formatRate = value => formatScaled(value, 1000, ['B/s', 'kB/s', 'MB/s', 'GB/s', 'TB/s']);

/** @type {Formatter} */
export const formatBitRate = value => formatScaled(value, 1000, ['bit/s', 'kbit/s', 'Mbit/s', 'Gbit/s', 'Tbit/s']);

/**
 * Returns a note such as "12% not observed", or an empty string if the share is below 1%.
 * @param {number} [share]
 */
export const formatUnobserved = (share = 0) => share >= 0.01 ? `${Math.round(share * 100)}% not observed` : '';

/**
 * Formats a ratio from 0 to 1 like AvailabilityRatio.cs. Rounds down, so that 100% means no downtime at all.
 * @param {Value} ratio
 * @param {number} [unobserved] The share of the period that was not observed.
 */
export function formatAvailability(ratio, unobserved, suffix = '') {
  if (ratio == null) {
    return NO_DATA;
  }
  const percent = ratio >= 1 ? '100' : Math.min(99.99, Math.floor(ratio * 10_000 + 0.001) / 100).toFixed(2);
  const note = formatUnobserved(unobserved);
  return `${percent}%${suffix}${note && ` (${note})`}`;
}

/**
 * @param {Value} value
 * @param {string} [unit] A UCUM unit. Annotations such as `{thread}` are not shown.
 */
export function formatNumber(value, unit = '') {
  if (value == null) {
    return NO_DATA;
  }
  const number = formatExtreme(value) ?? (Math.abs(value) >= 100 ? INTEGER_FORMAT : THREE_DIGIT_FORMAT).format(value);
  const suffix = unit.replace('Cel', '°C').replace(/\{.*?\}/g, '');
  return suffix === '' || suffix.startsWith('/') ? number + suffix : `${number} ${suffix}`;
}

/** @type {Formatter} */
function formatSeconds(value) {
  if (value == null || Math.abs(value) < 120) {
    return value && Math.abs(value) < 1 ? formatNumber(value * 1000, 'ms') : formatNumber(value, 's');
  }
  const magnitude = Math.abs(value);
  const [unit, seconds] = magnitude < 7200 ? ['min', 60] : magnitude < 172_800 ? ['h', 3600] : ['d', 86_400];
  return formatNumber(value / seconds, unit);
}

/**
 * Returns the unit to pass to `getFormatter`. Flags and ratios are both reported with the unit `1`.
 * @param {string} name The metric name.
 * @param {string} unit
 */
export function getFormatUnit(name, unit) {
  return unit === '1' && FLAG_METRICS.has(name) ? '' : unit;
}

/**
 * @param {string} unit A UCUM unit, where `1` is a ratio.
 * @returns {Formatter}
 */
export function getFormatter(unit) {
  switch (unit) {
    case '1':
      return value => value == null ? NO_DATA : `${formatNumber(Math.round(value * 1000) / 10)}%`;
    case 'By':
      return formatSize;
    case 'By/s':
      return formatRate;
    case 's':
      return formatSeconds;
    default:
      return value => formatNumber(value, unit);
  }
}

/**
 * Returns "1 node" or "2,000 nodes".
 * @param {number} count
 * @param {string} noun
 */
export function pluralize(count, noun, plural = `${noun}s`) {
  return `${count.toLocaleString('en')} ${count === 1 ? noun : plural}`;
}

/**
 * @param {string[]} items
 * @param {string} separator
 */
export function formatList(items, separator) {
  return [...items.slice(0, MAX_LISTED), ...items.length > MAX_LISTED ? [`and ${items.length - MAX_LISTED} more`] : []].join(separator);
}
