import { get } from './api.js';

/**
 * Returns the names of the metrics that any node has reported recently.
 * @returns {Promise<string[]>}
 */
export async function loadMetricNames() {
  /** @type {{ completions: { text: string }[] }} */
  const { completions } = await get('explorer/completions', { field: 'stored-metric' });
  return completions.map(({ text }) => text);
}
