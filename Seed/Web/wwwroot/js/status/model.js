// Converts status pages and incidents between config entries and editor models.
import { getEntries } from '../lib/json.js';

/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */
/** @typedef {import('../lib/config.js').ConfigBody} ConfigBody */
/** @typedef {'check' | 'nodes' | 'node'} SelectorType */
/** @typedef {{ name: string, type: SelectorType, target: string, minUp?: number }} Component */
/** @typedef {{ name: string, components: Component[] }} Group */
/** @typedef {{ page: string, name: string }} PageComponent */
/** @typedef {{ pages: string[], components: PageComponent[] }} Placement */
/** @typedef {'open' | 'scheduled' | 'resolved'} Phase */

export const PAGES = 'status-pages';
export const INCIDENTS = 'incidents';
export const DEFAULT_PAGE = 'default';

/** @type {Record<string, { label: string, tone: string }>} The keys are the state names of the API. */
export const STATES = {
  works: { label: 'Operational', tone: 'ok' },
  limited: { label: 'Degraded performance', tone: 'warn' },
  down: { label: 'Major outage', tone: 'down' },
  maintenance: { label: 'Under maintenance', tone: 'maint' },
  unknown: { label: 'No data', tone: 'off' },
};

/**
 * @param {string} name
 * @param {string} [prefix]
 */
export function getPagePath(name, prefix = 'status') {
  return name === DEFAULT_PAGE ? prefix : `${prefix}/${encodeURIComponent(name)}`;
}

/**
 * @param {ConfigBody} body
 * @returns {Group[]}
 */
export function parseGroups(body) {
  return getEntries(body.groups ?? {}).map(([name, components]) => ({
    name,
    components: getEntries(components ?? {}).map(([componentName, value]) => {
      const selector = typeof value === 'object' && value !== null ? value : { nodes: value };
      const type = 'check' in selector ? 'check' : 'node' in selector ? 'node' : 'nodes';
      return { name: componentName, type, target: String(selector[type] ?? ''), minUp: selector['min-up'] };
    }),
  }));
}

/** @param {Group[]} groups */
export function serializeGroups(groups) {
  return new Map(groups.map(group => [group.name, new Map(
    group.components.map(({ name, type, target, minUp }) => [name, { [type]: target, 'min-up': minUp }]))]));
}

/** @param {ConfigEntry} page */
export function getComponentNames(page) {
  return parseGroups(page.body).flatMap(group => group.components).map(({ name }) => name);
}

/**
 * Returns the pages and components of an incident. One that was posted before version 0.7.0 has only component names. It belongs to the
 * pages that have those names, or else to the default page. Without names, it belongs to all pages.
 * @param {ConfigBody} incident
 * @param {ConfigEntry[]} pages
 * @returns {Placement}
 */
export function getPlacement(incident, pages) {
  if (incident.pages) {
    return { pages: incident.pages, components: incident.components ?? [] };
  }
  /** @type {string[]} */
  const names = incident.services ?? [];
  if (names.length === 0) {
    return { pages: pages.map(({ name }) => name), components: [] };
  }
  const components = names.flatMap(name => {
    const owners = pages.filter(page => getComponentNames(page).includes(name)).map(page => page.name);
    return (owners.length > 0 ? owners : [DEFAULT_PAGE]).map(page => ({ page, name }));
  });
  return { pages: pages.map(({ name }) => name).filter(name => components.some(({ page }) => page === name)), components };
}

/**
 * @param {ConfigBody} incident
 * @param {number} time
 * @returns {Phase}
 */
export function getPhase({ from, until, ended }, time) {
  return Date.parse(ended ?? until) <= time ? 'resolved' : Date.parse(from) > time ? 'scheduled' : 'open';
}

/**
 * Returns open incidents first, then scheduled ones by their start, then resolved ones from newest to oldest.
 * @param {ConfigEntry[]} entries
 * @param {number} time
 */
export function sortIncidents(entries, time) {
  const phases = ['open', 'scheduled', 'resolved'];
  return entries.map(entry => ({ entry, phase: getPhase(entry.body, time) })).sort((first, second) =>
    phases.indexOf(first.phase) - phases.indexOf(second.phase)
      || (first.phase === 'scheduled' ? 1 : -1) * (Date.parse(first.entry.body.from) - Date.parse(second.entry.body.from)));
}
