// The fleet as a table. Lines are made once; each second writes only what changed, and only in the lines that are in sight.
import { nodeLink, put } from './address.js';
import { moment } from './clock.js';
import { sparklines } from './columns.js';
import { make, part, signOf, write } from './elements.js';
import { allNodes, fleet, forgetOthers, newestSecond, trailOf } from './fleet-data.js';
import { sendsNumbers, signs, worst } from './states.js';
import { bytes, level, load, percent } from './units.js';

// Column of the table -> its heading; of numbers also where they are, and how they are written.
const columns = {
  name: { heading: 'name' },
  rack: { heading: 'rack' },
  state: { heading: 'state' },
  cpu: { heading: 'CPU', key: 'cpu', written: percent },
  trail: { heading: 'last minute' },
  mem: { heading: 'memory', key: 'mem', written: percent },
  disk: { heading: 'disk', key: 'disk', written: percent },
  rx: { heading: 'received/s', key: 'rx_bytes_per_s', written: bytes },
  tx: { heading: 'sent/s', key: 'tx_bytes_per_s', written: bytes },
  load: { heading: 'load', key: 'load1', written: load },
};
const numbers = Object.entries(columns).filter(([, { key }]) => key);
const names = new Intl.Collator('en', { numeric: true });

// Lines come into sight in groups, each a tbody: a browser looks after forty of them better than after a thousand lines.
const groupSize = 25;
const groupsAtFirst = 2; // drawn before the browser tells what is in sight

const rows = new Map(); // name -> { line, cells, canvas }
const groups = new Map(); // tbody -> its nodes
const groupsInSight = new Set();
const headings = new Map(); // column -> its th
const sight = new IntersectionObserver(watch, { rootMargin: '400px' });

const askedOrder = new URLSearchParams(location.search).get('sort') ?? 'state';
let sortColumn = askedOrder.replace('-', '');
let isReversed = askedOrder.startsWith('-');
let arrangedBy = ''; // order, filter, names and states that the lines are arranged by

// Groups came into sight or left it. Those that came are drawn at once, not with the next frame.
function watch(changes) {
  const entered = changes.filter(({ target, isIntersecting }) => isIntersecting && groups.has(target)).map(({ target }) => target);
  for (const { target } of changes) {
    groupsInSight.delete(target);
  }
  for (const group of entered) {
    groupsInSight.add(group);
  }
  drawRows(entered.flatMap(group => groups.get(group)));
}

// Makes the headings; redraw shows the table in another order.
export function makeHeadings(redraw) {
  for (const [column, { heading }] of Object.entries(columns)) {
    const cell = make('th', column);
    cell.scope = 'col';
    if (column === 'trail') {
      cell.textContent = heading;
    } else {
      const button = make('button', '', heading);
      button.onclick = () => {
        isReversed = sortColumn === column && !isReversed;
        sortColumn = column;
        put('sort', `${isReversed ? '-' : ''}${column}`, 'state');
        redraw();
      };
      cell.append(button);
    }
    headings.set(column, cell);
  }
  document.querySelector('thead tr').append(...headings.values());
}

// A new line has only the name of its node: of a thousand lines only the visible ones get the rest, when they are drawn.
function rowOf(name) {
  if (!rows.has(name)) {
    const link = nodeLink(name);
    const cell = make('td', 'name', link);
    link.title = name; // where a long one is cut off
    rows.set(name, { line: make('tr', '', cell), cells: { name: cell }, canvas: null });
  }
  return rows.get(name);
}

// Makes the other cells of a line.
function complete(row) {
  for (const column of Object.keys(columns)) {
    row.cells[column] ??= row.line.appendChild(make('td', column));
  }
  row.canvas = make('canvas');
}

// Writes another state into a line. A node without numbers has the reason in place of the last minute.
function writeState({ cells }, state) {
  cells.state.dataset.state = state;
  cells.state.replaceChildren(signOf(state, signs[state]), make('span', `word ${state}`, state));
  cells.trail.replaceChildren();
  cells.trail.className = sendsNumbers(state) ? 'trail' : 'why';
}

// Writes the numbers of a node into its line.
function writeNumbers({ cells }, node) {
  for (const [column, { key, written }] of numbers) {
    const value = fleet[key][node];
    write(cells[column], written(value), `${column} ${written === percent ? level(value) : ''}`);
    if (column === 'mem' || column === 'disk') {
      cells[column].style.setProperty('--part', ((value ?? 0) / 100).toFixed(2));
    }
  }
}

