import { find, findAll, isReservedKey, setText } from '../lib/dom.js';
import { pluralize } from '../lib/format.js';
import { subscribe } from '../lib/live.js';
import { showErrorToast, showPageNotice } from '../lib/notices.js';
import { initShell } from '../lib/shell.js';
import { readStorage, writeStorage } from '../lib/storage.js';
import { bindParam, getPageUrl, getParam, getPinnedTime, onUrlChange, setParams } from '../lib/url.js';
import { currentUser } from '../lib/user.js';
import { renderFacets, syncFacets } from '../nodes/facets.js';
import { VERSION_PREFIX, findFilterError, needsExtraColumns, parseFilter, replaceTerm, splitTerms } from '../nodes/filter.js';
import { applyFrame, createFleet } from '../nodes/fleet.js';
import { createNodeMap } from '../nodes/map.js';
import { initMarks } from '../nodes/marks.js';
import { arrangeNodes } from '../nodes/order.js';
import { initOutageBars } from '../nodes/outages.js';
import { getShownProperties, initColumnsMenu } from '../nodes/properties.js';
import { renderSummary } from '../nodes/summary.js';
import { DEFAULT_SORT, createNodeTable } from '../nodes/table.js';
import { showReceiverNotice } from '../receivers/notice.js';


/** Keeps the names within the 8 KiB that the server allows for a URL. */
const MAX_COMPARED_NODES = 100;

/** After a longer gap, such as while the page was hidden, a full frame is requested to fill the CPU history. */
const MAX_FRAME_GAP_MS = 5000;

/** The interval for re-sorting rows as metrics change. A shorter interval makes the table hard to read. */
const REORDER_INTERVAL_MS = 5000;

/**
 * The local storage key for the setup state. `started` keeps the setup steps visible after the first node joins. `finished` hides the
 * steps.
 */
const SETUP_STATE_KEY = 'setup';

/** @type {Record<string, 1 | -1>} */
const FOCUS_KEYS = { ArrowDown: 1, j: 1, ArrowUp: -1, k: -1 };

const fleet = createFleet();
/** @type {Set<string>} */
const marked = new Set();
const table = createNodeTable(find('#table'), fleet, marked);
const setListedNodes = initMarks(marked, table.update);
const map = createNodeMap(find('#map'), fleet);
let lastFrameAt = -Infinity;
let hasExtraColumns = false;
let arrangeAt = 0;
/** @type {(() => void) | undefined} */
let reloadOutages;
/** @type {(() => void) | undefined} */
let updateSetup;

function isMapView() {
  return location.hash === '#map';
}

/** Filters, sorts and groups the nodes. */
function arrange() {
  const matches = parseFilter(getParam('filter'));
  const indexes = [...fleet.name.keys()].filter(index => matches(fleet, index));
  const groups = arrangeNodes(fleet, indexes, isMapView() ? 'name' : getParam('sort', DEFAULT_SORT), getParam('group'));
  (isMapView() ? map : table).setGroups(groups);
  arrangeAt = performance.now() + REORDER_INTERVAL_MS;
  setListedNodes(indexes.map(index => fleet.name[index]));
  find('#table').classList.toggle(
    'show-versions', getParam('filter').includes(VERSION_PREFIX) || new Set(fleet.version.filter(Boolean)).size > 1);

  const compare = find('#compare');
  const compared = indexes.length === fleet.name.length ? [] : indexes;
  compare.hidden = indexes.length < 2 || compared.length > MAX_COMPARED_NODES;
  compare.setAttribute('href', getPageUrl('explorer', { node: compared.slice(0, MAX_COMPARED_NODES).map(index => fleet.name[index]) }));
  find('#empty').hidden = indexes.length > 0;
  const filterError = indexes.length === 0 && findFilterError(getParam('filter'), fleet);
  const noMatchText = filterError ? `Invalid filter: ${filterError}.` : 'No nodes match. Press Esc to clear the filter.';
  setText(find('#empty'), fleet.name.length ? noMatchText : 'No nodes yet.');
  setText(find('#node-count'), [
    (indexes.length < fleet.name.length ? `${indexes.length.toLocaleString('en')} of ` : '') + pluralize(fleet.name.length, 'node'),
    !isMapView() && !getParam('sort') && 'problems first',
    getPinnedTime() === null && 'updated every second',
  ].filter(Boolean).join(' · '));
}

function updateValues() {
  const metric = getParam('metric');
  if (isMapView()) {
    map.update(metric === 'mem' || metric === 'disk' ? metric : 'cpu');
  } else {
    table.update();
  }
}

