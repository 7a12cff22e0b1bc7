import { getFormatter } from '../lib/format.js';

/** Indexed by severity. */
const TONES = ['off', 'warn', 'warn', 'crit'];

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
