// Selects the charts to show for a node, based on the series that it reports.
import { formatSelector, parseSelector } from '../charts/history.js';
import { formatSize, pluralize } from '../lib/format.js';
import { isReporting } from '../lib/states.js';
import { CPU, compareNames, findSeries, getSelector, groupBy, indexMetrics } from './metrics.js';

/** The number of series colors. */
const MAX_SERIES = 8;
const MAX_OVERVIEW_SERIES = 4;
const FILESYSTEM_RULE = 'filesystem-nearly-full';

/** @typedef {import('./metrics.js').MetricIndex} MetricIndex */
/** @typedef {import('./metrics.js').Metric} Metric */
/** @typedef {{ name: string, selector: string }} SeriesSpec */

/**
 * @typedef {object} ChartSpec
 * @property {string} title
 * @property {string} [subtitle]
 * @property {SeriesSpec[]} series
 * @property {string} [defaultRule] The rule for the "Threshold" link.
 * @property {string} ruleMetric The selector for the "Create rule" link.
 * @property {boolean} [stacked]
 * @property {number} [max]
 * @property {{ value: number, tone: string, label: string }[]} [thresholds]
 * @property {string} [addedAs] The value of the `chart` parameter, if the user added the chart.
 */

const DISK_DIRECTIONS = { read: 'read', write: 'write' };
const NETWORK_DIRECTIONS = { receive: 'received', transmit: 'sent' };

/** The default series. After a seed restart, a node's history is available, but its series list is empty until it reports again. */
const FALLBACK_INDEX = indexMetrics([
  `${CPU}{state=user}`, `${CPU}{state=system}`, 'system.memory.usage{state=used}', 'system.filesystem.utilization{mountpoint=/}',
  'system.disk.io{direction=read}', 'system.disk.io{direction=write}',
  'system.network.io{direction=receive}', 'system.network.io{direction=transmit}',
].map(selector => ({ ...parseSelector(selector), unit: '', value: null })));

/**
 * Returns one series per value of an attribute, omitting series that the node does not report.
 * @param {MetricIndex} index
 * @param {string} metric
 * @param {string} key
 * @param {Record<string, string>} names The series name for each attribute value.
 * @param {Record<string, string>} [attributes]
 * @returns {SeriesSpec[]}
 */
function splitBy(index, metric, key, names, attributes = {}) {
  return Object.entries(names)
    .filter(([value]) => findSeries(index, metric, { ...attributes, [key]: value }).length > 0)
    .map(([value, name]) => ({ name, selector: formatSelector(metric, { ...attributes, [key]: value }) }));
}

/**
 * Returns the series with the highest values, in a stable order.
 * @param {Metric[]} metrics
 * @param {number} count
 * @param {(metric: Metric) => string} getName
 * @returns {SeriesSpec[]}
 */
function takeHighest(metrics, count, getName) {
  return [...metrics].sort((first, second) => (second.value ?? -Infinity) - (first.value ?? -Infinity) || 0).slice(0, count)
    .map(metric => ({ name: getName(metric), selector: getSelector(metric) }))
    .sort((first, second) => compareNames(first.name, second.name));
}

/**
 * @param {MetricIndex} index
 * @param {string} metric
 * @param {string[]} keys The attributes that name a series.
 * @param {string} superlative
 */
function getHighest(index, metric, keys, superlative) {
  const all = findSeries(index, metric);
  return {
    subtitle: all.length > MAX_OVERVIEW_SERIES ? `${MAX_OVERVIEW_SERIES} ${superlative} of ${all.length}` : '',
    series: takeHighest(all, MAX_OVERVIEW_SERIES, ({ attributes }) => keys.map(key => attributes[key]).join(' ')),
    ruleMetric: metric,
  };
}

/**
 * @param {MetricIndex} reported
 * @param {{ state: string, cores: number, memory_bytes: number }} node
 * @returns {ChartSpec[]}
 */
