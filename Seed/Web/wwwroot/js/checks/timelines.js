import { get } from '../lib/api.js';

/** @typedef {import('../charts/periods.js').Period} Period */

/**
 * @typedef {object} Timeline
 * @property {Period[]} periods
 * @property {number | null} availability
 * @property {number} unobserved
 * @property {number} downtime_s
 * @property {number} outage_count
 * @property {{ from: number, to: number, reason: string }[]} outages Oldest first.
 */

/** @type {Timeline} */
export const EMPTY_TIMELINE = { periods: [], availability: null, unobserved: 0, downtime_s: 0, outage_count: 0, outages: [] };

/** Keeps the request line within the 4 KB limit for names of 64 characters. */
const MAX_CHECKS_PER_REQUEST = 50;

/** @param {any[]} periods */
const parseTimes = periods => periods.map(period => ({ ...period, from: Date.parse(period.from), to: Date.parse(period.to) }));

/**
 * Loads the state history and availability of the specified checks.
 * @param {string[]} names
 * @param {string} since How far back to load, such as `24h`.
 * @param {AbortSignal} signal
 * @returns {Promise<Map<string, Timeline>>} The timelines by check name. Checks that have never run are omitted.
 */
export async function loadTimelines(names, since, signal) {
  const timelines = new Map();
  for (let start = 0; start < names.length; start += MAX_CHECKS_PER_REQUEST) {
    for (const timeline of await get('check-states', { check: names.slice(start, start + MAX_CHECKS_PER_REQUEST), since }, signal)) {
      // A check is "left" while it is paused, and "joining" until its first result.
      const periods = parseTimes(timeline.periods).filter(({ state }) => state !== 'left' && state !== 'joining');
      timelines.set(timeline.name, { ...timeline, periods, outages: parseTimes(timeline.outages) });
    }
  }
  return timelines;
}
