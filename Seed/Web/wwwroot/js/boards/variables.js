// The controls for the variables of a board. Selections are stored in the URL as `var=NAME=VALUE`.
import { h, icon } from '../lib/dom.js';
import { setParams } from '../lib/url.js';

/** @typedef {import('./model.js').Variable} Variable */

export function getSelections() {
  return new URLSearchParams(location.search).getAll('var');
}

/**
 * Resets the later variables, because their options can depend on this one.
 * @param {Variable[]} variables
 * @param {number} index
 * @param {string[]} values Empty to select all values.
 */
function select(variables, index, values) {
  const earlier = getSelections().filter(term => variables.slice(0, index).some(({ name }) => term.startsWith(`${name}=`)));
  setParams({ var: [...earlier, ...(values.length ? values : ['']).map(value => `${variables[index].name}=${value}`)] }, { push: true });
}

/**
 * @param {Variable} variable
 * @param {(values: string[]) => void} onChange
 */
function renderMultiple({ name, selected, options }, onChange) {
  const boxes = [...new Set([...options, ...selected])]
    .map(value => h('input', { type: 'checkbox', value, checked: selected.includes(value) }));
  const labels = boxes.map(box => h('label', {}, box, ` ${box.value}`));
  const filter = h('input', { type: 'search', placeholder: 'Filter', 'aria-label': `Filter ${name}` });
  filter.addEventListener('input', () => labels.forEach((label, index) =>
    label.hidden = !boxes[index].value.toLowerCase().includes(filter.value.toLowerCase())));
  const menu = h('div', { class: 'menu choices-menu', id: `variable-${name}`, popover: true }, filter,
    h('button', { type: 'button', class: 'btn sm ghost', onclick: selectAll }, 'All'), labels);
  menu.addEventListener('toggle', () => {
    const values = boxes.filter(box => box.checked).map(box => box.value);
    if (!menu.matches(':popover-open') && String(values.toSorted()) !== String(selected.toSorted())) {
      onChange(values);
    }
  });

  function selectAll() {
    boxes.forEach(box => box.checked = false);
    menu.hidePopover();
  }

  const summary = selected.length > 2 ? `${selected.length} selected` : selected.join(', ') || 'All';
  return h('span', {}, h('button', { type: 'button', class: 'btn', popovertarget: menu.id }, `${name}: ${summary}`, icon('down')), menu);
}

/** @param {Variable[]} variables */
export function renderVariables(variables) {
  return variables.map((variable, index) => {
    const { name, multiple, selected, options } = variable;
    if (multiple) {
      return renderMultiple(variable, values => select(variables, index, values));
    }
    const control = h('select', {},
      [...new Set([...options, ...selected])].map(value => h('option', { value, selected: selected.includes(value) }, value)));
    control.addEventListener('change', () => select(variables, index, [control.value]));
    return h('label', { class: 'row' }, name, control);
  });
}