export function getOverviewCharts(reported, { state, cores, memory_bytes: memory }) {
  const isSampleExpected = isReporting(state) || state === 'joining';
  const index = reported.size > 0 || isSampleExpected ? reported : FALLBACK_INDEX;
  const hasSwap = findSeries(index, 'system.paging.usage').some(metric => metric.value);
  const modes = Object.fromEntries(['user', 'system', 'iowait', 'steal', 'nice', 'irq', 'softirq'].map(mode => [mode, mode]));
  const load = [1, 5, 15].map(minutes => ({ name: `${minutes} min`, selector: `system.cpu.load_average.${minutes}m` }));

  /** @type {ChartSpec[]} */
  const charts = [
    { title: 'CPU', subtitle: cores ? pluralize(cores, 'core') : '', stacked: true, max: 1, ruleMetric: CPU,
      series: splitBy(index, CPU, 'state', modes) },
    { title: 'Memory', subtitle: `${formatSize(memory)}${hasSwap || reported.size === 0 ? '' : ' · no swap'}`, stacked: true, max: memory,
      ruleMetric: 'system.memory.utilization',
      series: splitBy(index, 'system.memory.usage', 'state',
        { used: 'used', huge_pages: 'huge pages', cached: 'cache', buffers: 'buffers' }) },
    { title: 'Disk I/O', subtitle: 'all disks', ruleMetric: 'system.disk.io',
      series: splitBy(index, 'system.disk.io', 'direction', DISK_DIRECTIONS) },
    { title: 'Disk space', max: 1, defaultRule: FILESYSTEM_RULE,
      ...getHighest(index, 'system.filesystem.utilization', ['mountpoint'], 'fullest') },
    { title: 'ZFS pools', max: 1, defaultRule: 'zfs-pool-nearly-full',
      ...getHighest(index, 'hw.pool.utilization', ['device'], 'fullest') },
    { title: 'Thin pools', max: 1, defaultRule: 'thin-pool-nearly-full',
      ...getHighest(index, 'hw.thin_pool.utilization', ['device', 'resource'], 'fullest') },
    { title: 'btrfs metadata', max: 1, defaultRule: 'filesystem-metadata-nearly-full',
      ...getHighest(index, 'system.filesystem.metadata.utilization', ['mountpoint'], 'fullest') },
    { title: 'Network', subtitle: 'all interfaces', ruleMetric: 'system.network.io',
      series: splitBy(index, 'system.network.io', 'direction', NETWORK_DIRECTIONS) },
    { title: 'Load average', ruleMetric: load[1].selector, series: load.filter(({ selector }) => index.has(selector)),
      thresholds: [{ value: cores, tone: 'off', label: pluralize(cores, 'core') }] },
    { title: 'Pressure', subtitle: 'time stalled', ruleMetric: 'system.linux.psi.time{type=some}',
      series: splitBy(index, 'system.linux.psi.time', 'resource', { cpu: 'CPU', memory: 'memory', io: 'I/O' }, { type: 'some' }) },
    { title: 'Swap', stacked: true, ruleMetric: 'system.paging.utilization',
      series: hasSwap ? splitBy(index, 'system.paging.usage', 'state', { used: 'used', free: 'free' }) : [] },
    { title: 'Temperature', ...getHighest(index, 'hw.temperature', ['sensor'], 'hottest') },
  ];
  return charts.filter(chart => chart.series.length > 0);
}

/**
 * Returns a separate index for each device, because searching all series for each of hundreds of devices takes quadratic time.
 * @param {MetricIndex} index
 * @param {string} prefix The metric name prefix.
 * @param {string} [key] The attribute that identifies a device.
 * @returns {[string, MetricIndex][]}
 */
function splitByDevice(index, prefix, key = 'device') {
  const metrics = [...index].filter(([name]) => name.startsWith(prefix)).flatMap(([, series]) => series);
  return [...groupBy(metrics, ({ attributes }) => attributes[key] ?? '')]
    .sort(([first], [second]) => compareNames(first, second))
    .map(([device, series]) => [device, indexMetrics(series)]);
}

/**
 * @param {MetricIndex} index
 * @param {string} device
 * @param {string} subtitle
 * @param {string} metric
 * @param {Record<string, string>} directions
 * @returns {ChartSpec}
 */
function getDeviceChart(index, device, subtitle, metric, directions) {
  const series = splitBy(index, metric, 'direction', directions, { device });
  return { title: device, subtitle, series, ruleMetric: formatSelector(metric, { device }) };
}

/**
 * @param {MetricIndex} all
 * @returns {ChartSpec[]}
 */
