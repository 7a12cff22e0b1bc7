// Form controls that are bound to paths in a JSON object.
import { h } from './dom.js';

/**
 * @typedef {object} FieldSpec
 * @property {string} path The dotted path of the value, as the API reports it in errors.
 * @property {string} label
 * @property {'text' | 'secret' | 'number' | 'checkbox' | 'select' | 'textarea' | 'multiline' | 'list' | 'lines' | 'map'} [type] A `list` is
 *   entered as comma-separated values, `lines` as one value per line, and a `map` as one `name=value` or `name: value` per line. Unlike a
 *   `textarea`, `multiline` is not trimmed or spell-checked.
 * @property {(item: any) => string} [formatItem] Converts a value of `lines` to text.
 * @property {(string | [value: string, label: string])[]} [options] The choices of a `select`, or suggestions for other types.
 * @property {string} [hint]
 * @property {string} [placeholder]
 * @property {boolean} [required]
 * @property {boolean} [readonly]
 * @property {boolean} [default] The state of a `checkbox` when the value is absent.
 */

/** @typedef {HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement} Control */

const PASSWORD_MANAGER_OPT_OUTS = ['data-1p-ignore', 'data-lpignore', 'data-bwignore'];

/** @type {WeakMap<Element, { spec: FieldSpec, original: unknown, initialState: string }>} */
const bindings = new WeakMap();
let nextId = 0;

/**
 * @param {any} object
 * @param {string} path
 */
export function getPath(object, path) {
  return path.split('.').reduce((value, key) => value?.[key], object);
}

/**
 * Sets the value at a dotted path. Passing `undefined` removes the key and any parent objects that become empty.
 * @param {Record<string, any>} object
 * @param {string} path
 * @param {unknown} value
 */
export function setPath(object, path, value) {
  const [key, ...rest] = path.split('.');
  let child = value;
  if (rest.length) {
    const parent = typeof object[key] === 'object' && object[key] !== null ? object[key] : {};
    setPath(parent, rest.join('.'), value);
    child = Object.keys(parent).length ? parent : undefined;
  }
  if (child === undefined) {
    delete object[key];
  } else {
    object[key] = child;
  }
}

/**
 * Parses a HOCON boolean, which can also be written as "on"/"off" or "yes"/"no".
 * @param {unknown} value
 * @param {boolean} fallback
 */
export function toBoolean(value, fallback) {
  return value == null ? fallback : ['true', 'on', 'yes'].includes(String(value));
}

/**
 * @param {FieldSpec} spec
 * @param {unknown} value
 * @returns {Control}
 */
function createControl({ type = 'text', options = [], default: checkedByDefault = false, formatItem = String }, value) {
  if (type === 'checkbox') {
    return h('input', { type, checked: toBoolean(value, checkedByDefault) });
  }
  const text = value == null ? '' : type === 'lines' ? [value].flat().map(formatItem).join('\n')
    : Array.isArray(value) ? value.join(', ')
    : typeof value === 'object' ? Object.entries(value).map(([key, item]) => `${key}=${item}`).join('\n') : String(value);
  if (type === 'select') {
    const choices = options.map(option => typeof option === 'string' ? [option, option] : option);
    if (text !== '' && !choices.some(([choice]) => choice === text)) {
      choices.push([text, text]);
    }
    return h('select', {}, choices.map(([choice, label]) => h('option', { value: choice, selected: choice === text }, label)));
  }
  return ['textarea', 'multiline', 'lines', 'map'].includes(type)
    ? h('textarea', { spellcheck: String(type === 'textarea') }, text)
    : h('input', {
      type: 'text',
      inputmode: type === 'number' && 'decimal',
      autocomplete: 'off',
      autocapitalize: 'off',
      spellcheck: 'false',
      value: text,
    });
}

/**
 * Masks a text input and returns the button that reveals it. Avoids `type=password`, because password managers would offer to save the
 * secret as the user's own password.
 * @param {Control} control
 * @param {string} label
 */
function maskSecret(control, label) {
  control.classList.add('masked');
  control.setAttribute('autocorrect', 'off');
  PASSWORD_MANAGER_OPT_OUTS.forEach(name => control.setAttribute(name, 'true'));
  const button = h('button', { type: 'button', class: 'btn', 'aria-label': `Show ${label}` }, 'Show');
  button.addEventListener('click', () => {
    button.textContent = control.classList.toggle('masked') ? 'Show' : 'Hide';
    button.setAttribute('aria-label', `${button.textContent} ${label}`);
  });
  return button;
}

/** @param {Control} control */
function getState(control) {
  return control instanceof HTMLInputElement && control.type === 'checkbox' ? String(control.checked) : control.value;
}

/**
 * Renders a labeled control for the value at `spec.path`.
 * @param {FieldSpec} spec
 * @param {Record<string, any>} [values]
 */
