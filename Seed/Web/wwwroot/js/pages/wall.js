// A wall screen. Nobody operates it, so it retries every failure and never navigates to a page that may fail to load.
import { createPanel } from '../boards/panels.js';
import { renderStatusLine } from '../boards/status-line.js';
import { find, findAll, h, setText } from '../lib/dom.js';
import { MINUTE, SECOND, formatDateTime, formatDuration, syncClock } from '../lib/time.js';

/**
 * @typedef {object} Wall
 * @property {string} title
 * @property {string[]} variables
 * @property {number} from_ms
 * @property {number} to_ms
 * @property {number} start_ms
 * @property {number} step_ms
 * @property {number} refresh_ms
 * @property {import('../boards/model.js').Panel[]} panels
 * @property {number} omitted
 * @property {import('../boards/status-line.js').StatusLine} [status]
 */

const FORBIDDEN = 403;
const REQUEST_TIMEOUT_MS = MINUTE;
const RETRY_INTERVAL_MS = 5 * SECOND;

/** How long an update can be overdue before the screen is marked as stale. */
const GRACE_PERIOD_MS = 10 * SECOND;

/** During a rolling upgrade, a load balancer alternates between builds. */
const MIN_RELOAD_INTERVAL_MS = 30 * SECOND;

const DESIGN_WIDTH_PX = 1440;
const MIN_ZOOM = 0.5;
const PLOT_HEIGHT_PX = { min: 112, max: 720, step: 16 };

const build = /\/assets\/(\w+)\//.exec(import.meta.url)?.[1];
const main = find('main');
const container = find('#panels');

/** @type {{ element: HTMLElement, update?: ReturnType<typeof createPanel>['update'] }[]} */
let views = [];
let layout = '';
let fittedSize = '';
let failure = '';

/** @type {{ seedTime: number, clockTime: number, monotonicTime: number, refreshMs: number } | null} */
let lastUpdate = null;

/** Scales the board and its charts so that they fill the screen, which cannot be scrolled. */
function fitToScreen() {
  const getHeight = () => main.getBoundingClientRect().height;
  const getSize = () => `${innerWidth} ${innerHeight} ${getHeight()}`;
  if (getSize() === fittedSize) {
    return;
  }
  const fits = (/** @type {number} */ zoom, /** @type {number} */ plotHeight) => {
    main.style.setProperty('--zoom', String(zoom));
    main.style.setProperty('--plot-height', `${plotHeight}px`);
    return getHeight() <= innerHeight;
  };
  const minZoom = matchMedia('(max-width: 48rem)').matches ? 1 : MIN_ZOOM;
  let zoom = Math.max(1, innerWidth / DESIGN_WIDTH_PX);
  let height = PLOT_HEIGHT_PX.min;
  while (zoom > minZoom && !fits(zoom, height)) {
    zoom = Math.max(minZoom, zoom * 0.95);
  }
  while (height < PLOT_HEIGHT_PX.max && fits(zoom, height + PLOT_HEIGHT_PX.step)) {
    height += PLOT_HEIGHT_PX.step;
  }
  fits(zoom, height);
  fittedSize = getSize();
}

/** @param {Wall} wall */
function render(wall) {
  const current = JSON.stringify(wall.panels.map(panel => ({ ...panel, data: null })));
  const isNewLayout = current !== layout;
  if (isNewLayout) {
    views = wall.panels.map(panel => panel.type === 'heading' ? { element: h('h2', {}, panel.title) }
      : createPanel(panel, [], { marksOf: null }));
    views.forEach(({ element }, index) => element.style.setProperty('--width', String(wall.panels[index].width)));
    container.replaceChildren(...views.map(view => view.element));
    layout = current;
  }
  syncClock(wall.to_ms);

  // Each value covers the step that ends at its time.
  const axis = { from: wall.from_ms, to: wall.to_ms, step: wall.step_ms, start: wall.start_ms - wall.step_ms };
  wall.panels.forEach(({ data }, index) => (data || isNewLayout) && views[index].update?.(data, axis));
  const omitted = wall.omitted > 0 ? [`${wall.omitted} more panels not shown`] : [];
  document.title = wall.title;
  setText(find('h1'), wall.title);
  setText(find('#selection'), [`Last ${formatDuration(wall.to_ms - wall.from_ms)}`, ...wall.variables, ...omitted].join(' · '));
  renderStatusLine(wall.status);
  fitToScreen();
  lastUpdate = { seedTime: wall.to_ms, clockTime: Date.now(), monotonicTime: performance.now(), refreshMs: wall.refresh_ms };
}

