import { createRangePicker, getRange, setDataPeriod } from '../charts/range.js';
import { ApiError, get, getErrorMessage, post } from '../lib/api.js';
import { find, findAll, isReservedKey, setText } from '../lib/dom.js';
import { createTextFilter } from '../lib/list.js';
import { subscribe } from '../lib/live.js';
import { showErrorToast, showPageNotice, showToast } from '../lib/notices.js';
import { initShell, setTitle } from '../lib/shell.js';
import { isReporting } from '../lib/states.js';
import { formatDateTime, now } from '../lib/time.js';
import { bindParam, getPageUrl, getParam, getPinnedTime, onUrlChange, setParams } from '../lib/url.js';
import { initAlerts } from '../node/alerts.js';
import { initAvailability } from '../node/availability.js';
import { initBoard } from '../node/board.js';
import { createChartGrid } from '../node/chart-grid.js';
import { initDetails, renderHeader } from '../node/details.js';
import { initDevice, isDevice } from '../node/device.js';
import { findSeries, indexMetrics, mergeValues } from '../node/metrics.js';
import { initProcessList } from '../node/processes.js';
import { getTab, initTabs, setTabCount } from '../node/tabs.js';

/** @typedef {import('../node/metrics.js').NodeDetail} NodeDetail */
/** @typedef {{ error: string, status_code: number }} LiveError */
/** @typedef {import('../node/chart-grid.js').ChartSpec} ChartSpec */

const DEVICE_TABS = ['storage', 'network'];

/** The name or ID of the node. */
const requestedName = getParam('name');
const nodePath = `nodes/${encodeURIComponent(requestedName)}`;

/** @type {ReturnType<typeof createView> | undefined} */
let view;

/** @type {NodeDetail['metrics']} The metrics in the last full WebSocket response. */
let knownMetrics = [];
let knownMetricsVersion = 0;

/** The ID of the node, once it has been loaded. */
let nodeId = '';

/** Whether the rename dialog is open, or has already started to load the page of the new name. */
let isRenaming = false;

/** The newly added chart, which receives focus after it loads. */
let selectorToFocus = '';

function getAddedSelectors() {
  return [...new Set(new URLSearchParams(location.search).getAll('chart'))].filter(Boolean);
}

/** @param {string} selector */
function addChart(selector) {
  selectorToFocus = selector;
  setParams({ chart: [...new Set([selector, ...getAddedSelectors()])] }, { push: true });
  focusAddedChart();
}

function focusAddedChart() {
  const chart = findAll('#charts > *').find(element => selectorToFocus !== '' && element.dataset.added === selectorToFocus);
  if (chart) {
    selectorToFocus = '';
    chart.querySelector('div')?.focus();
  }
}

/** @param {string} selector */
function removeChart(selector) {
  setParams({ chart: getAddedSelectors().filter(other => other !== selector) }, { push: true });
  find('[data-command=addChart]').focus();
}

/**
 * Sets up the page once the node is known to exist.
 * @param {NodeDetail} initialNode
 */
