// Derives the displayed status of checks. This module does not use the DOM.
import { STATE_PREFIX, describeTermError, parseLabelTerm, parseNegations } from '../nodes/filter.js';
import { findType } from './catalog.js';

/**
 * @typedef {object} Location
 * @property {string} node
 * @property {'good' | 'doubtful' | 'bad' | 'slow' | 'not-done' | 'nothing'} says
 * @property {string | null} reason
 * @property {string | null} warning
 * @property {string | null} certificate_until
 * @property {number} recent_probes
 * @property {number} recent_failures
 * @property {Record<'dns' | 'connect' | 'tls' | 'first_byte' | 'all', number | null>} ms
 */

/**
 * An item of /api/v1/checks.
 * @typedef {object} Check
 * @property {string} name
 * @property {string | null} title
 * @property {string | null} description
 * @property {string | null} group
 * @property {Record<string, string>} labels
 * @property {{ last: string | null, deadline: string, duration_s: number | null }} [push]
 * @property {string} [push_url]
 * @property {string} [push_public_key_pin]
 * @property {string} kind
 * @property {string} target
 * @property {string} state A node state, or `paused` for a check that is configured but disabled.
 * @property {string | null} since
 * @property {string | null} [state_start]
 * @property {string} reason
 * @property {boolean} has_warning
 * @property {boolean} [tls_insecure]
 * @property {string | null} [maintenance_until]
 * @property {number} [interval_s]
 * @property {number} [quorum]
 * @property {Partial<Record<'1h' | '24h' | '7d' | '30d', number | null>>} availability
 * @property {Partial<Record<'1h' | '24h' | '7d' | '30d', number>>} unobserved
 * @property {Location[]} places
 */

/** Ordered from most to least severe. */
export const STATUSES = {
  down: { label: 'Down', tone: 'down' },
  degraded: { label: 'Degraded', tone: 'warn' },
  unknown: { label: 'Unknown', tone: 'off' },
  joining: { label: 'Pending', tone: 'info' },
  'expected-off': { label: 'Maintenance', tone: 'maint' },
  up: { label: 'Up', tone: 'ok' },
  paused: { label: 'Paused', tone: 'off' },
};

/** @type {Record<Location['says'], { label: string, tone: string }>} */
export const RESULTS = {
  good: { label: 'OK', tone: 'ok' },
  doubtful: { label: 'Retrying', tone: 'warn' },
  bad: { label: 'Failed', tone: 'down' },
  slow: { label: 'Slow', tone: 'down' },
  'not-done': { label: 'Skipped', tone: 'off' },
  nothing: { label: 'Pending', tone: 'info' },
};

/** @type {import('../nodes/filter.js').FilterFields} */
const CHECK_FIELDS = {
  noun: 'check',
  states: ['up', 'degraded', 'down', 'pending', 'maintenance', 'unknown', 'paused'],
  stateAliases: ['expected-off', 'joining'],
  usage: 'use state:, type=, group= or LABEL=VALUE',
  isComparable: () => false,
};

const STATUS_ORDER = Object.keys(STATUSES);
const collator = new Intl.Collator('en', { numeric: true });

/**
 * A check is degraded if it is up but fails at some locations.
 * @param {Check} check
 */
export function getStatus({ state, places }) {
  const isDegraded = state === 'up' && places.some(({ says }) => says === 'bad' || says === 'slow');
  return /** @type {keyof typeof STATUSES} */ (isDegraded ? 'degraded' : state in STATUSES ? state : 'unknown');
}

/**
 * @param {Check} first
 * @param {Check} second
 */
export function compareChecks(first, second) {
  return STATUS_ORDER.indexOf(getStatus(first)) - STATUS_ORDER.indexOf(getStatus(second))
    || Number(second.has_warning) - Number(first.has_warning)
    || collator.compare(first.group ?? '', second.group ?? '') || collator.compare(first.name, second.name);
}

/**
 * @param {string} term A term without the leading `!`.
 * @returns {(check: Check) => boolean}
 */
function parseCheckTerm(term) {
  const text = term.toLowerCase();
  const label = parseLabelTerm(term);
  return check => {
    const states = [check.state, STATUSES[getStatus(check)].label.toLowerCase()];
    const texts = [check.name, check.title, check.group, check.target, check.kind, check.reason, ...states];
    return text.startsWith(STATE_PREFIX) ? states.some(state => state.startsWith(text.slice(STATE_PREFIX.length)))
      : label ? label({ type: check.kind, ...check.labels, ...check.group && { group: check.group } })
        : texts.some(value => value?.toLowerCase().includes(text));
  };
}

/**
 * Implements the same filter as the terminal dashboard (CheckFilter.cs).
 * @param {string} filter
 * @returns {(check: Check) => boolean}
 */
export function parseCheckFilter(filter) {
  const terms = parseNegations(filter).map(({ term, isNegated }) => ({ matches: parseCheckTerm(term), isNegated }));
  return check => terms.every(({ matches, isNegated }) => matches(check) !== isNegated);
}

/**
 * Describes the first term that matches no check because it is invalid. Returns null if there is none.
 * @param {string} filter
 * @param {Check[]} checks
 */
export function findCheckFilterError(filter, checks) {
  return parseNegations(filter)
    .filter(({ term }) => !checks.some(parseCheckTerm(term)))
    .map(parsed => describeTermError(parsed, CHECK_FIELDS, checks.map(check => [...Object.keys(check.labels), 'group', 'type'])))
    .find(Boolean) ?? null;
}

/** @param {Check} check */
export function getActiveLocations({ places }) {
  return places.filter(({ says }) => says !== 'not-done');
}

/**
 * Returns the median response time in seconds across the locations that received a valid response.
 * @param {Check} check
 */
export function getResponseTime({ places }) {
  const times = places.flatMap(({ says, ms }) => (says === 'good' || says === 'slow') && ms.all !== null ? [ms.all] : [])
    .sort((first, second) => first - second);
  return times.length ? times[Math.floor(times.length / 2)] / 1000 : null;
}

/**
 * Returns the earliest expiry time at any location, in Unix milliseconds.
 * @param {Check} check
 */
export function getCertificateExpiry({ places }) {
  const times = places.flatMap(({ certificate_until: until }) => until ? [Date.parse(until)] : []);
  return times.length ? Math.min(...times) : null;
}

/**
 * Creates a placeholder for a check that is configured but not running, because it is disabled or has not started yet.
 * @param {import('../lib/config.js').ConfigEntry} entry
 * @param {boolean} isEnabled
 * @returns {Check}
 */
export function createIdleCheck({ name, body }, isEnabled) {
  const kind = findType(body)?.name ?? '';
  return {
    name, kind, target: kind === 'push' ? '' : String(body[kind] ?? ''), state: isEnabled ? 'joining' : 'paused', since: null, reason: '',
    has_warning: false, availability: {}, unobserved: {}, places: [], title: body.title ?? null, description: body.description ?? null,
    group: body.group == null ? null : String(body.group),
    labels: Object.fromEntries(Object.entries(body.labels ?? {}).map(([key, value]) => [key, String(value)])),
  };
}

/**
 * Derives a name from a URL or HOST:PORT, as `clustermonitor check add` does.
 * @param {string} target
 */
export function suggestName(target) {
  const host = target.trim().replace(/^\w+:\/\/([^/@]*@)?/, '').split(/[/?#]/)[0].replace(/:\d*$/, '');
  return host.replace(/[^\w.-]+/g, '-').replace(/^-+|-+$/g, '').slice(0, 64);
}
