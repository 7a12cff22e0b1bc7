// The page of all nodes: how they are in a sentence, and below it each of them in a table or on a map.
import { keep, past, to } from './address.js';
import { moment } from './clock.js';
import { make, part, signOf, write, writeAnswer } from './elements.js';
import { follow } from './feed.js';
import { filterOf, needsRareNumbers } from './filter.js';
import { allNodes, fleet, takeFrame } from './fleet-data.js';
import { drawMap } from './fleet-map.js';
import { drawTable, makeHeadings, moveFocus } from './fleet-table.js';
import { searchBy, searchFor } from './search.js';
import { signs, worst } from './states.js';
import { drawDay } from './strip.js';
import { availability } from './units.js';

const mostCompared = 8;
const longestGap = 5000; // milliseconds without a frame, after which all is asked for
const looks = { good: ['up', '●'], warn: ['warning', '*'], bad: ['critical', '!'] }; // of the answer

let frameCame = 0; // when, by the browser's clock
let hasRareNumbers = false; // the newest frame has the numbers that the table does not show

// Whether the map is shown.
function isMap() {
  return location.hash === '#map';
}

// Marks which of the two views the menu is at.
function markView() {
  const [table, map] = document.querySelectorAll('nav a');
  table.ariaCurrent = isMap() ? null : 'page';
  map.ariaCurrent = isMap() ? 'page' : null;
  part('table').hidden = isMap();
  part('metric').hidden = !isMap();
  part('tiles').hidden = !isMap();
}

// Draws the nodes that fit the filter.
function draw() {
  const fits = filterOf(part('filter').value);
  const nodes = allNodes().filter(node => fits(fleet, node));
  part('none').hidden = nodes.length > 0 || !fleet.name.length;
  part('compare').hidden = nodes.length < 2 || nodes.length > mostCompared;
  part('compare').href = to('compare', nodes.slice(0, mostCompared).map(node => ['node', fleet.name[node]]));
  markView();
  if (isMap()) {
    drawMap(nodes);
  } else {
    drawTable(nodes);
  }
}

// The button of a state with its number, which shows these nodes alone, or all again.
function counterOf(state, count) {
  const button = make('button', '', signOf(state, signs[state]), make('b', '', count), make('span', 'word', ` ${state}`));
  const filter = `state:${state}`;
  button.type = 'button';
  button.onclick = () => searchFor(part('filter').value === filter ? '' : filter, draw);
  return button;
}

// How many nodes are in each state.
function drawCounts() {
  const counts = worst
    .map(state => ({ state, count: fleet.state.filter(other => other === state).length }))
    .filter(({ count }) => count);
  const text = JSON.stringify(counts);
  if (part('counts').dataset.counts !== text) {
    part('counts').dataset.counts = text;
    part('counts').replaceChildren(...counts.map(({ state, count }) => counterOf(state, count)));
  }
}

// The answer before the table: the seed's sentence, which dashboards show too.
function drawAnswer() {
  const { level, text, since, rest } = fleet.answer;
  const hint = fleet.name.length < 2 ? 'To add a node, run "Seed token create" and run the printed join command on that node.' : '';
  const shares = fleet.day.filter(share => share !== null);
  const mean = shares.reduce((sum, share) => sum + share, 0) / shares.length;
  writeAnswer(part('answer'), ...looks[level], `${text}${since ? moment(since) : ''}${rest}`);
  write(part('more'), fleet.warning || hint);
  write(part('share'), shares.length ? `${availability(mean)} available` : '', '');
  const site = fleet.seed || 'ClusterMonitor';
  document.title = level === 'good' ? site : `${text.split(/[,;]| since /)[0]} - ${site}`;
}

// A page that starts, or was hidden for a while, gets everything; then only the changes since its last frame.
function question(begins) {
  if (past) {
    return `past ${past}`;
  }
  const isRare = needsRareNumbers(part('filter').value);
  const isComplete = !begins && Date.now() - frameCame < longestGap && (hasRareNumbers || !isRare);
  hasRareNumbers = isRare;
  return `${isRare ? 'numbers' : 'fleet'} ${isComplete ? fleet.frame : 0}`;
}

// Takes a frame, and draws it.
function take(frame) {
  if (frame.error) {
    write(part('answer'), frame.error);
    return;
  }
  takeFrame(frame);
  frameCame = Date.now();
  drawAnswer();
  drawCounts();
  draw();
  drawDay(() => allNodes().map(node =>
    ({ node: fleet.name[node], state: fleet.state[node], reason: fleet.reason[node], since: fleet.since[node] })));
}

keep('metric');
searchBy(draw);
makeHeadings(draw);
part('metric').onchange = draw;
addEventListener('hashchange', draw);
addEventListener('keydown', event => {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (step && !isMap() && event.target.type !== 'radio') {
    event.preventDefault();
    moveFocus(step);
  }
});
follow(question, take);
