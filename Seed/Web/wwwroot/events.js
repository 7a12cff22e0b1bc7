// Changes of state with time and reason, and actions of operators; the newest first.
import { chosen, keep, nodeLink, past, serviceLink } from './address.js';
import { get } from './api.js';
import { moment, now } from './clock.js';
import { lineOf, make, part, stateOf, write } from './elements.js';
import { listIn } from './list.js';
import { readEvery } from './reader.js';
import { searchBy, searched } from './search.js';

const hour = 3_600_000;
const hoursOf = { '1h': 1, '24h': 24, '7d': 168, '30d': 720 }; // of each range
const lateness = 60_000; // milliseconds; what is noticed late has an earlier time
const pause = 2000; // milliseconds between two questions

const events = new Map(); // id of an action, or the event as JSON -> event
let newestTime = 0; // Unix milliseconds; 0: nothing has been read
let olderQuery = ''; // for the events before those that are here; empty: there are none

// The line of an event. Actions of operators have no state.
function lineOfEvent({ time, node, to, reason, service }) {
  const at = Date.parse(time);
  const subject = service ? serviceLink(node) : to ? nodeLink(node, at) : node;
  const state = to ? stateOf(to) : make('span', 'word quiet', 'operator');
  return lineOf(['text', moment(at)], ['name', subject], ['state', state], ['text why', reason]);
}

const show = listIn(document.querySelector('tbody'), event => JSON.stringify(event), lineOfEvent);

// How many nodes, or services, came into one of these states.
function countOf(changes, states, ofServices) {
  const found = changes.filter(({ to, service }) => states.includes(to) && Boolean(service) === ofServices);
  return new Set(found.map(({ node }) => node)).size;
}

// The first sentences: what was away, and since when that is known.
function answer(changes) {
  const downNodes = countOf(changes, ['down'], false);
  // A node that went from unreachable to down is counted once, as down.
  const unreachableNodes = countOf(changes, ['down', 'unreachable'], false) - downNodes;
  const down = countOf(changes, ['down'], true);
  const nodes = [[downNodes, 'down'], [unreachableNodes, 'unreachable']]
    .filter(([count]) => count)
    .map(([count, state]) => `${count} ${count === 1 ? 'node was' : 'nodes were'} ${state}`)
    .join(', ') || 'No nodes were down or unreachable';
  const services = down ? `, ${down} ${down > 1 ? 'checks were' : 'check was'} down` : '';
  const since = olderQuery ? ` since ${moment(Date.parse(changes.at(-1).time))}` : '';
  const range = chosen('range');
  write(part('answer'), `${nodes}${services}${since}`);
  write(part('more'), olderQuery
    ? `Showing the latest ${changes.length} state ${changes.length === 1 ? 'change' : 'changes'} in ${range}. Older events are available.`
    : `${changes.length || 'No'} state ${changes.length === 1 ? 'change' : 'changes'} in ${range}`);
}

// Shows the events that fit the filter.
function draw() {
  const fits = searched();
  const newestFirst = [...events.values()].sort((one, other) => other.time.localeCompare(one.time));
  show(newestFirst.filter(({ node, to, reason }) => fits(node, to, reason)));
  answer(newestFirst.filter(({ to }) => to));
  part('older').hidden = !olderQuery;
}

// A page of events, and the query for the one before.
async function readPage(query) {
  const response = await fetch(`api/v1/events?${query}`);
  const changes = await response.json();
  if (!response.ok) {
    throw new Error(changes.error);
  }
  return { changes, before: /<events\?([^>]*)>/.exec(response.headers.get('Link'))?.[1] ?? '' };
}

// Actions of operators, as events.
async function readDeeds(query) {
  const earlier = new URLSearchParams(query);
  const running = [...events.values()].filter(({ action }) => action && !action.ended).map(({ time }) => time);
  earlier.set('since', [query.get('since'), ...running].sort()[0]);
  const deeds = await get(`deeds?${earlier}`);
  return deeds.map(({ time, who, what, why, action }) =>
    ({ time, node: who || 'unknown user', to: '', reason: `${what}${why && `: ${why}`}`, action }));
}

// Keeps each event once; the outcome of an action replaces its beginning. Returns whether anything is new.
function add(found) {
  let isNew = false;
  for (const event of found) {
    const key = event.action?.id ?? JSON.stringify(event);
    isNew ||= events.get(key)?.reason !== event.reason;
    events.set(key, event);
  }
  return isNew;
}

// The newest page first; after that only what is new.
async function read(isNewest) {
  const isFirst = !newestTime;
  const end = past ?? now();
  const start = isFirst ? end - hoursOf[chosen('range')] * hour : newestTime - lateness;
  const query = new URLSearchParams({ since: new Date(start).toISOString(), until: new Date(end).toISOString() });
  const [newest, deeds] = await Promise.all([readPage(query), readDeeds(query)]);
  const found = newest.changes;
  let rest = isFirst ? '' : newest.before;
  while (rest) {
    const page = await readPage(rest);
    found.push(...page.changes);
    rest = page.before;
  }
  if (!isNewest()) {
    return;
  }
  const isNew = add([...found, ...deeds]);
  if (isFirst) {
    olderQuery = newest.before;
  }
  newestTime = found.reduce((latest, { time }) => Math.max(latest, Date.parse(time)), newestTime);
  if (isFirst || isNew) {
    draw();
  }
}

// Adds the page of events before those that are here.
async function readOlder() {
  const page = await readPage(olderQuery);
  olderQuery = page.before;
  add(page.changes);
  draw();
}

keep('range');
searchBy(draw);
const readNow = readEvery(pause, read);
part('older').onclick = readOlder;
part('range').onchange = () => {
  events.clear();
  newestTime = 0;
  olderQuery = '';
  readNow();
};
