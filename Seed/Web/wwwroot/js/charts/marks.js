// Loads the marks, such as deployments, that charts show. The charts of a page share their requests.
import { get } from '../lib/api.js';
import { HOUR, SECOND } from '../lib/time.js';

/** @typedef {{ time: number, text: string }} Mark */

const MAX_AGE_MS = 5 * SECOND;

/** @type {Map<string, { key: string, loadedAt: number, marks: Promise<Mark[]> }>} */
const requestsByNode = new Map();

/**
 * Returns the latest marks of a time range, newest first. The range is extended to full hours, so that a live chart can reuse them.
 * @param {string} node The name of a node, or an empty string for the marks of all nodes.
 * @param {number} from
 * @param {number} to
 */
export function loadMarks(node, from, to) {
  const since = new Date(Math.floor(from / HOUR) * HOUR).toISOString();
  const until = new Date(Math.ceil(to / HOUR) * HOUR).toISOString();
  const key = `${since} ${until}`;
  const cached = requestsByNode.get(node);
  if (cached?.key === key && performance.now() - cached.loadedAt < MAX_AGE_MS) {
    return cached.marks;
  }

  /** @type {Promise<Mark[]>} */
  const marks = get('node-events', { show: 'marks', node: node || null, since, until })
    .then(events => events.map((/** @type {any} */ { time, subject }) => ({ time: Date.parse(time), text: subject })));
  requestsByNode.set(node, { key, loadedAt: performance.now(), marks });
  return marks;
}
