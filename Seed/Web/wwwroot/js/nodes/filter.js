// Implements the same filter syntax as the terminal dashboard (NodeFilter.cs). All terms must match, and `!` negates a term.
import { matchesPattern } from '../lib/patterns.js';

/** @typedef {import('./fleet.js').Fleet} Fleet */
/** @typedef {(fleet: Fleet, index: number) => boolean} NodePredicate */
/** @typedef {import('./fleet.js').MetricColumn} MetricColumn */

/** @type {Record<string, MetricColumn>} */
const NUMBER_COLUMNS = { cpu: 'cpu', mem: 'mem', memory: 'mem', swap: 'swap', disk: 'disk', load: 'load1', updates: 'updates' };

/** @type {Record<string, MetricColumn>} */
const RATE_COLUMNS = { rx: 'rx_bytes_per_s', tx: 'tx_bytes_per_s', read: 'read_bytes_per_s', write: 'write_bytes_per_s' };

/** The seed sends these columns only on request, because the table does not show them. */
const EXTRA_COLUMNS = ['swap', 'read_bytes_per_s', 'write_bytes_per_s', 'updates'];

export const STATE_PREFIX = 'state:';
export const VERSION_PREFIX = 'version:';

const MAX_LISTED_LABELS = 10;

/**
 * Describes what the items of a filter can be selected by.
 * @typedef {object} FilterFields
 * @property {string} noun
 * @property {string[]} states The states as lists show them.
 * @property {string[]} stateAliases
 * @property {string} usage The end of the error for an unknown field.
 * @property {(field: string) => boolean} isComparable
 */

/** @type {FilterFields} */
const NODE_FIELDS = {
  noun: 'node',
  states: ['up', 'suspect', 'unreachable', 'down', 'joining', 'left', 'maintenance', 'unknown', 'retiring'],
  stateAliases: ['expected-off'],
  usage: 'use state:, version:, LABEL=VALUE, or < and > with cpu, mem, swap, disk, rx, tx, read, write, load, updates',
  isComparable: field => Object.hasOwn({ ...NUMBER_COLUMNS, ...RATE_COLUMNS }, field.toLowerCase()),
};

/** @type {Map<string, number>} The size units of HOCON. */
const BYTES_PER_UNIT = new Map(['', 'B', 'b', 'byte', 'bytes'].map(unit => [unit, 1]));
['K kilo kibi', 'M mega mebi', 'G giga gibi', 'T tera tebi', 'P peta pebi', 'E exa exbi'].forEach((prefixes, index) => {
  const [letter, decimal, binary] = prefixes.split(' ');
  for (const unit of [letter === 'K' ? 'kB' : `${letter}B`, `${decimal}byte`, `${decimal}bytes`]) {
    BYTES_PER_UNIT.set(unit, 1000 ** (index + 1));
  }
  for (const unit of [letter, letter.toLowerCase(), `${letter}i`, `${letter}iB`, `${binary}byte`, `${binary}bytes`]) {
    BYTES_PER_UNIT.set(unit, 1024 ** (index + 1));
  }
});

/** @param {string} text */
function parseSize(text) {
  const match = /^(\d+\.?\d*|\.\d+)\s*(.*)$/.exec(text);
  const multiplier = match && BYTES_PER_UNIT.get(match[2]);
  return match && multiplier ? Math.trunc(Number(match[1]) * multiplier) : null;
}

/** @param {string} text */
function parseNumber(text) {
  const number = text.replace(/%+$/, '');
  return /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(number) ? Number(number) : null;
}

/**
 * Parses a term such as `cpu>80`. Returns null for other terms.
 * @param {string} term
 */
function parseComparison(term) {
  const position = term.search(/[<>]/);
  const name = term.slice(0, Math.max(0, position)).toLowerCase();
  const isRate = Object.hasOwn(RATE_COLUMNS, name);
  if (!isRate && !Object.hasOwn(NUMBER_COLUMNS, name)) {
    return null;
  }
  const threshold = (isRate ? parseSize : parseNumber)(term.slice(position + 1));
  return threshold === null ? null : { column: (isRate ? RATE_COLUMNS : NUMBER_COLUMNS)[name], isAbove: term[position] === '>', threshold };
}

/**
 * Parses a term such as `rack=a*`. Returns null for other terms.
 * @param {string} term
 * @returns {((labels: Record<string, string>) => boolean) | null}
 */
export function parseLabelTerm(term) {
  const separator = term.indexOf('=');
  const key = term.slice(0, separator);
  const pattern = term.slice(separator + 1).toLowerCase();
  return separator <= 0 ? null : labels => {
    const value = Object.hasOwn(labels, key) ? labels[key].toLowerCase() : null;
    return value !== null && (pattern.endsWith('*') ? value.startsWith(pattern.slice(0, -1)) : value === pattern);
  };
}

/**
 * @param {string} term A term without the leading `!`.
 * @returns {NodePredicate}
 */
