// Dialogs that create boards and change their panels.
import { ApiError, get, send } from '../lib/api.js';
import { putEntry } from '../lib/config.js';
import { findAll, h } from '../lib/dom.js';
import { openEditor, toEntryName } from '../lib/editor.js';
import { FieldError, readFields, renderField } from '../lib/fields.js';
import { openDialog } from '../lib/form.js';
import { showToast } from '../lib/notices.js';
import { createRows } from '../lib/rows.js';
import { getPageUrl } from '../lib/url.js';
import { addCompletion } from './completion.js';
import { KIND } from './model.js';

/** @typedef {import('../lib/config.js').ConfigBody} ConfigBody */
/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */
/** @typedef {import('./model.js').BoardInfo} BoardInfo */

const PRECONDITION_FAILED = 412;
const UNITS = ['percent', 'bytes', 'bytes/s', 'seconds', 'celsius', '/s'];

/** @type {[string, string][]} */
const TYPES = [['line', 'Lines'], ['value', 'Value'], ['bars', 'Bars'], ['table', 'Table'], ['heading', 'Heading']];

/** @type {[string, string][]} */
const REDUCERS = [
  ['', 'Last value'], ['last-known', 'Last known value'], ['mean', 'Mean'], ['sum', 'Sum'], ['min', 'Minimum'], ['max', 'Maximum'],
];

/**
 * Returns the definition of the board as it is shown. Fails if it has been changed since, because panels are identified by position.
 * @param {BoardInfo} board
 * @returns {Promise<ConfigEntry>}
 */
async function loadEntry({ name, revision }) {
  const { json: body, headers } = await send('GET', `config/${KIND}/${encodeURIComponent(name)}`);
  if (!headers.get('ETag')?.includes(revision)) {
    throw new Error('Someone else has changed this board. Try again.');
  }
  return { name, revision, source: 'store', body };
}

/**
 * @param {ConfigEntry} entry
 * @param {ConfigBody[]} panels
 */
async function savePanels({ name, revision, body }, panels) {
  const { warnings } = await putEntry(KIND, name, { ...body, panels }, { revision });
  warnings.forEach(warning => showToast(warning, { tone: 'warn' }));
}

/**
 * Creates a board, or edits the title and variables of a board.
 * @param {BoardInfo} [board] The board to edit or copy.
 * @param {{ copy?: boolean }} [options]
 */
export async function openBoardEditor(board, { copy = false } = {}) {
  const entry = board && await loadEntry(board);
  const body = entry?.body ?? { panels: [] };
  const variables = createRows({
    path: 'variable-list',
    noun: 'variable',
    items: Object.entries(body.variables ?? {}).map(([name, variable]) => ({ ...variable, name })),
    newItem: { name: 'node', label: 'node', multiple: true },
    fields: [
      { path: 'name', label: 'Name', hint: 'Use it in queries as $name.' },
      { path: 'label', label: 'Values of the label' },
      { path: 'from', label: 'Only in the series', placeholder: 'Any' },
      { path: 'multiple', label: 'Allow several values', type: 'checkbox' },
    ],
  });
  return openEditor({
    kind: KIND,
    noun: 'board',
    title: copy ? `Duplicate board ${board?.name}` : undefined,
    entry: copy ? undefined : entry,
    nameHint: 'Used in links and commands, such as "web-servers".',
    wide: true,
    content: [renderField({ path: 'title', label: 'Title', placeholder: 'The name' }, copy ? {} : body), variables.element],
    transform: ({ title }) => ({
      title,
      requires: copy ? undefined : body.requires,
      variables: Object.fromEntries((variables.read() ?? []).map(({ name = '', ...variable }) => [name, variable])),
      panels: body.panels,
    }),
  });
}

/**
 * @param {BoardInfo} board
 * @param {number} [index] The panel to edit. Omit it to add one.
 */
