import { get } from './api.js';

/**
 * An item of /api/v1/metric-shorthands.
 * @typedef {{ name: string, title: string, unit: string, rule: { metric: string, attributes?: Record<string, any> } }} Shorthand
 */

/** @type {Shorthand[] | undefined} */
let cachedShorthands;

/** @returns {Promise<Shorthand[]>} */
export async function loadShorthands() {
  return cachedShorthands ??= await get('metric-shorthands');
}

/**
 * @param {Shorthand[]} shorthands
 * @param {string} text
 */
export function findShorthand(shorthands, text) {
  return shorthands.find(({ name, title }) => [name, title].includes(text.trim().toLowerCase()));
}

/**
 * Returns the names of the metrics that any node has reported recently.
 * @returns {Promise<string[]>}
 */
export async function loadMetricNames() {
  /** @type {{ completions: { text: string }[] }} */
  const { completions } = await get('explorer/completions', { field: 'stored-metric' });
  return completions.map(({ text }) => text);
}
