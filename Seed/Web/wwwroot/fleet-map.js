// The fleet as a map: a tile for each node, by its rack. Tiles are made once; each second writes only what changed.
import { chosen, nodeLink } from './address.js';
import { make, part, write } from './elements.js';
import { fleet, forgetOthers } from './fleet-data.js';
import { sendsNumbers, signs } from './states.js';
import { level, percent } from './units.js';

const mostNamed = 300; // tiles; of more only the numbers fit
const tiles = new Map(); // name -> { item, link, number }

// The tile of a node.
function tileOf(name) {
  if (!tiles.has(name)) {
    const number = make('b');
    const link = nodeLink(name);
    link.title = name;
    link.replaceChildren(make('span', '', name), number);
    tiles.set(name, { item: make('li', '', link), link, number });
  }
  return tiles.get(name);
}

// A rack with its tiles.
function groupOf(rack, nodes) {
  const head = make('div', 'line', make('h2', '', rack), make('output', 'quiet', nodes.length));
  return make('section', '', head, make('ul', '', ...nodes.map(node => tileOf(fleet.name[node]).item)));
}

// The text of a tile: a percentage, or the sign and the state of a node without numbers.
function textOf(state, value, isSmall) {
  const sign = state === 'up' ? '' : signs[state];
  if (sendsNumbers(state)) {
    return isSmall ? percent(value).slice(0, -1) : `${sign} ${percent(value)}`;
  }
  return isSmall ? sign : `${sign} ${state}`;
}

// The colour of a tile: five steps of heat, or the state.
function lookOf(state, value) {
  if (!sendsNumbers(state) || value === null) {
    return state;
  }
  const heat = { hot: 5, warm: 4 }[level(value)] ?? Math.floor(value / 25) + 1;
  return `heat-${heat}`;
}

// Draws these nodes.
export function drawMap(nodes) {
  const map = part('tiles');
  const values = fleet[chosen('metric')];
  const isSmall = nodes.length > mostNamed;
  const racks = [...Map.groupBy(nodes, node => fleet.rack[node] || 'nodes')];
  const shape = JSON.stringify(racks.map(([rack, members]) => [rack, members.map(node => fleet.name[node])]));
  map.classList.toggle('many', isSmall);
  if (map.dataset.shape !== shape) {
    map.dataset.shape = shape;
    racks.sort(([one], [other]) => one.localeCompare(other, 'en', { numeric: true }));
    map.replaceChildren(...racks.map(([rack, members]) => groupOf(rack, members)));
    forgetOthers(tiles, fleet.name);
  }
  for (const node of nodes) {
    const { link, number } = tileOf(fleet.name[node]);
    const state = fleet.state[node];
    const look = `tile ${lookOf(state, values[node])}`;
    write(number, textOf(state, values[node], isSmall));
    if (link.className !== look) {
      link.className = look;
    }
  }
}