export async function openPanelEditor(board, index) {
  const entry = await loadEntry(board);
  const panels = entry.body.panels ?? [];
  const position = index ?? panels.length;
  const { query, legend, queries = [{ query, legend }], ...panel } = panels[position] ?? {};
  const rows = createRows({
    path: 'queries',
    noun: 'query',
    items: queries,
    newItem: {},
    fields: [
      { path: 'query', label: 'Query', type: 'textarea', hint: 'Any PromQL, such as system_cpu_utilization_ratio.' },
      { path: 'legend', label: 'Legend', placeholder: 'The labels that differ', hint: 'For example, "{node} {device}".' },
    ],
  });
  const completeQueries = () => findAll('textarea:not([aria-controls])', rows.element)
    .forEach(input => addCompletion(/** @type {HTMLTextAreaElement} */ (input), { field: 'query' }));
  rows.element.addEventListener('focusin', completeQueries);
  const details = h('div', { class: 'stack' }, rows.element,
    h('div', { class: 'fields' },
      renderField({ path: 'unit', label: 'Unit', options: UNITS }, panel),
      renderField({ path: 'width', label: 'Width', type: 'number', hint: '1 to 24, where 24 is a whole row.' }, panel),
      renderField({ path: 'warning', label: 'Warning at', placeholder: 'None' }, panel),
      renderField({ path: 'critical', label: 'Critical at', placeholder: 'None' }, panel),
      renderField({ path: 'reduce', label: 'Calculation', type: 'select', options: REDUCERS, hint: 'Does not apply to lines.' }, panel)),
    renderField({ path: 'note', label: 'Note', placeholder: 'None', hint: 'Shown as a warning with the panel.' }, panel),
    renderField({ path: 'stacked', label: 'Stack the lines', type: 'checkbox' }, panel));
  const type = renderField({ path: 'type', label: 'Type', type: 'select', options: TYPES }, panel);
  const updateVisibility = () => details.hidden = type.querySelector('select')?.value === 'heading';
  type.addEventListener('input', updateVisibility);
  updateVisibility();
  return openDialog({
    title: index === undefined ? 'Add panel' : 'Edit panel',
    content: [h('div', { class: 'fields' }, renderField({ path: 'title', label: 'Title' }, panel), type), details],
    submitLabel: 'Save panel',
    wide: true,
    submit: async form => {
      const values = readFields(form, panel);
      const saved = values.type === 'heading'
        ? { type: 'heading', title: values.title, folded: panel.folded }
        : { ...values, folded: undefined, queries: rows.read() };
      await savePanels(entry, panels.toSpliced(position, 1, saved)).catch(error => {
        const prefix = `panels.${position}.`;
        throw error instanceof ApiError && error.field?.startsWith(prefix)
          ? new ApiError(error.message, error.status, error.field.slice(prefix.length), error.detail)
          : error;
      });
    },
  });
}

/**
 * Adds a panel to a stored or new board, and opens that board.
 * @param {ConfigBody} panel
 * @param {boolean} hasEarlier Whether the chart shows an earlier period.
 */
export async function openAddToBoard(panel, hasEarlier) {
  const boards = /** @type {BoardInfo[]} */ (await get('boards')).filter(board => !board.built_in);
  /** @type {[string, string][]} */
  const options = [...boards.map(({ name, title }) => /** @type {[string, string]} */ ([name, title])), ['', 'New board']];
  const boardField = renderField({ path: 'board', label: 'Board', type: 'select', options }, { board: options[0][0] });
  const nameField = renderField({ path: 'name', label: 'Name of the new board', required: true, hint: 'For example, "web-servers".' });
  const updateVisibility = () => nameField.hidden = boardField.querySelector('select')?.value !== '';
  boardField.addEventListener('input', updateVisibility);
  updateVisibility();
  let name = '';
  const isSaved = await openDialog({
    title: 'Add to board',
    content: [
      hasEarlier && h('p', { class: 'notice info' }, 'The panel will not show the earlier period.'),
      renderField({ path: 'title', label: 'Title of the panel' }, panel), boardField, nameField,
    ],
    submitLabel: 'Add panel',
    submit: async form => {
      const values = readFields(form, { title: panel.title, board: options[0][0] });
      const added = { ...panel, title: values.title };
      const board = boards.find(other => other.name === values.board);
      name = board?.name ?? toEntryName(values.name);
      if (board) {
        // The board can have changed while the dialog was open, which does not affect a panel that is added at the end.
        const current = /** @type {BoardInfo[]} */ (await get('boards')).find(other => other.name === name);
        const entry = await loadEntry(current ?? board);
        await savePanels(entry, [...entry.body.panels ?? [], added]);
      } else {
        await putEntry(KIND, name, { panels: [added] }).catch(error => {
          throw error.status === PRECONDITION_FAILED ? new FieldError('name', `"${name}" already exists. Choose another name.`) : error;
        });
      }
    },
  });
  if (isSaved) {
    location.assign(getPageUrl('board', { name }));
  }
}

/**
 * @param {BoardInfo} board
 * @param {number} index
 * @param {number} offset
 */
export async function movePanel(board, index, offset) {
  const entry = await loadEntry(board);
  const { panels } = entry.body;
  await savePanels(entry, panels.toSpliced(index, 1).toSpliced(Math.max(0, index + offset), 0, panels[index]));
}

/**
 * @param {BoardInfo} board
 * @param {number} index
 */
export async function confirmRemovePanel(board, index) {
  const entry = await loadEntry(board);
  return openDialog({
    title: 'Remove panel?',
    content: [h('p', {}, `"${entry.body.panels[index].title ?? ''}" will be removed from this board.`)],
    submitLabel: 'Remove panel',
    submit: () => savePanels(entry, entry.body.panels.toSpliced(index, 1)),
  });
}
