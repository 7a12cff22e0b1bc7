// Converts between rules and the values of the rule form. Form values that are not rule keys start with `$`. This module does not use
// the DOM.
import { getNodeTerms } from '../lib/config.js';
import { diffRule, formatAttributes, getRuleType, getThresholdKey, isEnabled, isObject, mergeRule, parseAttributes } from './model.js';

/** @typedef {import('./model.js').Rule} Rule */
/** @typedef {Record<string, any>} FormValues */

export const THRESHOLD_KEYS = ['above', 'below', 'reaches', 'fewer-than', 'more-than'];

/** The keys that are copied between the rule and the form without conversion. */
const PLAIN_KEYS = ['metric', 'sum', 'state', 'service', 'service-warning', 'process', 'unit', 'within', 'over', 'for', 'clear-for',
  'severity', 'text', 'clear-text', 'labels', 'remediate', 'log', 'in', 'average', 'times', 'query', 'skip-read-only'];

const FORM_KEYS = [...PLAIN_KEYS, ...THRESHOLD_KEYS, 'clear', 'absent', 'attributes', 'nodes', 'overrides', 'enabled'];

/** An invalid form value. */
export class DraftError extends Error {
  /**
   * @param {string} field
   * @param {string} message
   */
  constructor(field, message) {
    super(message);
    this.field = field;
  }
}

/**
 * @param {Rule} object
 * @param {(key: string, value: any) => boolean} predicate
 */
function filterKeys(object, predicate) {
  return Object.fromEntries(Object.entries(object).filter(([key, value]) => predicate(key, value)));
}

/**
 * Returns the baseline for computing changes. `clear` is omitted because the seed adjusts an inherited value to the threshold, so an
 * explicitly entered value must be stored even if it equals the default.
 * @param {Rule | null} builtIn
 * @param {Rule} changes
 */
export function getBaseline(builtIn, changes) {
  return filterKeys(builtIn ?? {}, key => key !== 'clear' || changes.clear === null);
}

/** @param {unknown} value */
function isPlainNumber(value) {
  return /^-?\d*\.?\d+$/.test(String(value).trim());
}

/**
 * Formats a threshold for the form. Ratios are always shown with `%`, so a plain number entered by the user can safely be treated as a
 * percentage.
 * @param {unknown} value
 * @param {boolean} isRatio
 */
export function toThresholdText(value, isRatio) {
  return value == null ? undefined : isRatio && isPlainNumber(value) ? `${Number((Number(value) * 100).toPrecision(12))}%` : String(value);
}

/**
 * @param {string | undefined} text
 * @param {boolean} isRatio
 */
export function addPercentSign(text, isRatio) {
  return isRatio && isPlainNumber(text) ? `${text}%` : text;
}

/**
 * @param {Rule} rule
 * @param {boolean} isRatio
 * @returns {FormValues}
 */
export function toFormValues(rule, isRatio) {
  const type = getRuleType(rule);
  const key = getThresholdKey(rule);
  const otherKeys = filterKeys(rule, name => !FORM_KEYS.includes(name));
  const toThresholds = (/** @type {Rule} */ settings) =>
    ({ $threshold: toThresholdText(settings[key], isRatio), clear: toThresholdText(settings.clear, isRatio) });
  return {
    ...filterKeys(rule, name => PLAIN_KEYS.includes(name)),
    ...toThresholds(rule),
    $type: type,
    $comparison: type === 'metric' ? key || 'absent' : 'above',
    $queryComparison: type === 'query' ? key || 'any' : 'above',
    $count: type === 'process' ? key : 'fewer-than',
    attributes: formatAttributes(rule.attributes),
    nodes: getNodeTerms(rule).join(', '),
    enabled: isEnabled(rule),
    $other: Object.keys(otherKeys).length ? JSON.stringify(otherKeys, null, 2) : '',
    $overrides: Object.fromEntries(Object.entries(rule.overrides ?? {}).map(([target, settings], index) => [index, {
      ...filterKeys(settings, name => name !== key),
      ...toThresholds(settings),
      $target: target,
      enabled: settings.enabled == null ? undefined : String(isEnabled(settings)),
    }])),
  };
}

/**
 * Returns the key for the threshold fields, or an empty string if the selected condition has no threshold.
 * @param {FormValues} values
 * @returns {string}
 */
export function getSelectedThresholdKey({ $type: type, $comparison: comparison, $count: count, $queryComparison: queryComparison }) {
  const key = { process: count, log: 'more-than', metric: comparison, query: queryComparison }[String(type)];
  return key === 'absent' || key === 'any' ? '' : key ?? '';
}

