import { getSummary } from '../alerts/model.js';
import { get, send, withQuery } from '../lib/api.js';
import { pluralize } from '../lib/format.js';
import { STATES } from '../lib/states.js';
import { MINUTE, SECOND, formatDuration } from '../lib/time.js';

/**
 * A state change, a correction, an alert that fired or resolved, an operator's action, a mark or an event on a node.
 * @typedef {object} LogEvent
 * @property {string} time
 * @property {string} node The node or check, or the operator's name.
 * @property {string} to The new state, or an empty string for an operator's action.
 * @property {string} reason
 * @property {string} [alert] The ID of the alert. `to` is then its severity or "resolved".
 * @property {boolean} [isCorrection] True if the period that starts at `time` counts as the state `to`.
 * @property {boolean} [isOutage] True for an alert that stands for an outage of a removed node.
 * @property {string} [kind] The kind of a mark or of an event on a node. `to` is then empty.
 * @property {boolean} [isFleet] True for an alert or mark that has no single node or check.
 * @property {boolean} [service] True for a check.
 * @property {{ id: string, ended: string | null } | null} [action]
 */

/** Consecutive queries overlap by this duration, because a state change can be recorded some time after its timestamp. */
const LATE_EVENT_WINDOW_MS = MINUTE;

/**
 * @param {string} path
 * @param {AbortSignal} [signal]
 * @returns {Promise<{ events: LogEvent[], olderPath: string | undefined }>}
 */
async function loadPage(path, signal) {
  const { json, headers } = await send('GET', path, { signal });
  return { events: json, olderPath: /<(events\?[^>]*)>/.exec(headers.get('Link') ?? '')?.[1] };
}

/**
 * @param {any} alert
 * @returns {LogEvent[]}
 */
export function getAlertEvents(alert) {
  const subject = { alert: alert.id, node: alert.node, service: alert.node_id.startsWith('service:'), isFleet: alert.node_id === 'seed' };
  const firedText = alert.fired_text ?? (alert.resolved ? alert.rule : alert.text);
  const fired = { ...subject, time: alert.fired, to: alert.severity, reason: getSummary({ ...alert, text: firedText }) };
  return alert.resolved ? [fired, { ...subject, time: alert.resolved, to: 'resolved', reason: alert.resolution }] : [fired];
}

/**
 * @param {import('../charts/periods.js').Correction} correction
 * @returns {LogEvent}
 */
function getCorrectionEvent({ node, service, from, to, state, reason }) {
  const duration = to === null ? '' : ` for ${formatDuration(Date.parse(to) - Date.parse(from))}`;
  const text = `reclassified as ${STATES[state].label.toLowerCase()}${duration}: ${reason}`;
  return { time: from, node, service, to: state, reason: text, isCorrection: true };
}

/**
 * Loads the marks and the events on nodes. They are always read in full, because an agent can deliver them long after their time.
 * @param {number} from
 * @param {number} to
 * @param {'summary' | 'all'} show
 * @param {AbortSignal} signal
 * @returns {Promise<{ events: LogEvent[], isTruncated: boolean }>}
 */
export async function loadNodeEvents(from, to, show, signal) {
  const query = { since: new Date(from).toISOString(), until: new Date(to).toISOString(), show };
  const { json, headers } = await send('GET', withQuery('node-events', query), { signal });
  const events = json.map((/** @type {any} */ { time, kind, text, nodes, node_count: count }) => {
    const group = count === 0 ? 'All nodes' : pluralize(count, 'node');
    return { time, kind, node: count === 1 ? nodes[0] : group, to: '', reason: text, isFleet: count !== 1 };
  });
  return { events, isTruncated: headers.has('X-Truncated') };
}

/** The events of a time range. After the first page, only new events are requested. */
export class EventLog {
  /** @type {Map<string, LogEvent>} */
  #events = new Map();
  /** @type {string | undefined} */
  #olderPath;
  #loadedFrom = 0;
  #loadedUntil = 0;

  /** Whether any response has omitted alerts. Their number is unknown, because queries overlap. */
  hasOmittedAlerts = false;

  hasOmittedCorrections = false;

  /** Whether any response has omitted renames or removals. */
  hasOmittedOperations = false;

  /** Whether older events can be loaded for the time range. */
  get hasOlder() {
    return this.#olderPath !== undefined;
  }

  get isLoaded() {
    return this.#loadedUntil > 0;
  }

