import { createBars, getDayBars, getHalfHourBars } from '../charts/bars.js';
import { applyCorrections, getPeriods } from '../charts/periods.js';
import { get } from '../lib/api.js';
import { poll } from '../lib/poll.js';
import { DAY, MINUTE, now } from '../lib/time.js';

const POLL_INTERVAL_MS = 10 * MINUTE;
const RENDER_INTERVAL_MS = 10_000;
const DAYS = 30;

/** The page size of the events endpoint. */
const MAX_EVENTS = 1000;

/**
 * Returns a key that changes with each state change, and with corrections, which are recorded later.
 * @param {import('./metrics.js').NodeDetail} node
 */
function getHistoryKey(node) {
  return `${node.since} ${node.outages.length} ${node.unobserved_24h}`;
}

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
  /** @type {import('../charts/periods.js').Correction[]} */
  let corrections = [];
  let renderedAt = 0;

  function render() {
    if (!changes) {
      return;
    }
    renderedAt = now();
    const completeSince = changes.length < MAX_EVENTS ? now() - DAYS * DAY : Date.parse(changes[0].time);

    // The seed decides where an outage starts and ends, so that the bars agree with the list of outages.
    const outages = node.outages.map(({ from, to, short_reason: reason }) => ({ from, to, reason, state: 'down' })).reverse();
    const periods = getPeriods(changes, node, completeSince, Date.parse(node.time), corrections)
      .flatMap(period => applyCorrections(period, outages));
    hours.update(getHalfHourBars(), periods, node.availability_24h, node.unobserved_24h);
    days.update(getDayBars(DAYS), periods, node.availability_30d, node.unobserved_30d);
  }

  const reload = poll(POLL_INTERVAL_MS, async signal => {
    const query = { node: node.name, since: `${DAYS}d` };
    /** @type {[import('../charts/periods.js').StateChange[], typeof corrections]} */
    const [events, corrected] = await Promise.all([get('events', query, signal), get('corrections', query, signal)]);
    corrections = corrected.filter(correction => !correction.service);
    changes = events.filter(event => !event.service);
    render();
  });
  return newNode => {
    // A scale-in is detected after the state change, and raises the availability of a stopped node.
    const isScaledIn = newNode.node.ephemeral && newNode.state !== 'up' && (newNode.availability_24h ?? 0) > (node.availability_24h ?? 0);
    const hasChanged = getHistoryKey(newNode) !== getHistoryKey(node) || isScaledIn;
    node = newNode;
    if (hasChanged) {
      reload();
    } else if (now() - renderedAt > RENDER_INTERVAL_MS) {
      render();
    }
  };
}