function clear() {
  container.replaceChildren();
  renderStatusLine();
  setText(find('h1'), 'ClusterMonitor');
  setText(find('#selection'), '');
  document.title = 'ClusterMonitor';
  views = [];
  layout = '';
  lastUpdate = null;
}

function renderStatus() {
  // The system clock can be set back, and the monotonic clock stops while the device is suspended.
  const ageMs = lastUpdate ? Math.max(Date.now() - lastUpdate.clockTime, performance.now() - lastUpdate.monotonicTime) : 0;
  const isStale = lastUpdate ? ageMs > lastUpdate.refreshMs + GRACE_PERIOD_MS : failure !== '';
  const updated = lastUpdate ? `Updated ${formatDateTime(lastUpdate.seedTime, true)}` : '';
  document.body.classList.toggle('stale', isStale);
  find('#outage').hidden = !isStale;
  setText(find('#updated'), updated);
  setText(find('#outage strong'), lastUpdate ? `No update for ${formatDuration(ageMs)}` : 'No data');
  setText(find('#outage p'), [failure || 'The seed is not responding', updated].filter(Boolean).join(' · '));
}

/**
 * @param {string} url
 * @param {Record<string, string>} [headers]
 */
async function download(url, headers) {
  const response = await fetch(url, { headers, signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) });
  return { response, text: await response.text() };
}

/** Reloads only when the new page and all of its files are available, because a browser stays on its error page. */
async function reloadAfterUpgrade() {
  const page = await download('wall');
  const urls = findAll('link[href], script[src]', new DOMParser().parseFromString(page.text, 'text/html'))
    .map(element => element.getAttribute('href') ?? element.getAttribute('src') ?? '');
  if (page.response.ok && urls.length > 0 && (await Promise.all(urls.map(url => download(url)))).every(file => file.response.ok)) {
    location.reload();
  }
}

/** @returns {Promise<string>} The reason why the screen was not updated, or an empty string. */
async function update() {
  const { response, text } = await download('wall/data', { 'Wall-Secret': location.hash.slice(1) });
  const seedBuild = response.headers.get('Wall-Build');
  if (seedBuild === null) {
    return `The seed is not responding (HTTP ${response.status})`;
  }
  if (seedBuild !== build && performance.now() > MIN_RELOAD_INTERVAL_MS) {
    await reloadAfterUpgrade();
  }
  const json = JSON.parse(text);
  if (response.ok) {
    render(json);
    return '';
  }
  if (response.status === FORBIDDEN) {
    clear();
  }
  return json.error.charAt(0).toUpperCase() + json.error.slice(1);
}

async function run() {
  failure = await update().catch(error => {
    console.warn('Failed to update the wall screen', error);
    return 'The seed is not responding';
  });
  setTimeout(run, failure || !lastUpdate ? RETRY_INTERVAL_MS : lastUpdate.refreshMs);
  renderStatus();
}

/** The browser releases the lock whenever the page is hidden, and may refuse it, for example to save power. */
function keepScreenOn() {
  navigator.wakeLock?.request().catch(error => console.info('Failed to keep the screen on', error));
}

addEventListener('resize', fitToScreen);
document.addEventListener('visibilitychange', () => document.hidden || keepScreenOn());
setInterval(renderStatus, SECOND);
keepScreenOn();
run();
