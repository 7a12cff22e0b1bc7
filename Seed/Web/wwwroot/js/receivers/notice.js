import { h } from '../lib/dom.js';
import { liveEvents } from '../lib/live.js';
import { showErrorToast, showPageNotice } from '../lib/notices.js';

/** @typedef {{ kind: string, text: string }} NotificationWarning */

async function addReceiver() {
  await (await import('./editor.js')).openReceiverEditor();
}

/** @param {NotificationWarning[]} warnings */
function renderNotice(warnings) {
  const content = new DocumentFragment();
  content.append(
    h('div', { class: 'grow' }, ...warnings.map(({ text }) => h('div', {}, `${text[0].toUpperCase()}${text.slice(1)}.`))),
    warnings[0].kind === 'no-receivers' || warnings[0].kind === 'receivers-paused'
      ? h('button', { class: 'btn sm', 'data-needs': 'configure', onclick: () => addReceiver().catch(showErrorToast) }, 'Add receiver')
      : warnings[0].kind === 'silenced'
        ? h('a', { class: 'btn sm', href: 'alerts' }, 'Show alerts')
        : h('a', { class: 'btn sm', href: 'settings#routes' }, 'Show routes'));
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
