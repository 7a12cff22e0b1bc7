import { addCompletion } from '../boards/completion.js';
import { openAddToBoard } from '../boards/editor.js';
import { createPanel } from '../boards/panels.js';
import { createRangePicker, getRange, setDataPeriod } from '../charts/range.js';
import { ApiError, get, withQuery } from '../lib/api.js';
import { find, h, setText } from '../lib/dom.js';
import { subscribe } from '../lib/live.js';
import { showErrorToast } from '../lib/notices.js';
import { poll } from '../lib/poll.js';
import { initShell } from '../lib/shell.js';
import { SECOND, now } from '../lib/time.js';
import { bindParam, getParam, onUrlChange, setParams } from '../lib/url.js';

/** @typedef {import('../boards/model.js').Board} Board */
/** @typedef {import('../boards/model.js').PanelData} PanelData */

/**
 * @typedef {object} Chart
 * @property {string} metric
 * @property {string} description
 * @property {string} query
 * @property {string} unit
 * @property {string} rule_query
 * @property {string} threshold
 * @property {string} file_name
 */

const BAD_REQUEST = 400;

/** Excel needs it to detect UTF-8. */
const BYTE_ORDER_MARK = '\uFEFF';

const [metricInput, nodesInput, combineInput, queryInput] = ['metric', 'nodes', 'combine', 'query']
  .map(id => /** @type {HTMLInputElement} */ (find(`#${id}`)));
const container = find('#charts');
const summary = h('section', { class: 'card', id: 'summary', tabindex: 0, 'aria-label': 'Summary' });
const ruleLink = h('a', { class: 'btn sm ghost', 'data-needs': 'configure', 'data-unscoped': true }, 'New rule');

/** @type {ReturnType<typeof createPanel>[]} */
let views = [];
let renderedLayout = '';
let builtQuery = '';
let loaded = { search: '', at: -Infinity, refreshMs: 0 };

/** Whether the default range is limited to the time for which the lines have existed. */
let isFitted = false;

const getNodes = () => new URLSearchParams(location.search).getAll('node');

/**
 * Splits text at the spaces and commas outside quotes.
 * @param {string} text
 */
function splitNodeTerms(text) {
  return [...text.match(/(?:"[^"]*"?|[^\s,"])+/g) ?? []];
}

function getChoices() {
  const { from, to } = getRange();
  const [since, until] = [from, to].map(time => new Date(time).toISOString());
  const params = ['metric', 'combine', 'query', 'earlier'].map(name => [name, getParam(name)]);
  return { ...Object.fromEntries(params), node: getNodes(), since, until };
}

/**
 * Changes a choice, which replaces an edited query.
 * @param {string} name
 * @param {string[]} values
 */
function choose(name, values) {
  const chosen = values.filter(Boolean);
  if (chosen.join(' ') !== new URLSearchParams(location.search).getAll(name).join(' ')) {
    setParams({ [name]: chosen, query: null }, { push: true });
  }
}

function renderChoices() {
  metricInput.value = getParam('metric');
  nodesInput.value = getNodes().join(' ');
  combineInput.value = getParam('combine');
  queryInput.value = getParam('query', builtQuery);
  find('#edited').hidden = !find('#choices').classList.toggle('edited', getParam('query') !== '');
}

/**
 * Shows the query that the seed has built, unless the user is editing it.
 * @param {string} query
 */
function showBuiltQuery(query) {
  if (!getParam('query') && query !== builtQuery) {
    queryInput.value = queryInput.value === builtQuery ? query : queryInput.value;
    builtQuery = query;
  }
}

/**
 * @param {Chart} chart
 * @param {string} title
 */
function getRuleUrl(chart, title) {
  return withQuery('rule', { query: chart.rule_query, above: chart.threshold, title });
}

/** @param {Chart} chart */
async function downloadCsv({ file_name: fileName }) {
  const { csv } = await get('explorer/export', { ...getChoices(), zone: Intl.DateTimeFormat().resolvedOptions().timeZone });
  const href = URL.createObjectURL(new Blob([BYTE_ORDER_MARK, csv], { type: 'text/csv' }));
  h('a', { href, download: fileName }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60 * SECOND);
}

/**
 * @param {Chart} chart
 * @param {string} title
 * @param {boolean} isOverview
 */
function renderActions(chart, title, isOverview) {
  const className = 'btn sm ghost';
  if (isOverview) {
    const explore = () => choose('metric', [chart.metric]);
    const exploreButton = h('button', { class: className, 'aria-label': `Explore ${title}`, onclick: explore }, 'Explore');
    if (!/^(program|user)\./.test(chart.metric)) {
      return [exploreButton];
    }
    const href = getRuleUrl(chart, title);
    return [h('a', { class: className, href, 'data-needs': 'configure', 'data-unscoped': true }, 'New rule'), exploreButton];
  }
  const addToBoard = () => openAddToBoard({ title, query: chart.query, unit: chart.unit || undefined }, getParam('earlier') !== '')
    .catch(showErrorToast);
  return [
    ruleLink,
    h('button', { class: className, 'data-needs': 'configure', 'data-unscoped': true, onclick: addToBoard }, 'Add to board'),
    h('button', { class: className, onclick: () => downloadCsv(chart).catch(showErrorToast) }, 'Export CSV'),
  ];
}

