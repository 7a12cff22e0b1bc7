import { confirmRemovePanel, movePanel, openBoardEditor, openPanelEditor } from '../boards/editor.js';
import { createPanel } from '../boards/panels.js';
import { getSelections, renderVariables } from '../boards/variables.js';
import { createWallLink } from '../boards/wall-links.js';
import { createRangePicker, getRange } from '../charts/range.js';
import { get } from '../lib/api.js';
import { find, h, icon, setText } from '../lib/dom.js';
import { showErrorToast } from '../lib/notices.js';
import { poll } from '../lib/poll.js';
import { initShell, setTitle } from '../lib/shell.js';
import { SECOND } from '../lib/time.js';
import { getPageUrl, getParam, getPinnedTime } from '../lib/url.js';

/** @typedef {import('../boards/model.js').Board} Board */

/** The limit of the API. */
const MAX_PANELS_PER_REQUEST = 24;

const container = find('#panels');
/** @type {Set<number>} The headings that the user has folded or unfolded. */
const toggledHeadings = new Set();
/** @type {Set<Element>} */
const inViewport = new Set();
const observer = new IntersectionObserver(entries => {
  entries.forEach(({ target, isIntersecting }) => isIntersecting ? inViewport.add(target) : inViewport.delete(target));
  if (entries.some(entry => entry.isIntersecting)) {
    reload();
  }
}, { rootMargin: '200px' });

/** @type {Board | undefined} */
let board;
/** @type {{ element: HTMLElement, update?: ReturnType<typeof createPanel>['update'] }[]} */
let views = [];
let rendered = { layout: '', variables: '' };
let loaded = { key: '', at: 0 };

/**
 * @param {string} label
 * @param {(info: Board['board']) => Promise<unknown>} action Changes the board.
 * @param {string} [className]
 */
function renderEditButton(label, action, className = 'btn sm ghost edit') {
  const run = async () => {
    await action(/** @type {Board} */ (board).board).catch(showErrorToast);
    loaded.at = 0;
    await reload();
  };
  return h('button', { type: 'button', class: className, onclick: run }, label);
}

/** @param {Board} current */
function applyFolding({ panels }) {
  let isFolded = false;
  panels.forEach(({ type, folded }, index) => {
    isFolded = type === 'heading' ? folded !== toggledHeadings.has(index) : isFolded;
    views[index].element.hidden = isFolded && type !== 'heading';
    views[index].element.querySelector('.fold')?.setAttribute('aria-expanded', String(!isFolded));
  });
}

/**
 * @param {Board} current
 * @param {number} index
 */
function createView(current, index) {
  const panel = current.panels[index];
  const editButtons = current.board.built_in ? [] : [
    renderEditButton('Edit', info => openPanelEditor(info, index)),
    renderEditButton('Earlier', info => movePanel(info, index, -1)),
    renderEditButton('Later', info => movePanel(info, index, 1)),
    renderEditButton('Remove', info => confirmRemovePanel(info, index)),
  ];
  if (panel.type === 'heading') {
    const toggle = () => {
      if (!toggledHeadings.delete(index)) {
        toggledHeadings.add(index);
      }
      applyFolding(current);
    };
    return { element: h('h2', {}, h('button', { class: 'btn ghost fold', onclick: toggle }, icon('down'), panel.title), editButtons) };
  }
  const enlarge = h('button', { type: 'button', class: 'btn sm ghost p2', 'aria-pressed': 'false' }, 'Enlarge');
  const view = createPanel(panel, panel.type === 'value' ? editButtons : [...editButtons, enlarge]);
  enlarge.addEventListener('click', () => enlarge.setAttribute('aria-pressed', String(view.element.classList.toggle('enlarged'))));
  observer.observe(view.element);
  return view;
}

/** @param {Board} current */
function renderActions({ board: info }) {
  const arrange = h('button', { class: 'btn', 'aria-pressed': String(container.classList.contains('editing')) }, 'Edit panels');
  arrange.addEventListener('click', () => arrange.setAttribute('aria-pressed', String(container.classList.toggle('editing'))));
  const copy = async () => {
    const saved = await openBoardEditor(info, { copy: true });
    if (saved) {
      location.assign(getPageUrl('board', { name: saved.name }));
    }
  };
  return info.built_in ? [renderEditButton('Copy to edit', copy, 'btn')]
    : [renderEditButton('Add panel', openPanelEditor, 'btn'), arrange, renderEditButton('Settings', openBoardEditor, 'btn')];
}

/** @param {Board} current */
function renderLayout(current) {
  const layout = JSON.stringify([current.board.revision, current.panels.map(panel => panel.title)]);
  const variables = JSON.stringify(current.variables);
  if (layout !== rendered.layout) {
    observer.disconnect();
    inViewport.clear();
    views = current.panels.map((_, index) => createView(current, index));
    views.forEach(({ element }, index) => element.style.setProperty('--width', String(current.panels[index].width)));
    container.replaceChildren(...views.map(view => view.element));
    applyFolding(current);
    find('#actions').replaceChildren(...renderActions(current));
    find('.empty').hidden = views.length > 0;
    setText(find('h1'), current.board.title);
    setTitle(current.board.title);
  }
  if (variables !== rendered.variables) {
    find('#variables').replaceChildren(...renderVariables(current.variables));
  }
  rendered = { layout, variables };
}

/** @param {AbortSignal} signal */
async function load(signal) {
  const { from, to, isLive } = getRange();
  const indexes = [...views.keys()].filter(index => inViewport.has(views[index].element)).slice(0, MAX_PANELS_PER_REQUEST);
  const key = `${location.search} ${indexes}`;
  if (key === loaded.key && performance.now() - loaded.at < (isLive && board ? board.refresh_ms : 60 * SECOND) && loaded.at > 0) {
    return;
  }

  // Values are evaluated at the end of the range, which must therefore be the pinned time.
  const end = getPinnedTime() !== null && !getParam('to') ? /** @type {number} */ (getPinnedTime()) : to;
  const [since, until] = [end - (to - from), end].map(time => new Date(time).toISOString());
  const query = { since, until, panel: indexes.map(String), var: getSelections() };
  try {
    board = /** @type {Board} */ (await get(`boards/${encodeURIComponent(getParam('name', 'fleet'))}`, query, signal));
  } catch (error) {
    container.classList.toggle('stale', !signal.aborted);
    throw error;
  }
  container.classList.remove('stale');
  loaded = { key, at: performance.now() };
  renderLayout(board);

  // Each value covers the step that ends at its time.
  const axis = { from: end - (to - from), to: end, step: board.step_ms, start: board.start_ms - board.step_ms };
  board.panels.forEach(({ data }, index) => data && views[index].update?.(data, axis));
}

initShell('boards', { title: 'Board', pinnable: true });
find('#range').append(createRangePicker());
find('#wall').addEventListener('click', () => board && createWallLink(board));
const reload = poll(SECOND, load, { followUrl: true });
