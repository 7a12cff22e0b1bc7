// Fetches derived values for the rule form from the seed.
import { get, withQuery } from '../lib/api.js';

/** @type {Map<string, Promise<string>>} Cached because the form repeats the request on every keystroke. */
const clearThresholds = new Map();

/** The subject only affects the start of a name, and a query can be longer than a URL. */
const MAX_SUBJECT_LENGTH = 200;

/**
 * Returns an unused name, such as `cpu-above-90`.
 * @param {{ type: string, subject: string, comparison: string, threshold: string, title: string }} condition
 * @param {string[]} existingNames
 */
export async function suggestName(condition, existingNames) {
  /** @type {{ text: string }} */
  const { text: stem } = await get('rule-form/name', { ...condition, subject: condition.subject.slice(0, MAX_SUBJECT_LENGTH) });
  let name = stem;
  for (let number = 2; existingNames.includes(name); number++) {
    name = `${stem}-${number}`;
  }
  return name;
}

/**
 * @param {string} name The name of the metric.
 * @param {number} value The current value, or NaN if it is unknown.
 * @param {string} unit
 * @returns {Promise<{ above: string, average: string, for: string }>} Unused values are empty.
 */
export function suggestRule(name, value, unit) {
  return get('rule-form/metric', { name, value: Number.isNaN(value) ? null : value, unit });
}

/**
 * @param {string} requests The total request counter.
 * @param {string} errors The failed request counter, or a label matcher for `requests`, such as `status=5*`.
 * @returns {Promise<string>}
 */
export async function createErrorRatioQuery(requests, errors) {
  return (await get('rule-form/error-ratio', { requests, errors })).text;
}

/**
 * Derives the clear threshold from a new threshold. The result is empty if a value cannot be parsed.
 * @param {{ threshold: unknown, clear: unknown }} reference
 * @param {string} threshold
 * @returns {Promise<string>}
 */
export function deriveClear(reference, threshold) {
  const path = withQuery('rule-form/clear',
    { threshold: String(reference.threshold), clear: String(reference.clear), 'new-threshold': threshold });
  const result = clearThresholds.get(path) ?? get(path).then(({ text }) => text, error => {
    clearThresholds.delete(path);
    throw error;
  });
  clearThresholds.set(path, result);
  return result;
}