// Writes a line. Gives the sparkline that is to be drawn, [canvas, values], if there is a new one.
function drawRow(node) {
  const name = fleet.name[node];
  const state = fleet.state[node];
  const row = rowOf(name);
  if (!row.canvas) {
    complete(row);
  }
  const { cells, canvas } = row;
  write(cells.rack, fleet.rack[node]);
  if (cells.state.dataset.state !== state) {
    writeState(row, state);
  }
  if (!sendsNumbers(state)) {
    write(cells.trail, `since ${moment(fleet.since[node])}: ${fleet.reason[node]}`);
    for (const [column] of numbers) {
      write(cells[column], '', column);
    }
    return null;
  }
  if (!canvas.isConnected) {
    cells.trail.replaceChildren(canvas);
  }
  writeNumbers(row, node);
  const newest = `${newestSecond()} ${fleet.cpu[node]}`;
  if (canvas.dataset.newest === newest) {
    return null;
  }
  canvas.dataset.newest = newest;
  return [canvas, trailOf(name)];
}

// Writes lines, and draws their sparklines together.
function drawRows(nodes) {
  sparklines(nodes.map(drawRow).filter(Boolean));
}

// The sort key of a node: the lowest comes first, so numbers are negated.
function rankOf(node) {
  const ranks = { state: worst.indexOf(fleet.state[node]), name: 0, rack: fleet.rack[node] };
  return ranks[sortColumn] ?? -(fleet[columns[sortColumn]?.key]?.[node] ?? -1);
}

// Sorts nodes as chosen; those that are alike by their names.
function sort(nodes) {
  const direction = isReversed ? -1 : 1;
  const ranks = new Map(nodes.map(node => [node, rankOf(node)]));
  return nodes.toSorted((one, other) => {
    const first = ranks.get(one);
    const second = ranks.get(other);
    const order = first < second ? -1 : first > second ? 1 : names.compare(fleet.name[one], fleet.name[other]);
    return order * direction;
  });
}

// Puts the lines into groups, in this order.
function arrange(nodes) {
  sight.disconnect();
  groupsInSight.clear();
  groups.clear();
  forgetOthers(rows, fleet.name);
  for (let start = 0; start < nodes.length; start += groupSize) {
    const members = nodes.slice(start, start + groupSize);
    const body = make('tbody', '', ...members.map(node => rowOf(fleet.name[node]).line));
    body.style.containIntrinsicHeight = `auto calc(${members.length} * var(--row))`;
    groups.set(body, members);
    sight.observe(body);
  }
  part('table').replaceChildren(part('table').caption, part('table').tHead, ...groups.keys());
}

// Marks the first node that is up, and the heading of the sorted column.
function markOrder(nodes) {
  const isUp = node => fleet.state[node] === 'up';
  nodes.forEach((node, place) => {
    const isTurn = sortColumn === 'state' && place > 0 && isUp(node) !== isUp(nodes[place - 1]);
    rowOf(fleet.name[node]).line.classList.toggle('turn', isTurn);
  });
  for (const [column, heading] of headings) {
    const order = Boolean(columns[column].key) === isReversed ? 'ascending' : 'descending';
    heading.ariaSort = column === sortColumn ? order : null;
  }
}

// Draws these nodes. Numbers move each second; lines only when another order was chosen, or a node came, went or changed its state.
export function drawTable(nodes) {
  const order = JSON.stringify([sortColumn, isReversed, part('filter').value, fleet.name, fleet.state]);
  if (arrangedBy !== order) {
    arrangedBy = order;
    const focused = document.activeElement;
    const sorted = sort(nodes);
    arrange(sorted);
    if (focused?.isConnected) {
      focused.focus();
    }
    markOrder(sorted);
  }
  const drawn = groupsInSight.size ? [...groupsInSight] : [...groups.keys()].slice(0, groupsAtFirst);
  drawRows(drawn.flatMap(group => groups.get(group)));
}

// Moves the focus to the next or the previous node.
export function moveFocus(step) {
  const links = [...document.querySelectorAll('tbody a')];
  const place = links.indexOf(document.activeElement) + step;
  links[Math.max(0, Math.min(links.length - 1, place))]?.focus();
}

// On paper all lines are in sight.
addEventListener('beforeprint', () => drawRows(allNodes()));
