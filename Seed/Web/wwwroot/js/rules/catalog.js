// Suggests metrics, targets and the initial values of a new rule.
import { parseSelector } from '../charts/history.js';
import { get } from '../lib/api.js';
import { getFormatUnit } from '../lib/format.js';
import { findShorthand, loadMetricNames, loadShorthands } from '../lib/metric-names.js';
import { isReporting } from '../lib/states.js';
import { getThresholdKey, groupBy } from './model.js';
import { suggestRule } from './suggestions.js';

/** @typedef {import('./model.js').Rule} Rule */
/** @typedef {import('../lib/catalog.js').EntryType} EntryType */
/** @typedef {import('../node/metrics.js').Metric} Metric */
/**
 * @typedef {{ metricNames: string[], metrics: Metric[], targets: string[], rules: Rule[], types: EntryType[],
 *   shorthands: import('../lib/metric-names.js').Shorthand[], duration: string }} Catalog `duration` is the initial `for` of a rule
 *   without a window.
 */

const MAX_TARGET_SUGGESTIONS = 1000;

/**
 * Loads the rule types, the names, labels and metric names of all nodes, and the series of one sample node.
 * @param {string} preferredNode
 * @returns {Promise<Omit<Catalog, 'rules'>>}
 */
export async function loadCatalog(preferredNode) {
  /** @type {[{ seed: { name: string }, nodes: { name: string, state: string, labels: Record<string, string> }[] }, EntryType[]]} */
  const [{ seed, nodes }, types] = await Promise.all([get('nodes'), get('rule-types')]);
  const reporting = nodes.filter(node => isReporting(node.state));
  const sample = nodes.find(node => node.name === preferredNode) ?? reporting.find(node => node.name === seed.name) ?? reporting[0];
  const labels = new Set(nodes.flatMap(node => Object.entries(node.labels).map(pair => pair.join('='))));
  return {
    types,
    shorthands: await loadShorthands(),
    duration: (await get('rule-form/duration')).text,

    // The names are only suggestions, and rules must stay editable while the history is unavailable.
    metricNames: await loadMetricNames().catch(() => []),
    metrics: sample ? (await get(`nodes/${encodeURIComponent(sample.name)}`)).metrics : [],
    targets: [nodes.map(node => node.name), [...labels].sort()].flatMap(list => list.slice(0, MAX_TARGET_SUGGESTIONS)),
  };
}

/**
 * Returns the seed's description of a field.
 * @param {Catalog} catalog
 * @param {string} type
 * @param {string} key
 */
export function getField({ types }, type, key) {
  return /** @type {EntryType['fields'][0]} */ (types.find(({ name }) => name === type)?.fields.find(field => field.key === key));
}

/** @param {Catalog} catalog */
export function getMetricNames({ metricNames, metrics, rules }) {
  return [...new Set([...metricNames, ...metrics.map(metric => metric.name), ...rules.flatMap(rule => rule.metric ?? [])])].sort();
}

/**
 * Returns the rule keys for a short name such as `cpu`, or for a selector such as `system.disk.io{direction=read}`.
 * @param {Catalog} catalog
 * @param {string} text
 * @returns {Rule}
 */
export function expandMetric({ shorthands }, text) {
  const { name, attributes } = parseSelector(text);
  return findShorthand(shorthands, text)?.rule ?? { metric: name, ...Object.keys(attributes).length > 0 && { attributes } };
}

/**
 * Returns the UCUM unit of a metric, or an empty string if it is unknown or the metric is a flag.
 * @param {Catalog} catalog
 * @param {string} name
 */
export function getMetricUnit({ metrics, rules, shorthands }, name) {
  return getFormatUnit(name, metrics.find(metric => metric.name === name)?.unit
    ?? shorthands.find(({ rule }) => rule.metric === name)?.unit
    ?? (rules.some(rule => rule.metric === name && String(rule[getThresholdKey(rule)]).endsWith('%')) ? '1' : ''));
}

/**
 * Returns the attribute values that a metric has on the sample node.
 * @param {Catalog} catalog
 * @param {string} name
 */
export function getAttributeValues({ metrics }, name) {
  const pairs = metrics.filter(metric => metric.name === name).flatMap(metric => Object.entries(metric.attributes));
  return new Map([...groupBy(pairs, ([key]) => key)].map(([key, group]) => [key, [...new Set(group.map(([, value]) => value))]]));
}

/**
 * Returns the initial values for a rule that is created from a chart.
 * @param {Catalog} catalog
 * @param {string} selector
 * @param {string} node
 * @returns {Promise<Rule>}
 */
export async function createRuleForMetric(catalog, selector, node) {
  const { name, attributes } = parseSelector(selector);
  const rule = { metric: name, attributes, nodes: node || undefined };
  const series = catalog.metrics.filter(metric => metric.name === name && ('state' in attributes || !metric.requires_state)
    && Object.entries(attributes).every(([key, value]) => (metric.attributes[key] ?? '') === value));
  const values = series.flatMap(metric => metric.value ?? []);
  const highest = values.length > 0 ? Math.max(...values) : NaN;
  const suggested = await suggestRule(name, highest, getMetricUnit(catalog, name));
  return { ...rule, ...Object.fromEntries(Object.entries(suggested).filter(([, text]) => text !== '')) };
}
