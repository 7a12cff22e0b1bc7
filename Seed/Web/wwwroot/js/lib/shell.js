// The navigation, user menu and clock of layout.html.
import { getSessionState } from './api.js';
import { find, findAll, h, isReservedKey, setText } from './dom.js';
import { liveEvents } from './live.js';
import { renderSessionExpired, showErrorToast, showPageNotice, showPendingToast } from './notices.js';
import { readStorage, writeStorage } from './storage.js';
import { SECOND, MINUTE, formatDateTime, formatTime, now, parseLocalInputValue, toLocalInputValue } from './time.js';
import { getPageUrl, getPinnedTime, onUrlChange, setPinnedTime } from './url.js';
import { currentUser } from './user.js';

/** The sections whose pages can show historical data. */
const PINNABLE_SECTIONS = ['nodes', 'metrics', 'events'];
const MAX_SILENT_CONNECTION_FAILURES = 3;
const MENU_MARGIN_PX = 6;
/** Throttles key repeats, because Safari throws an error after 100 history updates in 30 seconds. */
const KEY_REPEAT_INTERVAL_MS = 350;

/**
 * Sets up the page layout. Every page calls this once.
 * @param {string} section The `data-section` of the page's navigation entry.
 * @param {{ title?: string, pinnable?: boolean }} [options] `title` is the name of a subpage. `pinnable` shows the clock.
 */
export function initShell(section, { title, pinnable = false } = {}) {
  findAll(`[data-section="${section}"]`).forEach(link => link.setAttribute('aria-current', 'page'));
  setTitle(title);
  initUserMenu();
  initLiveStatus();
  showPendingToast();
  if (pinnable) {
    initClock();
    import('../shell/timeline.js').then(({ initTimeline }) => initTimeline(), showErrorToast);
  }
  initSearchAndHelp();
  document.addEventListener('toggle', positionMenu, { capture: true });
  addEventListener('pageshow', event => {
    // Reload pages restored from the back/forward cache, which retains their data even after the user has signed out.
    if (event.persisted && !document.querySelector('form[data-dirty]')) {
      document.body.style.visibility = 'hidden';
      location.reload();
    }
  });
  addEventListener('keydown', event => {
    const filter = findAll('main .filter input').find(input => input.checkVisibility());
    if (event.key === '/' && filter && !isReservedKey(event)) {
      event.preventDefault();
      filter.focus();
    } else if (event.key === 'Escape' && filter instanceof HTMLInputElement && event.target === filter) {
      filter.value = '';
      filter.dispatchEvent(new Event('input', { bubbles: true }));
    }
  });
}

/** @param {string} [title] The name of a subpage. Omit it for the section's main page. */
export function setTitle(title) {
  const link = find('.side [aria-current]');
  const section = [...link.childNodes].find(node => node instanceof Text)?.textContent ?? '';
  find('#crumbs').replaceChildren(...title ? [h('a', { href: link.getAttribute('href') }, section), title] : [section]);
  document.title = `${title ?? section} · ClusterMonitor`;
}

function initSearchAndHelp() {
  const hasDialog = () => document.querySelector('dialog[open]') !== null;
  const search = () => import('../shell/search.js').then(({ openSearch }) => hasDialog() || openSearch(), showErrorToast);
  const help = () => import('../shell/shortcuts.js').then(({ openShortcuts }) => hasDialog() || openShortcuts(), showErrorToast);
  find('#open-search').addEventListener('click', search);
  find('#open-shortcuts').addEventListener('click', help);
  addEventListener('keydown', event => {
    if (event.key === 'k' && (event.ctrlKey || event.metaKey) && !hasDialog()) {
      event.preventDefault();
      search();
    } else if (event.key === '?' && !isReservedKey(event)) {
      help();
    }
  });
}

function initUserMenu() {
  for (const input of /** @type {HTMLInputElement[]} */ (findAll('#user [name=theme]'))) {
    input.checked = input.value === document.documentElement.dataset.theme;
    input.addEventListener('change', () => {
      document.documentElement.dataset.theme = input.value;
      writeStorage('localStorage', 'theme', input.value);
      dispatchEvent(new Event('themechange'));
    });
  }
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => dispatchEvent(new Event('themechange')));

  // Start with the cached permissions to avoid a layout shift after each navigation.
  document.body.dataset.can = readStorage('sessionStorage', 'permissions') ?? '';
  currentUser.then(({ name, role, permissions, scoped }) => {
    // Omit "manage-nodes" for scoped users, because the seed does not allow them to add or remove nodes.
    document.body.dataset.can = (scoped ? permissions.filter(permission => permission !== 'manage-nodes') : [...permissions, 'unscoped'])
      .join(' ');
    writeStorage('sessionStorage', 'permissions', document.body.dataset.can);
    findAll('[data-user-name]').forEach(element => setText(element, name));
    setText(find('#avatar'), [...name][0].toUpperCase());
    setText(find('#user-role'), role[0].toUpperCase() + role.slice(1));
  }, showErrorToast);
}

