// Helpers shared by the tables of the settings page.
import { isEnabled, toggleEnabled } from '../lib/config.js';
import { find, h, icon } from '../lib/dom.js';
import { createList } from '../lib/list.js';
import { showConfigWarnings, showErrorToast } from '../lib/notices.js';

/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */
/** @typedef {() => Promise<unknown>} Action */

let nextMenuId = 0;

/**
 * Returns an event handler that runs an action, reports any error and reloads the current tab.
 * @param {Action} action
 */
export function handle(action) {
  return async () => {
    await action().catch(showErrorToast);
    dispatchEvent(new Event('settingschange'));
  };
}

/**
 * Returns a function that updates the table of a card, and shows the card's `.empty` text if there are no rows.
 * @template {{ name: string }} T
 * @param {HTMLElement} card
 * @param {(item: T) => HTMLElement} renderRow
 * @returns {(items: T[]) => void}
 */
export function createTable(card, renderRow) {
  const update = createList(find('tbody', card), (/** @type {T} */ item) => item.name, renderRow);
  return items => {
    update(items);
    find('table', card).hidden = items.length === 0;
    find('.empty', card).hidden = items.length > 0;
  };
}

/**
 * @param {string} text
 * @param {string} name The name of the entry, which lets screen readers distinguish the buttons of different rows.
 * @param {Action} action
 */
export function renderButton(text, name, action) {
  return h('button', { class: 'btn sm', 'aria-label': `${text} ${name}`, onclick: handle(action) }, text);
}

/**
 * @param {string} name
 * @param {([label: string, action: Action] | false)[]} items
 */
export function renderMenu(name, items) {
  const menu = h('div', { class: 'menu', id: `row-menu-${nextMenuId++}`, popover: true });
  for (const [label, action] of items.filter(item => item !== false)) {
    const onclick = handle(() => {
      menu.hidePopover();
      return action();
    });
    menu.append(h('button', { class: 'item', onclick }, label));
  }
  return [h('button', { class: 'btn sm ghost', popovertarget: menu.id, 'aria-label': `More actions for ${name}` }, icon('more')), menu];
}

/**
 * @param {string} kind
 * @param {import('../lib/config.js').ConfigResult} result
 */
export function showWarnings(kind, { entry, warnings }) {
  showConfigWarnings(kind, warnings.map(warning => `${entry?.name}: ${warning}`));
}

/**
 * Renders the switch that pauses and resumes an entry. The switch reflects the saved state, so it changes only when the row is re-rendered.
 * @param {string} kind
 * @param {ConfigEntry} entry
 * @param {boolean} canConfigure
 */
export function renderEnabledSwitch(kind, entry, canConfigure) {
  const toggle = handle(async () => showWarnings(kind, await toggleEnabled(kind, entry)));
  return h('input', {
    type: 'checkbox',
    role: 'switch',
    checked: isEnabled(entry),
    disabled: !canConfigure || entry.source === 'file',
    'aria-label': `${entry.name} enabled`,
    onclick: (/** @type {Event} */ event) => {
      event.preventDefault();
      toggle();
    },
  });
}
