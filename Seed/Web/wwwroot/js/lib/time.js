// Times are based on the seed's clock, because the browser's clock may be wrong. They are formatted in the browser's time zone.
import { readStorage, writeStorage } from './storage.js';

export const SECOND = 1000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

/** Smaller offset changes are attributed to network latency. */
const CLOCK_JUMP_THRESHOLD_MS = 2000;

/** `toLocaleDateString` creates a formatter on each call, which is too slow for lists with thousands of rows. */
const MONTH_NAMES = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

let clockOffsetMs = Number(readStorage('sessionStorage', 'clockOffset'));

/** Returns the seed's time in Unix milliseconds. */
export function now() {
  return Date.now() + clockOffsetMs;
}

/**
 * Updates the clock offset. If the change exceeds the threshold, dispatches `clockjump` on the window so that listeners can reload data.
 * @param {number | string} seedTime
 */
export function syncClock(seedTime) {
  const previous = clockOffsetMs;
  clockOffsetMs = new Date(seedTime).getTime() - Date.now();
  writeStorage('sessionStorage', 'clockOffset', String(clockOffsetMs));
  if (Math.abs(clockOffsetMs - previous) > CLOCK_JUMP_THRESHOLD_MS) {
    dispatchEvent(new Event('clockjump'));
  }
}

/**
 * Returns "14:05:09" or "14:05".
 * @param {number | string} time
 */
export function formatTime(time, withSeconds = true) {
  return new Date(time).toTimeString().slice(0, withSeconds ? 8 : 5);
}

/**
 * Returns "24 Dec", with the year if it is not the current one.
 * @param {number | string} time
 */
export function formatDate(time) {
  const date = new Date(time);
  const year = date.getFullYear() === new Date(now()).getFullYear() ? '' : ` ${date.getFullYear()}`;
  return `${date.getDate()} ${MONTH_NAMES[date.getMonth()]}${year}`;
}

/**
 * Returns true if the local time occurs twice because daylight saving time ends.
 * @param {number} time
 */
function isAmbiguous(time) {
  const shift = (new Date(time + DAY).getTimezoneOffset() - new Date(time - DAY).getTimezoneOffset()) * MINUTE;
  return shift > 0 && [time - shift, time + shift].some(other => toLocalInputValue(other) === toLocalInputValue(time));
}

/**
 * Returns the time of day, preceded by the date unless it is today. An ambiguous time is followed by its offset, such as "GMT+0200".
 * @param {number | string} time
 */
export function formatDateTime(time, withSeconds = false) {
  const isToday = new Date(time).toDateString() === new Date(now()).toDateString();
  const offset = isAmbiguous(new Date(time).getTime()) ? ` ${new Date(time).toTimeString().split(' ')[1]}` : '';
  return `${isToday ? '' : `${formatDate(time)} `}${formatTime(time, withSeconds)}${offset}`;
}

/**
 * Returns a duration in its two largest units, such as "2 h 5 min". Seconds are shown below ten minutes.
 * @param {number} milliseconds
 */
export function formatDuration(milliseconds) {
  const seconds = Math.max(0, Math.floor(milliseconds / SECOND));
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  if (minutes === 0) {
    return `${seconds} s`;
  }
  if (hours === 0) {
    return minutes < 10 && seconds % 60 > 0 ? `${minutes} min ${seconds % 60} s` : `${minutes} min`;
  }
  const [major, minor, minorUnit] = hours < 24 ? [`${hours} h`, minutes % 60, 'min'] : [`${Math.floor(hours / 24)} d`, hours % 24, 'h'];
  return minor === 0 ? major : `${major} ${minor} ${minorUnit}`;
}

/**
 * Converts the UTC timestamps in a message of the seed to the browser's time zone.
 * @param {string} message
 */
export function localizeTimestamps(message, withSeconds = false) {
  // In a period, only the end has the suffix.
  return message.replace(/(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d)(?: UTC|(?= to [\d-]{10} [\d:]{8} UTC))/g,
    (_, date, time) => formatDateTime(`${date}T${time}Z`, withSeconds));
}

/**
 * Returns the value for a `datetime-local` input.
 * @param {number} time
 */
export function toLocalInputValue(time) {
  return new Date(time - new Date(time).getTimezoneOffset() * MINUTE).toISOString().slice(0, 19);
}

/**
 * Parses the value of a `datetime-local` input. Returns `initial` if the value is unchanged, because a local time can be ambiguous when
 * daylight saving time ends.
 * @param {string} value
 * @param {number} initial The initial value of the input, in Unix milliseconds.
 */
export function parseLocalInputValue(value, initial) {
  const time = Date.parse(value);
  return time === Date.parse(toLocalInputValue(initial)) ? initial - initial % SECOND : time;
}
