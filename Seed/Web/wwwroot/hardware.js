// The parts of a machine that can break, and the metrics that its owner added.
import { writerOf } from './units.js';

// The states that are worth a word, the worst first: [state, word, look].
const states = [
  ['failed', 'failed', 'hot'], ['degraded', 'degraded', 'warm'], ['low', 'low battery', 'warm'], ['discharging', 'on battery', 'warm'],
  ['disconnected', 'unplugged', 'quiet'],
];

// The figures of a part, in this order, and the words behind them.
const figures = [
  ['hw.gpu.utilization', ''], ['hw.gpu.memory.usage', ' memory'], ['hw.power', ''], ['hw.fan.speed', ''], ['hw.battery.charge', ''],
  ['hw.battery.time_left', ' remaining'], ['hw.ups.utilization', ' load'], ['hw.physical_disk.endurance_utilization', ' life remaining'],
];

// The kind of part that a metric is about: gpu, raid, fan.
function typeOf({ name, attributes }) {
  return attributes.type ?? (name.startsWith('hw.physical_disk.') ? 'disk' : name.split('.')[1]);
}

// One part, by its metrics.
function describe(name, metrics) {
  const isIn = state => metrics.some(metric => metric.name === 'hw.status' && metric.attributes.state === state && metric.value > 0);
  const worst = states.findIndex(([state]) => isIn(state));
  const isKnown = metrics.some(metric => metric.name === 'hw.status' && metric.value !== null);
  const [, word, look] = states[worst] ?? ['', isKnown ? 'ok' : '', 'quiet'];
  const shown = figures
    .map(([figure, words]) => [metrics.find(metric => metric.name === figure && metric.value !== null), words])
    .filter(([metric]) => metric)
    .map(([metric, words]) => writerOf(metric.unit)(metric.value) + words);
  return { name, word, look, figures: shown.join(', '), rank: worst < 0 ? states.length : worst };
}

// All parts, broken ones first.
export function partsOf(metrics) {
  const found = metrics.filter(({ name }) => name.startsWith('hw.') && name !== 'hw.temperature');
  const groups = Map.groupBy(found, metric => `${typeOf(metric)} ${metric.attributes.device}`);
  return [...groups]
    .map(([name, group]) => describe(name, group))
    .sort((one, other) => one.rank - other.rank || one.name.localeCompare(other.name));
}

// The metrics that the machine's owner added: only their names have no dot.
export function ownOf(metrics) {
  return metrics
    .filter(({ name }) => !name.includes('.'))
    .map(({ name, attributes, unit, value }) => ({
      name: [name, ...Object.entries(attributes).map(([key, text]) => `${key}=${text}`)].join(' '),
      value: writerOf(unit)(value),
    }));
}

// Updates that wait and a restart that is due, in words; empty without either.
export function upkeepOf(metrics) {
  const valueOf = name => metrics.find(metric => metric.name === name)?.value;
  const waiting = valueOf('system.updates.waiting');
  const security = valueOf('system.updates.security');
  return [
    waiting ? `${waiting} ${waiting === 1 ? 'update' : 'updates'} pending${security ? `, ${security} security-related` : ''}` : '',
    valueOf('system.reboot.required') ? 'reboot required' : '',
  ].filter(Boolean).join(', ');
}
