import { h, renderMessage } from '../lib/dom.js';
import { liveEvents } from '../lib/live.js';
import { showErrorToast, showPageNotice } from '../lib/notices.js';

/** @typedef {{ kind: string, text: string }} NotificationWarning */

async function addReceiver() {
  await (await import('./editor.js')).openReceiverEditor();
}

/** @param {string} kind */
function renderRemedy(kind) {
  if (kind === 'no-receivers' || kind === 'receivers-paused') {
    return h('button', { class: 'btn sm', 'data-needs': 'configure', onclick: () => addReceiver().catch(showErrorToast) }, 'Add receiver');
  }
  if (kind === 'silenced') {
    return h('a', { class: 'btn sm', href: 'alerts' }, 'Show alerts');
  }
  if (kind === 'rule-paused') {
    return h('a', { class: 'btn sm', href: 'rules' }, 'Show rules');
  }
  return h('a', { class: 'btn sm', href: 'settings#routes' }, 'Show routes');
}

/** @param {NotificationWarning[]} warnings */
function renderNotice(warnings) {
  const content = new DocumentFragment();
  content.append(
    h('div', { class: 'grow' }, ...warnings.map(({ text }) => h('div', {}, renderMessage(`${text[0].toUpperCase()}${text.slice(1)}.`)))),
    renderRemedy(warnings[0].kind));
  return content;
}

/** @param {Event} event */
function update(event) {
  /** @type {NotificationWarning[] | undefined} */
  const warnings = /** @type {CustomEvent} */ (event).detail.warnings;
  if (warnings) {
    showPageNotice('receivers', warnings.length ? renderNotice(warnings) : null, 'warn');
  }
}

/** Shows the seed's notification warnings at the top of the page. The page must have a live subscription. */
export function showReceiverNotice() {
  liveEvents.addEventListener('message', update);
}
