import { isEnabled, listEntries } from '../lib/config.js';
import { h } from '../lib/dom.js';
import { showErrorToast, showPageNotice } from '../lib/notices.js';
import { poll } from '../lib/poll.js';
import { MINUTE } from '../lib/time.js';
import { currentUser } from '../lib/user.js';

/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */

/** Detects changes by other users. Changes made in another window are loaded when this one regains focus. */
const POLL_INTERVAL_MS = 5 * MINUTE;

let isStarted = false;

async function addReceiver() {
  await (await import('./editor.js')).openReceiverEditor();
}

/** @param {boolean} hasPausedReceivers */
function renderNotice(hasPausedReceivers) {
  const content = new DocumentFragment();
  content.append(
    h('span', { class: 'status warn' }, hasPausedReceivers ? 'All receivers are paused' : 'No receiver yet'),
    h('span', { class: 'grow' }, 'Nobody will be notified when an alert fires.'),
    h('button', { class: 'btn sm', 'data-needs': 'configure', onclick: () => addReceiver().catch(showErrorToast) }, 'Add receiver'));
  return content;
}

/**
 * @param {ConfigEntry[]} routes
 * @param {ConfigEntry[]} receivers
 */
function describePausedRoutes(routes, receivers) {
  const paused = new Set(receivers.filter(entry => !isEnabled(entry)).map(entry => entry.name));
  const names = routes.filter(route => {
    const targets = [route.body.receivers ?? []].flat();
    return isEnabled(route) && targets.length > 0 && targets.every(name => paused.has(name));
  }).map(route => route.name);
  return names.length ? `All receivers of these routes are paused, so no notifications are sent: ${names.join(', ')}` : null;
}

/**
 * Shows a warning at the top of the page if no receiver is enabled or if all receivers of a route are paused. The warning is not shown to
 * scoped users.
 */
export function showReceiverNotice() {
  if (isStarted) {
    return;
  }
  isStarted = true;
  const reload = poll(POLL_INTERVAL_MS, async () => {
    if (!(await currentUser).scoped) {
      const [receivers, routes] = await Promise.all([listEntries('receivers'), listEntries('routes')]);
      const notice = receivers.some(isEnabled) ? describePausedRoutes(routes, receivers) : renderNotice(receivers.length > 0);
      showPageNotice('receivers', notice, 'warn');
    }
  });
  for (const type of ['receiverschange', 'settingschange', 'focus']) {
    addEventListener(type, reload);
  }
}
