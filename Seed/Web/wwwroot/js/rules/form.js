// The fields of the rule page.
import { getErrorMessage } from '../lib/api.js';
import { toFieldSpec } from '../lib/catalog.js';
import { find, findAll, h, icon, setText } from '../lib/dom.js';
import { rejectDotName, toEntryName } from '../lib/editor.js';
import { FieldError, NAME_FIELD, readFields, renderField } from '../lib/fields.js';
import { showPageNotice } from '../lib/notices.js';
import { SEVERITIES } from '../lib/states.js';
import { expandMetric, getAttributeValues, getField, getMetricNames, getMetricUnit } from './catalog.js';
import { DraftError, addPercentSign, getBaseline, getFieldName, getSelectedThresholdKey, toChanges, toFormValues } from './draft.js';
import { getThresholdKey, mergeRule } from './model.js';
import { createErrorRatioQuery, deriveClear, suggestName } from './suggestions.js';

/** @typedef {import('./model.js').Rule} Rule */
/** @typedef {import('./catalog.js').Catalog} Catalog */
/** @typedef {import('./draft.js').FormValues} FormValues */
/** @typedef {import('../lib/fields.js').FieldSpec} FieldSpec */

const MAX_ATTRIBUTE_EXAMPLES = 4;
const FILESYSTEM_METRIC = /^(disk$|system\.filesystem\.)/;

/** @type {Record<string, string>} */
const UNIT_HINTS = {
  By: 'a size, such as 10GiB', 'By/s': 'a size per second, such as 50MB', s: 'a duration, such as 500ms', Cel: 'a temperature in °C',
};

/**
 * Renders a conditional field. `when` is a space-separated list of the rule types, comparisons or features for which the field is visible.
 * @param {FieldSpec & { when?: string }} spec
 * @param {FormValues} values
 */
function renderConditional({ when, ...spec }, values) {
  const element = renderField(spec, values);
  if (when) {
    element.dataset.when = when;
  }
  return element;
}

/**
 * @param {FormValues} values
 * @param {Catalog} catalog
 */
function renderCondition(values, catalog) {
  const field = (/** @type {Parameters<typeof renderConditional>[0]} */ spec) => renderConditional(spec, values);
  const describe = (/** @type {string} */ type, key = type) => ({ ...toFieldSpec(getField(catalog, type, key)), when: type });
  const select = (/** @type {string} */ type, /** @type {string} */ key, path = key) => ({
    ...describe(type, key),
    path,
    options: getField(catalog, type, key).choices.map(({ value, label }) => /** @type {[string, string]} */ ([value, label])),
  });
  const counters = getMetricNames(catalog).filter(name => /^\w+_(total|count)$/.test(name));
  const template = select('query', '$template');
  return [
    h('div', { class: 'fields condition' },
      field({ path: '$type', label: 'Type', type: 'select', options: catalog.types.map(type => [type.name, type.description]) }),
      field({ ...template, options: [['', 'Select a template'], ...template.options] }),
      field({ ...describe('metric'), options: [...catalog.shorthands.map(({ name }) => name), ...getMetricNames(catalog)],
        placeholder: 'cpu, mem, disk or any metric', hint: undefined }),
      field({ ...describe('state'), options: ['unreachable, down', 'down', 'left'] }),
      field({ ...describe('service'), options: ['down'] }),
      ['service-warning', 'process', 'log', 'unit'].map(type => field(describe(type)))),
    field(describe('log', 'in')),
    h('div', { class: 'fields', 'data-when': 'error-ratio' },
      field({ path: '$requests', label: 'All requests', options: counters, placeholder: 'requests_total', hint: 'A counter.' }),
      field({ path: '$errors', label: 'Failed requests', options: counters, placeholder: 'errors_total',
        hint: 'Another counter, or a label of the same counter, such as status=5*.' })),
    field({ ...describe('query'), type: 'textarea' }),
    h('div', { class: 'fields' },
      field(select('query', '$comparison', '$queryComparison')),
      field(select('metric', '$comparison')),
      field(select('process', '$comparison', '$count')),
      field({ when: 'threshold', path: '$threshold', label: 'Threshold' }),
      field({ when: 'state service recurring', path: 'times', label: 'Times', placeholder: '1' }),
      field({ when: 'reaches log recurring', path: 'within', label: 'Within' }),
      field({ when: 'reaches', path: 'over', label: 'Trend window', placeholder: '6h' }),
      field({ when: 'averaged', path: 'average', label: 'Average over', placeholder: 'Each sample' }),
      field({ path: 'for', label: 'For', placeholder: '0s' }),
      field({ when: 'above below', path: 'clear', label: 'Resolve below' })),
    h('p', { class: 'hint', id: 'unit-hint' }),
    field({ when: 'metric', path: 'attributes', label: 'Attributes', type: 'textarea', placeholder: 'All series', hint: ' ' }),
    field({ when: 'metric', path: 'sum', label: 'Sum the matching series instead of alerting on each', type: 'checkbox' }),
    field({ when: 'filesystem', path: 'skip-read-only', label: 'Skip file systems that are mounted read-only', type: 'checkbox' }),
    field({ path: 'nodes', label: 'Applies to', hint: ' ' }),
  ];
}