function applyUrl() {
  find('#table').hidden = find('#columns').hidden = isMapView();
  find('#map').hidden = find('#map-metric').hidden = !isMapView();
  /** @type {HTMLInputElement} */ (find(`[name=view][value=${isMapView() ? 'map' : 'table'}]`)).checked = true;
  syncFacets();
  if (fleet.frame > 0) {
    arrange();
    updateValues();
  }
}

/** @param {boolean} isFirst */
function createRequest(isFirst) {
  if (isFirst) {
    lastFrameAt = -Infinity;
  }
  if (getPinnedTime() !== null) {
    return `past ${getPinnedTime()}`;
  }
  const needsExtra = needsExtraColumns(getParam('filter')) || getShownProperties().length > 0;
  const canUseDelta = performance.now() - lastFrameAt < MAX_FRAME_GAP_MS && (hasExtraColumns || !needsExtra);
  hasExtraColumns = needsExtra;
  return `${needsExtra ? 'numbers' : 'fleet'} ${canUseDelta ? fleet.frame : 0}`;
}

function updateFirstRunLayout() {
  find('main').classList.toggle('first-run', !find('#setup').hidden && fleet.name.length <= 1);
}

async function offerSetup() {
  const { permissions, scoped } = await currentUser;
  const state = readStorage('localStorage', SETUP_STATE_KEY);
  const isEmpty = fleet.name.every(name => name === fleet.seed);
  const canSetUp = !scoped && permissions.includes('manage-nodes') && permissions.includes('configure');
  if (!canSetUp || getPinnedTime() !== null || state === 'finished' || (!isEmpty && state !== 'started')) {
    showReceiverNotice();
    return;
  }
  const { showSetup } = await import('../nodes/setup.js');
  writeStorage('localStorage', SETUP_STATE_KEY, 'started');
  updateSetup = showSetup(find('#setup'), fleet, () => {
    writeStorage('localStorage', SETUP_STATE_KEY, 'finished');
    updateFirstRunLayout();
    showReceiverNotice();
  });
  updateFirstRunLayout();
}

/** @param {Record<string, any>} frame */
function render(frame) {
  showPageNotice('fleet', frame.error ?? null);
  if (frame.error) {
    return;
  }
  const isFirstFrame = lastFrameAt === -Infinity;
  applyFrame(fleet, frame);
  lastFrameAt = performance.now();
  showPageNotice('seed-warning', fleet.warning || null, 'warn');
  renderSummary(fleet);
  if (frame.label_map || frame.version) {
    renderFacets(fleet);
  }
  if (frame.name || frame.state || frame.urgency || frame.alert || frame.label_map || frame.version || frame.kernel) {
    arrangeAt = 0;
  }
  if (isFirstFrame || (lastFrameAt >= arrangeAt && !(isMapView() ? map : table).isInUse())) {
    arrange();
  }
  updateValues();
  if (!reloadOutages) {
    reloadOutages = initOutageBars(fleet);
    offerSetup().catch(showErrorToast);
  } else if (isFirstFrame) {
    reloadOutages();
  }
  if (frame.name) {
    updateSetup?.();
    updateFirstRunLayout();
  }
}

initShell('nodes', { pinnable: true });
bindParam('filter');
bindParam('metric', 'cpu');
initColumnsMenu();
onUrlChange(applyUrl);
applyUrl();
subscribe(createRequest, render);

findAll('[name=view]').forEach(input => input.addEventListener('change', () => {
  history.pushState(null, '', location.pathname + location.search + (input.getAttribute('value') === 'map' ? '#map' : ''));
  applyUrl();
}));
find('#add-node').addEventListener('click', () => {
  setParams({ at: null }, { push: true });
  import('../nodes/join.js').then(({ openAddNodeDialog }) => openAddNodeDialog(fleet), showErrorToast);
});
find('main').addEventListener('click', ({ target }) => {
  const term = target instanceof Element ? target.closest('[data-term]')?.getAttribute('data-term') : null;
  if (term) {
    const filter = getParam('filter');
    setParams({ filter: replaceTerm(filter, term.slice(0, term.search(/[:=]/) + 1), splitTerms(filter).includes(term) ? '' : term) });
  }
});
addEventListener('keydown', event => {
  const isArrowInFilter = event.key === 'ArrowDown' && event.target === find('.filter input');
  if (Object.hasOwn(FOCUS_KEYS, event.key) && !isMapView() && (isArrowInFilter || !isReservedKey(event))) {
    event.preventDefault();
    table.moveFocus(FOCUS_KEYS[event.key]);
  } else if (event.key === 'Escape' && getParam('filter') && !isReservedKey(event)) {
    // Prevents the same key press from also returning to live data.
    event.preventDefault();
    setParams({ filter: null });
  }
}, { capture: true });