  /** Returns the events, newest first. A state change of an SNMP device is recorded for its node and its check, but is returned once. */
  getEvents() {
    /** @type {Map<string, number>} */
    const nodeTimes = new Map();
    const newestFirst = [...this.#events.values()]
      .sort((first, second) => second.time.localeCompare(first.time) || Number(first.service ?? 0) - Number(second.service ?? 0));
    return newestFirst.filter(({ time, node, to, reason, service }) => {
      const key = JSON.stringify([node, to, reason]);
      if (!service) {
        nodeTimes.set(key, Date.parse(time));
      }
      return !service || (nodeTimes.get(key) ?? Infinity) - Date.parse(time) > SECOND;
    });
  }

  /**
   * @param {number} from
   * @param {number} to
   * @param {AbortSignal} signal
   * @returns {Promise<boolean>} True if anything changed.
   */
  async loadNewer(from, to, signal) {
    const isFirst = !this.isLoaded;
    const since = new Date(isFirst ? from : Math.max(from, this.#loadedUntil - LATE_EVENT_WINDOW_MS)).toISOString();
    const until = new Date(to).toISOString();
    const running = [...this.#events.values()].filter(({ action }) => action && !action.ended);
    const [page, operations, alerts, corrections] = await Promise.all([
      loadPage(withQuery('events', { since, until }), signal),
      send('GET', withQuery('deeds', { since: [since, ...running.map(event => event.time)].sort()[0], until }), { signal }),
      send('GET', withQuery('alerts/history', { since, until, state: 'changed' }), { signal }),
      send('GET', withQuery('corrections', { since, until }), { signal }),
    ]);
    for (let path = isFirst ? undefined : page.olderPath; path;) {
      const older = await loadPage(path, signal);
      page.events.push(...older.events);
      path = older.olderPath;
    }
    if (isFirst) {
      this.#olderPath = page.olderPath;
      this.#loadedFrom = from;
    }
    this.#loadedUntil = to;
    this.hasOmittedAlerts ||= Number(alerts.headers.get('X-Omitted-Count')) > 0;
    this.hasOmittedCorrections ||= Number(corrections.headers.get('X-Omitted-Count')) > 0;
    this.hasOmittedOperations ||= operations.headers.has('X-Truncated');
    page.events.push(...corrections.json.map(getCorrectionEvent));
    const alertEvents = [...alerts.json].flatMap(getAlertEvents).filter(({ time }) => time >= since && time <= until);
    return this.#add([...page.events, ...alertEvents, ...operations.json.map((/** @type {any} */ { time, who, what, why, action }) =>
      ({ time, node: who || 'unknown user', to: '', reason: why ? `${what}: ${why}` : what, action }))]) || isFirst;
  }

  /**
   * Returns the loaded events without the intermediate ones, newest first. The seed selects them.
   * @param {AbortSignal} [signal]
   * @returns {Promise<LogEvent[]>}
   */
  async loadSummary(signal) {
    const events = this.getEvents();
    const oldestChange = this.hasOlder ? events.findLast(event => event.to && !event.alert && !event.isCorrection) : undefined;
    const since = oldestChange?.time ?? new Date(this.#loadedFrom).toISOString();
    const rows = await get('events/summary', { since, until: new Date(this.#loadedUntil).toISOString() }, signal);
    const summary = rows.map((/** @type {any} */ row) =>
      ({ ...row, isCorrection: row.is_correction, isOutage: row.is_outage, isFleet: row.is_fleet }));
    return [...summary, ...events.filter(event => !event.to)].sort((first, second) => second.time.localeCompare(first.time));
  }

  async loadOlder() {
    if (this.#olderPath) {
      const { events, olderPath } = await loadPage(this.#olderPath);
      this.#olderPath = olderPath;
      this.#add(events);
    }
  }

  /**
   * Adds events to the log. The completion event of an action replaces its start event, and a correction its earlier version.
   * @param {LogEvent[]} events
   */
  #add(events) {
    let hasChanges = false;
    for (const event of events) {
      const key = event.action?.id ?? JSON.stringify(event.isCorrection ? [event.node, event.service, event.time] : event);
      hasChanges ||= this.#events.get(key)?.reason !== event.reason;
      this.#events.set(key, event);
    }
    return hasChanges;
  }
}

/**
 * Returns a summary such as "Outages affected 1 node and 2 checks".
 * @param {LogEvent[]} events
 */
export function summarizeOutages(events) {
  const failures = events.filter(({ to, service, isOutage }) => to === 'down' || (to === 'unreachable' && !service) || isOutage);
  const nodes = new Set(failures.filter(event => !event.service).map(event => event.node)).size;
  const checks = new Set(failures.filter(event => event.service).map(event => event.node)).size;
  const subjects = [nodes > 0 && pluralize(nodes, 'node'), checks > 0 && pluralize(checks, 'check')].filter(Boolean);
  return subjects.length > 0 ? `Outages affected ${subjects.join(' and ')}` : 'No outages';
}