export function getStorageCharts(all) {
  const filesystems = splitByDevice(all, 'system.filesystem.', 'mountpoint').flatMap(([mountpoint, index]) =>
    findSeries(index, 'system.filesystem.utilization').flatMap(({ attributes }) => [{
      title: mountpoint,
      subtitle: `${attributes.device} · ${attributes.type}`,
      stacked: true,
      series: splitBy(index, 'system.filesystem.usage', 'state', { used: 'used', free: 'free' }, attributes),
      defaultRule: FILESYSTEM_RULE,
      ruleMetric: formatSelector('system.filesystem.utilization', { mountpoint }),
    }, {
      title: mountpoint,
      subtitle: `${attributes.device} · inodes`,
      max: 1,
      series: splitBy(index, 'system.filesystem.inodes.utilization', 'mountpoint', { [mountpoint]: 'used' }),
      defaultRule: 'filesystem-inodes-nearly-full',
      ruleMetric: formatSelector('system.filesystem.inodes.utilization', { mountpoint }),
    }, {
      title: mountpoint,
      subtitle: `${attributes.device} · metadata`,
      max: 1,
      series: splitBy(index, 'system.filesystem.metadata.utilization', 'mountpoint', { [mountpoint]: 'used' }),
      defaultRule: 'filesystem-metadata-nearly-full',
      ruleMetric: formatSelector('system.filesystem.metadata.utilization', { mountpoint }),
    }]));
  const zfsPools = splitByDevice(all, 'hw.pool.').map(([device, index]) => ({
    title: device,
    subtitle: 'ZFS pool',
    max: 1,
    series: splitBy(index, 'hw.pool.utilization', 'device', { [device]: 'used' }),
    defaultRule: 'zfs-pool-nearly-full',
    ruleMetric: formatSelector('hw.pool.utilization', { device }),
  }));
  const thinPools = splitByDevice(all, 'hw.thin_pool.').map(([device, index]) => ({
    title: device,
    subtitle: 'thin pool',
    max: 1,
    series: splitBy(index, 'hw.thin_pool.utilization', 'resource', { data: 'data', metadata: 'metadata' }, { device }),
    defaultRule: 'thin-pool-nearly-full',
    ruleMetric: formatSelector('hw.thin_pool.utilization', { device }),
  }));
  const disks = splitByDevice(all, 'system.disk.').flatMap(([device, index]) => [
    getDeviceChart(index, device, 'throughput', 'system.disk.io', DISK_DIRECTIONS),
    getDeviceChart(index, device, 'operations', 'system.disk.operations', DISK_DIRECTIONS),
    { title: device, subtitle: 'utilization', max: 1, ruleMetric: formatSelector('system.disk.io_time', { device }),
      series: splitBy(index, 'system.disk.io_time', 'device', { [device]: 'busy' }) },
  ]);
  return [...filesystems, ...zfsPools, ...thinPools, ...disks].filter(chart => chart.series.length > 0);
}

/**
 * @param {MetricIndex} all
 * @returns {ChartSpec[]}
 */
export function getNetworkCharts(all) {
  return splitByDevice(all, 'system.network.').flatMap(([device, index]) => {
    const errors = getDeviceChart(index, device, 'errors and drops', 'system.network.errors',
      { receive: 'errors in', transmit: 'errors out' });
    const drops = splitBy(index, 'system.network.dropped', 'direction', { receive: 'drops in', transmit: 'drops out' }, { device });
    return [
      getDeviceChart(index, device, 'throughput', 'system.network.io', NETWORK_DIRECTIONS),
      getDeviceChart(index, device, 'packets', 'system.network.packets', NETWORK_DIRECTIONS),
      { ...errors, series: [...errors.series, ...drops] },
    ];
  }).filter(chart => chart.series.length > 0);
}

/**
 * Returns a chart of the series that match a selector. The history is queried even if the node no longer reports a matching series.
 * @param {MetricIndex} index
 * @param {string} selector
 * @returns {ChartSpec}
 */
export function getAddedChart(index, selector) {
  const { name, attributes } = parseSelector(selector);
  const all = findSeries(index, name, attributes);
  const exact = Object.keys(attributes).length ? all.filter(metric => getSelector(metric) === selector) : [];
  const matches = exact.length ? exact : all;
  const getName = (/** @type {Metric} */ metric) => Object.entries(metric.attributes)
    .filter(([key, value]) => matches.length === 1 || matches.some(other => other.attributes[key] !== value))
    .map(([, value]) => value)
    .filter((value, position, values) => matches.length > 1 || values.indexOf(value) === position).join(' ') || 'value';
  return {
    title: name,
    subtitle: matches.length > MAX_SERIES ? `${MAX_SERIES} highest of ${matches.length}` : '',
    series: matches.length ? takeHighest(matches, MAX_SERIES, getName) : [{ name: selector, selector }],
    ruleMetric: selector,
    addedAs: selector,
  };
}
