import { getErrorMessage } from './api.js';
import { find, h, renderMessage } from './dom.js';
import { readStorage, writeStorage } from './storage.js';

const TOAST_DURATION_MS = 8000;
const PENDING_TOAST_KEY = 'pendingToast';

/** @type {Map<unknown, HTMLElement>} */
const pageNotices = new Map();

/** @type {Map<string, HTMLElement[]>} */
const warningsByKind = new Map();

/** @typedef {{ tone?: 'ok' | 'warn' | 'crit', undo?: () => Promise<unknown> }} ToastOptions */

/**
 * Shows a short message. Warnings and errors stay until they are dismissed.
 * @param {string} text
 * @param {ToastOptions} [options]
 */
export function showToast(text, options = {}) {
  createToast(text, options);
}

/**
 * Shows a confirmation on the next page, for an action that leaves the current one.
 * @param {string} text
 */
export function showToastAfterNavigation(text) {
  writeStorage('sessionStorage', PENDING_TOAST_KEY, text);
}

export function showPendingToast() {
  const text = readStorage('sessionStorage', PENDING_TOAST_KEY);
  if (text) {
    writeStorage('sessionStorage', PENDING_TOAST_KEY, null);
    showToast(text);
  }
}

/**
 * @param {string} text
 * @param {ToastOptions} options
 */
function createToast(text, { tone = 'ok', undo }) {
  const dismiss = () => toast.remove();
  const toast = h('div', { class: `notice ${tone}` },
    h('span', { class: 'grow' }, renderMessage(text)),
    undo && h('button', { class: 'btn sm', onclick: () => undo().then(dismiss, showErrorToast) }, 'Undo'),
    h('button', { class: 'btn sm ghost', onclick: dismiss }, 'Dismiss'));
  find('#toasts').append(toast);
  if (tone === 'ok') {
    setTimeout(dismiss, TOAST_DURATION_MS);
  }
  return toast;
}

/**
 * Shows the warnings about a configuration change, and removes those about the previous change, which may no longer apply.
 * @param {string} kind
 * @param {string[]} warnings
 */
export function showConfigWarnings(kind, warnings) {
  warningsByKind.get(kind)?.forEach(toast => toast.remove());
  warningsByKind.set(kind, warnings.map(warning => createToast(warning, { tone: 'warn' })));
}

/** @param {unknown} error */
export function showErrorToast(error) {
  showToast(getErrorMessage(error), { tone: 'crit' });
}

/**
 * Shows, replaces or removes a notice at the top of the page.
 * @param {unknown} key Identifies the notice.
 * @param {string | Node | null} content Pass null to remove the notice.
 * @param {string} [tone]
 */
export function showPageNotice(key, content, tone = 'crit') {
  const previous = pageNotices.get(key);
  const notice = content === null ? null : h('div', { class: `notice ${tone}`, role: 'alert' }, renderNoticeContent(content));
  if (notice && previous?.isEqualNode(notice)) {
    return;
  }
  previous?.remove();
  pageNotices.delete(key);
  if (notice) {
    pageNotices.set(key, notice);
    find('main').prepend(notice);
  }
}

/**
 * Wraps text in one element, because a notice is a flex container.
 * @param {import('./dom.js').Child} content
 */
export function renderNoticeContent(content) {
  return typeof content === 'string' ? h('span', {}, renderMessage(content)) : content;
}

/** The sign-in link opens in a new tab to preserve unsaved changes on this page. */
export function renderSessionExpired() {
  return h('p', {}, 'Your session has expired. ', h('a', { href: './', target: '_blank' }, 'Sign in using a new tab'),
    ', then continue here. Your unsaved changes are preserved.');
}