/**
 * @param {string} id
 * @param {FormValues} values
 * @param {() => void} onRemove
 */
function renderOverride(id, values, onRemove) {
  const row = values.$overrides[id];
  const field = (/** @type {Parameters<typeof renderConditional>[0]} */ spec) =>
    renderConditional({ ...spec, path: `$overrides.${id}.${spec.path}` }, values);
  const isExpanded = getSelectedThresholdKey(values) === ''
    || ['average', 'for', 'clear-for', 'severity', 'enabled'].some(key => row[key] != null);
  const element = h('div', { class: 'override', role: 'group', 'aria-label': 'Override', 'data-id': id },
    h('div', { class: 'fields' },
      field({ path: '$target', label: 'Node or label', placeholder: 'db-1 or role=db' }),
      field({ when: 'threshold', path: '$threshold', label: 'Threshold' }),
      field({ when: 'above below', path: 'clear', label: 'Resolve below' })),
    h('button', { type: 'button', class: 'btn ghost', 'aria-label': 'Remove override', onclick: onRemove }, '✕'),
    h('details', { open: isExpanded }, h('summary', {}, 'Duration, severity and state'), h('div', { class: 'fields' },
      field({ when: 'averaged', path: 'average', label: 'Average over' }),
      field({ path: 'for', label: 'For' }),
      field({ path: 'clear-for', label: 'Resolve after' }),
      field({ path: 'severity', label: 'Severity', type: 'select',
        options: [['', 'Inherit'], ['info', 'Info'], ['warning', 'Warning'], ['critical', 'Critical']] }),
      field({ path: 'enabled', label: 'State', type: 'select',
        options: [['', 'Inherit'], ['true', 'Enabled'], ['false', 'Paused']] }))));
  find('input', element).setAttribute('list', 'targets');
  return element;
}

/**
 * @param {FormValues} values
 * @param {Catalog} catalog
 */
function renderNotification(values, catalog) {
  return [
    h('div', { class: 'field' }, 'Severity', h('div', {}, h('div', { class: 'seg', role: 'radiogroup', 'aria-label': 'Severity' },
      Object.entries(SEVERITIES).reverse().map(([value, { label }]) =>
        h('label', {}, h('input', { type: 'radio', name: 'severity', value, checked: value === (values.severity ?? 'warning') }),
          label))))),
    renderField({ path: 'text', label: 'Summary', placeholder: 'Optional, e.g. {node} is at {value}', hint: ' ' }, values),
    h('details', {}, h('summary', {}, 'More options'), h('div', { class: 'stack' },
      ['clear-text', 'clear-for', 'labels', 'remediate'].map(key => renderField(toFieldSpec(getField(catalog, 'metric', key)), values)),
      renderField({ path: '$other', label: 'Other keys', type: 'textarea', hint: 'Additional keys as JSON, such as "inhibits"' }, values))),
  ];
}

/** @param {unknown} error */
function showSuggestionError(error) {
  showPageNotice('suggestions', `Failed to update the form. ${getErrorMessage(error)}`);
}

export class RuleForm {
  /** The target of the override that was edited last. */
  lastEditedTarget = '';

  /** @type {Map<HTMLInputElement, { threshold: string, clear: string }>} Prefilled `clear` fields that track their threshold. */
  #followers = new Map();
  /** @type {Map<HTMLInputElement, () => Promise<string>>} Fields whose derived value is still pending. */
  #derivations = new Map();
  #placeholderVersion = 0;
  #isNameEdited = false;
  #namedCondition = '';
  #isDurationEdited = false;
  #form;
  #options;
  #baseline;
  #original;
  #wasRatio;
  #values;