function createView(initialNode) {
  const { name } = initialNode;
  let node = initialNode;
  let index = indexMetrics(node.metrics);
  const hasHostMetrics = () => !isDevice(node) && (node.cores > 0 || findSeries(index, 'system.memory.limit').length > 0);
  let chartsKey = '';
  /** @type {Promise<ChartSpec[]>} */
  let chartsRequest = Promise.resolve([]);
  /** @type {{ request: Promise<ChartSpec[]>, filter: string } | undefined} */
  let shown;
  const overview = createChartGrid(find('#charts'), name, removeChart);
  const devices = createChartGrid(find('#device-charts'), name);
  const details = initDetails(name, addChart);
  const updateAvailability = initAvailability(find('#availability'), node);

  /**
   * Reloads the charts only when the series or the view change. Otherwise, the "fullest" and "hottest" charts could switch devices every
   * second.
   */
  async function renderCharts() {
    const tab = getTab();
    const added = tab === 'metrics' ? getAddedSelectors() : [];
    const hasValues = node.metrics.some(metric => metric.value !== null);
    const key = JSON.stringify([tab, added, knownMetricsVersion, node.metrics.length, node.since, hasValues]);
    if (tab !== 'metrics' && !DEVICE_TABS.includes(tab)) {
      return;
    }
    if (key !== chartsKey) {
      chartsKey = key;
      const set = tab !== 'metrics' ? tab : hasHostMetrics() ? 'overview' : null;
      chartsRequest = get(`${nodePath}/charts`, { set, metric: added });
    }
    const request = chartsRequest;
    try {
      const charts = await request;
      if (request === chartsRequest && (shown?.request !== request || shown.filter !== getParam('q'))) {
        shown = { request, filter: getParam('q') };
        showPageNotice('charts', null);
        showCharts(tab, charts);
      }
    } catch (error) {
      if (request === chartsRequest) {
        chartsKey = '';
        showPageNotice('charts', `Failed to load the charts. ${getErrorMessage(error)}`);
      }
    }
  }

  /**
   * @param {string} tab
   * @param {ChartSpec[]} all
   */
  function showCharts(tab, all) {
    if (tab === 'metrics') {
      overview.setCharts(all);
      find('#charts').hidden = all.length === 0;
      focusAddedChart();
      return;
    }
    const matches = createTextFilter(getParam('q'));
    const charts = all.filter(chart => matches(chart.title, chart.subtitle));
    devices.setCharts(charts);
    find('#no-devices').hidden = charts.length > 0;
    setText(find('#no-devices'), all.length ? 'No charts match the filter.' : `This node is not reporting any ${tab} devices.`);
  }

  /** @type {Record<string, () => Promise<unknown>>} */
  const commands = {
    async addChart() {
      const selector = await (await import('../node/metric-picker.js')).openMetricPicker(index);
      if (selector) {
        addChart(selector);
      }
    },
    async changes() {
      const { openChangesDialog } = await import('../changes/dialog.js');
      const { from, to, isLive } = getRange();
      const pinned = getPinnedTime();
      const end = Math.min(to, now());
      await (pinned !== null || isLive ? openChangesDialog(name, pinned) : openChangesDialog(name, end, end - from));
    },
    actions: async () => (await import('../actions/dialog.js')).openActionsDialog({ node: name, title: `Actions on ${name}` }),
    async logs() {
      const { from, to, isLive } = getRange();
      const pinned = getPinnedTime();
      const range = pinned !== null ? { until: new Date(pinned).toISOString() }
        : isLive ? {} : { since: new Date(from).toISOString(), until: new Date(to).toISOString() };
      location.assign(getPageUrl('logs', { nodes: name, ...range }, null));
    },
    labels: async () => await (await import('../nodes/manage.js')).openLabelsDialog(name) && loadLatest(),
    async rename() {
      const { openRenameDialog } = await import('../nodes/rename.js');
      isRenaming = true;
      isRenaming = await openRenameDialog(name);
    },
    maintenance: async () => await (await import('../alerts/maintenance.js'))
      .openMaintenanceDialog(name, !find('#maintenance').hidden) && loadLatest(),
    async endMaintenance() {
      await post(`${nodePath}/maintenance`, { for: '0s' });
      showToast(`Ended maintenance on ${name}.`);
      await loadLatest();
    },
    async retire() {
      if (await (await import('../nodes/manage.js')).openRetireDialog([name])) {
        location.assign('retired');
      }
    },
    async remove() {
      if (await (await import('../nodes/manage.js')).openRemoveNodeDialog(name)) {
        location.assign('./');
      }
    },
  };
  const changesButton = find('[data-command=changes]');
  addEventListener('keydown', event => {
    if (event.key === 'W' && !event.repeat && !isReservedKey(event) && !changesButton.hidden) {
      commands.changes().catch(showErrorToast);
    }
  });
  for (const button of findAll('[data-command]')) {
    button.addEventListener('click', () => {
      find('#node-menu').hidePopover();
      commands[button.dataset.command ?? '']().catch(showErrorToast);
    });
  }
  if (getParam('renamed')) {
    setParams({ renamed: null });
    import('../nodes/rename.js').then(module => module.showRenameResult(), showErrorToast);
  }
  setTitle(name);
  changesButton.hidden = !hasHostMetrics() && !isDevice(node);
  find('#processes').hidden = !hasHostMetrics();
  if (!hasHostMetrics() && findSeries(index, 'application.up').length > 0) {
    ['processes', 'storage', 'network', 'containers', 'units'].forEach(tab => find(`#tabs [href="#${tab}"]`).hidden = true);
    if (!location.hash && getAddedSelectors().length === 0) {
      history.replaceState(history.state, '', `${location.pathname}${location.search}#applications`);
    }
  }
  initTabs(name, initBoard(name, isDevice(node), getTab));
  initProcessList(() => node, getTab);
  if (isDevice(node)) {
    initDevice(name);
  }
  initAlerts(find('#alerts'), node.node.id);
  onUrlChange(renderCharts);

  return {
    /** @param {NodeDetail} sample The node at the pinned time, or the latest data. */
    renderSample(sample) {
      renderHeader(sample);
      details.renderSample(sample);
    },

    /** @param {NodeDetail} latest */
    renderLatest(latest) {
      node = latest;
      index = indexMetrics(node.metrics);
      overview.update(node, index);
      devices.update(node, index);
      renderCharts();
      details.renderLatest(node);
      updateAvailability(node);
      if (getTab() !== 'applications') {
        setTabCount('applications', findSeries(index, 'application.up').filter(metric => metric.value !== null).length);
      }
      if (getTab() !== 'containers') {
        setTabCount('containers', findSeries(index, 'container.cpu.time').filter(metric => metric.value !== null).length);
      }
    },
  };
}

