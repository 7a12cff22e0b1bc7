import { h, icon, setText } from '../lib/dom.js';
import { getFormatter, pluralize } from '../lib/format.js';
import { createList, createTextFilter } from '../lib/list.js';
import { findShorthand, loadShorthands } from '../lib/metric-names.js';
import { compareNames, formatAttributes, getDisplayUnit, getSelector } from './metrics.js';

/** @typedef {{ selector: string, label: string, detail: string, isSeries: boolean }} Option */

/**
 * Lists the metrics that match the filter. Individual series are listed only when a filter is set, because there can be thousands.
 * @param {import('./metrics.js').MetricIndex} index
 * @param {string} filter
 * @returns {Option[]}
 */
function getOptions(index, filter) {
  const matches = createTextFilter(filter);
  const formatValue = (/** @type {import('./metrics.js').Metric} */ metric) => getFormatter(getDisplayUnit(metric))(metric.value);
  return [...index].sort(([first], [second]) => compareNames(first, second)).flatMap(([name, all]) => {
    const found = all.filter(metric => matches(name, formatAttributes(metric.attributes)));
    const series = filter.trim() && all.length > 1 ? found : [];
    const detail = all.length > 1 ? pluralize(all.length, 'series', 'series') : formatValue(all[0]);
    return found.length === 0 ? [] : [
      { selector: name, label: name, detail, isSeries: false },
      ...series.filter(metric => getSelector(metric) !== name).map(metric =>
        ({ selector: getSelector(metric), label: formatAttributes(metric.attributes), detail: formatValue(metric), isSeries: true })),
    ];
  });
}

/**
 * @param {import('./metrics.js').MetricIndex} index
 * @returns {Promise<string>} The chosen selector, or an empty string if the dialog was canceled.
 */
export async function openMetricPicker(index) {
  const shorthands = await loadShorthands();
  const input = h('input', { type: 'search', 'aria-label': 'Filter metrics', placeholder: 'Filter by name or attribute', autofocus: true });
  const list = h('ul');
  const status = h('span', { role: 'status' });
  const form = h('form', { method: 'dialog' },
    h('header', {}, h('h2', { id: 'picker-title' }, 'Add chart')),
    h('div', { class: 'body stack tight' }, h('label', { class: 'filter' }, icon('search'), input), list),
    h('footer', {}, status, h('button', { type: 'button', class: 'btn end', onclick: () => dialog.close() }, 'Cancel')));
  const dialog = h('dialog', { class: 'wide picker', 'aria-labelledby': 'picker-title' }, form);
  const updateList = createList(list, option => option.selector, (/** @type {Option} */ { selector, label, detail, isSeries }) =>
    h('li', {}, h('button', { class: isSeries ? 'item series' : 'item', value: selector },
      label, ' ', h('span', { class: 'end' }, detail))));
  const update = () => {
    // List the metric that matches a short name first so that Enter selects it.
    const rule = findShorthand(shorthands, input.value)?.rule;
    const preferred = rule ? getOptions(index, `${rule.metric} ${rule.attributes?.direction ?? ''}`) : [];
    const options = [...new Map([...preferred, ...getOptions(index, input.value)].map(option => [option.selector, option])).values()];
    updateList(options);
    setText(status, options.length ? pluralize(options.filter(option => !option.isSeries).length, 'metric') : 'No metrics match');
  };
  input.addEventListener('input', update);

  // Prevent Enter from submitting the form and closing the dialog when no metric matches.
  form.addEventListener('submit', event => event.submitter || event.preventDefault());
  form.addEventListener('keydown', event => {
    if (event.key === 'ArrowDown' || event.key === 'ArrowUp') {
      event.preventDefault();
      const controls = [input, ...list.querySelectorAll('button')];
      controls[controls.findIndex(control => control === event.target) + (event.key === 'ArrowDown' ? 1 : -1)]?.focus();
    }
  });
  update();
  document.body.append(dialog);
  dialog.showModal();
  return new Promise(resolve => dialog.addEventListener('close', () => {
    dialog.remove();
    resolve(dialog.returnValue);
  }));
}
