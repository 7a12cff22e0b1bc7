import { confirmRemovePanel, movePanel, openBoardEditor, openPanelEditor } from '../boards/editor.js';
import { renderStatusLine } from '../boards/status-line.js';
import { getSelections, renderVariables } from '../boards/variables.js';
import { createBoardView } from '../boards/view.js';
import { createWallLink } from '../boards/wall-links.js';
import { createRangePicker } from '../charts/range.js';
import { find, h, setText } from '../lib/dom.js';
import { liveEvents, subscribe } from '../lib/live.js';
import { showErrorToast } from '../lib/notices.js';
import { initShell, setTitle } from '../lib/shell.js';
import { getPageUrl, getParam, getPinnedTime } from '../lib/url.js';

/** @typedef {import('../boards/model.js').Board} Board */

const container = find('#panels');

/** @type {Board | undefined} */
let board;
let renderedVariables = '';

/** The selector of the button that moves the same panel again, because a move replaces all panels. */
let focusAfterMove = '';

/**
 * @param {string} label
 * @param {(info: Board['board']) => Promise<unknown>} action Changes the board.
 * @param {string} [className]
 */
function renderEditButton(label, action, className = 'btn sm ghost edit') {
  const run = async (/** @type {MouseEvent} */ event) => {
    // The second click of a double click would refer to the previous revision, or to the panel that has taken this one's place.
    if (event.detail > 1) {
      return;
    }
    await action(/** @type {Board} */ (board).board).catch(showErrorToast);
    await reload();
  };
  return h('button', { type: 'button', class: className, onclick: run }, label);
}

/**
 * @param {string} label
 * @param {Board} current
 * @param {number} index
 * @param {number} offset
 */
function renderMoveButton(label, { panels }, index, offset) {
  const button = renderEditButton(label, async info => {
    await movePanel(info, index, offset);
    focusAfterMove = `:nth-child(${index + offset + 1}) [data-offset="${offset}"]`;
  });
  button.dataset.offset = String(offset);
  button.toggleAttribute('disabled', panels[index + offset] === undefined);
  return button;
}

/**
 * @param {Board} current
 * @param {number} index
 */
function renderPanelActions(current, index) {
  return current.board.built_in ? [] : [
    renderEditButton('Edit', info => openPanelEditor(info, index)),
    renderMoveButton('Move up', current, index, -1),
    renderMoveButton('Move down', current, index, 1),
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
  return info.built_in ? [renderEditButton('Duplicate to edit', copy, 'btn')]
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

    // A generated board has no definition for a wall link to refer to.
    find('#wall').hidden = current.board.revision === '';
    if (focusAfterMove) {
      /** @type {HTMLElement | null} */ (container.querySelector(`:scope > ${focusAfterMove}`))?.focus();
      focusAfterMove = '';
    }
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
subscribe(() => 'time', message => renderStatusLine(getPinnedTime() === null ? message.status_line : undefined));
liveEvents.addEventListener('disconnect', () => renderStatusLine());
find('#range').append(createRangePicker());
find('#wall').addEventListener('click', () => board && createWallLink(board));
const reload = createBoardView(container, {
  getSource: () => ({ name: getParam('name', 'fleet'), selections: getSelections() }),
  getActions: renderPanelActions,
  onLoad: render,
});
