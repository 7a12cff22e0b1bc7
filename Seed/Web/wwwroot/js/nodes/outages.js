// Shows the last 24 hours as 15-minute bars, each with the worst state across all nodes. Selecting a bar shows the page as of that time.
import { applyCorrections, splitAtScaleIn } from '../charts/periods.js';
import { get } from '../lib/api.js';
import { find, h, setText } from '../lib/dom.js';
import { formatAvailability } from '../lib/format.js';
import { poll } from '../lib/poll.js';
import { STATES } from '../lib/states.js';
import { HOUR, MINUTE, formatDateTime, localizeTimestamps, now } from '../lib/time.js';
import { getPinnedTime, setPinnedTime } from '../lib/url.js';

/** @typedef {import('./fleet.js').Fleet} Fleet */
/** @typedef {{ node: string, state: string, reason: string, from: number, to: number, scaledIn?: string }} StateInterval */
/** @typedef {import('../charts/periods.js').StateChange & { node: string }} StateChange */

const BAR_COUNT = 96;
const BAR_MS = 15 * MINUTE;

/** How far the bars extend past the pinned time. */
const LOOKAHEAD_MS = 6 * HOUR;

/** Allows for the delay between a state change's timestamp and the time it is detected and stored. */
const EVENT_DELAY_MS = 2 * MINUTE;

/** Worst first. */
const OUTAGE_STATES = ['down', 'unreachable', 'suspect', 'unknown', 'expected-off'];

/** @type {Record<string, number>} */
const KEY_STEPS = { ArrowLeft: -1, ArrowRight: 1, PageUp: -4, PageDown: 4, Home: -BAR_COUNT, End: BAR_COUNT };

/**
 * @param {Fleet} fleet
 * @param {StateChange[]} events Oldest first.
 * @param {import('../charts/periods.js').Correction[]} corrections
 * @param {number} start
 * @returns {StateInterval[]}
 */
function getIntervals(fleet, events, corrections, start) {
  /** @type {Map<string, typeof corrections>} */
  const correctionsByNode = new Map();
  for (const correction of corrections.filter(({ service }) => !service)) {
    correctionsByNode.set(correction.node, [...correctionsByNode.get(correction.node) ?? [], correction]);
  }
  /** @type {Map<string, StateInterval>} */
  const current = new Map();
  const ended = events.map(({ time, node, from, to, reason, scaled_in: scaledIn }) => {
    const previous = current.get(node) ?? { node, state: from, reason: '', from: start, scaledIn };
    current.set(node, { node, state: to, reason, from: Date.parse(time), to: Infinity, scaledIn });
    return { ...previous, to: Date.parse(time) };
  });
  const unchanged = fleet.name.flatMap((node, index) =>
    current.has(node) ? [] : [{ node, state: fleet.state[index], reason: fleet.reason[index], from: fleet.since[index], to: Infinity }]);
  return [...ended, ...current.values(), ...unchanged]
    .flatMap(interval => applyCorrections(interval, correctionsByNode.get(interval.node) ?? []))
    .flatMap(splitAtScaleIn)
    .filter(({ state }) => state !== 'none' && state !== 'joining');
}

/**
 * @param {StateInterval[]} intervals
 * @param {number} from
 */
function renderBar(intervals, from) {
  const overlapping = intervals.filter(interval => interval.from < from + BAR_MS && interval.to > from);
  const [worst] = overlapping.filter(({ state }) => OUTAGE_STATES.includes(state))
    .sort((first, second) => OUTAGE_STATES.indexOf(first.state) - OUTAGE_STATES.indexOf(second.state));
  const text = worst ? `${worst.node} ${STATES[worst.state].label.toLowerCase()}${worst.reason && ` (${worst.reason})`}`
    : overlapping.length ? 'no outages' : 'no data';
  const tone = worst ? STATES[worst.state].tone.replace('down', 'crit') : overlapping.length === 0 && 'off';
  return h('i', { class: tone, title: `${formatDateTime(from)}: ${localizeTimestamps(text, true)}` });
}

/** @param {Fleet} fleet */
function formatMeanAvailability(fleet) {
  const [ratios, unobserved] = [fleet.day, fleet.day_unobserved]
    .map(column => column.filter((value, index) => fleet.state[index] !== 'retiring').filter(value => value !== null));
  const mean = (/** @type {number[]} */ values) => values.reduce((sum, value) => sum + value, 0) / values.length;
  return ratios.length ? formatAvailability(mean(ratios), mean(unobserved), ' available') : '';
}

/**
 * @param {Fleet} fleet Must have received its first frame.
 * @returns {() => Promise<void>} A function that reloads the bars.
 */
export function initOutageBars(fleet) {
  const bars = find('#day');
  let start = 0;
  let selected = BAR_COUNT - 1;

  /** @param {number} bar */
  function select(bar, isMarked = true) {
    selected = Math.max(0, Math.min(BAR_COUNT - 1, bar));
    [...bars.children].forEach((element, index) => element.ariaCurrent = isMarked && index === selected ? 'time' : null);
    bars.ariaValueNow = String(selected);
    bars.ariaValueText = bars.children[selected]?.getAttribute('title') ?? null;
  }

  const open = () => setPinnedTime(start + (selected + 1) * BAR_MS > now() ? null : start + selected * BAR_MS);
  bars.addEventListener('click', event => {
    const { left, width } = bars.getBoundingClientRect();
    select(Math.floor((event.clientX - left) / width * BAR_COUNT));
    open();
  });
  bars.addEventListener('keydown', event => {
    if (event.key === 'Enter') {
      open();
    } else if (Object.hasOwn(KEY_STEPS, event.key)) {
      event.preventDefault();
      select(selected + KEY_STEPS[event.key]);
    }
  });

  let loaded = { key: '', time: 0, events: /** @type {StateChange[]} */ ([]) };
  return poll(MINUTE, async signal => {
    const pinnedTime = getPinnedTime();
    const end = Math.floor(Math.min(now(), (pinnedTime ?? Infinity) + LOOKAHEAD_MS) / BAR_MS + 1) * BAR_MS;
    const since = end - BAR_COUNT * BAR_MS;
    const key = `${end} ${fleet.name.join()}`;
    const range = { since: new Date(since).toISOString(), until: new Date(Math.min(end, now())).toISOString() };
    if (key !== loaded.key || fleet.since.some(time => time > loaded.time - EVENT_DELAY_MS)) {
      loaded = { key, time: now(), events: await get('events', range, signal) };
    }
    const intervals = getIntervals(fleet, loaded.events.filter(event => !event.service), await get('corrections', range, signal), since);
    start = since;
    bars.replaceChildren(...Array.from({ length: BAR_COUNT }, (_, bar) => renderBar(intervals, start + bar * BAR_MS)));
    select(pinnedTime === null ? BAR_COUNT - 1 : Math.floor((pinnedTime - start) / BAR_MS), pinnedTime !== null);
    setText(find('#day-availability'), formatMeanAvailability(fleet));
  });
}
