// The fleet in the columnar format of ColumnarFleetSerializer.cs: `fleet.name[3]` and `fleet.cpu[3]` belong to the same node.
import { isReporting } from '../lib/states.js';

/**
 * @typedef {'cpu' | 'mem' | 'swap' | 'disk' | 'load1' | 'updates' | 'rx_bytes_per_s' | 'tx_bytes_per_s' | 'read_bytes_per_s'
 *   | 'write_bytes_per_s'} MetricColumn
 */

/** @typedef {{ id: string, rule: string, severity: string, status: 'firing' | 'acknowledged' | 'silenced', count: number }} NodeAlert */

/**
 * @typedef {{ kind: 'node' | 'check' | 'alert', severity: string, cause: string, names: string[], count: number, since: string,
 *   text: string, acknowledged_by: string | null, silenced: boolean, alert: string | null }} Problem
 */

/**
 * @typedef {object} FleetColumns
 * @property {number} frame
 * @property {number} time
 * @property {string} seed
 * @property {string} warning
 * @property {{ summary: string, detail: string, problem_count: number, problems: Problem[] }} [status]
 * @property {Record<string, number>} [alert_counts]
 * @property {Record<string, number>} [check_counts]
 * @property {string[]} name
 * @property {string[]} address
 * @property {string[]} os
 * @property {string[]} [kernel] Sent on request.
 * @property {(number | null)[]} [reboot] 1 if a reboot is required, and 0 if it is not. Sent on request.
 * @property {string[]} version The version of the agent.
 * @property {string[]} state
 * @property {string[]} reason
 * @property {number[]} urgency The rank that the seed assigns to each node. Higher is more urgent.
 * @property {number[]} since The time of the last state change.
 * @property {number[]} state_start The time that is displayed as the start of the state.
 * @property {number[]} booted
 * @property {number[]} maintenance_until
 * @property {number[]} stale_since The time of the last sample if the node is up but its values are stale, and 0 otherwise.
 * @property {number[]} cores
 * @property {number[]} memory_bytes
 * @property {number[]} disk_shows_inodes 1 if `disk` is the share of inodes in use, and 0 otherwise.
 * @property {number[]} disk_shows_metadata 1 if `disk` is the btrfs metadata usage, and 0 otherwise.
 * @property {(number | null)[]} full The seconds until the first file system is forecast to be full.
 * @property {string[]} filling_mountpoint The file system that `full` refers to.
 * @property {(number | null)[]} day The availability in the last 24 hours, from 0 to 1.
 * @property {number[]} day_unobserved The share of the last 24 hours that was not observed.
 * @property {Record<string, string>[]} label_map
 * @property {(NodeAlert | null)[]} alert
 * @property {Map<string, number>} indexByName
 * @property {Map<string, Uint8Array>} cpuHistory CPU usage for the last minute, keyed by node name. One byte per second, in units of 0.5%.
 */

/** @typedef {FleetColumns & Record<MetricColumn, (number | null)[]>} Fleet */

export const HISTORY_SECONDS = 60;
const UNCHANGED = -1;
const NO_SAMPLE = 255;

/** @returns {Fleet} */
export function createFleet() {
  return /** @type {any} */ ({ frame: 0, time: 0, name: [], indexByName: new Map(), cpuHistory: new Map() });
}

/**
 * @param {Fleet} fleet
 * @param {number} index
 */
export function hasCurrentValues(fleet, index) {
  return isReporting(fleet.state[index]) && !fleet.stale_since[index];
}

/**
 * @param {Fleet} fleet
 * @param {Record<string, any>} frame
 */
