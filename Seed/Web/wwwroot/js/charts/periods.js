// Converts state changes to periods for the uptime bars.

/** @typedef {{ state: string, reason: string, from: number, to: number }} Period */
/** @typedef {{ time: string, from: string, to: string, reason: string, service?: boolean, scaled_in?: string }} StateChange */
/** @typedef {{ node: string, service: boolean, from: string, to: string | null, state: string, reason: string }} Correction */

/** Ordered from worst to best. The "joining" state and the time before a node was added are treated as no data. */
const STATES_BY_SEVERITY = ['down', 'unreachable', 'suspect', 'expected-off', 'left', 'unknown', 'up'];

const OUTAGE_STATES = ['down', 'unreachable'];
const ABSENT_STATES = ['down', 'unreachable', 'suspect'];

/**
 * Replaces the part of an outage that follows a scale-in with the "left" state.
 * @template {Period & { scaledIn?: string }} T
 * @param {T} period
 * @returns {T[]}
 */
export function splitAtScaleIn(period) {
  if (!period.scaledIn || !ABSENT_STATES.includes(period.state)) {
    return [period];
  }
  const time = Math.min(period.to, Math.max(period.from, Date.parse(period.scaledIn)));
  return [{ ...period, to: time }, { ...period, state: 'left', from: time }].filter(part => part.to > part.from);
}

/**
 * @param {StateChange[]} changes In chronological order.
 * @param {{ state: string, since: string, reason: string }} node
 * @param {number} from The start of the time range covered by `changes`.
 * @param {number} to
 * @param {Correction[]} corrections
 * @returns {Period[]}
 */
export function getPeriods(changes, node, from, to, corrections = []) {
  const starts = changes.length === 0 ? [{ state: node.state, reason: node.reason, from: Date.parse(node.since) }] : [
    { state: changes[0].from, reason: '', from, scaledIn: changes[0].scaled_in },
    ...changes.map(change => ({ state: change.to, reason: change.reason, from: Date.parse(change.time), scaledIn: change.scaled_in })),
  ];
  return starts.map((start, index) => ({ ...start, to: starts[index + 1]?.from ?? to }))
    .flatMap(period => applyCorrections(period, corrections))
    .flatMap(splitAtScaleIn);
}

/**
 * Splits a period into its corrected and uncorrected parts.
 * @template {Period} T
 * @param {T} period
 * @param {Pick<Correction, 'from' | 'to' | 'state' | 'reason'>[]} corrections The corrections of the same node, in chronological order.
 * @returns {T[]}
 */
export function applyCorrections(period, corrections) {
  const parts = [];
  let time = period.from;
  for (const correction of corrections) {
    const from = Math.max(time, Date.parse(correction.from));
    const to = Math.min(period.to, correction.to === null ? Infinity : Date.parse(correction.to));
    if (from < to) {
      parts.push({ ...period, from: time, to: from }, { ...period, from, to, state: correction.state, reason: correction.reason });
      time = to;
    }
  }
  return [...parts, { ...period, from: time }].filter(part => part.to > part.from);
}

/**
 * Returns the worst state within a time range, with its total duration and its first reason, or null if there is no data. The duration of
 * an outage includes the time before the node was marked as down.
 * @param {Period[]} periods
 * @param {number} from
 * @param {number} to
 */
export function getWorstState(periods, from, to) {
  const overlapping = periods.filter(period => period.from < to && period.to > from);
  const state = STATES_BY_SEVERITY.find(candidate => overlapping.some(period => period.state === candidate));
  const matches = overlapping.filter(period => period.state === state || (state === 'down' && OUTAGE_STATES.includes(period.state)));
  return state === undefined ? null : {
    state,
    reason: matches[0].reason,
    duration: matches.reduce((total, period) => total + Math.min(to, period.to) - Math.max(from, period.from), 0),
  };
}
