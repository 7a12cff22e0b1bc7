// View state is stored in the URL so that views can be shared and the Back button can undo changes.
import { withQuery } from './api.js';

const CHANGE_EVENT = 'urlchange';

addEventListener('popstate', () => dispatchEvent(new Event(CHANGE_EVENT)));

/**
 * @param {string} name
 * @param {string} [fallback]
 */
export function getParam(name, fallback = '') {
  return new URLSearchParams(location.search).get(name) ?? fallback;
}

/**
 * Updates query parameters and notifies listeners. Empty or null values remove the parameter. Arrays are encoded as repeated parameters.
 * @param {Record<string, string | string[] | null>} values
 * @param {{ push?: boolean }} [options] `push` adds an entry to the browser history.
 */
export function setParams(values, { push = false } = {}) {
  const url = new URL(location.href);
  for (const [name, value] of Object.entries(values)) {
    if (Array.isArray(value)) {
      url.searchParams.delete(name);
      value.forEach(item => url.searchParams.append(name, item));
    } else if (value) {
      url.searchParams.set(name, value);
    } else {
      url.searchParams.delete(name);
    }
  }
  if (url.href !== location.href) {
    history[push ? 'pushState' : 'replaceState'](null, '', url);
    dispatchEvent(new Event(CHANGE_EVENT));
  }
}

/** @param {() => void} listener */
export function onUrlChange(listener) {
  addEventListener(CHANGE_EVENT, () => listener());
}

/** Returns the time that the page is pinned to, in Unix milliseconds, or null if the page is live. */
export function getPinnedTime() {
  // An unescaped plus sign in the UTC offset is decoded as a space.
  return Date.parse(getParam('at').replace(/(T[\d:.]+) (\d\d:?\d\d)$/, '$1+$2')) || null;
}

/**
 * @param {number | null} time Unix milliseconds, or null to return to live data.
 * @param {{ push?: boolean }} [options] Set `push` to false to replace the current history entry.
 */
export function setPinnedTime(time, { push = true } = {}) {
  setParams({ at: time === null ? null : new Date(time).toISOString() }, { push });
}

/**
 * Returns the relative URL of a page at the given time, which defaults to the pinned time.
 * @param {string} page
 * @param {import('./api.js').Query} [query]
 * @param {number | null} [time]
 */
export function getPageUrl(page, query = {}, time = getPinnedTime()) {
  return withQuery(page, { ...query, at: time === null ? null : new Date(time).toISOString() });
}

/**
 * Keeps the text input, select or radio group with this name in sync with the query parameter of the same name.
 * @param {string} name
 * @param {string} [fallback] The default value, which is omitted from the URL.
 */
export function bindParam(name, fallback = '') {
  const controls = /** @type {HTMLInputElement[]} */ ([...document.querySelectorAll(`main :is(input, select)[name="${name}"]`)]);
  const update = () => {
    const value = getParam(name, fallback);
    for (const control of controls) {
      if (control.type === 'radio') {
        control.checked = control.value === value;
      } else if (control.value !== value) {
        control.value = value;
      }
    }
  };
  for (const control of controls) {
    control.addEventListener('input', () => setParams({ [name]: control.value === fallback ? null : control.value }));
  }
  onUrlChange(update);
  update();
}
