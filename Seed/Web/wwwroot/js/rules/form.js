// The fields of the rule page.
import { find, findAll, h, icon, setText } from '../lib/dom.js';
import { NAME_FIELD } from '../lib/editor.js';
import { FieldError, readFields, renderField } from '../lib/fields.js';
import { SEVERITIES } from '../lib/states.js';
import { getAttributeValues, getMetricNames, getMetricUnit, suggestName } from './catalog.js';
import { DraftError, addPercentSign, getBaseline, getFieldName, getSelectedThresholdKey, toChanges, toFormValues } from './draft.js';
import { deriveClear, getThresholdKey, mergeRule } from './model.js';

/** @typedef {import('./model.js').Rule} Rule */
/** @typedef {import('./draft.js').FormValues} FormValues */
/** @typedef {import('../lib/fields.js').FieldSpec} FieldSpec */

const MAX_ATTRIBUTE_EXAMPLES = 4;
const STATE_HINT = 'One or more of "unreachable", "down", "suspect", "left", "joining" and "up", separated by commas';

/** @type {Record<string, Record<string, string>>} The field values of each template. */
const QUERY_TEMPLATES = {
  'Nodes up': { query: 'sum(clustermonitor_node_up)', $queryComparison: 'below', $threshold: '3' },
  'Error ratio': { query: 'sum by (node) (rate(errors_total[5m]))\n  / sum by (node) (rate(requests_total[5m]))',
    $queryComparison: 'above', $threshold: '5%' },
  'Fleet average': { query: 'avg(avg_over_time(system_cpu_utilization_ratio[5m]))', $queryComparison: 'above', $threshold: '80%' },
};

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
 * @param {string[]} metricNames
 */
function renderCondition(values, metricNames) {
  const field = (/** @type {Parameters<typeof renderConditional>[0]} */ spec) => renderConditional(spec, values);
  return [
    h('div', { class: 'fields condition' },
      field({ path: '$type', label: 'Type', type: 'select', options: [['metric', 'Metric'], ['state', 'Node state'],
        ['service', 'Check state'], ['service-warning', 'Check warning'], ['process', 'Process'], ['unit', 'Unit'],
        ['log', 'Log lines'], ['query', 'Query or ratio']] }),
      field({ when: 'query', path: '$template', label: 'Start from', type: 'select',
        options: [['', 'Select a template'], ...Object.keys(QUERY_TEMPLATES)] }),
      field({ when: 'metric', path: 'metric', label: 'Metric', options: metricNames, required: true, placeholder: 'Type to search' }),
      field({ when: 'state', path: 'state', label: 'States', type: 'list', required: true, hint: STATE_HINT,
        options: ['unreachable, down', 'down', 'left'] }),
      field({ when: 'service', path: 'service', label: 'States', type: 'list', required: true, hint: STATE_HINT, options: ['down'] }),
      field({ when: 'service-warning', path: 'service-warning', label: 'Warnings', type: 'list', required: true,
        hint: 'Any of "certificate", "version", "flapping" and "unassigned"',
        options: ['certificate', 'version', 'flapping', 'unassigned'] }),
      field({ when: 'process', path: 'process', label: 'Command', required: true,
        hint: 'For example, "nginx" or "java * server.properties"' }),
      field({ when: 'log', path: 'log', label: 'Text', required: true, hint: 'Counts the lines that contain this text, ignoring case' }),
      field({ when: 'unit', path: 'unit', label: 'Unit name', required: true, hint: 'Fires while this unit or service is not running' })),
    field({ when: 'log', path: 'in', label: 'Log', required: true,
      hint: 'A unit such as "nginx.service", "kernel", "journald", "container:NAME" or "file:/PATH". The node must allow access' }),
    field({ when: 'query', path: 'query', label: 'Query', type: 'textarea', required: true,
      hint: 'A PromQL expression over the nodes in "Applies to". Each returned series has its own alert' }),
    h('div', { class: 'fields' },
      field({ when: 'query', path: '$queryComparison', label: 'Fire when', type: 'select',
        options: ['above', 'below', ['any', 'any result']] }),
      field({ when: 'metric', path: '$comparison', label: 'Fire when', type: 'select',
        options: ['above', 'below', ['reaches', 'forecast reaches'], ['absent', 'missing']] }),
      field({ when: 'process', path: '$count', label: 'Fire when', type: 'select',
        options: [['fewer-than', 'fewer than'], ['more-than', 'more than']] }),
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
        options: [['', 'Inherit'], ['true', 'Enabled'], ['false', 'Disabled']] }))));
  find('input', element).setAttribute('list', 'targets');
  return element;
}

