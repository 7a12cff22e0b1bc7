import { getFormatter, pluralize } from '../lib/format.js';
import { compareNames, getValue, groupBy, indexMetrics } from './metrics.js';

/** @typedef {import('./metrics.js').Metric} Metric */

/** Indexed by severity. */
const TONES = ['off', 'warn', 'warn', 'crit'];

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
 * @param {string} state
 * @param {number} severity
 */
function formatStatus(state, severity) {
  return state === 'ok' ? { label: 'OK', tone: 'ok' } : { label: state[0].toUpperCase() + state.slice(1), tone: TONES[severity] };
}

/**
 * Returns the cells of the hardware table. `status` is null if the component does not report a state.
 * @param {import('./metrics.js').HardwareComponent} component
 */
export function formatComponent({ name, state, severity, readings }) {
  return {
    name,
    status: state === null ? null : formatStatus(state, severity),
    readings: readings.map(({ value, unit, label }) => `${getFormatter(unit)(value)} ${label}`.trimEnd()).join(', '),
  };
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
