// Creates, lists and revokes the links that show a board on a wall screen.
import { ApiError } from '../lib/api.js';
import { deleteEntry, putEntry } from '../lib/config.js';
import { renderCopyable } from '../lib/copy.js';
import { h } from '../lib/dom.js';
import { toEntryName } from '../lib/editor.js';
import { FieldError, NAME_FIELD, readFields, renderField } from '../lib/fields.js';
import { openDialog } from '../lib/form.js';
import { getParam } from '../lib/url.js';
import { describeScope } from '../settings/access.js';

/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */

export const WALLS_KIND = 'walls';

const PRECONDITION_FAILED = 412;
const RANGES = ['5m', '15m', '1h', '6h', '24h', '7d', '30d'];

/** @param {string} link */
function showLink(link) {
  // Without a configured public URL, the seed knows only its loopback address.
  const { hostname, hash } = new URL(link);
  const url = hostname === 'localhost' ? new URL(`wall${hash}`, location.href).href : link;
  return openDialog({
    title: 'Wall link created',
    content: [
      h('p', {}, 'Open this link in the browser of the wall screen. Copy it now. It will not be shown again.'),
      renderCopyable(url),
      h('p', { class: 'hint' }, 'To revoke the link, go to Boards.'),
    ],
    actions: () => [h('a', { class: 'btn', href: url, target: '_blank' }, 'Open in a new tab')],
  });
}

/** @param {import('./model.js').Board} board The board with the selected values of its variables. */
export async function createWallLink({ board, variables }) {
  const terms = variables.flatMap(({ name, selected }) => (selected.length ? selected : ['']).map(value => `${name}=${value}`));
  const selection = variables.map(({ name, multiple, selected }) => `${name}: ${selected.join(', ') || (multiple ? 'all' : 'none')}`);
  let link = '';
  await openDialog({
    title: `Show ${board.title} on a wall screen`,
    submitLabel: 'Create link',
    content: [
      h('p', {}, 'Anyone with the link can see this board, and nothing else, without signing in. The link works until it is revoked.'),
      h('div', { class: 'fields' },
        renderField({ path: NAME_FIELD, label: 'Name', required: true, hint: 'For example, "lobby".' }, { [NAME_FIELD]: board.name }),
        renderField({ path: 'range', label: 'Time range', type: 'select', options: RANGES }, { range: getParam('range', '1h') })),
      selection.length > 0 && h('p', { class: 'hint' }, `The screen shows ${selection.join('; ')}. To change this, select other values `
        + 'on the board first.'),
    ],
    submit: async form => {
      const { [NAME_FIELD]: name, range } = readFields(form);
      const result = await putEntry(WALLS_KIND, toEntryName(name), { board: board.name, range, variables: terms }).catch(error => {
        throw error instanceof ApiError && error.status === PRECONDITION_FAILED
          ? new FieldError(NAME_FIELD, `"${name}" already exists. Choose another name.`) : error;
      });
      link = result.secret ?? '';
    },
  });
  if (link) {
    await showLink(link);
  }
}

/** @param {ConfigEntry} entry */
export function revokeWallLink(entry) {
  return openDialog({
    title: `Revoke wall link ${entry.name}?`,
    content: [h('p', {}, 'Screens that use this link will stop showing the board. This cannot be undone.')],
    submitLabel: 'Revoke link',
    submit: async () => void await deleteEntry(WALLS_KIND, entry),
  });
}

/** @param {ConfigEntry} entry */
export function renderWallLinkCells({ name, body, problem, author }) {
  const terms = /** @type {string[]} */ (body.variables ?? []).filter(term => !term.endsWith('='));
  return [
    h('td', { class: 'wrap' }, h('b', {}, name), problem && h('span', { class: 'sub tone crit' }, problem)),
    h('td', { class: 'wrap' }, body.board, h('span', { class: 'sub' }, [`Last ${body.range}`, ...terms].join(' · '))),
    h('td', { class: 'wrap p2' }, describeScope(body)),
    h('td', { class: 'quiet p2' }, author),
  ];
}
