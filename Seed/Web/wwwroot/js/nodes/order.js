import { SEVERITIES } from '../lib/states.js';
import { getLabel } from './fleet.js';
import { getShownProperties } from './properties.js';

/** @typedef {import('./fleet.js').Fleet} Fleet */

/** @typedef {{ title: string | null, names: string[] }} NodeGroup The title is null if nodes are not grouped. */

/** @type {Record<string, import('./fleet.js').MetricColumn>} The values of the `sort` parameter that refer to a metric. */
export const METRIC_SORT_KEYS = { cpu: 'cpu', mem: 'mem', disk: 'disk', rx: 'rx_bytes_per_s', tx: 'tx_bytes_per_s', load: 'load1' };

const SEVERITY_ORDER = Object.keys(SEVERITIES);

export const compareText = new Intl.Collator('en', { numeric: true }).compare;

/** @type {WeakMap<string[], number[]>} Cached because collation is too slow to repeat on every sort in a large fleet. */
const nameRanks = new WeakMap();

/** @param {string[]} names */
function getNameRanks(names) {
  const ranks = nameRanks.get(names) ?? Array(names.length);
  if (!nameRanks.has(names)) {
    [...names.keys()].sort((first, second) => compareText(names[first], names[second])).forEach((index, rank) => ranks[index] = rank);
    nameRanks.set(names, ranks);
  }
  return ranks;
}

/** @param {import('./fleet.js').NodeAlert | null} alert */
function getAlertRank(alert) {
  return alert?.status === 'firing' ? SEVERITY_ORDER.indexOf(alert.severity) : SEVERITY_ORDER.length + (alert ? 0 : 1);
}

/**
 * Returns a function that ranks a node. Lower ranks sort first.
 * @param {Fleet} fleet
 * @param {string} key A column name or a label key.
 * @returns {(index: number) => number}
 */
function createRanking(fleet, key) {
  if (Object.hasOwn(METRIC_SORT_KEYS, key)) {
    return index => -(fleet[METRIC_SORT_KEYS[key]][index] ?? -1);
  }
  const property = getShownProperties().find(shown => shown.key === key);
  if (property?.isLowestFirst) {
    return index => Number(property.getValue(fleet, index) ?? Number.MAX_SAFE_INTEGER);
  }
  if (property?.format) {
    return index => -Number(property.getValue(fleet, index) ?? -1);
  }
  switch (key) {
    case 'name':
      return () => 0;
    case 'alerts':
      return index => getAlertRank(fleet.alert[index]);
    case 'uptime':
      return index => fleet.booted[index] || Number.MAX_SAFE_INTEGER;
    case 'state':
      return index => -fleet.urgency[index];
    default: {
      const values = fleet.name
        .map((_, index) => String((property ? property.getValue(fleet, index) : getLabel(fleet, index, key)) ?? ''));
      const ranks = new Map([...new Set(values)].sort(compareText).map((value, rank) => [value, rank]));
      return index => ranks.get(values[index]) ?? 0;
    }
  }
}

/**
 * @param {Fleet} fleet
 * @param {number[]} indexes
 * @param {string} sort A sort key. A leading `-` reverses the order.
 * @param {string} groupKey A label key, or an empty string for a single group.
 * @returns {NodeGroup[]}
 */
export function arrangeNodes(fleet, indexes, sort, groupKey) {
  const direction = sort.startsWith('-') ? -1 : 1;
  const getRank = createRanking(fleet, sort.replace(/^-/, ''));
  const ranks = fleet.name.map((_, index) => getRank(index));
  const byName = getNameRanks(fleet.name);
  const sorted = indexes.toSorted((first, second) => direction * (ranks[first] - ranks[second] || byName[first] - byName[second]));
  /** @type {Map<string | null, string[]>} */
  const groups = new Map();
  for (const index of sorted) {
    const value = groupKey ? getLabel(fleet, index, groupKey) : null;
    const names = groups.get(value) ?? [];
    names.push(fleet.name[index]);
    groups.set(value, names);
  }
  return [...groups]
    .sort(([first], [second]) => first === null ? 1 : second === null ? -1 : compareText(first, second))
    .map(([value, names]) => ({ title: !groupKey ? null : value === null ? `No ${groupKey} label` : `${groupKey}=${value}`, names }));
}