/** @param {FormValues} values */
function renderNotification(values) {
  return [
    h('div', { class: 'field' }, 'Severity', h('div', {}, h('div', { class: 'seg', role: 'radiogroup', 'aria-label': 'Severity' },
      Object.entries(SEVERITIES).reverse().map(([value, { label }]) =>
        h('label', {}, h('input', { type: 'radio', name: 'severity', value, checked: value === (values.severity ?? 'warning') }),
          label))))),
    renderField({ path: 'text', label: 'Summary', placeholder: 'Optional, e.g. {node} is at {value}', hint: ' ' }, values),
    h('details', {}, h('summary', {}, 'Advanced'), h('div', { class: 'stack' },
      renderField({ path: 'clear-text', label: 'Summary when resolved', placeholder: 'Generated' }, values),
      renderField({ path: 'clear-for', label: 'Resolve after', placeholder: '0s', hint: 'How long the condition must be false' }, values),
      renderField({ path: 'labels', label: 'Alert labels', type: 'map', hint: 'One name=value per line. Used for routing' }, values),
      renderField({ path: 'remediate', label: 'Remediation', hint: 'An action to try before notifying, such as "restart nginx.service"' },
        values),
      renderField({ path: '$other', label: 'Other keys', type: 'textarea', hint: 'Additional keys as JSON, such as "inhibits"' }, values))),
  ];
}

export class RuleForm {
  /** The target of the override that was edited last. */
  lastEditedTarget = '';

