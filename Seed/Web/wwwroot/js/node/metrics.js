// Helpers for querying the latest metric values of a node.
import { formatSelector, parseSelector } from '../charts/history.js';
import { getFormatUnit } from '../lib/format.js';

export const CPU = 'system.cpu.utilization';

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
 * @property {string} reason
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
 * @property {{ from: string, to: string, reason: string }[]} outages
 * @property {{ pid: number, name: string, script?: string, count?: number, cpu: number, memory_bytes: number }[]} processes
 * @property {Metric[]} metrics
 * @property {HardwareComponent[]} hardware Faulty components come first.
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
export function groupBy(items, getKey) {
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
 * Returns the current value of a selector. Omitted attributes have the same defaults as in the seed's SelectorResolver, so that live
 * values are consistent with the history.
 * @param {MetricIndex} index
 * @param {string} selector
 */
export function getValue(index, selector) {
  const { name, attributes } = parseSelector(selector);
  let matches = findSeries(index, name, attributes);

  /** @param {string} key @param {(metric: Metric) => boolean} isDefault */
  const applyDefault = (key, isDefault) => {
    const defaults = key in attributes ? [] : matches.filter(isDefault);
    matches = defaults.length ? defaults : matches;
  };
  applyDefault('cpu', metric => metric.attributes.cpu === undefined);
  applyDefault('state', metric => !metric.requires_state);
  applyDefault('device', metric => metric.attributes.device !== 'lo');
  return sum(matches);
}

/** @param {Metric[]} metrics */
function sum(metrics) {
  return metrics.some(metric => metric.value !== null) ? metrics.reduce((total, metric) => total + (metric.value ?? 0), 0) : null;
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

/**
 * Returns the utilization of each core, from 0 to 1.
 * @param {MetricIndex} index
 */
export function getCores(index) {
  const busy = findSeries(index, CPU).filter(metric => metric.attributes.cpu && !metric.requires_state);
  return [...groupBy(busy, metric => metric.attributes.cpu)].map(([name, series]) => ({ name, value: sum(series) }));
}

/** Pairs of metric name and label, worst first. */
const FILESYSTEM_FAULTS = [
  ['system.filesystem.missing', 'Not mounted'],
  ['system.filesystem.error', 'Failing'],
  ['system.filesystem.forced_read_only', 'Read-only after an error'],
  ['system.filesystem.recorded_errors', 'Has errors'],
  ['system.filesystem.denied', 'No access'],
];

/** The metadata usage of btrfs includes a reserve, so it is higher than the space usage of any new file system. */
const FILESYSTEM_RESOURCES = [{ name: 'inodes', minPercent: 0 }, { name: 'metadata', minPercent: 50 }];

/**
 * Returns the filesystems, faulty and fullest first. `used` is the utilization of the `limitedBy` resource, or else of the disk space.
 * @param {MetricIndex} index
 */
export function getFilesystems(index) {
  /** @param {string} name @param {Record<string, string>} [attributes] */
  const getValues = (name, attributes) =>
    new Map(findSeries(index, name, attributes).map(metric => [metric.attributes.mountpoint, metric.value]));
  const free = getValues('system.filesystem.usage', { state: 'free' });
  const limits = getValues('system.filesystem.limit');
  const resources = FILESYSTEM_RESOURCES.map(resource =>
    ({ ...resource, values: getValues(`system.filesystem.${resource.name}.utilization`) }));
  const faults = FILESYSTEM_FAULTS.map(([name, label]) => ({ label, values: getValues(name) }));
  const missing = findSeries(index, 'system.filesystem.missing').filter(metric => metric.value).map(metric => ({ ...metric, value: null }));
  return [...findSeries(index, 'system.filesystem.utilization'), ...missing].map(({ attributes, value: space }) => {
    const fuller = resources.map(resource => ({ ...resource, share: resource.values.get(attributes.mountpoint) ?? 0 }))
      .find(({ share, minPercent }) => space !== null && Math.round(share * 100) > Math.max(minPercent, Math.round(space * 100)));
    return {
      attributes,
      used: fuller?.share ?? space,
      limitedBy: fuller?.name ?? '',
      fault: faults.find(({ values }) => values.get(attributes.mountpoint))?.label ?? '',
      free: free.get(attributes.mountpoint) ?? null,
      size: limits.get(attributes.mountpoint) ?? null,
    };
  }).sort((first, second) => Number(second.fault !== '') - Number(first.fault !== '')
    || Math.round((second.used ?? -1) * 100) - Math.round((first.used ?? -1) * 100)
    || compareNames(first.attributes.mountpoint, second.attributes.mountpoint));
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
