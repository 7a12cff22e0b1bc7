// Leads from the pinned time of a board to the processes and changes of a node at that time.
import { h } from '../lib/dom.js';
import { showErrorToast } from '../lib/notices.js';
import { formatDateTime } from '../lib/time.js';
import { getPageUrl, getPinnedTime } from '../lib/url.js';

/** @typedef {import('./model.js').Board} Board */

/**
 * Returns the nodes of a panel, highest value first, followed by the other nodes of the board.
 * @param {Board} board
 * @param {number} panelIndex
 * @param {number} time
 */
function getNodes({ panels, variables, start_ms: start, step_ms: step }, panelIndex, time) {
  const getValue = (/** @type {import('./model.js').PanelSeries} */ { values }) =>
    values[Math.min(values.length - 1, Math.ceil((time - start) / step))] ?? -Number.MAX_VALUE;
  const ranked = (panels[panelIndex]?.data?.series ?? []).toSorted((first, second) => getValue(second) - getValue(first));
  const { selected = [], options = [] } = variables.find(variable => variable.name === 'node') ?? {};
  const series = [...ranked, ...panels.flatMap(panel => panel.data?.series ?? [])];
  return [...new Set([...series.flatMap(({ node }) => node ?? []), ...selected.length ? selected : options])];
}

/**
 * @param {string[]} nodes
 * @param {number} time
 */
function renderControls(nodes, time) {
  const select = h('select', { 'aria-label': 'Node' }, nodes.map(node => h('option', { value: node }, node)));
  const processes = h('a', { class: 'btn' }, 'Processes');
  const updateLink = () => processes.href = `${getPageUrl('node', { name: select.value }, time)}#processes`;
  const showChanges = async () => (await import('../changes/dialog.js')).openChangesDialog(select.value, time);
  select.addEventListener('change', updateLink);
  updateLink();
  return [
    h('span', {}, `${formatDateTime(time, true)} on`),
    nodes.length > 1 ? select : h('strong', {}, nodes[0]),
    processes,
    h('button', { type: 'button', class: 'btn', onclick: () => showChanges().catch(showErrorToast) }, 'What changed'),
  ];
}

export function createMomentBar() {
  const element = h('div', { class: 'card row moment', role: 'group', 'aria-label': 'Selected time', hidden: true });
  let rendered = '';
  return {
    element,

    /**
     * @param {Board | undefined} board
     * @param {number} panelIndex The panel that was clicked last, or -1.
     */
    update(board, panelIndex) {
      const time = getPinnedTime();
      const nodes = board && time !== null ? getNodes(board, panelIndex, time) : [];
      element.hidden = nodes.length === 0;

      // The order changes when a panel leaves the viewport, which must not reset the user's choice.
      const key = nodes.length ? JSON.stringify([time, board?.variables]) : '';
      if (key !== rendered) {
        rendered = key;
        element.replaceChildren(...time !== null && nodes.length ? renderControls(nodes, time) : []);
      }
    },
  };
}
