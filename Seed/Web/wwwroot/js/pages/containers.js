import { find, h, setText } from '../lib/dom.js';
import { pluralize } from '../lib/format.js';
import { createTextFilter } from '../lib/list.js';
import { subscribe } from '../lib/live.js';
import { poll } from '../lib/poll.js';
import { initShell } from '../lib/shell.js';
import { bindParam, getParam, onUrlChange } from '../lib/url.js';
import { EMPTY_TEXTS } from '../workloads/empty-texts.js';
import { createWorkloadTable, getQualifiedName, getStateLabel, loadWorkloads } from '../workloads/tables.js';

/** @typedef {import('../workloads/tables.js').WorkloadKind} WorkloadKind */
/** @typedef {import('../workloads/tables.js').WorkloadList} WorkloadList */

const POLL_INTERVAL_MS = 2000;

const namespaceSelect = /** @type {HTMLSelectElement} */ (find('select[name=namespace]'));

let kind = getKind();
let namespace = getNamespace();
let table = showTable();
/** @type {WorkloadList | null} */
let list = null;
let hasCheckedKubernetes = false;

/** @returns {WorkloadKind} */
function getKind() {
  const value = getParam('kind');
  return value === 'applications' || value === 'units' || value === 'jobs' || value === 'kubernetes' ? value : 'containers';
}

function getNamespace() {
  return getKind() === 'kubernetes' ? getParam('namespace') : '';
}

/** @param {string[]} namespaces */
function renderNamespaces(namespaces) {
  const values = [...new Set(['', ...namespaces, namespace])];
  namespaceSelect.hidden = values.length === 1;

  // Replacing the options would close an open list.
  if (String(values) !== String([...namespaceSelect.options].map(option => option.value))) {
    namespaceSelect.replaceChildren(...values.map(value => h('option', { value }, value || 'All namespaces')));
    namespaceSelect.value = namespace;
  }
}

/** @param {AbortSignal} signal */
async function isKubernetesUsed(signal) {
  const { total, silent } = await loadWorkloads('kubernetes', {}, signal);
  return total > 0 || silent > 0;
}

function showTable() {
  const created = createWorkloadTable(kind, { showNode: true });
  find('#workloads').replaceChildren(created.element);
  return created;
}

function render() {
  if (!list) {
    return;
  }
  const { workloads, total, silent } = list;
  const failing = workloads.filter(workload => workload.trouble).length;
  const needingSetup = workloads.filter(workload => workload.state === 'needs setup').length;
  const noun = kind === 'kubernetes' ? 'Kubernetes object' : kind.slice(0, -1);
  const count = pluralize(total, noun);
  renderNamespaces(list.namespaces ?? []);
  setText(find('h1'),
    total === 0 ? `No ${noun}s` : failing ? `${failing} of ${count} ${failing === 1 ? 'needs' : 'need'} attention` : count);
  setText(find('#summary'), [
    workloads.length < total && `Showing the first ${workloads.length.toLocaleString('en')}.`,
    needingSetup > 0 && `${pluralize(needingSetup, 'application needs', 'applications need')} setup.`,
    silent > 0 && `${pluralize(silent, 'node')} did not respond.`,
  ].filter(Boolean).join(' '));
  const matches = createTextFilter(getParam('filter'));
  table.update(
    // A Cluster row explains why the other rows are stale or missing.
    workloads.filter(item => (item.kind === 'Cluster' && !item.namespace) || matches(
      getQualifiedName(item), item.node, item.state, getStateLabel(item), item.image, item.type, item.address, item.kind, item.reason)),
    total === 0 && !namespace ? EMPTY_TEXTS[kind] : `No ${noun}s match the filter.`);
}

initShell('workloads');
bindParam('kind', 'containers');
bindParam('filter');
bindParam('namespace');
subscribe(() => 'time', () => {});
const reload = poll(POLL_INTERVAL_MS, async signal => {
  list = await loadWorkloads(kind, namespace ? { namespace } : {}, signal);
  render();
  if (!hasCheckedKubernetes || kind === 'kubernetes') {
    find('#kubernetes-kind').hidden = kind !== 'kubernetes' && !await isKubernetesUsed(signal);
    hasCheckedKubernetes = true;
  }
});
onUrlChange(() => {
  if (getKind() !== kind || getNamespace() !== namespace) {
    namespace = getNamespace();
    kind = getKind();
    table = showTable();
    list = null;
    reload();
  }
  render();
});
