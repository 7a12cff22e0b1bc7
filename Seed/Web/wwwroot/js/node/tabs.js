// The URL fragment selects the tab.
import { getErrorMessage } from '../lib/api.js';
import { find, findAll, setText } from '../lib/dom.js';
import { poll } from '../lib/poll.js';
import { SECOND } from '../lib/time.js';
import { getParam, onUrlChange, setParams } from '../lib/url.js';
import { EMPTY_TEXTS } from '../workloads/empty-texts.js';
import { createWorkloadTable, loadWorkloads } from '../workloads/tables.js';

const POLL_INTERVAL_MS = 3 * SECOND;
const TABS = ['metrics', 'processes', 'storage', 'network', 'applications', 'containers', 'units', 'jobs'];

/** @type {import('../workloads/tables.js').WorkloadKind[]} */
const WORKLOAD_KINDS = ['applications', 'containers', 'units', 'jobs'];

let currentTab = TABS[0];

/** Returns the selected tab. Unknown fragments, such as the skip link target, do not change the selection. */
export function getTab() {
  const name = location.hash.slice(1) || TABS[0];
  return currentTab = TABS.includes(name) ? name : currentTab;
}

/**
 * @param {string} tab
 * @param {number} count
 */
export function setTabCount(tab, count) {
  const badge = find(`#tabs [href="#${tab}"] .badge`);
  badge.hidden = count === 0;
  setText(badge, String(count));
}

/**
 * @param {string} nodeName
 * @param {(application: import('../workloads/tables.js').Workload | undefined) => void} showBoard
 */
export function initTabs(nodeName, showBoard) {
  const tables = new Map(WORKLOAD_KINDS.map(kind => [kind, createWorkloadTable(kind)]));
  const reload = poll(POLL_INTERVAL_MS, async signal => {
    const kind = WORKLOAD_KINDS.find(candidate => candidate === getTab());
    if (!kind) {
      return;
    }
    try {
      const { workloads, total, silent } = await loadWorkloads(kind, { node: nodeName }, signal);

      // Show only the selected application, so that its board is visible without scrolling.
      const selected = workloads.filter(({ name }) => kind === 'applications' && name === getParam('q'));
      tables.get(kind)?.update(selected.length ? selected : workloads,
        silent ? 'The node is not responding.' : EMPTY_TEXTS[kind]);
      setTabCount(kind, total);
      if (kind === 'applications') {
        showBoard(selected[0] ?? workloads.find(({ state }) => state === 'ok') ?? workloads[0]);
      }
    } catch (error) {
      signal.throwIfAborted();
      tables.get(kind)?.update([], `Failed to list ${kind}: ${getErrorMessage(error)}`);
    }
  }, { followUrl: true });

  let shownTab = '';
  function update() {
    const tab = getTab();
    if (tab === shownTab) {
      return;
    }
    for (const link of findAll('#tabs a')) {
      link.ariaCurrent = link.getAttribute('href') === `#${tab}` ? 'page' : null;
    }
    for (const element of findAll('[data-tab]')) {
      element.hidden = !element.dataset.tab?.split(' ').includes(tab);
    }
    find('#workload-table').replaceChildren(...[...tables].filter(([kind]) => kind === tab).map(([, table]) => table.element));
    if (shownTab) {
      reload();
    }
    shownTab = tab;
  }

  // Clear the chart filter when switching tabs, because it would hide everything on the new tab.
  findAll('#tabs a').forEach(link => link.addEventListener('click', () => setParams({ q: null })));
  onUrlChange(update);
  update();
}
