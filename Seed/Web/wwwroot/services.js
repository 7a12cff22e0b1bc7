// The checked services, and the result of each place for the chosen one.
import { nodeLink, serviceLink } from './address.js';
import { get } from './api.js';
import { moment } from './clock.js';
import { lineOf, make, part, stateOf, write } from './elements.js';
import { listIn } from './list.js';
import { readEvery } from './reader.js';
import { searchBy, searched } from './search.js';
import { worst } from './states.js';
import { availability } from './units.js';

const looks = { good: 'up', doubtful: 'suspect', bad: 'down', slow: 'down' }; // of what a place says
const resultLabels = { good: 'OK', doubtful: 'retrying', bad: 'failed', slow: 'slow', 'not-done': 'skipped', nothing: 'pending' };
const pause = 2000; // milliseconds between two questions
const costShare = 20; // reading takes no more than a twentieth of the time, however many services there are

const names = new Intl.Collator('en', { numeric: true });
const wanted = new URLSearchParams(location.search).get('name');
let services = [];

// Worst first; one that is up but that a place finds bad comes before those that all find good.
function rankOf({ state, places }) {
  const isDoubted = state === 'up' && places.some(({ says }) => says === 'bad' || says === 'slow');
  return worst.indexOf(state) - (isDoubted ? 0.5 : 0);
}

// A line of both tables.
function row(name, state, since, number, reason) {
  const time = since ? moment(Date.parse(since)) : '';
  return lineOf(['name', name], ['state', state], ['text user', time], ['user more', number], ['text', reason ?? '']);
}

const showServices = listIn(document.querySelector('#services tbody'), ({ name }) => name, ({ name, state, since, reason, share }) =>
  row(serviceLink(name), stateOf(state), since, share === null ? '' : availability(share), reason));
const showPlaces = listIn(part('places'), ({ node }) => node, ({ node, says, since, duration, reason }) =>
  row(
    nodeLink(node),
    make('span', looks[says] ?? 'quiet', resultLabels[says] ?? says),
    since,
    duration === null ? '' : `${duration} ms`,
    reason,
  ));

// Shows one service, and what each place sees of it.
function drawOne({ name, kind, target, places }) {
  write(part('name'), name);
  write(part('target'), kind === 'http' ? target : `${kind} ${target}`);
  showPlaces(places.map(({ node, says, since, ms, reason }) =>
    ({ node, says, since, duration: ms.all === null ? null : Math.round(ms.all), reason })));
}

// Shows the services that fit the filter, and the one that the address names or that is left alone.
function draw() {
  const fits = searched();
  const shown = services.filter(({ name, target, state, reason }) => fits(name, target, state, reason));
  const one = services.find(({ name }) => name === wanted) ?? (shown.length === 1 ? shown[0] : undefined);
  showServices(shown.map(({ name, state, since, reason, availability: shares }) => ({ name, state, since, reason, share: shares['24h'] })));
  part('one').hidden = !one;
  if (one) {
    drawOne(one);
  }
}

// The first sentence.
function answerText() {
  const all = services.length;
  const down = services.filter(({ state }) => state === 'down').length;
  const up = services.filter(({ state }) => state === 'up').length;
  if (!all) {
    return 'No checks configured';
  }
  if (services.every(({ state }) => state === 'joining')) {
    return 'Waiting for the first check results';
  }
  if (all === 1) {
    return up || down ? `1 check is ${services[0].state}` : `Check state: ${services[0].state}`;
  }
  if (down) {
    return `${down} of ${all} checks ${down === 1 ? 'is' : 'are'} down`;
  }
  return up < all ? `${up} of ${all} checks ${up === 1 ? 'is' : 'are'} up` : `All ${all} checks are up`;
}

// The next step: the file of checks has a fault, or there is none yet.
function hintText(problem) {
  if (problem) {
    return `Failed to load the checks file: ${problem}`;
  }
  return services.length ? '' : 'To add a check, run "Seed checks add https://shop.example/" on the seed host.';
}

// Reads all services.
async function read() {
  const answer = await get('checks');
  services = answer.services.sort((one, other) => rankOf(one) - rankOf(other) || names.compare(one.name, other.name));
  write(part('answer'), answerText());
  write(part('more'), hintText(answer.problem));
  draw();
}

searchBy(draw);
readEvery(pause, read, costShare);
