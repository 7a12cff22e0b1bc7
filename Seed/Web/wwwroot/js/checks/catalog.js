import { get } from '../lib/api.js';

/** @type {import('../lib/catalog.js').EntryType[]} The first field of each type is its target. */
export const CHECK_TYPES = await get('check-types');

/** @param {string} name */
export const getType = name => CHECK_TYPES.find(type => type.name === name);

/** @param {import('../lib/config.js').ConfigBody} body */
export const findType = body => CHECK_TYPES.find(type => body[type.name] !== undefined);

/**
 * Returns the form label for a config key. Falls back to the key if the form has no such field.
 * @param {string} kind
 * @param {string} key
 */
export function getFieldLabel(kind, key) {
  return getType(kind)?.fields.find(field => field.key === key)?.label ?? key;
}
