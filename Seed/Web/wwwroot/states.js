// The states of nodes and services and the severities of alerts, with their signs.
export const signs = {
  up: '●',
  suspect: '◐',
  unreachable: '▲',
  down: '▼',
  joining: '◌',
  left: '○',
  'expected-off': '◇',
  unknown: '?',
};
export const severities = { critical: '!', warning: '*', info: 'i' };

// Worst first: the order of lists.
export const worst = ['down', 'unreachable', 'suspect', 'unknown', 'joining', 'expected-off', 'left', 'up'];

// A node in one of these states sends numbers.
export function sendsNumbers(state) {
  return state === 'up' || state === 'suspect';
}