/** @param {string | null} reason Null if the node exists. */
function setUnknown(reason) {
  find('#unknown').hidden = reason === null;
  findAll('#content, #buttons, #state, #labels, #summary').forEach(element => element.toggleAttribute('hidden', reason !== null));
  setText(find('#unknown-reason'), reason ?? '');
}

/** @param {NodeDetail} node */
function showLatest(node) {
  setUnknown(null);
  showPageNotice('node', null);
  const lastSample = node.node.last_sample;
  setDataPeriod(Date.parse(node.first_seen ?? '') || 0, lastSample && !isReporting(node.state) ? Date.parse(lastSample) : null);
  nodeId = node.node.id;
  view ??= createView(node);
  view.renderLatest(node);
  return view;
}

/** Opens the page of the node's new name. Returns false if the node has not been renamed. */
async function followRename() {
  /** @type {NodeDetail} */
  const { name } = await get(`nodes/${encodeURIComponent(nodeId)}`);
  if (name === requestedName) {
    return false;
  }
  const url = new URL(location.href);
  url.searchParams.set('name', name);
  if (!isRenaming) {
    location.replace(url);
  }
  return true;
}

/** @param {unknown} error */
async function showError(error) {
  if (!(error instanceof ApiError && error.status === 404)) {
    showPageNotice('node', getErrorMessage(error));
    return;
  }

  // If the node cannot be read by its ID either, the original error applies.
  if (!nodeId || !await followRename().catch(() => false)) {
    setUnknown(`There is no node named “${requestedName}”. It may have been removed or renamed, or you may not have access to it.`);
  }
}

/**
 * Fetches the current node data. This is required while the time is pinned, because live updates stop and historical responses contain only
 * the series shown in the tables.
 */
async function loadLatest() {
  /** @type {NodeDetail} */
  const node = await get(nodePath);
  showLatest(node);
  return node;
}

/** @param {NodeDetail | LiveError} message */
async function handleMessage(message) {
  const pinnedTime = getPinnedTime();
  if (pinnedTime === null) {
    showPageNotice('pinned', null);
    if ('error' in message) {
      throw new ApiError(message.error, message.status_code);
    }
    showLatest(message).renderSample(message);
    return;
  }

  const latest = !view || 'error' in message ? await loadLatest() : null;
  if (pinnedTime !== getPinnedTime()) {
    return;
  }
  if ('error' in message) {
    showPageNotice('pinned', `No data for ${formatDateTime(pinnedTime, true)}: ${message.error}.`, 'warn');
    const time = new Date(pinnedTime).toISOString();
    const tables = { metrics: [], processes: [], hardware: [], filesystems: [], ports: [], core_usage: [] };
    view?.renderSample({ .../** @type {NodeDetail} */ (latest), time, ...tables });
  } else {
    showPageNotice('pinned', null);
    view?.renderSample(message);
  }
}

/** @param {NodeDetail | import('../node/metrics.js').NodeValues | LiveError} response */
function expandResponse(response) {
  if ('values' in response) {
    return mergeValues(knownMetrics, response);
  }
  if ('metrics' in response) {
    knownMetrics = response.metrics;
    knownMetricsVersion++;
  }
  return response;
}

initShell('nodes', { title: requestedName || 'Node', pinnable: true });
if (requestedName) {
  setText(find('#name'), requestedName);
  find('#toolbar').prepend(createRangePicker());
  bindParam('q');
  subscribe(() => getPinnedTime() === null ? `node-values ${requestedName}` : `node-at ${getPinnedTime()} ${requestedName}`,
    response => handleMessage(expandResponse(response)).catch(showError));
} else {
  setUnknown('The URL does not specify a node name.');
  subscribe(() => 'time', () => {});
}
