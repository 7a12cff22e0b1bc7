// A day as 96 columns of a quarter of an hour, each in its worst state; each leads to how it was then.
import { past, put } from './address.js';
import { get } from './api.js';
import { clock, day, now } from './clock.js';
import { make, part, writeProblem } from './elements.js';
import { worst } from './states.js';

const pause = 60_000; // milliseconds between two questions
const columns = 96;
const quarter = 900_000; // milliseconds
const dayLength = columns * quarter;
const shownStates = new Set(['down', 'unreachable', 'suspect', 'unknown', 'expected-off', 'left']);
const steps = { ArrowLeft: -1, ArrowRight: 1, PageUp: -4, PageDown: 4, Home: -columns, End: columns }; // of keys

let drawnAt = 0; // by the browser's clock

// Draws the strip once a minute, and shows the reason when that fails. standingsOf: gives { node, state, since, reason } of all that the
// strip is about, as the page shows them; name: of the node, when it is one.
export function drawDay(standingsOf, name) {
  if (Date.now() - drawnAt > pause) {
    drawnAt = Date.now();
    draw(part('day'), standingsOf(), name).catch(error => writeProblem(part('share'), error));
  }
}

// Reads the changes of the day, and draws them.
async function draw(strip, standings, name) {
  // In the past the column of that moment has some hours behind it.
  const latest = past === null ? now() : Math.min(now(), past + 24 * quarter);
  const end = Math.floor(latest / quarter + 1) * quarter;
  const start = end - dayLength;
  const query = new URLSearchParams({ since: new Date(start).toISOString(), until: new Date(Math.min(end, now())).toISOString() });
  if (name) {
    query.set('node', name);
  }
  const events = await get(`events?${query}`);
  const spells = spellsOf(events.filter(({ service }) => !service), standings, start, end);
  strip.replaceChildren(...Array.from({ length: columns }, (_, column) => columnOf(spells, start + column * quarter, name)));
  lead(strip, start, past === null ? columns - 1 : Math.floor((past - start) / quarter));
}

// The column of a quarter of an hour, in the worst state of that time.
function columnOf(spells, from, name) {
  const all = spells.filter(spell => spell.from < from + quarter && spell.to > from);
  const [trouble] = all
    .filter(({ state }) => shownStates.has(state) && (name || state !== 'left'))
    .sort((one, other) => worst.indexOf(one.state) - worst.indexOf(other.state));
  const isBefore = all.every(({ state }) => state === 'none' || state === 'joining');
  const column = make('i', isBefore ? 'unknown' : trouble?.state ?? '');
  const time = `${past && now() - past > dayLength ? `${day(from)} ` : ''}${clock(from, false)}`;
  column.dataset.say = `${time}  ${isBefore ? 'not monitored' : trouble ? textOf(trouble, name) : 'up'}`;
  return column;
}

// A state with its reason, and with its node where there are several.
function textOf({ node, state, reason }, name) {
  return reason ? `${state}: ${name ? '' : `${node}, `}${reason}` : state;
}

// The states of each node over time: { node, state, reason, from, to }.
function spellsOf(events, standings, start, end) {
  const spells = [];
  const latest = new Map(); // node -> its spell that is not over
  for (const { time, node, from, to, reason } of events) {
    const at = Date.parse(time);
    const before = latest.get(node) ?? { node, state: from, reason: '', from: start };
    spells.push({ ...before, to: at });
    latest.set(node, { node, state: to, reason, from: at });
  }
  // A node without a change in this time had its current state all along.
  for (const standing of standings) {
    if (!latest.has(standing.node)) {
      latest.set(standing.node, { ...standing, from: Math.max(start, standing.since) });
    }
  }
  return [...spells, ...[...latest.values()].map(spell => ({ ...spell, to: end }))];
}

// A click, or the arrows and Enter, open the page as it was at a column; the last one is now.
function lead(strip, start, shown) {
  let chosen = shown;

  function choose(column) {
    chosen = Math.max(0, Math.min(columns - 1, column));
    const isMarked = past !== null || chosen !== shown;
    [...strip.children].forEach((element, index) => element.toggleAttribute('aria-current', isMarked && index === chosen));
    strip.ariaValueNow = `${chosen}`;
    strip.ariaValueText = strip.children[chosen].dataset.say;
  }

  function open() {
    const isNow = start + (chosen + 1) * quarter > now();
    put('at', isNow ? '' : new Date(start + chosen * quarter).toISOString());
    location.reload();
  }

  strip.onclick = event => {
    if (event.target !== strip) {
      choose([...strip.children].indexOf(event.target));
      open();
    }
  };
  strip.onkeydown = event => {
    const step = steps[event.key];
    if (step) {
      event.preventDefault();
      choose(chosen + step);
    }
    if (event.key === 'Enter') {
      open();
    }
  };
  choose(shown);
}