function initLiveStatus() {
  let failures = 0;
  liveEvents.addEventListener('message', event => {
    const message = /** @type {CustomEvent} */ (event).detail;
    failures = 0;
    showPageNotice('connection', null);
    showPageNotice('session', null);
    document.body.classList.remove('offline');
    renderClock();
    if (message.seed) {
      setText(find('#seed-name'), message.seed);
    }
    for (const element of findAll('[data-count]')) {
      const key = element.dataset.count ?? '';
      if (message[key] !== undefined) {
        setText(element, message[key] === 0 ? '' : `${message[key]}${key === 'firing' ? '' : ' down'}`);
      }
    }
  });
  liveEvents.addEventListener('disconnect', async () => {
    document.body.classList.add('offline');
    renderClock();
    if (++failures >= MAX_SILENT_CONNECTION_FAILURES) {
      const state = await getSessionState();
      showPageNotice('connection', failures === 0 || state === 'expired' ? null : state === 'active'
        ? 'Nodes and other live data cannot be loaded because the WebSocket connection failed. A reverse proxy must use HTTP/1.1 and '
          + 'forward the Upgrade and Connection headers.'
        : 'The seed is not responding, so the data on this page may be out of date. Reconnecting…', 'warn');
    }
  });
  liveEvents.addEventListener('signout', () => reloadUnlessEditing('session', renderSessionExpired()));
  liveEvents.addEventListener('upgrade', () => reloadUnlessEditing('upgrade', 'The seed was upgraded. Save your changes, then reload.'));
}

/**
 * @param {string} noticeKey
 * @param {string | Node} notice Shown instead of reloading if a form is open.
 */
function reloadUnlessEditing(noticeKey, notice) {
  if (document.querySelector('dialog[open], form[data-dirty]')) {
    showPageNotice(noticeKey, notice, 'warn');
  } else {
    location.reload();
  }
}

function renderClock() {
  const pinnedTime = getPinnedTime();
  const isOffline = document.body.classList.contains('offline');
  setText(find('#clock b'), pinnedTime !== null ? 'History' : isOffline ? 'Reconnecting' : 'Live');
  setText(find('#clock time'), pinnedTime !== null ? formatDateTime(pinnedTime, true) : isOffline ? '' : formatTime(now()));
}

function initClock() {
  const input = /** @type {HTMLInputElement} */ (find('#goto input'));
  let initialTime = 0;
  let lastStepTime = 0;
  const update = () => {
    document.body.classList.toggle('past', getPinnedTime() !== null);
    renderClock();
    for (const link of findAll('[data-section]').filter(link => PINNABLE_SECTIONS.includes(link.dataset.section ?? ''))) {
      link.setAttribute('href', getPageUrl((link.getAttribute('href') ?? '').split('?')[0]));
    }
  };
  find('#clock').hidden = false;
  find('#back-to-live').addEventListener('click', () => setPinnedTime(null));
  find('#goto').addEventListener('beforetoggle', () => {
    initialTime = getPinnedTime() ?? now();
    input.value = toLocalInputValue(initialTime);
    input.max = toLocalInputValue(now());
  });
  find('#goto form').addEventListener('submit', event => {
    event.preventDefault();
    setPinnedTime(parseLocalInputValue(input.value, initialTime));
    find('#goto').hidePopover();
  });
  addEventListener('keydown', event => {
    const pinnedTime = getPinnedTime();
    if (pinnedTime === null || isReservedKey(event)) {
      return;
    }
    if (event.key === 'Escape' || event.key === 'n') {
      setPinnedTime(null);
    } else if (event.key === 'ArrowLeft' || event.key === 'ArrowRight') {
      if (event.repeat && event.timeStamp - lastStepTime < KEY_REPEAT_INTERVAL_MS) {
        return;
      }
      lastStepTime = event.timeStamp;
      const time = pinnedTime + (event.key === 'ArrowLeft' ? -1 : 1) * (event.shiftKey ? MINUTE : SECOND);
      setPinnedTime(time < now() ? time : null, { push: !event.repeat });
    }
  });
  onUrlChange(update);
  update();
}

/**
 * Places a `.menu` popover below its button, or above it if there is no room.
 * @param {Event} event
 */
function positionMenu({ target: menu }) {
  if (!(menu instanceof HTMLElement) || !menu.matches('.menu:popover-open')) {
    return;
  }
  const button = find(`[popovertarget="${CSS.escape(menu.id)}"]`).getBoundingClientRect();
  const fitsBelow = button.bottom + menu.offsetHeight + 2 * MENU_MARGIN_PX < innerHeight;
  const top = fitsBelow ? button.bottom + MENU_MARGIN_PX : button.top - menu.offsetHeight - MENU_MARGIN_PX;
  menu.style.top = `${Math.max(MENU_MARGIN_PX, top)}px`;
  menu.style.left = `${Math.max(MENU_MARGIN_PX, Math.min(button.left, innerWidth - menu.offsetWidth - 2 * MENU_MARGIN_PX))}px`;
}
