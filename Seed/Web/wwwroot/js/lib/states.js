import { h } from './dom.js';

/** @type {Record<string, { label: string, tone: string }>} The states of nodes and checks, worst first. */
export const STATES = {
  down: { label: 'Down', tone: 'down' },
  unreachable: { label: 'Unreachable', tone: 'crit' },
  suspect: { label: 'Suspect', tone: 'warn' },
  unknown: { label: 'Unknown', tone: 'off' },
  joining: { label: 'Joining', tone: 'info' },
  'expected-off': { label: 'Maintenance', tone: 'maint' },
  left: { label: 'Left', tone: 'off' },
  retiring: { label: 'Retiring', tone: 'off' },
  up: { label: 'Up', tone: 'ok' },
};

/** @type {Record<string, { label: string, tone: string }>} Alert severities, worst first. */
export const SEVERITIES = {
  critical: { label: 'Critical', tone: 'crit' },
  warning: { label: 'Warning', tone: 'warn' },
  info: { label: 'Info', tone: 'info' },
};

/** @param {{ label: string, tone: string }} status */
export function renderStatus({ label, tone }) {
  return h('span', { class: `status ${tone}` }, label);
}

/**
 * Returns true if a node in this state is sending samples. In all other states, the node's values are stale.
 * @param {string} state
 */
export function isReporting(state) {
  return state === 'up' || state === 'suspect';
}

/** @param {import('./format.js').Value} percent */
export function getUsageTone(percent) {
  const rounded = Math.round(percent ?? 0);
  return rounded >= 90 ? 'crit' : rounded >= 75 ? 'warn' : '';
}
