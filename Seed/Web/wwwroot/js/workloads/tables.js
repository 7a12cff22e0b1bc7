import { get } from '../lib/api.js';
import { renderCopyable } from '../lib/copy.js';
import { h } from '../lib/dom.js';
import { formatPercent, formatRate, formatSize } from '../lib/format.js';
import { createList, createOrderLock } from '../lib/list.js';
import { renderStatus } from '../lib/states.js';
import { SECOND, formatDateTime, formatDuration } from '../lib/time.js';
import { getPageUrl } from '../lib/url.js';

/** @typedef {'applications' | 'containers' | 'units' | 'jobs' | 'kubernetes'} WorkloadKind */

/**
 * An item of /api/v1/containers, /units, /jobs, /applications or /kubernetes. The last two have only the names, the state and the optional
 * properties.
 * @typedef {object} Workload
 * @property {string} node
 * @property {string} name
 * @property {string | null} id
 * @property {string | null} engine
 * @property {string} state
 * @property {string | null} health
 * @property {boolean} trouble
 * @property {number | null} cpu A fraction of one core.
 * @property {number | null} memory_bytes
 * @property {number | null} memory_limit_bytes
 * @property {number | null} rx_bytes_per_s
 * @property {number | null} tx_bytes_per_s
 * @property {string | null} started
 * @property {string | null} next
 * @property {number | null} duration Seconds.
 * @property {string | null} image
 * @property {string | null} output
 * @property {string} [application]
 * @property {string | null} [namespace]
 * @property {string} [kind]
 * @property {number | null} [desired]
 * @property {number | null} [available]
 * @property {string | null} [reason]
 * @property {string} [type]
 * @property {string | null} [version]
 * @property {string | null} [address]
 * @property {string | null} [message]
 * @property {string | null} [setup]
 * @property {string | null} [board]
 * @property {{ title: string, text: string, level: 'warning' | 'critical' | null }[]} [figures]
 */

/** @typedef {{ workloads: Workload[], total: number, silent: number, namespaces?: string[] }} WorkloadList */

/** @typedef {{ title: string, className?: string, render: (workload: Workload) => import('../lib/dom.js').Child }} Column */

const STATE_LABELS = new Map([['good', 'Succeeded'], ['ok', 'OK'], ['waiting', 'Pending']]);
const HEALTHY_STATES = ['running', 'healthy', 'good', 'ok', 'available', 'ready'];

/**
 * @param {WorkloadKind} kind
 * @param {{ node?: string, namespace?: string }} query
 * @param {AbortSignal} signal
 * @returns {Promise<WorkloadList>}
 */
export async function loadWorkloads(kind, query, signal) {
  const { applications, workloads = applications, total, silent, namespaces } = await get(kind, query, signal);
  return { workloads, total, silent, namespaces };
}

/** @param {string | null} time */
const formatOptionalTime = time => time && formatDateTime(time);

/** @param {Workload} workload */
export function getStateLabel({ state, health }) {
  const word = state === 'running' && health ? health : state;
  return STATE_LABELS.get(word) ?? word.charAt(0).toUpperCase() + word.slice(1);
}

/** @param {Workload} workload */
function renderState(workload) {
  const isHealthy = HEALTHY_STATES.includes(workload.state) && HEALTHY_STATES.includes(workload.health ?? workload.state);
  const tone = workload.trouble ? 'crit' : isHealthy ? 'ok' : workload.state === 'needs setup' ? 'warn' : 'off';
  return renderStatus({ label: getStateLabel(workload), tone });
}

/** @param {Workload} application */
function renderBoardLink({ node, name }) {
  return h('a', { class: 'name', href: `${getPageUrl('node', { name: node, q: name }, null)}#applications` }, name);
}

/** @param {Workload} workload */
export const getQualifiedName = ({ namespace, name }) => namespace ? `${namespace}/${name}` : name;

/** @param {Workload} workload */
const formatReplicas = ({ available, desired }) => desired === null ? '' : `${available}/${desired}`;

/** @param {Workload} workload */
function renderReaderLink({ node, application = '' }) {
  return h('a', { href: `${getPageUrl('node', { name: node, q: application }, null)}#applications` }, node);
}

/** @param {Workload} workload */
function renderKubernetesName(workload) {
  return h('div', {},
    h('span', { class: 'name' }, getQualifiedName(workload)),
    h('span', { class: 'sub only-narrow' }, `${workload.kind} ${formatReplicas(workload)}`),
    h('span', { class: 'sub only-narrow' }, renderReaderLink(workload)),
    workload.reason && h('span', { class: 'sub only-narrow' }, workload.reason));
}

/** @param {Workload} workload */
function renderName({ name, engine }) {
  return engine === 'push'
    ? [h('a', { class: 'name', href: getPageUrl('checks', { name }, null) }, name), ' ', h('span', { class: 'badge' }, 'Push')]
    : h('span', { class: 'name' }, name);
}

/** @param {Workload} application */
function renderDetails({ type, address, message, setup, figures = [] }) {
  return h('div', { class: 'stack tight' },
    figures.length > 0 && h('div', { class: 'figures' }, figures.map(({ title, text, level }) => h('span', {},
      h('span', { class: 'quiet' }, `${title} `),
      h('strong', { class: level && `status ${level === 'critical' ? 'crit' : 'warn'}`, title: level }, text)))),
    type === 'kubernetes' && h('a', { href: getPageUrl('containers', { kind: type }, null) }, 'View workloads'),
    address && h('span', { class: 'sub only-compact' }, address), message && h('p', {}, message), setup && renderCopyable(setup));
}

