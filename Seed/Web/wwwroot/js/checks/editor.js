import { post } from '../lib/api.js';
import { SECRET_PLACEHOLDER, toFieldSpec } from '../lib/catalog.js';
import { h } from '../lib/dom.js';
import { openEditor } from '../lib/editor.js';
import { FieldError, NAME_FIELD, getPath, renderField, setPath } from '../lib/fields.js';
import { runFormAction, showTestResult } from '../lib/form.js';
import { getFormatter, pluralize } from '../lib/format.js';
import { renderSelectorField } from '../lib/selector-field.js';
import { CHECK_TYPES, findType, getType } from './catalog.js';
import { RESULTS, suggestName } from './model.js';

/** @typedef {import('../lib/catalog.js').CatalogField} CatalogField */
/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */

/**
 * `from` is a list of names or an object of labels. The form edits both as a list, such as `web-*` or `site=fra`.
 * @param {unknown} from
 */
function isLabelSelector(from) {
  return typeof from === 'object' && from !== null && !Array.isArray(from);
}

/**
 * Returns false if the field cannot represent the value. Without a field, the value is preserved.
 * @param {CatalogField} field
 * @param {Record<string, any>} values
 */
function isEditable({ key, type }, values) {
  return type !== 'block' && !(type === 'map' && Object.values(getPath(values, key) ?? {}).some(value => typeof value === 'object'));
}

/**
 * @param {CatalogField} field
 * @param {Record<string, any>} values
 */
function hasSavedSecret({ key }, values) {
  return JSON.stringify(getPath(values, key) ?? '').includes(SECRET_PLACEHOLDER);
}

/**
 * @param {CatalogField} field
 * @param {Record<string, any>} values
 * @param {boolean} isCopy
 */
function renderCheckField(field, values, isCopy) {
  const spec = toFieldSpec(field, getPath(values, field.key));
  if (isCopy && hasSavedSecret(field, values)) {
    spec.hint = `Secrets are not copied. Replace ${SECRET_PLACEHOLDER} with the value.`;
  }
  return field.key === 'from' || field.key === 'runs-on' ? renderSelectorField('node', spec, values, ['all']) : renderField(spec, values);
}

/**
 * @param {HTMLFormElement} form
 * @param {{ name: string, body: object }} draft
 */
async function testDraft(form, { name, body }) {
  /** @type {import('./model.js').Location[]} */
  const locations = await post(`checks/${encodeURIComponent(name)}/test-draft`, body);
  const passed = locations.filter(({ says }) => says === 'good').length;
  showTestResult(form, passed === locations.length && !locations.some(({ warning }) => warning) ? 'info' : 'warn', h('ul', {},
    h('li', {}, h('b', {}, `Passed from ${passed} of ${pluralize(locations.length, 'location')}. Not saved yet.`)),
    locations.map(({ node, says, reason, warning, ms }) => h('li', {}, `${node}: `,
      [...new Set([RESULTS[says].label, ms.all && getFormatter('s')(ms.all / 1000), reason, warning])].filter(Boolean).join(', ')))));
}

/**
 * Opens the dialog that adds or edits a check.
 * @param {ConfigEntry} [entry]
 * @param {ConfigEntry} [template] The check to copy. It keeps the placeholders of secrets, so that the seed asks for their values.
 * @returns {Promise<ConfigEntry | null>} The saved entry.
 */