/** @param {PanelData} data */
function renderSummary({ columns, rows }) {
  const getClass = (/** @type {number} */ column) => column > 0 && 'num';
  summary.hidden = rows.length === 0;
  summary.replaceChildren(h('table', {},
    h('thead', {}, h('tr', {}, columns.map((text, column) => h('th', { class: getClass(column) }, text[0].toUpperCase() + text.slice(1))))),
    h('tbody', {}, rows.map(cells => h('tr', {}, cells.map((text, column) => h('td', { class: getClass(column) }, text)))))));
}

/**
 * @param {Board} board
 * @param {Chart[]} charts
 * @param {{ from: number, to: number }} range
 */
function render({ panels, start_ms: start, step_ms: step }, charts, { from, to }) {
  const isOverview = charts.length > 1;
  const layout = JSON.stringify(charts.map(({ query, unit }, index) => [query, unit, panels[index].title]));
  if (layout !== renderedLayout) {
    renderedLayout = layout;
    views = panels.map((panel, index) => createPanel(
      panel, renderActions(charts[index], panel.title, isOverview), { subtitle: charts[index].description, enlargeable: true }));
    container.classList.toggle('halves', isOverview);
    container.replaceChildren(...views.map(view => view.element), isOverview ? '' : summary);
  }
  showBuiltQuery(isOverview ? '' : charts[0].query);

  // Each value covers the step that ends at its time.
  panels.forEach(({ data }, index) => views[index].update(/** @type {PanelData} */ (data), { from, to, step, start: start - step }));
  if (!isOverview) {
    ruleLink.href = getRuleUrl(charts[0], panels[0].title);
    renderSummary(/** @type {PanelData} */ (panels[0].data));
  }
}

/** @param {string} problem */
function showProblem(problem) {
  const element = find('#problem');
  const text = problem.charAt(0).toUpperCase() + problem.slice(1);
  if (text !== element.textContent) {
    setText(element, text);
    element.hidden = text === '';

    // On a phone, the form fills the first screen.
    element.scrollIntoView({ block: 'nearest' });
  }
}

/**
 * @param {AbortSignal} signal
 * @returns {Promise<void>}
 */
async function load(signal) {
  const range = getRange();
  if (location.search === loaded.search && performance.now() - loaded.at < (range.isLive ? loaded.refreshMs : 60 * SECOND)) {
    return;
  }
  /** @type {string} */
  let problem;
  let refreshMs = 5 * SECOND;
  try {
    const { board, charts, first_sample: firstSample, shortened_range_ms: shortened } = await get('explorer', getChoices(), signal);
    if (firstSample && range.isLive && !isFitted) {
      isFitted = true;
      setDataPeriod(Date.parse(firstSample), null);
      const fitted = getRange();
      if (fitted.to - fitted.from !== range.to - range.from) {
        return await load(signal);
      }
    }
    refreshMs = board.refresh_ms;
    const end = Math.min(range.to, now());
    render(board, charts, shortened ? { from: end - shortened, to: end } : range);
    problem = (charts.length === 1 && board.panels[0].data.error) || '';
  } catch (error) {
    if (!(error instanceof ApiError && error.status === BAD_REQUEST)) {
      container.classList.toggle('stale', !signal.aborted);
      throw error;
    }
    showBuiltQuery('');
    problem = error.message;
  }
  loaded = { search: location.search, at: performance.now(), refreshMs };
  container.classList.remove('stale');
  container.hidden = problem !== '';
  showProblem(problem);
}

initShell('metrics', { title: 'Explorer', pinnable: true });
find('#range').append(createRangePicker());
const getContext = () => ({ metric: getParam('metric'), since: getChoices().since });
addCompletion(metricInput, { field: 'metric', getContext, onCommit: () => choose('metric', [metricInput.value.trim()]) });
addCompletion(nodesInput, { field: 'nodes', getContext, onCommit: () => choose('node', splitNodeTerms(nodesInput.value)) });
addCompletion(combineInput, { field: 'combine', getContext, onCommit: () => choose('combine', [combineInput.value.trim()]) });
addCompletion(queryInput, {
  field: 'query',
  getContext,
  onCommit: () => setParams({ query: queryInput.value.trim() === builtQuery ? null : queryInput.value.trim() }, { push: true }),
});
bindParam('earlier');
onUrlChange(() => {
  isFitted = false;
  setDataPeriod(0, null);
  renderChoices();
});
renderChoices();
poll(SECOND, load, { followUrl: true });
subscribe(() => 'time', () => {});