/** @param {Workload} workload */
function renderActionsButton({ node, engine, name }) {
  const open = async () => {
    const { openActionsDialog } = await import('../actions/dialog.js');
    await openActionsDialog({ node, title: `${name} on ${node}`, target: engine === 'systemd' ? name : `container:${name}` });
  };
  return h('button', { class: 'btn sm', 'data-needs': 'run-actions', 'aria-label': `Actions for ${name} on ${node}`, onclick: open },
    'Actions');
}

/** @type {Column[]} */
const RESOURCE_COLUMNS = [
  { title: 'CPU', className: 'num', render: ({ cpu, state }) => formatPercent(cpu === null || state === 'stale' ? null : cpu * 100) },
  { title: 'Memory', className: 'num p2', render: workload => formatSize(workload.memory_bytes) },
  { title: 'Limit', className: 'num p3', render: ({ memory_limit_bytes: limit }) => limit !== null && formatSize(limit) },
];

/** @type {Column} */
const STARTED_COLUMN = { title: 'Started', className: 'p3', render: workload => formatOptionalTime(workload.started) };

/** @type {Record<WorkloadKind, Column[]>} */
const COLUMNS = {
  applications: [
    { title: 'Type', className: 'p2', render: ({ type, version }) => [type, version].filter(Boolean).join(' ') },
    { title: 'Address', className: 'wrap p3', render: application => application.address },
    { title: 'Summary', className: 'wrap', render: renderDetails },
  ],
  containers: [
    ...RESOURCE_COLUMNS,
    { title: 'Received', className: 'num p2', render: workload => formatRate(workload.rx_bytes_per_s) },
    { title: 'Sent', className: 'num p2', render: workload => formatRate(workload.tx_bytes_per_s) },
    STARTED_COLUMN,
    { title: 'Image', className: 'wrap p3', render: workload => workload.image },
  ],
  units: [...RESOURCE_COLUMNS, STARTED_COLUMN],
  kubernetes: [
    { title: 'Name', className: 'wrap', render: renderKubernetesName },
    { title: 'Kind', className: 'p2', render: workload => workload.kind },
    { title: 'State', render: renderState },
    { title: 'Pods', className: 'num p2', render: formatReplicas },
    { title: 'Reason', className: 'wrap p2', render: workload => workload.reason },
    { title: 'Reader', className: 'p2', render: renderReaderLink },
  ],
  jobs: [
    { title: 'Last run', render: job => formatOptionalTime(job.started) },
    { title: 'Duration', className: 'num p2', render: job => job.duration !== null && formatDuration(job.duration * SECOND) },
    { title: 'Next run', className: 'p3', render: job => formatOptionalTime(job.next) },
    { title: 'Output', className: 'wrap p2', render: job => job.output },
  ],
};

/**
 * Creates a card with a table of applications, containers, units, jobs or Kubernetes objects.
 * @param {WorkloadKind} kind
 * @param {{ showNode?: boolean }} [options]
 * @returns {{ element: HTMLElement, update: (workloads: Workload[], emptyText?: string) => void }}
 */
export function createWorkloadTable(kind, { showNode = false } = {}) {
  const hasActions = kind === 'containers' || kind === 'units';
  const renderNodeLink = (/** @type {Workload} */ { node }) =>
    node && h('a', { href: `${getPageUrl('node', { name: node }, null)}#${kind}` }, node);
  /** @type {Column[]} */
  const columns = kind === 'kubernetes' ? COLUMNS.kubernetes : [
    {
      title: 'Name',
      className: 'wrap',
      render: workload => h('div', {},
        kind === 'applications' ? renderBoardLink(workload) : renderName(workload),
        hasActions && workload.state === 'stale' && h('span', { class: 'sub' }, workload.output),
        showNode && h('span', { class: 'sub only-narrow' }, renderNodeLink(workload))),
    },
    ...showNode ? [{ title: 'Node', className: 'p2', render: renderNodeLink }] : [],
    { title: 'State', render: renderState },
    ...COLUMNS[kind],
  ];
  const body = h('tbody');
  const empty = h('p', { class: 'empty' }, 'Loading…');
  const table = h('table', { class: `workloads ${kind}`, hidden: true },
    h('caption', { class: 'sr' },
      `List of ${kind === 'kubernetes' ? 'Kubernetes objects' : kind}, ${hasActions ? 'busiest' : 'failing'} first`),
    h('thead', {}, h('tr', {},
      columns.map(({ title, className }) => h('th', { class: className }, title)),
      hasActions && h('th', { class: 'fit' }, h('span', { class: 'sr' }, 'Actions')))),
    body);
  const getKey = (/** @type {Workload} */ item) =>
    JSON.stringify([item.node, item.name, item.id, item.application, item.namespace, item.kind]);
  const updateRows = createList(body, getKey, workload => h('tr', {},
    columns.map(({ className, render }) => h('td', { class: className }, render(workload))),
    hasActions && h('td', { class: 'fit' }, workload.state !== 'stale' && renderActionsButton(workload))));
  const lockOrder = createOrderLock(body, getKey);
  return {
    element: h('section', { class: 'card' }, table, empty),
    update(workloads, emptyText = `No ${kind} found`) {
      updateRows(lockOrder(workloads));
      table.hidden = workloads.length === 0;
      empty.hidden = workloads.length > 0;
      empty.textContent = emptyText;
    },
  };
}
