import { getFormatter, pluralize } from '../lib/format.js';
import { compareNames, getValue, groupBy, indexMetrics } from './metrics.js';

/** @typedef {import('./metrics.js').Metric} Metric */

/** Worst first. */
const FAULTS = [
  { state: 'failed', label: 'Failed', tone: 'crit' },
  { state: 'filesystem_error', label: 'Failing', tone: 'crit' },
  { state: 'full', label: 'Full', tone: 'crit' },
  { state: 'uncorrectable', label: 'Uncorrectable errors', tone: 'crit' },
  { state: 'overheated', label: 'Overheated', tone: 'crit' },
  { state: 'corrupted', label: 'Corrupted', tone: 'warn' },
  { state: 'down', label: 'Down', tone: 'warn' },
  { state: 'no_lacp_partner', label: 'No LACP partner', tone: 'warn' },
  { state: 'slow', label: 'Slow', tone: 'warn' },
  { state: 'degraded', label: 'Degraded', tone: 'warn' },
  { state: 'rebuilding', label: 'Rebuilding', tone: 'warn' },
  { state: 'errors', label: 'Errors', tone: 'warn' },
  { state: 'unknown', label: 'Unknown', tone: 'warn' },
  { state: 'low', label: 'Low battery', tone: 'warn' },
  { state: 'discharging', label: 'On battery', tone: 'warn' },
  { state: 'no_toner', label: 'No toner', tone: 'warn' },
  { state: 'jammed', label: 'Paper jam', tone: 'warn' },
  { state: 'service_requested', label: 'Needs service', tone: 'warn' },
  { state: 'no_paper', label: 'No paper', tone: 'warn' },
  { state: 'door_open', label: 'Door open', tone: 'warn' },
  { state: 'low_toner', label: 'Low toner', tone: 'warn' },
  { state: 'disconnected', label: 'Unplugged', tone: 'off' },
];

/** Pairs of metric name and value suffix, in display order. */
const READINGS = [
  ['hw.gpu.utilization', ''],
  ['hw.gpu.memory.usage', ' memory'],
  ['hw.power', ''],
  ['hw.fan.speed', ''],
  ['hw.battery.charge', ''],
  ['hw.battery.time_left', ' remaining'],
  ['hw.ups.utilization', ' load'],
  ['hw.physical_disk.endurance_utilization', ' life remaining'],
  ['hw.pool.utilization', ' used'],
  ['hw.printer.supply.level', ' remaining'],
];

/** @param {Metric} metric */
function getComponentName({ name, attributes }) {
  const type = attributes.type ?? (name.startsWith('hw.physical_disk.') ? 'disk' : name.split('.')[1]);
  return type === attributes.device || type === 'printer' ? attributes.device : `${type} ${attributes.device}`;
}

/**
 * Returns the ports of an SNMP device. Ports that are down come first. `link` is null for a disabled or unused port.
 * @param {Metric[]} metrics
 */
export function getPorts(metrics) {
  const devices = groupBy(metrics, metric => metric.attributes.device);
  return metrics.filter(metric => metric.name === 'hw.network.up').map(({ attributes: { device: name }, value: link }) => {
    const index = indexMetrics(devices.get(name) ?? []);
    return {
      name,
      link,
      speed: getValue(index, 'hw.network.bandwidth.limit'),
      received: getValue(index, 'system.network.io{direction=receive}'),
      sent: getValue(index, 'system.network.io{direction=transmit}'),
      errors: getValue(index, 'system.network.errors'),
    };
  }).sort((first, second) => Number(second.link === 0) - Number(first.link === 0) || compareNames(first.name, second.name));
}

/**
 * Returns the hardware components, faulty ones first. `status` is null if the component does not report a status.
 * @param {Metric[]} metrics
 */
export function getComponents(metrics) {
  const groups = groupBy(metrics.filter(({ name }) => /^hw\.(?!temperature$|network\.)/.test(name)), getComponentName);
  return [...groups].map(([name, series]) => {
    const states = series.filter(metric => ['hw.status', 'hw.printer.status'].includes(metric.name) && metric.value !== null);
    const fault = FAULTS.find(({ state }) => states.some(metric => metric.attributes.state === state && metric.value));
    const readings = READINGS.flatMap(([metricName, suffix]) => {
      const metric = series.find(candidate => candidate.name === metricName && candidate.value !== null);
      return metric ? [getFormatter(metric.unit)(metric.value) + suffix] : [];
    });
    for (const metric of series.filter(candidate => candidate.name === 'hw.thin_pool.utilization' && candidate.value !== null)) {
      readings.push(`${getFormatter(metric.unit)(metric.value)} ${metric.attributes.resource}`);
    }
    return {
      name,
      status: fault ?? (states.length ? { label: 'OK', tone: 'ok' } : null),
      readings: readings.join(', '),
      rank: fault ? FAULTS.indexOf(fault) : FAULTS.length,
    };
  }).sort((first, second) => first.rank - second.rank || compareNames(first.name, second.name));
}

/**
 * Describes pending updates and a required reboot. Returns an empty string if there are none.
 * @param {Metric[]} metrics
 */
export function describeUpdates(metrics) {
  const index = indexMetrics(metrics);
  const pending = getValue(index, 'system.updates.waiting');
  const security = getValue(index, 'system.updates.security');
  return [
    pending && `${pluralize(pending, 'update')} pending`,
    pending && security && `${security} security-related`,
    getValue(index, 'system.reboot.required') && 'reboot required',
  ].filter(Boolean).join(', ');
}
