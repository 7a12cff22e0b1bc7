// Creates, edits and deletes entries of the configuration store.
import { ApiError } from './api.js';
import { deleteEntry, listEntries, putEntry } from './config.js';
import { h } from './dom.js';
import { FieldError, NAME_FIELD, readFields, renderField } from './fields.js';
import { openDialog, showFormNotice } from './form.js';
import { replaceMap } from './json.js';
import { showConfigWarnings } from './notices.js';

/** @typedef {import('./config.js').ConfigEntry} ConfigEntry */
/** @typedef {import('./config.js').ConfigBody} ConfigBody */
/** @typedef {import('./dom.js').Child} Child */

const PRECONDITION_FAILED = 412;

/**
 * Replaces the spaces in a name with hyphens.
 * @param {string} text
 */
export const toEntryName = text => text.trim().replace(/\s+/g, '-');

/**
 * The seed cannot reject these names, because browsers remove dot segments from a URL.
 * @param {string} name
 */
export function rejectDotName(name) {
  if (name === '.' || name === '..') {
    throw new FieldError(NAME_FIELD, 'Name must contain a letter or digit.');
  }
}

/** @param {ConfigEntry} entry */
export function renderSource({ source, file, line, author }) {
  return source === 'file'
    ? h('span', { class: 'badge file', title: `${file}:${line}` }, `${file?.split(/[\\/]/).at(-1)}:${line}`)
    : h('span', { class: source === 'store' ? 'badge info' : 'badge', title: author && `Last changed by ${author}` },
      source === 'store' ? 'Store' : 'Default');
}

/** @param {ConfigEntry} entry */
export function renderReadOnlyNotice({ file, line }) {
  return h('p', { class: 'notice info' }, `This entry is defined in ${file}, line ${line}. Edit that file to change it.`);
}

/**
 * Returns a function that saves an entry from a form. On an edit conflict, the function shows both versions in the form and returns null.
 * Saving again overwrites the conflicting change.
 * @param {string} kind
 * @param {ConfigEntry} [entry] The entry being edited. Omit it for a new entry.
 * @returns {(form: HTMLFormElement, name: string, body: ConfigBody) => Promise<ConfigEntry | null>}
 */
export function createSaver(kind, entry) {
  let revision = entry?.revision;
  return async (form, name, body) => {
    try {
      const result = await putEntry(kind, name, body, { revision });
      revision = entry && result.entry?.revision;
      showConfigWarnings(kind, result.warnings);
      return result.entry;
    } catch (error) {
      if (error instanceof ApiError && error.field === 'name' && !('name' in body)) {
        throw new FieldError(NAME_FIELD, error.message);
      }
      if (!(error instanceof ApiError && error.status === PRECONDITION_FAILED)) {
        throw error;
      }
      if (!entry) {
        throw new FieldError(NAME_FIELD, `"${name}" already exists. Choose another name.`);
      }
      const latest = (await listEntries(kind)).find(candidate => candidate.name === name);
      revision = latest?.revision;
      showFormNotice(form, 'warn', renderConflict(latest, body));
      return null;
    }
  };
}

/**
 * @param {string} key
 * @param {unknown} value
 */
function shortenDataUrl(key, value) {
  return typeof value === 'string' && value.startsWith('data:image/') ? `(image, ${value.length} characters)` : replaceMap(key, value);
}

/**
 * @param {ConfigEntry | undefined} latest
 * @param {ConfigBody} body
 */
function renderConflict(latest, body) {
  const renderVersion = (/** @type {string} */ title, /** @type {ConfigBody} */ version) =>
    h('div', {}, h('b', {}, title), h('pre', {}, JSON.stringify(version, shortenDataUrl, 2)));
  return h('div', { class: 'stack tight' }, latest
    ? [
      h('p', {}, `${latest.author || 'Someone else'} changed this entry while you were editing it. Save again to overwrite that change.`),
      h('div', { class: 'fields' }, renderVersion('Saved version', latest.body), renderVersion('Your version', body)),
    ]
    : h('p', {}, 'This entry was deleted while you were editing it. Save again to recreate it.'));
}

/**
 * @typedef {object} EditorOptions
 * @property {string} kind
 * @property {string} noun The singular name of the kind in lower case, such as "check".
 * @property {ConfigEntry} [entry] The entry to edit. Omit it to create one.
 * @property {Child[]} content The fields, rendered from `entry.body` with `renderField`. The editor adds the name field.
 * @property {string} [title]
 * @property {string} [defaultName]
 * @property {string} [nameHint]
 * @property {(body: ConfigBody, form: HTMLFormElement) => ConfigBody} [transform] Adds the values of unbound controls to the body.
 * @property {(form: HTMLFormElement, read: () => { name: string, body: ConfigBody }) => Child[]} [actions] Additional footer buttons.
 * @property {boolean} [wide]
 */

/**
 * Opens the editor dialog for an entry. Entries defined in a file are read-only.
 * @param {EditorOptions} options
 * @returns {Promise<ConfigEntry | null>} The saved entry, or null if the dialog was canceled.
 */
export async function openEditor({ kind, noun, title, entry, content, defaultName, nameHint, transform = body => body, actions, wide }) {
  const isReadOnly = entry?.source === 'file';
  const save = createSaver(kind, entry);
  const read = (/** @type {HTMLFormElement} */ form) => {
    const { [NAME_FIELD]: name = entry?.name, ...body } = readFields(form, entry?.body);
    rejectDotName(name);
    return { name: entry || kind === 'users' ? name : toEntryName(name), body: transform(body, form) };
  };
  /** @type {ConfigEntry | null} */
  let saved = null;
  await openDialog({
    title: title ?? (entry ? `${isReadOnly ? 'View' : 'Edit'} ${noun} ${entry.name}` : `Add ${noun}`),
    content: [
      isReadOnly && renderReadOnlyNotice(entry),
      !entry && renderField({ path: NAME_FIELD, label: 'Name', required: true, hint: nameHint }, { [NAME_FIELD]: defaultName }),
      h('fieldset', { class: 'stack', disabled: isReadOnly }, content),
    ],
    submitLabel: `Save ${noun}`,
    submit: isReadOnly ? undefined : async form => {
      const { name, body } = read(form);
      saved = await save(form, name, body);
      return saved !== null;
    },
    actions: form => actions?.(form, () => read(form)) ?? [],
    wide,
  });
  return saved;
}

/**
 * Asks for confirmation and deletes an entry.
 * @param {string} kind
 * @param {string} noun
 * @param {ConfigEntry} entry
 * @param {string} [consequence] The warning to show in the confirmation dialog.
 * @returns {Promise<boolean>} True if the entry was deleted.
 */
export function confirmDelete(kind, noun, entry, consequence = 'This cannot be undone.') {
  return openDialog({
    title: `Delete ${noun} ${entry.name}?`,
    content: [h('p', {}, consequence)],
    submitLabel: `Delete ${noun}`,
    submit: async () => {
      const { warnings } = await deleteEntry(kind, entry);
      showConfigWarnings(kind, warnings);
    },
  });
}
