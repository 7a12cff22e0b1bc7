import { getFormatter, pluralize } from '../lib/format.js';
import { HARDWARE_STATES } from '../lib/metric-catalog.js';
import { compareNames, getValue, groupBy, indexMetrics } from './metrics.js';

/** @typedef {import('./metrics.js').Metric} Metric */

/** Indexed by severity. */
const TONES = ['off', 'warn', 'warn', 'crit'];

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
 * BrowserParityTests compares the result with the dashboard.
 * @param {Metric[]} series The series of one component.
 * @returns {{ label: string, severity: number, tone?: string } | null}
 */
function getStatus(series) {
  const states = series.filter(({ name }) => name === 'hw.status' || name === 'hw.printer.status');
  const active = states.filter(({ value }) => value).map(({ attributes }) => attributes.state ?? '');
  const fault = HARDWARE_STATES.find(({ state }) => active.includes(state));
  if (fault) {
    return fault;
  }

  // A newer agent can report a state that is not listed.
  if (active.length > 0) {
    return { label: active[0].replaceAll('_', ' ').replace(/^./, letter => letter.toUpperCase()), severity: 2 };
  }
  if (series.some(({ name, value }) => name === 'hw.gpu.utilization' && value === null)) {
    return { label: 'Suspended', severity: 0 };
  }
  if (states.length === 0) {
    return null;
  }

  // Other states can lack a value permanently, for example if an older kernel has no btrfs error counters.
  const isUnknown = states.every(({ value }) => value === null)
    || states.some(({ attributes, value }) => ['degraded', 'failed', 'stalled'].includes(attributes.state) && value === null);
  return isUnknown ? { label: 'Unknown', severity: 1 } : { label: 'OK', severity: 0, tone: 'ok' };
}

/**
 * Returns the hardware components, faulty ones first. `status` is null if the component does not report a status.
 * @param {Metric[]} metrics
 */
export function getComponents(metrics) {
  const groups = groupBy(metrics.filter(({ name }) => /^hw\.(?!temperature$|network\.)/.test(name)), getComponentName);
  return [...groups].map(([name, series]) => {
    const status = getStatus(series);
    const readings = READINGS.flatMap(([metricName, suffix]) => {
      const metric = series.find(candidate => candidate.name === metricName && candidate.value !== null);
      return metric ? [getFormatter(metric.unit)(metric.value) + suffix] : [];
    });
    for (const metric of series.filter(candidate => candidate.name === 'hw.thin_pool.utilization' && candidate.value !== null)) {
      readings.push(`${getFormatter(metric.unit)(metric.value)} ${metric.attributes.resource}`);
    }
    return {
      name,
      status: status && { label: status.label, tone: status.tone ?? TONES[status.severity] },
      readings: readings.join(', '),
      severity: status?.severity ?? 0,
    };
  }).sort((first, second) => second.severity - first.severity || compareNames(first.name, second.name));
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
