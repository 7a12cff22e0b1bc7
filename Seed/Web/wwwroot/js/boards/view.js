// Shows the panels of a board, and keeps those near the viewport up to date.
import { getRange } from '../charts/range.js';
import { get } from '../lib/api.js';
import { h, icon } from '../lib/dom.js';
import { poll } from '../lib/poll.js';
import { SECOND, now } from '../lib/time.js';
import { getPinnedTime } from '../lib/url.js';
import { createMomentBar } from './moment.js';
import { createPanel } from './panels.js';

/** @typedef {import('./model.js').Board} Board */
/** @typedef {{ name: string, selections: string[] }} BoardSource The selections have the form NAME=VALUE. */

/**
 * @typedef {object} BoardViewOptions
 * @property {() => BoardSource | null} getSource Returns null while no board is shown.
 * @property {(board: Board, index: number) => Node[]} [getActions] Returns additional buttons for a panel.
 * @property {(board: Board, isNewLayout: boolean) => void} [onLoad]
 */

/** The limit of the API. */
const MAX_PANELS_PER_REQUEST = 24;
const PINNED_REFRESH_MS = 60 * SECOND;
const PENDING_REFRESH_MS = 2 * SECOND;

/**
 * @param {HTMLElement} container
 * @param {BoardViewOptions} options
 * @returns {() => Promise<void>} A function that reloads the board immediately.
 */
export function createBoardView(container, { getSource, getActions = () => [], onLoad }) {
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
  const momentBar = createMomentBar();
  container.after(momentBar.element);

  /** @type {Board | undefined} */
  let board;
  /** @type {{ element: HTMLElement, update?: ReturnType<typeof createPanel>['update'] }[]} */
  let views = [];
  let rendered = { name: '', layout: '' };
  let loaded = { key: '', at: 0 };
  let clickedIndex = -1;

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
    const actions = getActions(current, index);
    if (panel.type === 'heading') {
      const toggle = () => {
        if (!toggledHeadings.delete(index)) {
          toggledHeadings.add(index);
        }
        applyFolding(current);
      };
      return { element: h('h2', {}, h('button', { class: 'btn ghost fold', onclick: toggle }, icon('down'), panel.title), actions) };
    }
    const enlarge = h('button', { type: 'button', class: 'btn sm ghost p2', 'aria-pressed': 'false' }, 'Enlarge');
    const view = createPanel(panel, panel.type === 'value' ? actions : [...actions, enlarge]);
    enlarge.addEventListener('click', () => enlarge.setAttribute('aria-pressed', String(view.element.classList.toggle('enlarged'))));
    ['pointerdown', 'focusin'].forEach(type => view.element.addEventListener(type, () => clickedIndex = index));
    observer.observe(view.element);
    return view;
  }

  /**
   * @param {Board} current
   * @returns {boolean} Whether the panels were replaced.
   */
  function renderLayout(current) {
    const { name, revision } = current.board;
    const layout = JSON.stringify([name, revision, current.panels.map(panel => panel.title)]);
    if (layout === rendered.layout) {
      return false;
    }
    if (name !== rendered.name) {
      toggledHeadings.clear();
    }
    rendered = { name, layout };
    observer.disconnect();
    inViewport.clear();
    views = current.panels.map((_, index) => createView(current, index));
    views.forEach(({ element }, index) => element.style.setProperty('--width', String(current.panels[index].width)));
    container.replaceChildren(...views.map(view => view.element));
    applyFolding(current);
    return true;
  }

  /**
   * Only lines cover the whole range. The other panels show the pinned time, if there is one.
   * @param {BoardSource} source
   * @param {number[]} indexes
   * @param {{ from: number, to: number }} range
   * @param {AbortSignal} signal
   * @returns {Promise<Board>}
   */
  async function fetchBoard({ name, selections }, indexes, { from, to }, signal) {
    const request = (/** @type {number[]} */ panels, /** @type {number} */ end) => {
      const [since, until] = [end - (to - from), end].map(time => new Date(time).toISOString());
      const parameters = { since, until, panel: panels.map(String), var: selections, skip_slow: 'true' };
      return get(`boards/${encodeURIComponent(name)}`, parameters, signal);
    };
    const pinnedTime = getPinnedTime();
    const instant = pinnedTime === null ? [] : indexes.filter(index => board?.panels[index].type !== 'line');
    /** @type {[Board, Board | false]} */
    const [result, atPinnedTime] = await Promise.all([
      request(indexes.filter(index => !instant.includes(index)), to),
      instant.length > 0 && request(instant, pinnedTime ?? to),
    ]);
    result.panels.forEach((panel, index) => {
      const pinned = atPinnedTime ? atPinnedTime.panels[index] : undefined;
      panel.data ??= pinned?.type === panel.type ? pinned.data : null;
    });
    return result;
  }

  /** @param {AbortSignal} signal */
  async function load(signal) {
    const source = getSource();
    if (!source) {
      momentBar.update(undefined, clickedIndex);
      return;
    }
    const { from, to, isLive } = getRange();
    const indexes = [...views.keys()].filter(index => inViewport.has(views[index].element)).slice(0, MAX_PANELS_PER_REQUEST);
    const key = JSON.stringify([location.search, source, indexes]);
    const isPending = indexes.some(index => !board?.panels[index]?.data);
    const refreshMs = isPending ? PENDING_REFRESH_MS : isLive && board ? board.refresh_ms : PINNED_REFRESH_MS;
    if (key === loaded.key && performance.now() - loaded.at < refreshMs) {
      return;
    }
    try {
      board = await fetchBoard(source, indexes, { from, to }, signal);
    } catch (error) {
      container.classList.toggle('stale', !signal.aborted);
      throw error;
    }
    container.classList.remove('stale');
    const isRefresh = key === loaded.key;
    loaded = { key, at: performance.now() };
    const isNewLayout = renderLayout(board);
    onLoad?.(board, isNewLayout);
    const end = Math.min(to, now());
    const range = board.shortened_range_ms ? { from: end - board.shortened_range_ms, to: end } : { from, to };

    // Each value covers the step that ends at its time.
    const axis = { ...range, step: board.step_ms, start: board.start_ms - board.step_ms };
    board.panels.forEach(({ data }, index) => (data || (!isRefresh && indexes.includes(index))) && views[index].update?.(data, axis));
    // The only node of the Kubernetes board is the reader, which has no host metrics.
    momentBar.update(source.name === 'kubernetes' ? undefined : board, clickedIndex);
  }

  const reload = poll(SECOND, load, { followUrl: true });
  return () => {
    loaded.key = '';
    return reload();
  };
}
