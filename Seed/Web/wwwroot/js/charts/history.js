import { ApiError, get } from '../lib/api.js';
import { getFormatUnit } from '../lib/format.js';

/** The limit enforced by the history endpoint. */
const MAX_SELECTORS_PER_REQUEST = 64;

/** Kestrel and nginx limit the request line to 8 KB. */
const MAX_QUERY_LENGTH = 6000;

/** @typedef {import('./geometry.js').Values} Values */
/** @typedef {{ from: number, to: number, step: number }} TimeRange */

/**
 * @typedef {object} HistorySeries
 * @property {string} name The selector.
 * @property {string} unit For counters, the unit of the rate, such as `By/s`.
 * @property {Values} values The mean of each step.
 * @property {Values} min
 * @property {Values} max
 * @property {string} [error] Why the seed rejected the selector, for example because the node does not have the metric.
 * @property {string} [warning] Why the series is incomplete.
 */

/** @typedef {TimeRange & { start: number, series: HistorySeries[] }} History `start` is the time of the first step. */
/** @typedef {{ unit: string, step_s: number, points: [number, ...Values][], error?: string, warnings?: string[] }} SeriesResponse */

/**
 * Returns a selector such as `system.disk.io{device=sda}`. The syntax has no escapes, so attributes that contain a comma are omitted.
 * @param {string} name
 * @param {Record<string, string>} [attributes]
 */
export function formatSelector(name, attributes = {}) {
  const pairs = Object.entries(attributes).filter(([, value]) => !value.includes(',')).map(([key, value]) => `${key}=${value}`);
  return pairs.length ? `${name}{${pairs.sort().join(',')}}` : name;
}

/**
 * @param {string} selector
 * @returns {{ name: string, attributes: Record<string, string> }}
 */
export function parseSelector(selector) {
  const [, name = selector, list = ''] = /^([^{]+)\{(.*)\}$/.exec(selector) ?? [];
  const pairs = list.split(',').map(pair => /^([^=]+)=(.*)$/.exec(pair.trim())).filter(match => match !== null);
  return { name, attributes: Object.fromEntries(pairs.map(([, key, value]) => [key, value])) };
}

/** @param {string[]} selectors */
function splitIntoBatches(selectors) {
  /** @type {string[][]} */
  const batches = [];
  let length = 0;
  for (const selector of selectors) {
    const added = `&metric=${encodeURIComponent(selector)}`.length;
    if (batches.length === 0 || batches[batches.length - 1].length === MAX_SELECTORS_PER_REQUEST || length + added > MAX_QUERY_LENGTH) {
      batches.push([]);
      length = 0;
    }
    batches[batches.length - 1].push(selector);
    length += added;
  }
  return batches;
}

/**
 * The seed rejects the whole request if one selector is unknown or ambiguous, so a rejected batch is bisected to isolate it.
 * @param {string} node
 * @param {string[]} selectors
 * @param {TimeRange} range
 * @param {AbortSignal} [signal]
 * @returns {Promise<SeriesResponse[]>}
 */
async function fetchBatch(node, selectors, range, signal) {
  const [since, until] = [range.from, range.to].map(time => new Date(time).toISOString());
  try {
    return await get(`nodes/${encodeURIComponent(node)}/history`, { metric: selectors, since, until, step: `${range.step / 1000}s` },
      signal);
  } catch (error) {
    if (!(error instanceof ApiError) || (error.status !== 400 && error.status !== 404)) {
      throw error;
    }
    if (selectors.length === 1) {
      return [{ unit: '', step_s: 0, points: [], error: error.message }];
    }
    const middle = Math.ceil(selectors.length / 2);
    const halves = [selectors.slice(0, middle), selectors.slice(middle)];
    return (await Promise.all(halves.map(half => fetchBatch(node, half, range, signal)))).flat();
  }
}

/**
 * Loads series for one node in as few requests as possible. The result can be passed to a chart's `update`.
 * @param {string} node
 * @param {string[]} selectors
 * @param {TimeRange} range The step of the result is larger if the seed no longer has data at this resolution.
 * @param {AbortSignal} [signal]
 * @returns {Promise<History>} The series are in the order of the selectors.
 */
export async function loadHistory(node, selectors, range, signal) {
  const responses = (await Promise.all(splitIntoBatches(selectors).map(batch => fetchBatch(node, batch, range, signal)))).flat();
  const step = Math.max(range.step, ...responses.map(response => response.step_s * 1000));
  const start = Math.floor(range.from / step) * step;
  const count = Math.ceil((range.to - start) / step);
  const series = responses.map(({ unit, points, error, warnings }, seriesIndex) => {
    const [min, values, max] = [0, 1, 2].map(() => /** @type {Values} */ (Array(count).fill(null)));
    for (const [time, ...point] of points) {
      const index = Math.floor((time - start) / step);
      if (index >= 0 && index < count) {
        [min[index], values[index], max[index]] = point;
      }
    }
    const name = selectors[seriesIndex];
    return { name, unit: getFormatUnit(parseSelector(name).name, unit), values, min, max, error, warning: warnings?.join('; ') };
  });
  return { from: range.from, to: range.to, start, step, series };
}