  /**
   * @param {HTMLFormElement} form
   * @param {object} options
   * @param {string} options.name Empty for a new rule.
   * @param {Rule | null} options.builtIn
   * @param {Rule} options.changes
   * @param {Catalog} options.catalog
   * @param {string[]} options.existingNames
   * @param {string} options.title The title of the chart from which a new rule is created. May be empty.
   */
  constructor(form, options) {
    const { name, builtIn, changes, catalog } = options;
    this.#form = form;
    this.#options = options;
    this.#baseline = getBaseline(builtIn, changes);
    this.#original = mergeRule(this.#baseline, changes);
    this.#wasRatio = getMetricUnit(catalog, this.#original.metric) === '1';
    const values = this.#values = toFormValues(this.#original, this.#wasRatio);

    find('#condition', form).append(...renderCondition(values, catalog));
    find('#notification', form).append(...renderNotification(values, catalog));
    if (!name) {
      const field = renderField({ path: NAME_FIELD, label: 'Name', placeholder: 'Suggested from the condition' });
      find('fieldset', form).prepend(h('div', { class: 'body' }, field));
    }
    find('#general', form).append(
      renderField({ path: 'enabled', label: 'Enabled', type: 'checkbox', default: true }, values),
      h('datalist', { id: 'targets' }, catalog.targets.map(value => h('option', { value }))));
    find('#overrides .row', form).append(h('button', { type: 'button', class: 'btn sm end', id: 'add-override', 'data-needs': 'configure',
      onclick: () => this.openOverride('') }, icon('plus'), 'Add override'));
    this.#getControl('nodes').setAttribute('list', 'targets');
    ['attributes', 'query', '$other'].forEach(name => this.#getControl(name).spellcheck = false);
    if (!name) {
      const shorthand = catalog.shorthands.find(({ rule }) => rule.metric === changes.metric && !rule.attributes);
      if (shorthand && Object.keys(changes.attributes ?? {}).length === 0) {
        this.#getControl('metric').value = shorthand.name;
      }
    }
    this.#follow('');
    Object.keys(values.$overrides).forEach(id => this.#appendOverride(id));
    form.addEventListener('input', event => this.#handleInput(/** @type {HTMLInputElement} */ (event.target)));
    this.#update();
  }

  /**
   * Focuses the override for a node, creating the override if it does not exist.
   * @param {string} target
   */
  openOverride(target) {
    const rows = this.#values.$overrides;
    let id = Object.keys(rows).find(key => target !== '' && rows[key].$target?.toLowerCase() === target.toLowerCase());
    if (id === undefined) {
      id = String(Math.max(-1, ...Object.keys(rows).map(Number)) + 1);
      rows[id] = { $target: target };
      this.#appendOverride(id);
      this.#update();
    }
    const hasThreshold = getSelectedThresholdKey(this.#getSelection()) !== '';
    if (!hasThreshold) {
      find(`[data-id="${id}"] details`, this.#form).setAttribute('open', '');
    }
    this.#getControl(`$overrides.${id}.${target === '' ? '$target' : hasThreshold ? '$threshold' : 'for'}`).focus();
  }

  /**
   * Waits for pending derived values so that a stale value is never saved.
   * @returns {Promise<{ name: string, body: Rule }>}
   * @throws {FieldError}
   */
  async read() {
    while (this.#derivations.size > 0) {
      await Promise.all([...this.#derivations].map(([control, derive]) => this.#applyDerivation(control, derive)));
    }
    const values = this.#readValues();
    const key = getSelectedThresholdKey(values);
    if (values.$threshold === undefined && key !== '' && key !== 'fewer-than' && values.$type !== 'log') {
      throw new FieldError('$threshold', 'Threshold is required.');
    }
    const name = values[NAME_FIELD] ?? this.#options.name;
    if (name === '') {
      throw new FieldError(NAME_FIELD, 'Name is required.');
    }
    rejectDotName(name);
    try {
      const context = { baseline: this.#baseline, original: this.#original, wasRatio: this.#wasRatio, isRatio: this.#getUnit() === '1' };
      const body = toChanges(values, context);
      if (values.$type !== 'metric' || values.metric === this.#original.metric) {
        return { name, body };
      }
      const { metric, attributes, sum } = this.#expandMetric();
      return {
        name,
        body: { ...sum && { sum }, ...body, metric, ...attributes && { attributes: { ...attributes, ...body.attributes } } },
      };
    } catch (error) {
      throw error instanceof DraftError ? new FieldError(error.field, error.message) : error;
    }
  }

  /**
   * Converts an API error or warning to a field error.
   * @param {string} message The complete message, which is used if no labeled field matches the path.
   * @param {string} path The path in the body.
   * @param {string} [detail] The message without the path.
   */
  toFieldError(message, path, detail) {
    const field = getFieldName(path, this.#readValues());
    const control = field === '$other' ? null : this.#form.querySelector(`.field > [name="${CSS.escape(field)}"]`);
    const label = control?.parentElement?.querySelector('label')?.textContent?.replace(', %', '');
    return new FieldError(field, label && detail ? `${label}: ${detail}` : message);
  }

  /**
   * @param {string} name
   * @param {string} text
   */
  setHint(name, text) {
    setText(find('small', /** @type {HTMLElement} */ (this.#getControl(name).parentElement)), text);
  }

  /** @param {string} name */
  #getControl(name) {
    return /** @type {HTMLInputElement} */ (find(`[name="${name}"]`, this.#form));
  }

  /** @returns {FormValues} */
  #readValues() {
    const values = readFields(this.#form, this.#values);
    return { ...values, [NAME_FIELD]: values[NAME_FIELD] && toEntryName(values[NAME_FIELD]), severity: this.#getSeverity() };
  }

  #getSeverity() {
    return /** @type {HTMLInputElement | null} */ (this.#form.querySelector('[name=severity]:checked'))?.value ?? this.#values.severity;
  }

  #getSelection() {
    const names = ['$type', '$comparison', '$queryComparison', '$count', 'metric'];
    return Object.fromEntries(names.map(name => [name, this.#getControl(name).value.trim()]));
  }

  #isRecurring() {
    const { $type: type, $comparison: comparison } = this.#getSelection();
    const isSupported = type === 'metric' ? ['above', 'below'].includes(comparison) : !['log', 'service-warning', 'query'].includes(type);
    return isSupported && (this.#getControl('times').value.trim() !== '' || document.activeElement === this.#getControl('times'));
  }

  /** The stored name is not expanded, because a custom metric can have the same name as a shorthand. */
  #expandMetric() {
    const { metric } = this.#getSelection();
    return metric === this.#original.metric ? { metric } : expandMetric(this.#options.catalog, metric);
  }

  #getUnit() {
    return this.#getSelection().$type === 'metric' ? getMetricUnit(this.#options.catalog, this.#expandMetric().metric) : '';
  }

  /** @param {string} name */
  #getThreshold(name) {
    return addPercentSign(this.#getControl(name).value.trim(), this.#getUnit() === '1') ?? '';
  }

  /** @param {string} prefix The path of an override, or an empty string for the rule. */
  #follow(prefix) {
    const threshold = this.#getControl(`${prefix}$threshold`);
    const clear = this.#getControl(`${prefix}clear`);
    if (clear.value) {
      this.#followers.set(clear, { threshold: threshold.value, clear: clear.value });
    }
  }

  /** @param {string} id */
  #appendOverride(id) {
    const element = renderOverride(id, this.#values, () => {
      element.remove();
      delete this.#values.$overrides[id];
      find('#add-override').focus();
      this.#form.dispatchEvent(new Event('input'));
    });
    find('#overrides', this.#form).append(element);
    this.#follow(`$overrides.${id}.`);
  }

  /** @param {HTMLInputElement} control */
  #handleInput(control) {
    this.#isNameEdited ||= control.name === NAME_FIELD;
    if (control.name.startsWith('$overrides.')) {
      this.lastEditedTarget = this.#getControl(control.name.replace(/[^.]+$/, '$$target')).value.trim();
    }
    if (control.name === '$template') {
      const presets = getField(this.#options.catalog, 'query', '$template').choices.find(({ value }) => value === control.value)?.presets;
      if (presets) {
        this.#derivations.delete(this.#getControl('query'));
        this.#getControl('$requests').value = this.#getControl('$errors').value = '';
        this.#getControl('query').value = presets.query;
        this.#getControl('$queryComparison').value = presets.$comparison;
        this.#getControl('$threshold').value = presets[presets.$comparison];
      }
    }
    if (control.name === '$requests' || control.name === '$errors') {
      const [requests, errors] = ['$requests', '$errors'].map(name => this.#getControl(name).value.trim());
      this.#derive(this.#getControl('query'), () => createErrorRatioQuery(requests, errors));
    }
    this.#followers.delete(control);
    this.#derivations.delete(control);
    for (const [clear, reference] of this.#followers) {
      if (control.name === '$comparison') {
        // Reset `clear` when the comparison changes. Otherwise, it would be on the wrong side of the threshold.
        this.#derivations.delete(clear);
        clear.value = control.value === getThresholdKey(this.#original) ? reference.clear : '';
      }
      const thresholdName = clear.name.replace(/clear$/, '$$threshold');
      const isSameComparison = getSelectedThresholdKey(this.#getSelection()) === getThresholdKey(this.#original);
      if (clear.isConnected && isSameComparison && [thresholdName, '$comparison'].includes(control.name)) {
        const threshold = this.#getThreshold(thresholdName);
        this.#derive(clear, async () => threshold === reference.threshold ? reference.clear : deriveClear(reference, threshold));
      }
    }
    this.#updateSuggestedDuration(control.name);
    this.#update();
  }

  /**
   * Sets a field to a value from the seed, unless the field is changed again first. After a failure, {@link read} retries the request.
   * @param {HTMLInputElement} control
   * @param {() => Promise<string>} derive
   */
  #derive(control, derive) {
    this.#derivations.set(control, derive);
    this.#applyDerivation(control, derive).catch(showSuggestionError);
  }

  /**
   * @param {HTMLInputElement} control
   * @param {() => Promise<string>} derive
   */
  async #applyDerivation(control, derive) {
    const value = await derive();
    if (this.#derivations.get(control) === derive) {
      this.#derivations.delete(control);

      // Keep the whole value selected, so that a user who is about to type still replaces it.
      const isSelected = control.selectionStart === 0 && control.selectionEnd === control.value.length;
      control.value = value;
      if (isSelected) {
        control.setSelectionRange(0, value.length);
      }
      this.#update();
    }
  }

  /**
   * Clears the suggested `for` of a new rule that has a window. Otherwise a burst of log lines would leave the window before the alert
   * fires, and an average would fire later than its window implies.
   * @param {string} editedField
   */
  #updateSuggestedDuration(editedField) {
    this.#isDurationEdited ||= editedField === 'for';
    if (['$type', '$comparison', 'average'].includes(editedField) && !this.#options.name && !this.#isDurationEdited) {
      const { $type: type, $comparison: comparison } = this.#getSelection();
      const isAveraged = type === 'metric' && ['above', 'below'].includes(comparison) && this.#getControl('average').value.trim() !== '';
      this.#getControl('for').value = type === 'log' || isAveraged ? '' : this.#options.catalog.duration;
    }
  }

  #update() {
    const selection = this.#getSelection();
    const key = getSelectedThresholdKey(selection);
    const features = [selection.$type, key, key && 'threshold', this.#isRecurring() && 'recurring',
      selection.$type === 'query' && this.#getControl('$template').value === 'Error ratio' && 'error-ratio',
      selection.$type === 'metric' && ['above', 'below'].includes(key) && 'averaged',
      selection.$type === 'metric' && key !== 'absent' && FILESYSTEM_METRIC.test(this.#getControl('metric').value) && 'filesystem'];
    findAll('[data-when]', this.#form)
      .forEach(element => element.hidden = !element.dataset.when?.split(' ').some(word => features.includes(word)));

    const unit = this.#getUnit();
    const isCheckRule = selection.$type.startsWith('service');
    const setLabels = (/** @type {string} */ suffix, /** @type {string} */ text) => findAll(`[name$="${suffix}"]`, this.#form)
      .forEach(control => setText(find('label', /** @type {HTMLElement} */ (control.parentElement)), text));
    setLabels('$threshold', unit === '1' ? 'Threshold, %' : selection.$type === 'log' ? 'More than' : 'Threshold');
    setLabels('clear', `Resolve ${key === 'below' ? 'above' : 'below'}${unit === '1' ? ', %' : ''}`);
    setLabels('$target', `${isCheckRule ? 'Check' : 'Node'} or label`);
    this.#getControl('nodes').placeholder = isCheckRule ? 'All checks, or e.g. env=prod, shop*' : 'All nodes, or e.g. role=db, web-*';

    const hint = UNIT_HINTS[unit] ?? (unit.endsWith('/s') ? 'a rate per second' : '');
    const typed = Number(this.#getControl('$threshold').value);
    const isFraction = unit === '1' && typed > 0 && typed < 1;
    const percent = Number((typed * 100).toPrecision(10));
    setText(find('#unit-hint'), isFraction ? `${typed} means ${typed}%. For ${percent}%, enter ${percent}.` : `The threshold is ${hint}.`);
    find('#unit-hint').classList.toggle('tone', isFraction);
    find('#unit-hint').classList.toggle('warn', isFraction);
    find('#unit-hint').hidden = key === '' || hint === '';
    const examples = [...getAttributeValues(this.#options.catalog, this.#expandMetric().metric)].map(([name, values]) =>
      `${name} = ${values.slice(0, MAX_ATTRIBUTE_EXAMPLES).join(', ')}${values.length > MAX_ATTRIBUTE_EXAMPLES ? ', …' : ''}`);
    this.setHint('attributes',
      `One per line. * matches anything and ! excludes.${examples.length ? ` Values: ${examples.join('; ')}` : ''}`);

    this.#updatePlaceholders(key);
    this.#updateClearPlaceholders(key).catch(showSuggestionError);
    if (!this.#options.name && !this.#isNameEdited) {
      this.#updateName(selection.$type, key);
    }
  }

  /**
   * @param {string} type
   * @param {string} comparison
   */
  #updateName(type, comparison) {
    const template = this.#getControl('$template').value;
    const condition = {
      type,
      subject: this.#getControl(type).value.trim(),
      comparison: type === 'metric' ? this.#getControl('$comparison').value : comparison,
      threshold: comparison === '' ? '' : this.#getControl('$threshold').value.trim(),
      title: template || this.#options.title,
    };

    // Applying the name updates the form again, which must not repeat the request.
    if (JSON.stringify(condition) !== this.#namedCondition) {
      this.#namedCondition = JSON.stringify(condition);
      this.#derive(this.#getControl(NAME_FIELD), () => suggestName(condition, this.#options.existingNames));
    }
  }

  /**
   * Shows inherited and default values as placeholders.
   * @param {string} key
   */
  #updatePlaceholders(key) {
    const threshold = this.#getThreshold('$threshold');
    const isLogRule = this.#getSelection().$type === 'log';
    this.#getControl('within').placeholder = isLogRule ? '5m' : this.#isRecurring() ? '10m' : '24h';
    this.#getControl('$threshold').placeholder = key === 'fewer-than' ? '1' : isLogRule ? '0' : '';
    for (const id of Object.keys(this.#values.$overrides)) {
      const prefix = `$overrides.${id}.`;
      this.#getControl(`${prefix}$threshold`).placeholder = threshold;
      for (const name of ['average', 'for', 'clear-for']) {
        this.#getControl(prefix + name).placeholder = this.#getControl(name).value || this.#getControl(name).placeholder;
      }
    }
  }

  /** @param {string} key */
  async #updateClearPlaceholders(key) {
    const version = ++this.#placeholderVersion;
    const { builtIn, changes } = this.#options;
    const threshold = this.#getThreshold('$threshold');
    const inherited = builtIn?.[key] != null && builtIn.clear != null && changes.clear !== null
      ? await deriveClear({ threshold: builtIn[key], clear: builtIn.clear }, threshold)
      : threshold;
    const reference = { threshold, clear: this.#getThreshold('clear') || inherited };
    const prefixes = Object.keys(this.#values.$overrides).map(id => `$overrides.${id}.`);
    const controls = prefixes.map(prefix => this.#getControl(`${prefix}clear`));
    const values = await Promise.all(prefixes.map(prefix =>
      deriveClear(reference, this.#getThreshold(`${prefix}$threshold`) || threshold)));
    if (version === this.#placeholderVersion) {
      showPageNotice('suggestions', null);
      this.#getControl('clear').placeholder = inherited;
      controls.forEach((control, index) => control.placeholder = values[index]);
    }
  }
}
