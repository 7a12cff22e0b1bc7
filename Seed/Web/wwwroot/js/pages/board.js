import { confirmRemovePanel, movePanel, openBoardEditor, openPanelEditor } from '../boards/editor.js';
import { getSelections, renderVariables } from '../boards/variables.js';
import { createBoardView } from '../boards/view.js';
import { createWallLink } from '../boards/wall-links.js';
import { createRangePicker } from '../charts/range.js';
import { find, h, setText } from '../lib/dom.js';
import { showErrorToast } from '../lib/notices.js';
import { initShell, setTitle } from '../lib/shell.js';
import { getPageUrl, getParam } from '../lib/url.js';

/** @typedef {import('../boards/model.js').Board} Board */

const container = find('#panels');

/** @type {Board | undefined} */
let board;
let renderedVariables = '';

/**
 * @param {string} label
 * @param {(info: Board['board']) => Promise<unknown>} action Changes the board.
 * @param {string} [className]
 */
function renderEditButton(label, action, className = 'btn sm ghost edit') {
  const run = async () => {
    await action(/** @type {Board} */ (board).board).catch(showErrorToast);
    await reload();
  };
  return h('button', { type: 'button', class: className, onclick: run }, label);
}

/**
 * @param {Board} current
 * @param {number} index
 */
function renderPanelActions(current, index) {
  return current.board.built_in ? [] : [
    renderEditButton('Edit', info => openPanelEditor(info, index)),
    renderEditButton('Earlier', info => movePanel(info, index, -1)),
    renderEditButton('Later', info => movePanel(info, index, 1)),
    renderEditButton('Remove', info => confirmRemovePanel(info, index)),
  ];
}

/** @param {Board} current */
function renderActions({ board: info }) {
  const arrange = h('button', { class: 'btn', 'aria-pressed': String(container.classList.contains('editing')) }, 'Edit panels');
  arrange.addEventListener('click', () => arrange.setAttribute('aria-pressed', String(container.classList.toggle('editing'))));
  const copy = async () => {
    const saved = await openBoardEditor(info, { copy: true });
    if (saved) {
      location.assign(getPageUrl('board', { name: saved.name }));
    }
  };
  return info.built_in ? [renderEditButton('Copy to edit', copy, 'btn')]
    : [renderEditButton('Add panel', openPanelEditor, 'btn'), arrange, renderEditButton('Settings', openBoardEditor, 'btn')];
}

/**
 * @param {Board} current
 * @param {boolean} isNewLayout
 */
function render(current, isNewLayout) {
  board = current;
  if (isNewLayout) {
    find('#actions').replaceChildren(...current.board.revision ? renderActions(current) : []);
    find('.empty').hidden = current.panels.length > 0;
    setText(find('.empty'), current.board.built_in ? 'No metrics have been reported.' : 'This board has no panels.');
    setText(find('h1'), current.board.title);
    setTitle(current.board.title);
  }
  const variables = JSON.stringify(current.variables);
  if (variables !== renderedVariables) {
    renderedVariables = variables;
    find('#variables').replaceChildren(...renderVariables(current.variables));
  }
}

initShell('boards', { title: 'Board', pinnable: true });
find('#range').append(createRangePicker());
find('#wall').addEventListener('click', () => board && createWallLink(board));
const reload = createBoardView(container, {
  getSource: () => ({ name: getParam('name', 'fleet'), selections: getSelections() }),
  getActions: renderPanelActions,
  onLoad: render,
});