export function openCheckEditor(entry, template) {
  const initial = entry?.body ?? { ...template?.body, token: undefined, title: undefined, enabled: undefined };
  /** @type {Record<string, any>} */
  const values = { ...initial.user !== undefined && { 'snmp-version': '3' }, ...initial };
  if (isLabelSelector(values.from)) {
    values.from = Object.entries(values.from).flatMap(([key, value]) => [value].flat().map(item => `${key}=${item}`));
  }
  const initialType = findType(values) ?? CHECK_TYPES[0];
  const typeSelect = h('select', { name: 'check-type' }, CHECK_TYPES.map(type =>
    h('option', { value: type.name, selected: type === initialType }, type.description)));
  const getFields = () => (getType(typeSelect.value) ?? initialType).fields;
  const main = h('div', { class: 'stack' });
  const advanced = h('div', { class: 'stack' });
  const testButton = h('button', { type: 'button', class: 'btn' }, 'Test');

  /** @type {Map<string, HTMLElement>} Types share the elements of identical fields, so that input survives a change of the type. */
  const elements = new Map();
  const getElement = (/** @type {CatalogField} */ field) => {
    const id = JSON.stringify(field);
    const element = elements.get(id) ?? renderCheckField(field, values, Boolean(template));
    elements.set(id, element);
    return element;
  };
  const showApplicableFields = () => getFields().forEach(field => {
    const source = getFields().find(({ key }) => key === field.when?.key);
    if (source) {
      const value = getElement(source).querySelector('select')?.value.replace(/^v/i, '') || source.default;
      getElement(field).hidden = !field.when?.values.includes(value ?? '');
    }
  });
  const showType = () => {
    const fields = getFields().filter(field => field.key !== 'push' && isEditable(field, values));
    const isAdvanced = (/** @type {CatalogField} */ field) => field.advanced && !(template && hasSavedSecret(field, values));
    main.replaceChildren(...fields.filter(field => !isAdvanced(field)).map(getElement));
    const sections = new Set(fields.filter(isAdvanced).map(field => field.section));
    advanced.replaceChildren(...[...sections].flatMap(section => [
      h('h3', {}, section),
      h('div', { class: 'halves' }, fields.filter(field => isAdvanced(field) && field.section === section).map(getElement)),
    ]));
    testButton.hidden = typeSelect.value === 'push';
    showApplicableFields();
  };
  typeSelect.addEventListener('change', showType);
  main.addEventListener('change', showApplicableFields);
  showType();

  let suggestedName = '';
  main.addEventListener('input', event => {
    const control = /** @type {HTMLInputElement} */ (event.target);
    const name = /** @type {HTMLInputElement} */ (control.form?.elements.namedItem(NAME_FIELD));
    if (!entry && control.name === typeSelect.value && name.value === suggestedName) {
      name.value = suggestedName = suggestName(control.value);
    }
  });

  return openEditor({
    kind: 'checks',
    noun: 'check',
    entry,
    defaultName: template && `${template.name}-copy`,
    nameHint: 'Letters, digits, dots, hyphens and underscores. Spaces become hyphens',
    wide: true,
    content: [
      h('label', { class: 'field' }, 'Type', typeSelect),
      main,
      h('details', {}, h('summary', {}, 'More options'), advanced),
    ],
    actions(form, read) {
      testButton.addEventListener('click', () => runFormAction(form, () => testDraft(form, read())));
      return entry?.source === 'file' ? [] : [testButton];
    },
    transform(body) {
      const partial = getFields().find(({ key, secret }) =>
        secret && typeof body[key] === 'string' && body[key] !== SECRET_PLACEHOLDER && body[key].includes(SECRET_PLACEHOLDER));
      if (partial) {
        throw new FieldError(partial.key, `Replace all of ${SECRET_PLACEHOLDER} with the new value.`);
      }
      getFields().filter(field => !entry && !isEditable(field, values)).forEach(({ key }) => setPath(body, key, getPath(values, key)));
      body.push = typeSelect.value === 'push' || undefined;
      initialType.fields.filter(({ key }) => !getFields().some(field => field.key === key))
        .forEach(({ key }) => setPath(body, key, undefined));
      if (Array.isArray(body.from) && body.from.length > 0 && body.from.every(term => String(term).includes('='))) {
        /** @type {Record<string, string[]>} */
        const labels = {};
        for (const [key, ...value] of body.from.map(term => term.split('='))) {
          (labels[key.trim()] ??= []).push(value.join('=').trim());
        }
        body.from = labels;
      } else if (String(body.from) === 'all') {
        body.from = 'all';
      }
      return body;
    },
  });
}
