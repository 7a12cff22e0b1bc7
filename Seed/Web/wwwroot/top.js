// Which nodes had the most of a metric over a span of time.
import { chosen, keep, nodeLink, past, to } from './address.js';
import { get } from './api.js';
import { length, moment, now } from './clock.js';
import { lineOf, make, part, write } from './elements.js';
import { readEvery } from './reader.js';
import { writerOf } from './units.js';

const mostNodes = 25;
const mostCompared = 4;
const pause = 30_000; // milliseconds between two questions

// A metric that is not among the choices comes by the address, and becomes one.
function offerMetric(metric) {
  const isOffered = [...document.getElementsByName('metric')].some(({ value }) => value === metric);
  if (metric && !isOffered) {
    part('metrics').append(make('label', '', Object.assign(make('input'), { type: 'radio', name: 'metric', value: metric }), metric));
  }
}

// The node's name, and that of the container, file system, … on it.
function nameOf({ node, attributes }) {
  if (!attributes) {
    return nodeLink(node);
  }
  const name = make('span', '', `${attributes.mountpoint ?? Object.values(attributes).join(' ')} on `);
  name.append(nodeLink(node));
  return name;
}

// The time of a node's maximum, which leads there.
function maximumLink({ node, max_time: time }) {
  const at = Date.parse(time);
  return Object.assign(nodeLink(node, at, moment(at)), { ariaLabel: `View ${node} at peak time ${moment(at)}` });
}

// The line of a node; share is its part of the highest value.
function rowOf(entry, place, share, written) {
  const line = lineOf(
    ['place', place],
    ['name', nameOf(entry)],
    ['share', ''],
    ['', written(entry.mean)],
    ['', written(entry.max)],
    ['text moment', maximumLink(entry)],
    ['more', written(entry.min)],
    ['more', written(entry.last)],
  );
  line.querySelector('.share').style.setProperty('--part', share);
  return line;
}

// Shows a ranking.
function draw({ entries, unit, by, lowest, nodes, nodes_without: without, nodes_failed: failed }) {
  const written = writerOf(unit);
  const title = document.querySelector('[name=metric]:checked').parentElement.textContent;
  const [first] = entries;
  const most = lowest ? 'Bottom' : 'Top';
  const unread = failed ? `; failed to read history for ${failed} ${failed === 1 ? 'node' : 'nodes'}` : '';
  write(part('answer'), first ? `${most} node by ${title}: ${first.node} (${written(first[by])})` : 'No data for this metric');
  write(part('more'), `${nodes - without} of ${nodes} ${nodes === 1 ? 'node' : 'nodes'} reporting${unread}.`);
  const highest = Math.max(...entries.map(entry => Math.abs(entry[by])));
  document.querySelector('tbody').replaceChildren(...entries.map((entry, index) =>
    rowOf(entry, index + 1, highest ? (Math.abs(entry[by]) / highest).toFixed(3) : 0, written)));
  const compared = [...new Set(entries.map(({ node }) => node))].slice(0, mostCompared).map(node => ['node', node]);
  part('compare').hidden = compared.length < 2;
  part('compare').href = to('compare', [...compared, ['range', chosen('range')]]);
}

// Reads the ranking that is chosen.
async function read(isNewest) {
  const end = past ?? now();
  const span = chosen('range') * 1000;
  write(part('more'), `Loading ${length(span)} of history for all nodes.`);
  const query = new URLSearchParams({
    metric: chosen('metric'),
    by: chosen('by'),
    lowest: chosen('lowest'),
    count: mostNodes,
    since: new Date(end - span).toISOString(),
    until: new Date(end).toISOString(),
  });
  const answer = await get(`top?${query}`);
  if (isNewest()) {
    draw(answer);
  }
}

offerMetric(new URLSearchParams(location.search).get('metric'));
keep('metric', 'by', 'lowest', 'range');
document.querySelector('.tools').onchange = readEvery(pause, read);
