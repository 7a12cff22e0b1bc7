import { openBoardEditor } from '../boards/editor.js';
import { KIND } from '../boards/model.js';
import { get } from '../lib/api.js';
import { find, h } from '../lib/dom.js';
import { confirmDelete } from '../lib/editor.js';
import { showErrorToast } from '../lib/notices.js';
import { poll } from '../lib/poll.js';
import { initShell } from '../lib/shell.js';
import { getPageUrl } from '../lib/url.js';

/** @typedef {import('../boards/model.js').BoardInfo} BoardInfo */

const POLL_INTERVAL_MS = 60_000;

/** @param {BoardInfo} [original] */
async function create(original) {
  const saved = await openBoardEditor(original, { copy: true });
  if (saved) {
    location.assign(getPageUrl('board', { name: saved.name }));
  }
}

/** @param {BoardInfo} board */
async function remove({ name, revision }) {
  await confirmDelete(KIND, 'board', { name, revision, source: 'store', body: {} });
  await reload();
}

/** @param {BoardInfo} board */
function renderRow(board) {
  const renderButton = (/** @type {string} */ label, /** @type {(board: BoardInfo) => Promise<void>} */ action) =>
    h('button', { class: 'btn sm', 'aria-label': `${label} ${board.title}`, onclick: () => action(board).catch(showErrorToast) }, label);
  return h('tr', {},
    h('td', { class: 'wrap' }, h('a', { class: 'name', href: getPageUrl('board', { name: board.name }) }, board.title),
      board.problem && h('span', { class: 'sub tone crit' }, board.problem)),
    h('td', { class: 'num' }, board.panels),
    h('td', { class: 'p2 quiet' }, board.built_in ? 'Built in' : 'Saved'),
    h('td', { class: 'fit' }, h('div', { class: 'actions', 'data-needs': 'configure', 'data-unscoped': true },
      renderButton('Copy', create), !board.built_in && renderButton('Delete', remove))));
}

initShell('boards', { title: 'Boards' });
find('#add').addEventListener('click', () => create().catch(showErrorToast));
const reload = poll(POLL_INTERVAL_MS, async signal => find('tbody').replaceChildren(...(await get('boards', {}, signal)).map(renderRow)));
