// Helpers for querying the latest metric values of a node.
import { formatSelector } from '../charts/history.js';
import { getFormatUnit } from '../lib/format.js';

/**
 * @typedef {object} Metric
 * @property {string} name
 * @property {Record<string, string>} attributes
 * @property {string} unit
 * @property {number | null} value For counters, the rate per second.
 * @property {number} [total] Only counters have a total.
 * @property {boolean} [requires_state] Whether the series is left out of a selector that has no state, as idle CPU time is.
 */

/** @typedef {Map<string, Metric[]>} MetricIndex Series keyed by metric name. */

/**
 * @typedef {object} HardwareComponent
 * @property {string} name
 * @property {string | null} state
 * @property {number} severity From 0 (healthy) to 3 (failed).
 * @property {{ value: number, unit: string, label: string }[]} readings
 */

/**
 * @typedef {object} Filesystem
 * @property {Record<string, string>} attributes
 * @property {number | null} utilization The utilization of the `limited_by` resource if set; otherwise, disk space utilization.
 * @property {string | null} limited_by
 * @property {boolean} unmeasured
 * @property {string | null} fault
 * @property {number | null} free_bytes
 * @property {number | null} size_bytes
 * @property {{ full: string | null, growing_since: string | null, may_have_started_earlier: boolean } | null} forecast
 */

/**
 * @typedef {object} Port
 * @property {string} name
 * @property {boolean | null} up Null for a disabled or unused port.
 * @property {number | null} speed
 * @property {number | null} received
 * @property {number | null} sent
 * @property {number | null} errors
 */

/**
 * @typedef {object} NodeDetail
 * @property {string} time
 * @property {{ id: string, ephemeral: boolean, pool: string, last_sample: string | null, labels: Record<string, string> }} node
 * @property {string} name
 * @property {string} address
 * @property {string} os
 * @property {string} kernel
 * @property {number} cores
 * @property {number} memory_bytes
 * @property {string | null} booted
 * @property {string} agent_version
 * @property {string} state
 * @property {string} since
 * @property {string} state_start
 * @property {string} reason
 * @property {string} current_reason
 * @property {string | null} member_status
 * @property {string | null} first_seen
 * @property {string | null} maintenance_until
 * @property {number | null} availability_24h
 * @property {number | null} availability_30d
 * @property {number} unobserved_24h
 * @property {number} unobserved_30d
 * @property {string[]} collector_errors
 * @property {string[]} collector_warnings
 * @property {string} [coverage]
 * @property {{ from: string, to: string, short_reason: string }[]} outages
 * @property {import('./processes.js').Process[]} processes
 * @property {Metric[]} metrics
 * @property {HardwareComponent[]} hardware Faulty components come first.
 * @property {Filesystem[]} filesystems Sorted by fault status, then by descending utilization.
 * @property {Port[]} ports
 * @property {{ name: string, utilization: number | null }[]} core_usage
 * @property {string | null} updates
 */

/** @typedef {{ detail: NodeDetail, values: (number | null)[], totals: (number | null)[] }} NodeValues */

/**
 * Combines a `node-values` response with the metric descriptors of the last full response.
 * @param {Metric[]} metrics
 * @param {NodeValues} update
 * @returns {NodeDetail}
 */
export function mergeValues(metrics, { detail, values, totals }) {
  return { ...detail, metrics: values.map((value, index) => ({ ...metrics[index], value, total: totals[index] ?? undefined })) };
}

/**
 * @template T
 * @param {T[]} items
 * @param {(item: T) => string} getKey
 */
function groupBy(items, getKey) {
  /** @type {Map<string, T[]>} */
  const groups = new Map();
  for (const item of items) {
    const key = getKey(item);
    const group = groups.get(key) ?? [];
    group.push(item);
    groups.set(key, group);
  }
  return groups;
}

/**
 * @param {Metric[]} metrics
 * @returns {MetricIndex}
 */
export function indexMetrics(metrics) {
  return groupBy(metrics, metric => metric.name);
}

/**
 * Returns the series that have at least the given attributes.
 * @param {MetricIndex} index
 * @param {string} name
 * @param {Record<string, string>} [attributes]
 */
export function findSeries(index, name, attributes = {}) {
  const required = Object.entries(attributes);
  return (index.get(name) ?? []).filter(metric => required.every(([key, value]) => metric.attributes[key] === value));
}

/**
 * Returns the live value of a chart series, which is the sum of its sources.
 * @param {MetricIndex} index
 * @param {import('./chart-grid.js').SeriesSpec} series
 */
export function getLiveValue(index, { metric, sources }) {
  const keys = new Set(sources.map(formatAttributes));
  const values = findSeries(index, metric).filter(({ attributes }) => keys.has(formatAttributes(attributes)))
    .flatMap(({ value }) => value ?? []);
  return values.length > 0 ? values.reduce((total, value) => total + value) : null;
}

/**
 * Returns the unit of the value, which is a rate for counters.
 * @param {Metric} metric
 */
export function getDisplayUnit({ name, unit, total }) {
  return total === undefined ? getFormatUnit(name, unit) : unit === 's' ? '1' : `${unit}/s`;
}

/** @param {Metric} metric */
export function getSelector({ name, attributes }) {
  return formatSelector(name, attributes);
}

/** @param {Record<string, string>} attributes */
export function formatAttributes(attributes) {
  return Object.entries(attributes).map(([key, value]) => `${key}=${value}`).join(' ');
}

/**
 * Sorts "sda2" before "sda10".
 * @param {string} first
 * @param {string} second
 */
export function compareNames(first, second) {
  const pad = (/** @type {string} */ text) => text.replace(/\d+/g, digits => digits.padStart(10, '0'));
  return first === second ? 0 : pad(first) < pad(second) ? -1 : 1;
}

/** @param {Metric[]} metrics */
function getApplicationNames(metrics) {
  return new Set(metrics.filter(metric => metric.name === 'application.up').map(metric => metric.attributes.application));
}

/**
 * Returns the metrics without a dot in their name, except for those that were scraped from an application.
 * @param {Metric[]} metrics
 */
export function getCustomMetrics(metrics) {
  const applications = getApplicationNames(metrics);
  return metrics.filter(metric => !metric.name.includes('.') && !applications.has(metric.attributes.application));
}
