import { SECOND } from '../lib/time.js';

/** @typedef {import('../charts/history.js').History} History */

/**
 * Advances the history to a later range of the same length and drops the steps before the new start.
 * @param {History} history
 * @param {{ from: number, to: number }} range
 */
export function slide(history, { from, to }) {
  const start = Math.max(history.start, Math.floor(from / history.step) * history.step);
  const dropped = (start - history.start) / history.step;
  const count = Math.ceil((to - start) / history.step);
  for (const values of history.series.flatMap(series => [series.values, series.min, series.max])) {
    values.splice(0, dropped);
    while (values.length < count) {
      values.push(null);
    }
  }
  Object.assign(history, { from, to, start });
}

/**
 * Merges one sample per series into the step that contains `time`.
 * @param {History} history
 * @param {number} time
 * @param {(number | null)[]} samples
 * @param {number} reportingSince When the node started reporting. Used to estimate the step's sample count at one sample per second.
 */
export function append(history, time, samples, reportingSince) {
  const index = Math.floor((time - history.start) / history.step);
  const count = Math.max(0, Math.floor((time - Math.max(reportingSince, history.start + index * history.step)) / SECOND));
  history.series.forEach(({ values, min, max }, seriesIndex) => {
    const sample = samples[seriesIndex];

    // Allow one index past the end, because a sample can arrive just before the range advances to include it.
    if (sample !== null && index >= 0 && index <= values.length) {
      const mean = values[index] ?? sample;
      values[index] = mean + (sample - mean) / (count + 1);
      min[index] = Math.min(min[index] ?? sample, sample);
      max[index] = Math.max(max[index] ?? sample, sample);
    }
  });
}
