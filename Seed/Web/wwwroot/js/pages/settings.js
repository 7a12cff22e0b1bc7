import { find, findAll } from '../lib/dom.js';
import { subscribe } from '../lib/live.js';
import { poll } from '../lib/poll.js';
import { initShell } from '../lib/shell.js';
import { currentUser } from '../lib/user.js';
import { showReceiverNotice } from '../receivers/notice.js';

/** @typedef {{ initTab: (user: import('../lib/user.js').CurrentUser) => () => Promise<void> }} TabModule */

const POLL_INTERVAL_MS = 10_000;
const DEFAULT_TAB = 'receivers';

/** @type {Map<string, { permission: string, importModule: () => Promise<TabModule>, load?: () => Promise<void> }>} */
const TABS = new Map([
  ['receivers', { permission: 'read', importModule: () => import('../settings/receivers.js') }],
  ['routes', { permission: 'read', importModule: () => import('../settings/routes.js') }],
  ['targets', { permission: 'read', importModule: () => import('../settings/targets.js') }],
  ['users', { permission: 'administer', importModule: () => import('../settings/users.js') }],
  ['tokens', { permission: 'administer', importModule: () => import('../settings/tokens.js') }],
  ['general', { permission: 'read', importModule: () => import('../settings/general.js') }],
]);

let requested = location.hash.slice(1);

/** @param {AbortSignal} signal */
async function loadCurrentTab(signal) {
  const user = await currentUser;
  const name = user.permissions.includes(TABS.get(requested)?.permission ?? '') ? requested : DEFAULT_TAB;
  const tab = TABS.get(name);
  find('#scoped').hidden = !user.scoped;
  find('.tabs').hidden = user.scoped;
  if (!tab || user.scoped) {
    return;
  }
  findAll('.tabs a').forEach(link => link.ariaCurrent = link.getAttribute('href') === `#${name}` ? 'page' : null);
  const { initTab } = await tab.importModule();
  if (!signal.aborted) {
    TABS.forEach((_, other) => find(`#${other}-tab`).hidden = other !== name);
    tab.load ??= initTab(user);
    await tab.load();
  }
}

initShell('settings');
subscribe(() => 'time', () => {});
showReceiverNotice();
const reload = poll(POLL_INTERVAL_MS, loadCurrentTab);
addEventListener('hashchange', () => {
  // Ignore the hash change caused by the skip link.
  if (location.hash !== '#main') {
    requested = location.hash.slice(1);
    reload();
  }
});
addEventListener('settingschange', reload);
addEventListener('receiverschange', reload);