export function applyFrame(fleet, frame) {
  const { trail, ...changes } = frame;
  const elapsed = Math.min(HISTORY_SECONDS, Math.max(0, Math.floor(frame.time / 1000) - Math.floor(fleet.time / 1000)));
  const columns = /** @type {Record<string, any>} */ (fleet);
  fleet.alert_counts = fleet.check_counts = undefined;
  for (const [key, value] of Object.entries(changes)) {
    const previous = columns[key];
    columns[key] = Array.isArray(value) ? value.map((item, index) => item === UNCHANGED ? previous[index] : item) : value;
  }
  if (frame.name) {
    const previous = fleet.cpuHistory;
    fleet.indexByName = new Map(fleet.name.map((name, index) => [name, index]));
    fleet.cpuHistory = new Map(fleet.name.map(name => [name, previous.get(name) ?? new Uint8Array(HISTORY_SECONDS).fill(NO_SAMPLE)]));
  }
  fleet.name.forEach((name, index) => {
    const history = /** @type {Uint8Array} */ (fleet.cpuHistory.get(name));
    if (trail) {
      const bytes = atob(trail[index]);
      for (let second = 0; second < HISTORY_SECONDS; second++) {
        history[second] = bytes.charCodeAt(second);
      }
    } else {
      const cpu = hasCurrentValues(fleet, index) ? fleet.cpu[index] : null;
      history.copyWithin(0, elapsed).fill(NO_SAMPLE, HISTORY_SECONDS - elapsed);
      history[HISTORY_SECONDS - 1] = cpu === null ? NO_SAMPLE : cpu * 2;
    }
  });
}

/**
 * Returns the per-second CPU usage for the last minute as a percentage, weighted by the number of cores.
 * @param {Fleet} fleet
 * @param {number[]} indexes
 */
export function getCpuHistory(fleet, indexes) {
  const sums = new Float64Array(HISTORY_SECONDS);
  const weights = new Float64Array(HISTORY_SECONDS);
  for (const index of indexes) {
    const history = /** @type {Uint8Array} */ (fleet.cpuHistory.get(fleet.name[index]));
    const weight = fleet.cores[index] || 1;
    for (let second = 0; second < HISTORY_SECONDS; second++) {
      if (history[second] !== NO_SAMPLE) {
        sums[second] += weight * history[second] / 2;
        weights[second] += weight;
      }
    }
  }
  return Array.from(sums, (sum, second) => weights[second] ? sum / weights[second] : null);
}

/**
 * @param {Fleet} fleet
 * @param {number} index
 * @param {string} key
 */
export function getLabel(fleet, index, key) {
  return Object.hasOwn(fleet.label_map[index], key) ? fleet.label_map[index][key] : null;
}

/**
 * Returns the number of nodes for each value of each label. The most common label keys come first.
 * @param {Fleet} fleet
 */
export function countLabels(fleet) {
  /** @type {Map<string, { key: string, total: number, values: Map<string, number> }>} */
  const labels = new Map();
  for (const [key, value] of fleet.label_map.flatMap(map => Object.entries(map))) {
    const label = labels.get(key) ?? { key, total: 0, values: new Map() };
    label.total++;
    label.values.set(value, (label.values.get(value) ?? 0) + 1);
    labels.set(key, label);
  }
  return [...labels.values()].sort((first, second) => second.total - first.total || (first.key < second.key ? -1 : 1));
}

/**
 * Returns the number of nodes in each state. States with no nodes are omitted.
 * @param {Fleet} fleet
 */
export function countStates(fleet) {
  /** @type {Record<string, number>} */
  const counts = {};
  for (const state of fleet.state) {
    counts[state] = (counts[state] ?? 0) + 1;
  }
  return counts;
}

/**
 * Returns the resource that `disk` measures for a node, or null if it measures disk space.
 * @param {Fleet} fleet
 * @param {number} index
 */
export function getDiskResource(fleet, index) {
  if (fleet.disk_shows_inodes[index]) {
    return { name: 'inodes', description: 'inode usage' };
  }
  return fleet.disk_shows_metadata[index] ? { name: 'metadata', description: 'btrfs metadata usage' } : null;
}