  /** @type {Map<HTMLInputElement, { threshold: string, clear: string }>} Prefilled `clear` fields that track their threshold. */
  #followers = new Map();
  #isNameEdited = false;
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
   * @param {import('./catalog.js').Catalog} options.catalog
   * @param {string[]} options.existingNames
   */
  constructor(form, options) {
    const { name, builtIn, changes, catalog } = options;
    this.#form = form;
    this.#options = options;
    this.#baseline = getBaseline(builtIn, changes);
    this.#original = mergeRule(this.#baseline, changes);
    this.#wasRatio = getMetricUnit(catalog, this.#original.metric) === '1';
    const values = this.#values = toFormValues(this.#original, this.#wasRatio);

    find('#condition', form).append(...renderCondition(values, getMetricNames(catalog)));
    find('#notification', form).append(...renderNotification(values));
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
   * @returns {{ name: string, body: Rule }}
   * @throws {FieldError}
   */
  read() {
    const values = this.#readValues();
    const key = getSelectedThresholdKey(values);
    if (values.$threshold === undefined && key !== '' && key !== 'fewer-than' && values.$type !== 'log') {
      throw new FieldError('$threshold', 'Threshold is required.');
    }
    const name = values[NAME_FIELD] ?? this.#options.name;
    if (name === '') {
      throw new FieldError(NAME_FIELD, 'Name is required.');
    }
    try {
      const context = { baseline: this.#baseline, original: this.#original, wasRatio: this.#wasRatio, isRatio: this.#getUnit() === '1' };
      return { name, body: toChanges(values, context) };
    } catch (error) {
      throw error instanceof DraftError ? new FieldError(error.field, error.message) : error;
    }
  }

  /**
   * Converts an API error or warning to a field error. API messages start with a path such as `rules.NAME.above`.
   * @param {string} message
   * @param {string} [path] The path in the body, if the API reported it separately.
   */
  toFieldError(message, path) {
    const values = this.#readValues();
    const name = values[NAME_FIELD] ?? this.#options.name;
    const prefix = [`rules.${name}.`, `rules."${name}".`].find(candidate => message.startsWith(candidate));
    const [subject, ...rest] = message.slice(prefix?.length).split(' ');
    const field = getFieldName(path ?? (prefix ? subject.replace(/:$/, '') : ''), values);
    const control = field === '$other' ? null : this.#form.querySelector(`.field > [name="${CSS.escape(field)}"]`);
    const label = control?.parentElement?.querySelector('label')?.textContent?.replace(', %', '');
    return new FieldError(field, prefix && label ? [label + (subject.endsWith(':') ? ':' : ''), ...rest].join(' ') : message);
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
    return { ...readFields(this.#form, this.#values), severity: this.#getSeverity() };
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

  #getUnit() {
    const { $type: type, metric } = this.#getSelection();
    return type === 'metric' ? getMetricUnit(this.#options.catalog, metric) : '';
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
      Object.entries(QUERY_TEMPLATES[control.value] ?? {}).forEach(([name, value]) => this.#getControl(name).value = value);
    }
    this.#followers.delete(control);
    for (const [clear, reference] of this.#followers) {
      if (control.name === '$comparison') {
        // Reset `clear` when the comparison changes. Otherwise, it would be on the wrong side of the threshold.
        clear.value = control.value === getThresholdKey(this.#original) ? reference.clear : '';
      }
      const thresholdName = clear.name.replace(/clear$/, '$$threshold');
      const isSameComparison = getSelectedThresholdKey(this.#getSelection()) === getThresholdKey(this.#original);
      if (clear.isConnected && isSameComparison && [thresholdName, '$comparison'].includes(control.name)) {
        const threshold = this.#getThreshold(thresholdName);
        clear.value = threshold === reference.threshold ? reference.clear : deriveClear(reference, threshold);
      }
    }
    this.#updateSuggestedDuration(control.name);
    this.#update();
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
      this.#getControl('for').value = type === 'log' || isAveraged ? '' : this.#original.for ?? '';
    }
  }

  #update() {
    const selection = this.#getSelection();
    const key = getSelectedThresholdKey(selection);
    const features = [selection.$type, key, key && 'threshold', this.#isRecurring() && 'recurring',
      selection.$type === 'metric' && ['above', 'below'].includes(key) && 'averaged'];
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
    const examples = [...getAttributeValues(this.#options.catalog, selection.metric)].map(([name, values]) =>
      `${name} = ${values.slice(0, MAX_ATTRIBUTE_EXAMPLES).join(', ')}${values.length > MAX_ATTRIBUTE_EXAMPLES ? ', …' : ''}`);
    this.setHint('attributes',
      `One per line. * matches anything and ! excludes.${examples.length ? ` Values: ${examples.join('; ')}` : ''}`);

    this.#updatePlaceholders(key);
    if (!this.#options.name && !this.#isNameEdited) {
      const subject = selection.$type === 'query'
        ? this.#getControl('$template').value.toLowerCase() || /\w+_\w+/.exec(this.#getControl('query').value)?.[0] || 'query'
        : this.#getControl(selection.$type).value;
      const parts = subject ? [this.#getControl('nodes').value, subject] : [];
      this.#getControl(NAME_FIELD).value = suggestName(parts, this.#options.existingNames);
    }
  }

  /**
   * Shows inherited and default values as placeholders.
   * @param {string} key
   */
  #updatePlaceholders(key) {
    const { builtIn, changes } = this.#options;
    const threshold = this.#getThreshold('$threshold');
    const inherited = builtIn?.[key] != null && builtIn.clear != null && changes.clear !== null
      ? deriveClear({ threshold: builtIn[key], clear: builtIn.clear }, threshold)
      : threshold;
    const isLogRule = this.#getSelection().$type === 'log';
    this.#getControl('within').placeholder = isLogRule ? '5m' : this.#isRecurring() ? '10m' : '24h';
    this.#getControl('$threshold').placeholder = key === 'fewer-than' ? '1' : isLogRule ? '0' : '';
    this.#getControl('clear').placeholder = inherited;
    const reference = { threshold, clear: this.#getThreshold('clear') || inherited };
    for (const id of Object.keys(this.#values.$overrides)) {
      const prefix = `$overrides.${id}.`;
      this.#getControl(`${prefix}$threshold`).placeholder = threshold;
      this.#getControl(`${prefix}clear`).placeholder = deriveClear(reference, this.#getThreshold(`${prefix}$threshold`) || threshold);
      for (const name of ['average', 'for', 'clear-for']) {
        this.#getControl(prefix + name).placeholder = this.#getControl(name).value || this.#getControl(name).placeholder;
      }
    }
  }
}
