// Implements the same filter syntax as the terminal dashboard (NodeFilter.cs). All terms must match, and `!` negates a term.
import { matchesPattern } from '../lib/patterns.js';

/** @typedef {import('./fleet.js').Fleet} Fleet */
/** @typedef {(fleet: Fleet, index: number) => boolean} NodePredicate */
/** @typedef {import('./fleet.js').MetricColumn | 'cores' | 'memory_bytes' | 'full'} NumberColumn */

/** @type {Record<string, NumberColumn>} */
const NUMBER_COLUMNS = {
  cpu: 'cpu', mem: 'mem', memory: 'mem', swap: 'swap', disk: 'disk', load: 'load1', updates: 'updates', cores: 'cores', full: 'full',
};

/** @type {Record<string, number>} */
const SECONDS_PER_UNIT = { s: 1, m: 60, h: 3600, d: 86_400 };

/** @type {Record<string, NumberColumn>} */
const SIZE_COLUMNS = {
  rx: 'rx_bytes_per_s', tx: 'tx_bytes_per_s', read: 'read_bytes_per_s', write: 'write_bytes_per_s', ram: 'memory_bytes',
};

/** The seed sends these columns only on request, because the table does not show them by default. */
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
 * @property {string[]} [textFields] The fields that take a value after a colon, other than the state and the version.
 * @property {string} usage The end of the error for an unknown field.
 * @property {(field: string) => boolean} isComparable
 */

/** @type {FilterFields} */
const NODE_FIELDS = {
  noun: 'node',
  states: ['up', 'suspect', 'unreachable', 'down', 'joining', 'left', 'maintenance', 'unknown', 'retiring'],
  stateAliases: ['expected-off'],
  textFields: ['os', 'kernel', 'reboot'],
  usage: 'use state:, version:, os:, kernel:, reboot:yes, reboot:no, LABEL=VALUE, or < and > with '
    + 'cpu, mem, swap, disk, rx, tx, read, write, load, updates, cores, ram, full',
  isComparable: field => Object.hasOwn({ ...NUMBER_COLUMNS, ...SIZE_COLUMNS }, field.toLowerCase()),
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

/** @param {string} text */
function parseSeconds(text) {
  const match = /^(\d+(?:\.\d+)?)([smhd])$/.exec(text);
  return match ? Number(match[1]) * SECONDS_PER_UNIT[match[2]] : null;
}

/**
 * Parses a term such as `cpu>80`. Returns null for other terms.
 * @param {string} term
 */
function parseComparison(term) {
  const position = term.search(/[<>]/);
  const name = term.slice(0, Math.max(0, position)).toLowerCase();
  const isSize = Object.hasOwn(SIZE_COLUMNS, name);
  if (!isSize && !Object.hasOwn(NUMBER_COLUMNS, name)) {
    return null;
  }
  const parse = name === 'full' ? parseSeconds : parseNumber;
  const threshold = (isSize ? parseSize : parse)(term.slice(position + 1));

  // In "ram>16", the number is not meant as bytes.
  if (name === 'ram' && threshold !== 0 && !/[a-z]$/i.test(term)) {
    return null;
  }
  return threshold === null ? null : { column: (isSize ? SIZE_COLUMNS : NUMBER_COLUMNS)[name], isAbove: term[position] === '>', threshold };
}

/**
 * Matches whole components, so that 1.2 matches 1.2.3 but not 1.20.0.
 * @param {string} version
 * @param {string} pattern In lowercase.
 */
function matchesVersion(version, pattern) {
  const prefix = pattern.replace(/[*.]+$/, '');
  return !prefix || (version.toLowerCase().startsWith(prefix) && !/\d/.test(version.charAt(prefix.length)));
}

/**
 * Parses a term such as `kernel:6.1`. Returns null for other terms.
 * @param {string} term
 * @returns {NodePredicate | null}
 */
function parseProperty(term) {
  const [, field, value] = /^(\w+):(.*)$/s.exec(term.toLowerCase()) ?? [];
  switch (field) {
    case 'version':
    case 'kernel':
      return (fleet, index) => matchesVersion(fleet[field]?.[index] ?? '', value);
    case 'os':
      return (fleet, index) => fleet.os[index].toLowerCase().includes(value);
    case 'reboot':
      return value === 'yes' || value === 'no' ? (fleet, index) => fleet.reboot?.[index] === Number(value === 'yes') : null;
    default:
      return null;
  }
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
  const matchesProperty = parseProperty(term);
  if (matchesProperty) {
    return matchesProperty;
  }
  const comparison = parseComparison(term);
  if (comparison) {
    return (fleet, index) => {
      const value = fleet[comparison.column]?.[index] ?? null;

      // A node without host metrics reports 0 cores and 0 bytes of memory.
      const isKnown = value !== null && (value > 0 || !['cores', 'memory_bytes'].includes(comparison.column));
      return isKnown && (comparison.isAbove ? value > comparison.threshold : value < comparison.threshold);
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
  return parseNegations(filter)
    .some(({ term }) => /^(kernel|reboot):/i.test(term) || EXTRA_COLUMNS.includes(parseComparison(term)?.column ?? ''));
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
    const isFieldName = fields.textFields?.includes(term.toLowerCase()) || fields.isComparable(term);
    return isFieldName ? `the field "${term}" needs a value; ${fields.usage}` : null;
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
    const isField = ['state', 'status', 'version', ...fields.textFields ?? []].includes(field) || fields.isComparable(field);
    const hint = keys.length === 0 || isField ? fields.usage : `the labels are ${labels}`;
    return isNegated || labelKeys.length === 0 || keys.includes(field) ? null : `no ${fields.noun} has the label "${field}"; ${hint}`;
  }
  if (fields.textFields?.includes(field)) {
    return `invalid term "${term}"; ${fields.usage}`;
  }
  if (separator !== ':' && fields.isComparable(field) && /^\d+(\.\d+)?$/.test(value)) {
    return `missing unit in "${term}"; write it like ${term}${field.toLowerCase() === 'full' ? 'h' : 'GiB'}`;
  }
  return separator !== ':' && fields.isComparable(field)
    ? `invalid comparison "${term}"; write it like cpu>80, rx<10MB, ram>8GiB or full<2d`
    : `unknown field "${field}"; ${fields.usage}`;
}

/**
 * Describes the first term that matches no node because it is invalid. Returns null if there is none.
 * @param {string} filter
 * @param {Fleet} fleet
 */
export function findFilterError(filter, fleet) {
  return parseNegations(filter)
    .filter(({ term }) => !parseProperty(term) && !parseComparison(term))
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
