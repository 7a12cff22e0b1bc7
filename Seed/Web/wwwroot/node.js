// A node: its charts, its availability, its disks and its busiest processes.
import { actButton } from './actions.js';
import { nodeLink, past, to } from './address.js';
import { say } from './api.js';
import { ask } from './ask.js';
import { length, moment } from './clock.js';
import { lineOf, make, part, stateOf, write } from './elements.js';
import { follow } from './feed.js';
import { figureOf, showFigures } from './figures.js';
import { ownOf, partsOf, upkeepOf } from './hardware.js';
import { charts } from './history.js';
import { drawDay } from './strip.js';
import { availability, level, percent, size } from './units.js';

const mostLines = 8; // of a table

const name = new URLSearchParams(location.search).get('name') ?? '';
const figures = charts.map(shown => figureOf(shown, name, make('h2', '', shown.name)));
const endMaintenance = ask('End maintenance', [], {}, () => maintain({ for: '0s' }));

// Announces or ends a maintenance, and shows the outcome.
async function maintain(words) {
  write(part('more'), await say(`nodes/${encodeURIComponent(name)}/maintenance`, words));
}

// The state, since when, and why.
function showState({ state, since, reason, maintenance_until: until }) {
  const isUp = state === 'up';
  const maintenance = until && state !== 'expected-off' ? `, in maintenance until ${moment(Date.parse(until))}` : '';
  part('state').replaceChildren(stateOf(state), ` since ${moment(Date.parse(since))}${isUp ? '' : `: ${reason}`}${maintenance}`);
  endMaintenance.hidden = !until;
}

// The machine's system and hardware.
function showFacts(node) {
  const facts = {
    address: node.address,
    OS: `${node.os}, ${node.kernel}`,
    hardware: `${node.cores} ${node.cores === 1 ? 'core' : 'cores'}, ${size(node.memory_bytes)}`,
    uptime: node.booted ? length(Date.parse(node.time) - Date.parse(node.booted)) : 'unknown',
    labels: node.labels || 'none',
    agent: node.agent_version,
    ...upkeepOf(node.metrics) && { updates: upkeepOf(node.metrics) },
  };
  part('facts').replaceChildren(...Object.entries(facts).map(([key, text]) =>
    make('div', '', make('dt', '', key), make('dd', '', text))));
}

// Its last 24 hours.
function showDay({ state, reason, since, availability_24h: share }) {
  write(part('share'), share === null ? '' : availability(share), '');
  drawDay(() => [{ node: name, state, reason, since: Date.parse(since) }], name);
}

// The line of an outage, with a link to its start.
function outageOf({ from, to: end, reason }) {
  const start = Date.parse(from);
  return lineOf(['text', nodeLink(name, start, moment(start))], ['text', length(Date.parse(end) - start)], ['text', reason]);
}

// The newest outages.
function showOutages({ outages }) {
  write(part('outages-count'), outages.length ? `${outages.length} in 30 days` : 'none in 30 days');
  part('outages').replaceChildren(...outages.slice(0, mostLines).map(outageOf));
}

// The fullest filesystems.
function showFilesystems({ metrics }) {
  const disks = metrics
    .filter(metric => metric.name === 'system.filesystem.utilization' && metric.value !== null)
    .map(({ attributes, value }) => ({ path: attributes.mountpoint, used: value * 100 }))
    .sort((one, other) => other.used - one.used);
  const [fullest] = disks;
  write(part('fullest'), fullest ? `max ${percent(fullest.used)}` : '', fullest ? level(fullest.used) : '');
  part('filesystems').replaceChildren(...disks.slice(0, mostLines).map(({ path, used }) =>
    lineOf(['text', path], [level(used), percent(used)])));
}

// Parts that can break and own metrics, on machines that have any.
function showHardware({ metrics }) {
  const parts = partsOf(metrics);
  const own = ownOf(metrics);
  part('hardware').closest('section').hidden = !parts.length;
  part('hardware').replaceChildren(...parts.map(({ name: device, word, look, figures: measured }) =>
    lineOf(['text', device], ['text', measured], [`text ${look}`, word])));
  part('own').closest('section').hidden = !own.length;
  part('own').replaceChildren(...own.map(({ name: metric, value }) => lineOf(['text', metric], ['', value])));
}

// The busiest containers, or services of systemd that rules name; most machines have none.
function showWorkloads({ metrics }, id, prefix, key) {
  const memory = Object.fromEntries(metrics
    .filter(metric => metric.name === `${prefix}.memory.working_set`)
    .map(({ attributes, value }) => [attributes[key], value]));
  const running = metrics
    .filter(metric => metric.name === `${prefix}.cpu.time` && metric.value !== null)
    .sort((one, other) => other.value - one.value);
  part(id).closest('section').hidden = !running.length;
  write(part(`${id}-count`), running.length);
  part(id).replaceChildren(...running.slice(0, mostLines).map(({ attributes: { [key]: workload }, value }) =>
    lineOf(['text', workload], ['', percent(value * 100)], ['', size(memory[workload] ?? null)])));
}

// The busiest processes, which are known of now alone.
function showProcesses({ processes }) {
  part('processes').closest('section').hidden = past !== null;
  part('processes').replaceChildren(...processes.map(({ pid, name: program, cpu, memory_bytes: memory }) =>
    lineOf(['', pid], ['text', program], ['', percent(cpu * 100)], ['', size(memory)])));
}

// Shows the seed's answer about the node.
function show(node) {
  if (node.error) {
    write(part('state'), node.error);
    return;
  }
  showState(node);
  showFacts(node);
  showDay(node);
  showOutages(node);
  showFilesystems(node);
  showHardware(node);
  showWorkloads(node, 'containers', 'container', 'container');
  showWorkloads(node, 'units', 'systemd.unit', 'unit');
  showProcesses(node);
}

write(part('name'), name);
document.title = name;
part('compare').href = to('compare', { node: name });
part('charts').append(...figures.map(({ element }) => element));
showFigures(figures);
if (!past) {
  part('acts').append(
    ask('Start maintenance', ['30m', '2h', '12h'], { why: 'reason' }, maintain),
    endMaintenance,
    actButton('Actions', 'ask', name, { node: name }));
}
follow(() => past ? `node-at ${past} ${name}` : `node ${name}`, show);