function parseTerm(term) {
  const lowerTerm = term.toLowerCase();
  if (lowerTerm.startsWith(STATE_PREFIX)) {
    return (fleet, index) => fleet.state[index].startsWith(lowerTerm.slice(STATE_PREFIX.length));
  }
  if (lowerTerm.startsWith(VERSION_PREFIX)) {
    const prefix = lowerTerm.slice(VERSION_PREFIX.length).replace(/[*.]+$/, '');
    return ({ version }, index) =>
      !prefix || (version[index].toLowerCase().startsWith(prefix) && !/\d/.test(version[index].charAt(prefix.length)));
  }
  const comparison = parseComparison(term);
  if (comparison) {
    return (fleet, index) => {
      const value = fleet[comparison.column]?.[index] ?? null;
      return value !== null && (comparison.isAbove ? value > comparison.threshold : value < comparison.threshold);
    };
  }
  const matchesLabels = parseLabelTerm(term);
  if (matchesLabels) {
    return (fleet, index) => matchesLabels(fleet.label_map[index]);
  }
  return (fleet, index) => [fleet.name, fleet.address, fleet.os].some(column => column[index].toLowerCase().includes(lowerTerm))
    || matchesPattern(lowerTerm, fleet.name[index].toLowerCase());
}

/**
 * Splits a filter at the spaces outside quotes. The closing quote is optional, because a filter is applied while it is being typed.
 * @param {string} filter
 */
export function splitTerms(filter) {
  return [...filter.match(/(?:"[^"]*"?|[^\s"])+/g) ?? []];
}

/** @param {string} filter */
export function parseNegations(filter) {
  return splitTerms(filter).map(term => {
    const isNegated = term.length > 1 && term.startsWith('!');
    // As in CSV, two quotes inside quotes represent one.
    return { term: term.slice(Number(isNegated)).replace(/"((?:[^"]|"")*)"?/g, (match, text) => text.replaceAll('""', '"')), isNegated };
  });
}

/** @param {string} filter */
export function needsExtraColumns(filter) {
  return parseNegations(filter).some(({ term }) => EXTRA_COLUMNS.includes(parseComparison(term)?.column ?? ''));
}

/**
 * @param {string} filter
 * @returns {NodePredicate}
 */
export function parseFilter(filter) {
  const terms = parseNegations(filter).map(({ term, isNegated }) => ({ matches: parseTerm(term), isNegated }));
  return (fleet, index) => terms.every(({ matches, isNegated }) => matches(fleet, index) !== isNegated);
}

/**
 * Describes a term that matches nothing because it names an unknown field, state or label. Returns null for other terms.
 * @param {{ term: string, isNegated: boolean }} parsed
 * @param {FilterFields} fields
 * @param {string[][]} labelKeys The label keys of each item.
 */
export function describeTermError({ term, isNegated }, fields, labelKeys) {
  const match = /^([A-Za-z_]+)(:)(?!\/\/)(.*)$/.exec(term) ?? /^([^=<>:]+)([=<>])(.*)$/.exec(term);
  if (!match) {
    return null;
  }
  const [, field, separator, value] = match;
  if (term.toLowerCase().startsWith(STATE_PREFIX)) {
    const isKnown = [...fields.states, ...fields.stateAliases].some(state => state.startsWith(value.toLowerCase()));
    return isKnown ? null : `unknown state "${value}"; the states are ${fields.states.join(', ')}`;
  }
  if (separator === '=') {
    // Excluding a label is useful even while no item has it.
    const keys = [...new Set(labelKeys.flat())].sort();
    const labels = keys.slice(0, MAX_LISTED_LABELS).join(', ') + (keys.length > MAX_LISTED_LABELS ? ' and more' : '');
    const isField = ['state', 'status', 'version'].includes(field) || fields.isComparable(field);
    const hint = keys.length === 0 || isField ? fields.usage : `the labels are ${labels}`;
    return isNegated || labelKeys.length === 0 || keys.includes(field) ? null : `no ${fields.noun} has the label "${field}"; ${hint}`;
  }
  return separator !== ':' && fields.isComparable(field)
    ? `invalid comparison "${term}"; write it like cpu>80 or rx<10MB`
    : `unknown field "${field}"; ${fields.usage}`;
}

/**
 * Describes the first term that matches no node because it is invalid. Returns null if there is none.
 * @param {string} filter
 * @param {Fleet} fleet
 */
export function findFilterError(filter, fleet) {
  return parseNegations(filter)
    .filter(({ term }) => !term.toLowerCase().startsWith(VERSION_PREFIX) && !parseComparison(term))
    .filter(({ term }) => {
      const matches = parseTerm(term);
      return !fleet.name.some((name, index) => matches(fleet, index));
    })
    .map(parsed => describeTermError(parsed, NODE_FIELDS, fleet.label_map.map(labels => Object.keys(labels))))
    .find(Boolean) ?? null;
}

/**
 * Returns the term that selects a label.
 * @param {string} key
 * @param {string} value
 */
export function getLabelTerm(key, value) {
  return [key, value].map(text => /[\s"]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text).join('=');
}

/**
 * Replaces the terms that start with a prefix.
 * @param {string} filter
 * @param {string} prefix
 * @param {string} term The new term, or an empty string to only remove terms.
 */
export function replaceTerm(filter, prefix, term) {
  return [...splitTerms(filter).filter(other => !other.startsWith(prefix)), term].join(' ').trim();
}