/** @param {string} text */
function parseOtherKeys(text) {
  let keys;
  try {
    keys = JSON.parse(text || '{}');
  } catch (error) {
    throw new DraftError('$other', `Invalid JSON: ${/** @type {Error} */ (error).message}`);
  }
  if (!isObject(keys)) {
    throw new DraftError('$other', 'Enter a JSON object, such as {"remediate-limit": 2}.');
  }
  const duplicate = FORM_KEYS.find(key => key in keys);
  if (duplicate) {
    throw new DraftError('$other', `"${duplicate}" has its own field. Remove it from the JSON object.`);
  }
  return keys;
}

/**
 * Returns the body to store. Values that were not edited keep their original form.
 * @param {FormValues} values
 * @param {{ baseline: Rule, original: Rule, wasRatio: boolean, isRatio: boolean }} context `original` is the rule that the form was
 *   filled from.
 * @throws {DraftError}
 */
export function toChanges(values, { baseline, original, wasRatio, isRatio }) {
  const initial = toFormValues(original, wasRatio);
  const key = getSelectedThresholdKey(values);
  const originalKey = getThresholdKey(original);
  const readThreshold = (/** @type {string | undefined} */ text, /** @type {unknown} */ before) =>
    wasRatio === isRatio && text === toThresholdText(before, wasRatio) ? before : addPercentSign(text, isRatio);
  const readThresholds = (/** @type {FormValues} */ fields, /** @type {Rule} */ before = {}) =>
    key === '' ? {} : { [key]: readThreshold(fields.$threshold, before[originalKey]), clear: readThreshold(fields.clear, before.clear) };

  const attributes = values.attributes === initial.attributes ? original.attributes : parseAttributes(values.attributes ?? '');
  if (attributes === null) {
    throw new DraftError('attributes', 'Use one "name = pattern" per line, such as "mountpoint = /srv*".');
  }

  /** @type {Map<string, Rule>} */
  const overrides = new Map();
  for (const [id, row] of Object.entries(values.$overrides ?? {})) {
    const settings = mergeRule({}, {
      ...filterKeys(row, name => !name.startsWith('$')),
      ...readThresholds(row, original.overrides?.[row.$target]),
      enabled: row.enabled && row.enabled === 'true',
    });
    if (Object.keys(settings).length === 0) {
      continue;
    }
    if (!row.$target || overrides.has(row.$target)) {
      throw new DraftError(`$overrides.${id}.$target`,
        row.$target ? `${row.$target} already has an override.` : 'Enter a name, pattern or label.');
    }
    overrides.set(row.$target, settings);
  }

  const rule = mergeRule({}, {
    ...filterKeys(values, name => PLAIN_KEYS.includes(name)),
    ...readThresholds(values, original),
    ...parseOtherKeys(values.$other),
    absent: values.$type === 'metric' && values.$comparison === 'absent' ? true : undefined,
    attributes: Object.keys(attributes ?? {}).length ? attributes : undefined,
    nodes: values.nodes === initial.nodes ? original.nodes : values.nodes?.split(/\s*,\s*/).filter(Boolean),
    severity: values.severity === 'warning' && baseline.severity == null ? undefined : values.severity,
    overrides: overrides.size ? Object.fromEntries(overrides) : undefined,
    enabled: values.enabled === false ? false : undefined,
  });
  const changes = diffRule(baseline, rule);

  // The seed shortens an inherited window if the entry or an override sets `for`, so store the window that the form shows.
  const setsDuration = [changes, ...overrides.values()].some(settings => settings.for != null);
  return setsDuration && baseline.average != null ? { ...changes, average: rule.average ?? null } : changes;
}

/**
 * Returns the name of the form field for a path in an error or warning, such as `overrides."db-1.example".above`.
 * @param {string} path
 * @param {FormValues} values
 */
export function getFieldName(path, values) {
  const [key, ...rest] = (path.match(/"(?:[^"\\]|\\.)*"|[^.]+/g) ?? ['']).map(part => part.startsWith('"') ? JSON.parse(part) : part);
  if (key === 'overrides') {
    const [target, setting = '$target'] = rest;
    const id = Object.keys(values.$overrides ?? {}).find(candidate => values.$overrides[candidate].$target === target);
    return `$overrides.${id}.${THRESHOLD_KEYS.includes(setting) ? '$threshold' : setting}`;
  }
  return THRESHOLD_KEYS.includes(key) ? '$threshold' : ['', '$name', ...FORM_KEYS].includes(key) ? key : '$other';
}
