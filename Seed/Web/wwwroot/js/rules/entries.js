// Helpers shared by the rule list and the rule page.
import { find, h } from '../lib/dom.js';
import { renderSource } from '../lib/editor.js';
import { showToast } from '../lib/notices.js';
import { readStorage, writeStorage } from '../lib/storage.js';
import { currentUser } from '../lib/user.js';

export const KIND = 'rules';

const MESSAGE_KEY = 'ruleMessage';

/** @param {import('../lib/config.js').ConfigEntry} entry */
export function renderRuleSource(entry) {
  if (entry.source !== 'store' || !entry.default) {
    return [renderSource(entry)];
  }
  const title = `Last changed by ${entry.author}`;
  return [h('span', { class: 'badge' }, 'Default'), ' ', h('span', { class: 'badge info', title }, 'Modified')];
}

/**
 * Replaces the content of the page.
 * @param {string} title
 * @param {...import('../lib/dom.js').Child} content
 */
export function showUnavailable(title, ...content) {
  find('main').replaceChildren(h('div', { class: 'head' }, h('div', {}, h('h1', {}, title), h('p', {}, content))));
}

/** Returns true if the user can read rules. Otherwise, shows the reason on the page. */
export async function checkAccess() {
  const { scoped } = await currentUser;
  if (scoped) {
    showUnavailable('Alert rules',
      'Rules apply to all nodes, but your access is limited to specific nodes. Ask an admin to change a rule.');
  }
  return !scoped;
}

/** @param {string} message Shown on the rule list. */
export function returnToList(message) {
  writeStorage('sessionStorage', MESSAGE_KEY, message);
  location.assign('rules');
}

export function showResultMessage() {
  const message = readStorage('sessionStorage', MESSAGE_KEY);
  writeStorage('sessionStorage', MESSAGE_KEY, null);
  if (message) {
    showToast(message);
  }
}
