import { get } from '../lib/api.js';
import { deleteEntry, listEntries, putEntry } from '../lib/config.js';
import { find, h } from '../lib/dom.js';
import { createSaver, renderReadOnlyNotice, renderSource } from '../lib/editor.js';
import { readFields, renderField, toBoolean } from '../lib/fields.js';
import { openDialog, runFormAction, showFormNotice } from '../lib/form.js';
import { NO_DATA, formatSize } from '../lib/format.js';
import { createList } from '../lib/list.js';
import { formatDateTime } from '../lib/time.js';
import { capitalize } from './access.js';
import { initMembers } from './members.js';
import { initOutputs } from './outputs.js';
import { createTable, renderButton } from './table.js';

/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */
/** @typedef {import('../lib/fields.js').FieldSpec} FieldSpec */
/** @typedef {{ kind: string, time: string | null, file: string | null, bytes: number, problem: string | null }} Backup */

/**
 * @typedef {{ name: string, address: string, version: string | null, role: string, state: string, nodes: number | null,
 *   backups: Backup[] }} Seed
 */

/**
 * @typedef {object} Block
 * @property {string} name
 * @property {string} title
 * @property {FieldSpec[]} fields
 * @property {number} [summaryLength] The number of fields to show in the settings table. Defaults to all.
 * @property {boolean} [isRemovable] Whether to show a "Turn off" button. Needed for blocks with required fields, which cannot be cleared.
 * @property {ConfigEntry} [entry]
 */

/** @type {Block[]} The placeholders are the defaults from the reference configuration. */
const BLOCKS = [
  {
    name: 'history',
    title: 'Retention',
    fields: [
      { path: 'keep-raw', label: 'Raw samples', placeholder: '24h', hint: 'At least 10m.' },
      { path: 'keep-minutes', label: 'One-minute rollups', placeholder: '30d', hint: 'At least 1h.' },
      { path: 'keep-hours', label: 'One-hour rollups', placeholder: '730d', hint: 'At least 1h.' },
    ],
  },
  {
    name: 'web',
    title: 'Web address',
    fields: [{ path: 'address', label: 'URL', placeholder: 'Not set', hint: 'The public URL of this UI, for links in notifications.' }],
  },
  {
    name: 'sign-in',
    title: 'Single sign-on',
    summaryLength: 1,
    isRemovable: true,
    fields: [
      {
        path: 'provider', label: 'OpenID Connect provider', placeholder: 'Not set', required: true,
        hint: 'The issuer URL. Set the web address first. Register ADDRESS/signin-oidc as the redirect URL and ADDRESS/signout-oidc as '
          + 'the back-channel logout URL.',
      },
      { path: 'client', label: 'Client ID', required: true },
      { path: 'secret', label: 'Client secret', type: 'secret' },
      { path: 'admins', label: 'Admins', type: 'list', hint: 'Groups or verified email addresses, separated by commas.' },
      { path: 'operators', label: 'Operators', type: 'list' },
      { path: 'viewers', label: 'Viewers', type: 'list' },
      { path: 'tls-ca-pem', label: 'Private CA certificate (PEM)', type: 'textarea' },
    ],
  },
  { name: 'audit', title: 'Audit log', fields: [{ path: 'retention', label: 'Retention', placeholder: '400d' }] },
  {
    name: 'cluster',
    title: 'Failure detection',
    fields: [
      { path: 'down-after', label: 'Down after', placeholder: '20s', hint: 'Time until an unreachable node is marked down.' },
      { path: 'retire-after', label: 'Retire after', placeholder: '1h', hint: 'Time until an offline ephemeral node is retired.' },
    ],
  },
  { name: 'seed', title: 'Latency mesh', fields: [{ path: 'mesh', label: 'Agents ping each other', type: 'checkbox', default: true }] },
];

/** The config kinds that can be defined in a file. */
const EXPORTABLE_KINDS = [
  'checks', 'rules', 'receivers', 'routes', 'maintenance', 'applications', 'boards', 'walls', 'status-pages', 'outputs', 'node-labels',
  'users', 'tokens', 'settings',
];

