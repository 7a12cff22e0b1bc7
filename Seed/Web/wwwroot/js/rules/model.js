// Merges and compares alert rules; see docs/reference/rules.md for the keys. This module does not use the DOM.

/** @typedef {Record<string, any>} Rule */
/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */

/** The keys that select the condition of a rule. */
export const RULE_TYPES = ['metric', 'state', 'service', 'service-warning', 'process', 'unit', 'log', 'query'];

/**
 * @param {unknown} value
 * @returns {value is Rule}
 */
export function isObject(value) {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/**
 * @template T
 * @param {T[]} items
 * @param {(item: T) => string} getKey
 */
export function groupBy(items, getKey) {
  /** @type {Map<string, T[]>} */
  const groups = new Map();
  for (const item of items) {
    const group = groups.get(getKey(item)) ?? [];
    group.push(item);
    groups.set(getKey(item), group);
  }
  return groups;
}

/**
 * Merges like HOCON: objects are merged recursively, and null removes a key.
 * @param {Rule} base
 * @param {Rule} changes
 * @returns {Rule}
 */
export function mergeRule(base, changes) {
  return Object.fromEntries(Object.entries({ ...base, ...changes }).filter(([, value]) => value != null).map(([key, value]) =>
    [key, isObject(changes[key]) ? mergeRule(isObject(base[key]) ? base[key] : {}, value) : value]));
}

/**
 * Returns the changes that turn `base` into `rule`. This is the inverse of {@link mergeRule}.
 * @param {Rule} base
 * @param {Rule} rule
 * @returns {Rule}
 */
export function diffRule(base, rule) {
  return Object.fromEntries(Object.keys({ ...base, ...rule }).flatMap(key => {
    const before = base[key];
    const after = rule[key] ?? null;
    if (isObject(before) && isObject(after)) {
      const changes = diffRule(before, after);
      return Object.keys(changes).length ? [[key, changes]] : [];
    }
    const toText = (/** @type {unknown} */ value) => JSON.stringify([value].flat().map(item => isObject(item) ? item : String(item)));
    return toText(before ?? null) === toText(after) ? [] : [[key, after]];
  }));
}

/**
 * Splits an entry into the built-in rule, if there is one, and the user's changes.
 * @param {ConfigEntry} entry
 * @returns {{ builtIn: Rule | null, changes: Rule }}
 */
export function splitEntry({ source, body, default: builtIn }) {
  return source === 'default' ? { builtIn: body, changes: {} } : { builtIn: builtIn ?? null, changes: body };
}

/** @param {ConfigEntry} entry */
export function getEffectiveRule(entry) {
  const { builtIn, changes } = splitEntry(entry);
  return mergeRule(builtIn ?? {}, changes);
}

/** @param {Rule} rule */
export function isEnabled(rule) {
  return !['false', 'off', 'no'].includes(String(rule.enabled));
}

/** @param {Rule} rule */
export function getRuleType(rule) {
  return RULE_TYPES.find(key => rule[key] != null) ?? 'metric';
}

/** @param {Rule} rule */
export function appliesToChecks(rule) {
  return getRuleType(rule).startsWith('service');
}

/**
 * Returns the key that holds the rule's threshold, or an empty string if the rule has none.
 * @param {Rule} rule
 */
export function getThresholdKey(rule) {
  const type = getRuleType(rule);
  return type === 'process' ? (rule['more-than'] == null ? 'fewer-than' : 'more-than')
    : type === 'log' ? 'more-than'
      : type === 'query' ? ['above', 'below'].find(key => rule[key] != null) ?? ''
        : type === 'metric' && rule.absent == null ? ['below', 'reaches'].find(key => rule[key] != null) ?? 'above' : '';
}

/**
 * Returns one line per attribute, such as `type = !tmpfs, !nfs*`.
 * @param {Rule} [attributes]
 */
export function formatAttributes(attributes = {}) {
  return Object.entries(attributes)
    .map(([key, patterns]) => `${key} = ${[patterns].flat().map(pattern => pattern === '' ? '""' : pattern).join(', ')}`).join('\n');
}

/**
 * The inverse of {@link formatAttributes}. Returns null if a line has no `=`.
 * @param {string} text
 * @returns {Rule | null}
 */
export function parseAttributes(text) {
  /** @type {Map<string, string[]>} */
  const attributes = new Map();
  for (const line of text.split('\n').filter(line => line.trim())) {
    const [, key, list] = /^\s*([^=\s]+)\s*=(.*)$/.exec(line) ?? [];
    if (!key) {
      return null;
    }
    const patterns = list.trim() ? list.split(',').map(item => item.trim()).filter(Boolean) : [''];
    attributes.set(key, [...attributes.get(key) ?? [], ...patterns.map(pattern => pattern === '""' ? '' : pattern)]);
  }
  return Object.fromEntries([...attributes].map(([key, patterns]) => [key, patterns.length === 1 ? patterns[0] : patterns]));
}
