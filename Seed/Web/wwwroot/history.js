// The data of charts: a value for each column, the same on all pages.
import { past } from './address.js';
import { get } from './api.js';
import { clock, day, moment, now } from './clock.js';
import { pitch } from './columns.js';
import { percent, rate } from './units.js';

export const charts = [
  { name: 'CPU', up: 'system.cpu.utilization', share: true, written: percent },
  { name: 'memory', up: 'system.memory.utilization', share: true, written: percent },
  {
    name: 'network',
    up: 'system.network.io{direction=transmit}',
    down: 'system.network.io{direction=receive}',
    written: rate,
    ways: ['↑ sent', '↓ received'],
  },
  {
    name: 'disk',
    up: 'system.disk.io{direction=read}',
    down: 'system.disk.io{direction=write}',
    written: rate,
    ways: ['↑ read', '↓ write'],
  },
];

const steps = [1, 2, 5, 10, 15, 20, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600]; // seconds of a column
const tickSteps = [60, 300, 900, 3600, 10_800, 21_600, 86_400, 604_800]; // seconds between two times below a chart
const tickWidth = 90; // px that a time needs
const dayLength = 86_400_000;

// The columns of a chart: how many, how long each is, and when the last one ends; in milliseconds.
export function columnsOf(range, count) {
  const step = (steps.find(seconds => seconds >= range / count) ?? steps.at(-1)) * 1000;
  const end = Math.floor((past ?? now()) / step) * step;
  return { count, step, end, from: end - count * step };
}

// The value of each column, with null where nothing is known.
function valuesOf(series, { count, step, from }, isShare) {
  const values = Array(count).fill(null);
  for (const [time, , average] of series?.points ?? []) {
    const column = Math.floor((time - from) / step);
    if (column >= 0 && column < count && average !== null) {
      values[column] = average * (isShare ? 100 : 1);
    }
  }
  return values;
}

// Of each chart the values of a node: { up, down }, with `error` if the node lacks the chart's metric.
export async function read(name, columns) {
  try {
    return await readCharts(name, columns, charts);
  } catch (error) {
    // The API rejects the whole query with 404 if one metric is missing.
    if (error.status !== 404) {
      throw error;
    }
    const results = await Promise.allSettled(charts.map(chart => readCharts(name, columns, [chart])));
    if (results.every(({ reason }) => reason)) {
      throw error;
    }
    return results.map(({ value, reason }) => value?.[0] ?? { up: Array(columns.count).fill(null), error: reason.message });
  }
}

// Reads the series of the selected charts in one request.
async function readCharts(name, columns, selected) {
  const metrics = selected.flatMap(({ up, down }) => down ? [up, down] : [up]);
  const query = new URLSearchParams([
    ...metrics.map(metric => ['metric', metric]),
    ['since', new Date(columns.from).toISOString()],
    ['until', new Date(columns.end).toISOString()],
    ['step', `${columns.step / 1000}s`],
  ]);
  const series = await get(`nodes/${encodeURIComponent(name)}/history?${query}`);
  const seriesOf = metric => series[metrics.indexOf(metric)];
  return selected.map(({ up, down, share }) => ({
    up: valuesOf(seriesOf(up), columns, share),
    down: down && valuesOf(seriesOf(down), columns),
  }));
}

// Labels of the time axis: [column, text]. Days start in the viewer's zone, weeks on a Monday; 1970 did on a Thursday.
export function ticksOf({ count, step, from }) {
  const apart = (tickSteps.find(seconds => seconds * 1000 / step * pitch > tickWidth) ?? tickSteps.at(-1)) * 1000;
  const spanOf = time => Math.floor((time - new Date(time).getTimezoneOffset() * 60_000 - 4 * dayLength) / apart);
  const columns = Array.from({ length: count }, (_, column) => [column, from + column * step]);
  return columns
    .filter(([, time]) => spanOf(time) > spanOf(time - step))
    .map(([column, time]) => [column, apart < dayLength ? clock(time, false) : day(time)]);
}

// The values of a chart at a column, { value, text }; without one, the newest.
export function answerOf({ written, ways }, { up, down }, cursor) {
  const column = cursor ?? up.findLastIndex(value => value !== null);
  const value = up[column] ?? null;
  if (value === null) {
    return { value, text: 'no data' };
  }
  const text = down ? `${ways[0]} ${written(value)}   ${ways[1]} ${written(down[column] ?? null)}` : written(value);
  return { value, text };
}

// The time that charts show: all of it, or that of a column.
export function spanText({ from, end, step }, cursor) {
  return cursor === undefined ? `${moment(from)} to ${clock(end, false)}` : moment(from + cursor * step);
}
