// The control that selects the status pages and components of an incident.
import { isEnabled } from '../lib/config.js';
import { h } from '../lib/dom.js';
import { getComponentNames } from './model.js';

/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */
/** @typedef {import('./model.js').Placement} Placement */

/**
 * @param {string} value
 * @param {boolean} checked
 */
const createCheckbox = (value, checked) => /** @type {HTMLInputElement} */ (h('input', { type: 'checkbox', value, checked }));

/**
 * Selecting a component also selects its page, and clearing a page clears its components.
 * @param {string} page
 * @param {ConfigEntry | undefined} entry Undefined if the page is not published.
 * @param {Placement} initial
 */
function createPageRow(page, entry, initial) {
  const selected = initial.components.filter(component => component.page === page).map(({ name }) => name);
  const pageBox = createCheckbox(page, initial.pages.includes(page));
  const components = [...new Set([...entry ? getComponentNames(entry) : [], ...selected])]
    .map(name => ({ name, box: createCheckbox(name, selected.includes(name)) }));
  for (const { box } of components) {
    box.addEventListener('change', () => pageBox.checked ||= box.checked);
    pageBox.addEventListener('change', () => box.checked &&= pageBox.checked);
  }
  const element = h('div', { class: 'row jump', role: 'group', 'aria-label': `Page ${page}` },
    h('label', {}, pageBox, ' ', h('b', {}, `Page ${page}`)),
    components.map(({ name, box }) => h('label', {}, box, ' ', name)));
  return {
    element,
    getPages: () => pageBox.checked ? [page] : [],
    getComponents: () => components.filter(({ box }) => box.checked).map(({ name }) => ({ page, name })),
  };
}

/**
 * @param {ConfigEntry[]} pages
 * @param {string} hint
 * @param {Placement} [initial]
 */
export function createPlacementPicker(pages, hint, initial = { pages: [], components: [] }) {
  const published = pages.filter(isEnabled);
  const rows = [...new Set([...published.map(({ name }) => name), ...initial.pages])]
    .map(page => createPageRow(page, published.find(({ name }) => name === page), initial));
  const element = h('fieldset', { class: 'stack tight' },
    h('legend', {}, 'Pages and affected components'),
    rows.map(row => row.element),
    h('p', { class: 'hint' }, hint));
  const read = () => {
    const components = rows.flatMap(row => row.getComponents());
    return { pages: rows.flatMap(row => row.getPages()), components, services: [...new Set(components.map(({ name }) => name))] };
  };
  return { element, read };
}
