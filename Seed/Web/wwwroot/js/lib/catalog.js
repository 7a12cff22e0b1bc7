// Maps the fields in the seed's catalogs of receivers, checks and rules to form fields.
import { toBoolean } from './fields.js';

/** @typedef {import('./fields.js').FieldSpec} FieldSpec */

/**
 * @typedef {object} CatalogField
 * @property {string} key A dotted path. A key that starts with `$` only controls other fields and is not stored.
 * @property {string} label
 * @property {string | null} hint
 * @property {'text' | 'number' | 'boolean' | 'choice' | 'list' | 'map' | 'duration' | 'selector' | 'locations' | 'block'
 *   | 'multiline' | 'comparisons'} type
 * @property {boolean} required
 * @property {boolean} secret
 * @property {boolean} advanced
 * @property {string | null} default
 * @property {{ value: string, label: string, presets?: Record<string, string> }[]} choices
 * @property {string} [section] The heading of an advanced field.
 * @property {string} [default_description]
 * @property {{ key: string, values: string[] }} [when] The field applies only while another field has one of the values.
 */

/** @typedef {{ name: string, description: string, fields: CatalogField[] }} EntryType */

/** The API returns this value in place of a secret. Sending it back leaves the stored secret unchanged. */
export const SECRET_PLACEHOLDER = '<secret>';

/** @type {Partial<Record<CatalogField['type'], string>>} */
const TYPE_HINTS = { list: 'Separate multiple values with commas', map: 'One name=value per line', comparisons: 'One per line' };

/** @param {string} text */
const capitalize = text => text[0].toUpperCase() + text.slice(1);

/**
 * Formats a JSON comparison in the short form that the seed also accepts, such as `queue.length < 100`.
 * @param {string | { path: string, op?: string, value?: unknown }} item
 */
export function formatComparison(item) {
  if (typeof item !== 'object') {
    return String(item);
  }
  const value = String(item.value ?? '');
  const needsQuotes = /^$|^["=<>\s]|\s$|\p{Cc}/u.test(value);
  return !item.op && value === '' ? item.path : `${item.path} ${item.op || '='} ${needsQuotes ? JSON.stringify(value) : value}`;
}

/**
 * @param {CatalogField} field
 * @param {unknown} [value] The current value.
 * @returns {FieldSpec}
 */
export function toFieldSpec(field, value) {
  const hints = [
    field.hint && capitalize(field.hint),
    TYPE_HINTS[field.type],
    field.secret && (value === SECRET_PLACEHOLDER ? 'Leave unchanged to keep the saved value' : 'Cannot be viewed after saving'),
  ].filter(Boolean);
  const hint = hints.map(text => `${text}.`).join(' ') || undefined;
  const placeholder = field.default ?? capitalize(field.default_description ?? (field.required ? ' ' : 'optional')).trim();
  const spec = { path: field.key, label: field.label, required: field.required, hint };
  switch (field.type) {
    case 'boolean':
      return { ...spec, type: 'checkbox', default: toBoolean(field.default, false) };
    case 'choice':
      // Leave an unset key unset. The seed would treat an explicit default as a new destination and require the secrets to be re-entered.
      return {
        ...spec,
        type: 'select',
        options: field.choices.map(choice => [choice.value === field.default && choice.value !== value ? '' : choice.value, choice.label]),
      };
    case 'list': case 'selector': case 'locations':
      return { ...spec, placeholder, type: 'list' };
    case 'map': case 'number': case 'multiline':
      return { ...spec, placeholder, type: field.type };
    case 'comparisons':
      return { ...spec, placeholder, type: 'lines', formatItem: formatComparison };
    default:
      return { ...spec, placeholder, type: field.secret ? 'secret' : 'text' };
  }
}