export function renderField(spec, values = {}) {
  const id = `field-${nextId++}`;
  const original = getPath(values, spec.path);
  const control = createControl(spec, original);
  const suggestions = spec.type !== 'select' && spec.options
    && h('datalist', { id: `${id}-options` }, spec.options.map(option => h('option', { value: [option].flat()[0] })));
  Object.assign(control, { id, name: spec.path, required: spec.required ?? false, disabled: spec.readonly ?? false });
  control.setAttribute('aria-describedby', `${id}-error${spec.hint ? ` ${id}-hint` : ''}`);
  if (spec.placeholder) {
    control.setAttribute('placeholder', spec.placeholder);
  }
  if (suggestions) {
    control.setAttribute('list', suggestions.id);
  }
  bindings.set(control, { spec, original, initialState: getState(control) });
  const label = h('label', { for: id }, spec.label);
  return h('div', { class: spec.type === 'checkbox' ? 'field check' : 'field' },
    spec.type === 'checkbox' ? [control, label] : [label, control],
    spec.type === 'secret' && maskSecret(control, spec.label),
    suggestions,
    h('span', { class: 'error', id: `${id}-error`, hidden: true }),
    spec.hint && h('small', { id: `${id}-hint` }, spec.hint));
}

/** The field path for the name of a configuration entry. The name is not part of the entry body. */
export const NAME_FIELD = '$name';

/** A validation error that is shown next to the control bound to `field`. */
export class FieldError extends Error {
  /** @type {FieldError[]} Errors in other fields, which are shown at the same time. */
  others = [];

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
 * Splits a line such as `role=db, team=shop` into labels, as the dashboard does. A quoted value is not split.
 * @param {string} line
 */
function splitLabels(line) {
  const quoted = /^([^=]+=)\s*"([^"]*)"\s*$/.exec(line);
  return quoted ? [quoted[1] + quoted[2]] : line.split(/(?<==.*)[, ]+(?=[^, =]+ *=)/);
}

/**
 * @param {FieldSpec} spec
 * @param {string} state
 * @param {string} initialState
 */
function parseValue({ path, type, default: checkedByDefault = false }, state, initialState) {
  const text = type === 'secret' || (type === 'multiline' && state.trim()) ? state : state.trim();
  if (text === '') {
    return undefined;
  }
  switch (type) {
    case 'checkbox':
      return (text === 'true') === checkedByDefault ? undefined : text === 'true';
    case 'number':
      if (!Number.isFinite(Number(text))) {
        throw new FieldError(path, 'Enter a number.');
      }
      return Number(text);
    case 'list': case 'lines':
      return text.split(type === 'list' ? ',' : '\n').map(item => item.trim()).filter(Boolean);
    case 'map': {
      // Saved labels are not split, because their values can contain anything.
      const savedLines = initialState.split('\n');
      const lines = text.split('\n').flatMap(line => /(^|\.)labels$/.test(path) && !savedLines.includes(line) ? splitLabels(line) : line);
      return Object.fromEntries(lines.filter(line => line.trim()).map(line => {
        const match = /^\s*([^=:]+?)\s*[=:]\s*(.*?)\s*$/.exec(line);
        if (!match) {
          throw new FieldError(path, `"${line.trim()}" has no value. Use "name=value", one per line.`);
        }
        return [match[1], match[2]];
      }));
    }
    default:
      return text;
  }
}

/**
 * Returns a copy of `base` updated with the values of the fields in `root`. Unbound keys and unedited values are preserved, so that the
 * form never alters data that it cannot represent. The values of hidden fields are removed.
 * @param {Element} root
 * @param {Record<string, any>} [base]
 * @throws {FieldError}
 */
export function readFields(root, base = {}) {
  const values = structuredClone(base);
  const fields = [.../** @type {NodeListOf<Control>} */ (root.querySelectorAll('[name]'))].flatMap(control => {
    const binding = bindings.get(control);
    return binding ? [{ ...binding, control, isHidden: control.closest('[hidden]') !== null }] : [];
  });
  /** @type {FieldError[]} */
  const missing = [];
  fields.filter(field => field.isHidden).forEach(({ spec }) => setPath(values, spec.path, undefined));
  for (const { spec, original, initialState, control } of fields.filter(field => !field.isHidden)) {
    // Reject incomplete dates. The browser reports them as an empty value, which would clear the saved time.
    if (control.validity.badInput) {
      throw new FieldError(spec.path, 'Enter both a date and a time.');
    }
    const state = getState(control);
    const value = state === initialState && original !== undefined ? original : parseValue(spec, state, initialState);
    if (spec.required && (value === undefined || value === '')) {
      missing.push(new FieldError(spec.path, `${spec.label} is required.`));
    }
    // Skip empty fields that have no existing value, to avoid overwriting a non-object parent such as a string.
    if (value !== undefined || getPath(values, spec.path) !== undefined) {
      setPath(values, spec.path, value);
    }
  }
  if (missing.length > 0) {
    const [error, ...others] = missing;
    error.others = others;
    throw error;
  }
  return values;
}
