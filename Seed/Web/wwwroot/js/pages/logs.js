import { ApiError, get, getErrorMessage } from '../lib/api.js';
import { find, setText } from '../lib/dom.js';
import { pluralize } from '../lib/format.js';
import { subscribe } from '../lib/live.js';
import { initShell } from '../lib/shell.js';
import { HOUR, now, parseLocalInputValue, toLocalInputValue } from '../lib/time.js';
import { getParam, onUrlChange, setParams } from '../lib/url.js';
import { parseDuration } from '../logs/alert-link.js';
import { renderLine, renderWarning } from '../logs/results.js';

/** @typedef {import('../logs/results.js').LogResults} LogResults */

const POLL_INTERVAL_MS = 500;
const MAX_LINES = 2000;
const TEXT_FIELDS = ['text', 'nodes', 'source'];

const form = /** @type {HTMLFormElement} */ (find('#log-search'));
const list = find('#lines');
const getField = (/** @type {string} */ name) => /** @type {HTMLInputElement} */ (find(`[name=${name}]`, form));

/** @type {Map<string, { kind: string, element: HTMLElement }>} */
const shownWarnings = new Map();
let current = new AbortController();

/**
 * @param {'since' | 'until'} name
 * @returns {number}
 */
function getTime(name) {
  const value = getParam(name);
  return /^[\d.]+[smhd]/.test(value) ? Math.max(0, now() - parseDuration(value))
    : Date.parse(value) || (name === 'since' ? getTime('until') - HOUR : now());
}

function updateCustomRange() {
  const isCustom = getField('range').value === 'custom';
  find('#custom-range').hidden = !isCustom;
  getField('since').disabled = !isCustom;
  getField('until').disabled = !isCustom || getField('follow').checked;
}

function fillForm() {
  TEXT_FIELDS.forEach(name => getField(name).value = getParam(name));
  getField('follow').checked = getParam('follow') === 'true';
  getField('range').value = getParam('until') ? 'custom' : getParam('since', '1h');
  getField('range').value ||= 'custom';
  getField('since').value = toLocalInputValue(getTime('since'));
  getField('until').value = toLocalInputValue(getTime('until'));
  updateCustomRange();
}

function submit() {
  const readTime = (/** @type {'since' | 'until'} */ name) =>
    getField(name).disabled ? null : new Date(parseLocalInputValue(getField(name).value, getTime(name))).toISOString();
  const previousUrl = location.href;
  setParams({
    ...Object.fromEntries(TEXT_FIELDS.map(name => [name, getField(name).value])),
    since: readTime('since') ?? getField('range').value,
    until: readTime('until'),
    follow: getField('follow').checked ? 'true' : null,
  }, { push: true });
  if (location.href === previousUrl) {
    search();
  }
}

/** @param {string} message */
function showError(message) {
  setText(find('#search-error'), message);
  find('#search-error').hidden = !message;
}

/** @param {LogResults['warnings']} warnings */
function updateWarnings(warnings) {
  const received = new Map(warnings.map(warning => [JSON.stringify(warning), warning]));
  for (const [key, { kind, element }] of shownWarnings) {
    // Every response lists all nodes that are still offline.
    if (kind === 'offline' && !received.has(key)) {
      element.remove();
      shownWarnings.delete(key);
    }
  }
  for (const [key, warning] of received) {
    if (!shownWarnings.has(key)) {
      shownWarnings.set(key, { kind: warning.kind, element: find('#warnings').appendChild(renderWarning(warning)) });
    }
  }
}

/** @param {LogResults} results */
function addResults({ lines, warnings, cursor, searched_nodes: nodeCount }) {
  const term = getParam('text');
  list.prepend(...lines.toReversed().map(line => renderLine(line, term)));
  [...list.children].slice(MAX_LINES).forEach(line => line.remove());
  updateWarnings(warnings);
  const nodes = pluralize(nodeCount, 'node');
  setText(find('#summary'), cursor ? `Following ${nodes}` : `${pluralize(list.childElementCount, 'line')}, ${nodes} searched`);
  const hint = /[*|^\\]/.test(term) ? ' Wildcards and regular expressions are not supported.' : '';
  setText(find('.empty'), nodeCount === 0 ? 'No nodes were searched.'
    : `No matching lines${shownWarnings.size ? ', but some logs were not searched' : ''}.${hint}`);
  find('.empty').hidden = list.childElementCount > 0;
  getField('follow').checked = cursor !== null;
  showError('');
}

/**
 * @param {LogResults} first
 * @param {AbortSignal} signal
 */
async function follow({ cursor }, signal) {
  while (cursor) {
    await new Promise(resolve => {
      setTimeout(resolve, POLL_INTERVAL_MS);
    });
    try {
      const results = await get('logs/follow', { cursor }, signal);
      addResults(results);
      cursor = results.cursor;
    } catch (error) {
      if (error instanceof ApiError && error.status === 404) {
        // The search expires when the seed restarts or the browser suspends a hidden tab.
        requestAnimationFrame(() => signal.aborted || search());
        return;
      }
      if (!(error instanceof ApiError) || (error.status >= 400 && error.status < 500)) {
        throw error;
      }
      showError(error.message);
    }
  }
}

async function search() {
  current.abort();
  const { signal } = current = new AbortController();
  const query = Object.fromEntries([...TEXT_FIELDS, 'since', 'until', 'follow'].map(name => [name, getParam(name)]));

  // Opening the page does not search, because a search runs on every node and is audited.
  const hasQuery = Object.values(query).some(Boolean);
  fillForm();
  showError('');
  shownWarnings.clear();
  [list, find('#warnings')].forEach(element => element.replaceChildren());
  find('#older').hidden = true;
  find('.empty').hidden = false;
  setText(find('#summary'), 'Search logs across all nodes');
  setText(find('.empty'), hasQuery ? 'Searching…' : 'Enter a search term, or leave the field empty to see the latest lines.');
  try {
    if (hasQuery) {
      const results = /** @type {LogResults} */ (await get('logs', query, signal));
      addResults(results);
      find('#older').hidden = !results.warnings.some(warning => warning.kind === 'truncated');
      await follow(results, signal);
    }
  } catch (error) {
    if (!signal.aborted) {
      showError(getErrorMessage(error));
      setText(find('#summary'), 'The search failed');
      setText(find('.empty'), 'No results.');
    }
  }
}

function showOlder() {
  const oldest = Date.parse(find('li:last-child time', list).getAttribute('datetime') ?? '');
  const until = Math.min(oldest, getTime('until') - 1);
  const since = Math.min(getTime('since'), until);
  setParams({ since: new Date(since).toISOString(), until: new Date(until).toISOString(), follow: null }, { push: true });
}

initShell('logs');
subscribe(() => 'time', () => {});
form.addEventListener('submit', event => {
  event.preventDefault();
  submit();
});
for (const name of ['range', 'follow']) {
  getField(name).addEventListener('change', () => {
    updateCustomRange();
    if (getField(name).value !== 'custom') {
      form.requestSubmit();
    }
  });
}
find('#older button').addEventListener('click', showOlder);
onUrlChange(search);
search();
if (!location.search) {
  getField('text').focus();
}
