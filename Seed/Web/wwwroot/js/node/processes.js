// The process tables of the node page: the top processes of a sample, and the full list on the Processes tab.
import { get, getErrorMessage } from '../lib/api.js';
import { find, findAll, h, renderMessage, setText } from '../lib/dom.js';
import { formatPercent, formatSize, pluralize } from '../lib/format.js';
import { createList, createOrderLock } from '../lib/list.js';
import { poll } from '../lib/poll.js';
import { isReporting } from '../lib/states.js';
import { SECOND, formatDateTime } from '../lib/time.js';
import { getPageUrl, getParam, getPinnedTime, onUrlChange, setParams } from '../lib/url.js';

const POLL_INTERVAL_MS = 3 * SECOND;

/**
 * One process, or the sum of the processes of a program, which has no PID.
 * @typedef {object} Process
 * @property {number | null} pid
 * @property {string} name
 * @property {string} [script]
 * @property {number} [count]
 * @property {string | null} user
 * @property {number} cpu A fraction of one core.
 * @property {number} memory_bytes
 * @property {boolean} memory_estimated
 * @property {string} explorer_metric
 */

/**
 * @typedef {object} ProcessList
 * @property {string} time
 * @property {boolean} top_only
 * @property {number} total
 * @property {number} node_count
 * @property {Process[]} processes
 * @property {string[]} users
 * @property {{ message: string }[]} warnings
 */

const getSortKey = () => getParam('sort') === 'memory' ? 'memory' : 'cpu';

/** @param {Process} process */
const getKey = ({ pid, name, script, user }) => JSON.stringify([pid, name, script, user]);

/**
 * @param {string} nodeName
 * @param {Process} process
 * @param {string} label
 */
function renderLink(nodeName, process, label) {
  const href = getPageUrl('explorer', { metric: process.explorer_metric, node: nodeName });
  return h('a', { href, title: `Chart the memory and CPU of ${label}` }, label);
}

/** @param {Process} process */
function renderUsage({ cpu, memory_bytes: memory, memory_estimated: isEstimated }) {
  return [
    h('td', { class: 'num' }, formatPercent(cpu * 100)),
    h('td', { class: 'num' }, `${isEstimated ? '~' : ''}${formatSize(memory)}`),
  ];
}

/**
 * @param {HTMLElement} card
 * @param {(process: Process) => HTMLElement} renderRow
 * @returns {(processes: Process[]) => void}
 */
function createTable(card, renderRow) {
  const updateRows = createList(find('tbody', card), getKey, renderRow);
  const headings = findAll('th[data-sort]', card);
  function updateHeadings() {
    for (const heading of headings) {
      heading.ariaSort = heading.dataset.sort === getSortKey() ? 'descending' : null;
    }
  }

  for (const heading of headings) {
    heading.addEventListener('click', () => setParams({ sort: heading.dataset.sort === 'memory' ? 'memory' : null }));
  }
  onUrlChange(updateHeadings);
  updateHeadings();
  return processes => {
    updateRows(processes);
    find('table', card).hidden = processes.length === 0;
    find('.empty', card).hidden = processes.length > 0;
    find('.estimate', card).hidden = !processes.some(process => process.memory_estimated);
  };
}

/**
 * @param {string} nodeName
 * @returns {(processes: Process[]) => void} A function that shows the top processes of a sample.
 */
export function initTopProcesses(nodeName) {
  const updateTable = createTable(find('#processes'), process => {
    const { pid, name, script, count, user } = process;
    return h('tr', {},
      h('td', {},
        renderLink(nodeName, process, [name, script].filter(Boolean).join(' ')),
        h('span', { class: 'sub' }, [user, pid === null ? `${count} processes` : `PID ${pid}`].filter(Boolean).join(' · '))),
      renderUsage(process));
  });
  /** @type {Process[]} */
  let shown = [];
  function render() {
    const field = getSortKey() === 'memory' ? 'memory_bytes' : 'cpu';
    updateTable(shown.toSorted((first, second) => second[field] - first[field]));
  }

  onUrlChange(render);
  return processes => {
    shown = processes;
    render();
  };
}

/** @param {ProcessList} list */
function describeList({ time, top_only: isTopOnly, total, processes }) {
  if (isTopOnly) {
    return `Top programs at ${formatDateTime(time, true)}`;
  }
  return processes.length < total ? `Top ${processes.length} of ${total}` : pluralize(total, 'process', 'processes');
}

/**
 * @param {() => import('./metrics.js').NodeDetail} getNode Returns the latest details of the node.
 * @param {() => string} getTab
 */
export function initProcessList(getNode, getTab) {
  const card = find('#process-list');
  const userSelect = /** @type {HTMLSelectElement} */ (find('select', card));
  const updateTable = createTable(card, process => h('tr', {},
    h('td', { class: 'wrap' }, renderLink(getNode().name, process, process.name)),
    h('td', { class: 'num quiet p2' }, process.pid ?? ''),
    h('td', { class: 'wrap' }, process.user),
    renderUsage(process)));
  const lockOrder = createOrderLock(find('tbody', card), getKey);
  const updateUsers = createList(userSelect, user => user,
    (/** @type {string} */ user) => h('option', { value: user }, user || 'All users'));
  const updateWarnings = createList(find('.warnings', card), message => message,
    (/** @type {string} */ message) => h('div', { class: 'notice warn' }, h('span', {}, renderMessage(message))));
  let shownQuery = '';

  /**
   * @param {ProcessList} list
   * @param {boolean} isRefresh
   */
  function render(list, isRefresh) {
    const user = getParam('user');
    updateUsers([...new Set(['', ...list.users, user])]);
    userSelect.value = user;
    updateWarnings(list.warnings.map(warning => warning.message));
    updateTable(isRefresh ? lockOrder(list.processes) : list.processes);
    find('.shared', card).hidden = list.top_only || list.processes.length === 0;
    const isRead = list.node_count > 0;
    setText(find('header .quiet', card), isRead ? describeList(list) : '');
    setText(find('.empty', card),
      isRead ? `No ${list.top_only ? 'top ' : ''}processes${user && ` of ${user}`}.` : 'The processes of this node are unknown.');
  }

  userSelect.addEventListener('change', () => setParams({ user: userSelect.value }));
  poll(POLL_INTERVAL_MS, async signal => {
    const { node, state } = getNode();
    const pinned = getPinnedTime();
    const lastSample = isReporting(state) ? null : node.last_sample;
    const at = pinned === null ? lastSample : new Date(pinned).toISOString();
    const query = { node: node.id, user: getParam('user'), sort: getSortKey(), at };
    const isRefresh = JSON.stringify(query) === shownQuery;
    if (getTab() !== 'processes' || (isRefresh && at)) {
      return;
    }
    try {
      render(await get('processes', query, signal), isRefresh);
      shownQuery = JSON.stringify(query);
    } catch (error) {
      signal.throwIfAborted();
      shownQuery = '';
      updateWarnings([]);
      updateTable([]);
      setText(find('header .quiet', card), '');
      setText(find('.empty', card), `Failed to list processes: ${getErrorMessage(error)}`);
    }
  }, { followUrl: true });
}