/** @param {Block} block */
function editBlock({ name, title, fields, isRemovable, entry }) {
  const isReadOnly = entry?.source === 'file';

  // Save a new block as an edit, even though it has no revision, so that both versions are shown if there is a conflict.
  const save = createSaver('settings', entry ?? /** @type {ConfigEntry} */ ({ name, body: {} }));
  let confirmedJson = '';
  return openDialog({
    title,
    content: [
      isReadOnly && renderReadOnlyNotice(entry),
      ...fields.map(field => renderField({ ...field, readonly: isReadOnly }, entry?.body)),
    ],
    submit: isReadOnly ? undefined : async form => {
      // The seed keeps the keys that a change omits, so a cleared field is sent as null.
      const body = { ...Object.fromEntries(Object.keys(entry?.body ?? {}).map(key => [key, null])), ...readFields(form, entry?.body) };
      const latest = (await listEntries('settings')).find(candidate => candidate.name === name);
      const { warnings } = await putEntry('settings', name, body, { revision: latest?.revision, dryRun: true });
      if (warnings.length && confirmedJson !== JSON.stringify(body)) {
        confirmedJson = JSON.stringify(body);
        showFormNotice(form, 'warn', `${warnings.map(warning => `${warning}.`).join(' ')} Save again to confirm.`);
        return false;
      }
      return await save(form, name, body) !== null;
    },
    actions: form => [isRemovable && entry?.source === 'store' && h('button', {
      type: 'button',
      class: 'btn danger',
      onclick: () => runFormAction(form, () => deleteEntry('settings', entry).then(() => form.closest('dialog')?.close('saved'))),
    }, 'Turn off')],
  });
}

/** @param {Block} block */
function renderBlock(block) {
  const { title, entry } = block;
  const fields = block.fields.slice(0, block.summaryLength);
  const formatValue = (/** @type {FieldSpec} */ { path, type, placeholder, default: isOn = false }) =>
    type === 'checkbox' ? (toBoolean(entry?.body[path], isOn) ? 'on' : 'off') : String(entry?.body[path] ?? '') || placeholder;
  return h('tr', {},
    h('td', { class: 'wrap' }, h('b', {}, title)),
    h('td', { class: 'wrap' }, h('div', { class: 'row' },
      fields.map(field => h('span', {}, h('span', { class: 'quiet' }, `${field.label}: `), formatValue(field))))),
    h('td', { class: 'p2' }, entry ? renderSource(entry) : h('span', { class: 'badge' }, 'Default')),
    h('td', { class: 'fit' }, renderButton(entry?.source === 'file' ? 'View' : 'Edit', title, () => editBlock(block))));
}

/** @param {Backup} backup */
function renderBackup({ kind, time, file, bytes, problem }) {
  const text = time ? `${formatDateTime(Date.parse(time))}, ${formatSize(bytes)}` : 'None yet';
  return h('div', { title: file },
    h('span', { class: `status ${problem ? 'crit' : time ? 'ok' : ''}` }, kind === 'postgresql' ? `PostgreSQL: ${text}` : text),
    problem && h('span', { class: 'sub' }, problem));
}

/** @param {Seed} seed */
function renderSeed({ name, address, version, role, state, nodes, backups }) {
  return h('tr', {},
    h('td', { class: 'wrap' }, h('b', {}, name)),
    h('td', {}, h('span', { class: `status ${state === 'up' ? 'ok' : 'crit'}` }, capitalize(state))),
    h('td', { class: 'p2' }, capitalize(role)),
    h('td', { class: 'wrap quiet p2' }, address),
    h('td', { class: 'p2' }, version ?? NO_DATA),
    h('td', { class: 'num p2' }, nodes ?? NO_DATA),
    h('td', { class: 'wrap' }, backups.length > 0 ? backups.map(renderBackup) : h('span', { class: 'quiet' }, 'Not scheduled')));
}

async function renderExportLinks() {
  /** @type {{ name: string }[]} */
  const readable = await get('config');
  find('#export-links').replaceChildren(...EXPORTABLE_KINDS.filter(kind => readable.some(({ name }) => name === kind)).map(kind =>
    h('a', { class: 'btn sm', href: `api/v1/config/${kind}?format=hocon`, download: `${kind}.conf` }, capitalize(kind.replace('-', ' ')))));
}

/**
 * @param {import('../lib/user.js').CurrentUser} user
 * @returns {() => Promise<void>} A function that loads the tab.
 */
export function initTab(user) {
  const updateBlocks = createList(find('#shared-settings tbody'), (/** @type {Block} */ block) => block.name, renderBlock);
  const updateSeeds = createTable(find('#seeds'), renderSeed);
  const loadMembers = initMembers();
  const loadOutputs = initOutputs();

  async function loadSeeds() {
    /** @type {Seed[]} */
    const seeds = await get('seeds');
    updateSeeds(seeds);
    find('#seeds footer').hidden = !seeds.some(seed => seed.state === 'up' && seed.backups.length === 0);
  }

  async function loadBlocks() {
    const entries = await listEntries('settings');
    updateBlocks(BLOCKS.map(block => ({ ...block, entry: entries.find(entry => entry.name === block.name) })));
  }

  return async () => {
    await Promise.all([
      loadSeeds(),
      loadMembers(),
      find('#export-links').hasChildNodes() || renderExportLinks(),
      ...user.permissions.includes('administer') ? [loadBlocks(), loadOutputs()] : [],
    ]);
  };
}
