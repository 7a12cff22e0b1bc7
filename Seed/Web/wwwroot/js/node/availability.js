import { createBars, getDayBars, getHalfHourBars } from '../charts/bars.js';
import { getPeriods } from '../charts/periods.js';
import { get } from '../lib/api.js';
import { poll } from '../lib/poll.js';
import { DAY, MINUTE, now } from '../lib/time.js';

const POLL_INTERVAL_MS = 10 * MINUTE;
const RENDER_INTERVAL_MS = 10_000;
const DAYS = 30;

/** The page size of the events endpoint. */
const MAX_EVENTS = 1000;

/**
 * @param {HTMLElement} card
 * @param {import('./metrics.js').NodeDetail} initialNode
 * @returns {(node: import('./metrics.js').NodeDetail) => void} A function that updates the card.
 */
export function initAvailability(card, initialNode) {
  const hours = createBars('Last 24 hours');
  const days = createBars('Last 30 days');
  card.append(hours.element, days.element);
  let node = initialNode;
  /** @type {import('../charts/periods.js').StateChange[] | undefined} */
  let changes;
  let renderedAt = 0;

  function render() {
    if (!changes) {
      return;
    }
    renderedAt = now();
    const completeSince = changes.length < MAX_EVENTS ? now() - DAYS * DAY : Date.parse(changes[0].time);
    const periods = getPeriods(changes, node, completeSince, now());
    hours.update(getHalfHourBars(), periods, node.availability_24h);
    days.update(getDayBars(DAYS), periods, node.availability_30d);
  }

  const reload = poll(POLL_INTERVAL_MS, async signal => {
    /** @type {import('../charts/periods.js').StateChange[]} */
    const events = await get('events', { node: node.name, since: `${DAYS}d` }, signal);
    changes = events.filter(event => !event.service);
    render();
  });
  return newNode => {
    // A scale-in is detected after the state change, and raises the availability of a stopped node.
    const isScaledIn = newNode.node.ephemeral && newNode.state !== 'up' && (newNode.availability_24h ?? 0) > (node.availability_24h ?? 0);
    const hasChanged = newNode.since !== node.since || isScaledIn;
    node = newNode;
    if (hasChanged) {
      reload();
    } else if (now() - renderedAt > RENDER_INTERVAL_MS) {
      render();
    }
  };
}
