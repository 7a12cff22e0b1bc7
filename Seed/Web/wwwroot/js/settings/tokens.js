import { ApiError } from '../lib/api.js';
import { deleteEntry, listEntries, putEntry } from '../lib/config.js';
import { find, h } from '../lib/dom.js';
import { openEditor } from '../lib/editor.js';
import { FieldError, NAME_FIELD, readFields, renderField } from '../lib/fields.js';
import { openDialog } from '../lib/form.js';
import {
  LIFETIMES, capitalize, createExpiryField, describeScope, renderExpiry, renderRoleField, renderScopeFields, showSecret,
} from './access.js';
import { createTable, handle, renderButton } from './table.js';

/** @typedef {import('../lib/config.js').ConfigBody} ConfigBody */
/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */

const PRECONDITION_FAILED = 412;
const PURPOSES = new Map([
  ['metrics', 'Read metrics'],
  ['jobs', 'Report job runs'],
  ['events', 'Add deploy marks'],
  ['operations', 'Handle alerts and run actions'],
  ['config', 'Change checks, rules and receivers'],
]);

/**
 * Renders the purpose, role and scope fields. The role is hidden when a purpose is selected, because the seed then assigns the least
 * privileged role for that purpose.
 * @param {ConfigBody} body
 */
function renderAccessFields(body) {
  const purpose = renderField(
    { path: 'purpose', label: 'Purpose', type: 'select', options: [['', 'All permissions of a role'], ...PURPOSES] }, body);
  const role = renderRoleField(body);
  const select = /** @type {HTMLSelectElement} */ (find('select', purpose));
  const update = () => role.hidden = select.value !== '';
  select.addEventListener('change', update);
  update();
  return [purpose, role, renderScopeFields(body)];
}

async function createToken() {
  let secret = '';
  await openDialog({
    title: 'Create API token',
    submitLabel: 'Create token',
    content: [
      renderField({ path: NAME_FIELD, label: 'Name', required: true, hint: 'Identifies the token in the audit log.' }),
      ...renderAccessFields({}),
      renderField({ path: 'for', label: 'Expires', type: 'select', options: LIFETIMES }, { for: '90d' }),
    ],
    submit: async form => {
      const { [NAME_FIELD]: name, ...body } = readFields(form);
      const result = await putEntry('tokens', name, body).catch(error => {
        throw error instanceof ApiError && error.status === PRECONDITION_FAILED
          ? new FieldError(NAME_FIELD, `"${name}" already exists. Choose another name.`) : error;
      });
      secret = result.secret ?? '';
    },
  });
  if (secret) {
    await showSecret('API token created', 'Send the token in the header "Authorization: Bearer TOKEN".', secret);
  }
}

/** @param {ConfigEntry} entry */
function editToken(entry) {
  const expiry = createExpiryField(entry.body, true);
  return openEditor({
    kind: 'tokens', noun: 'token', entry, content: [...renderAccessFields(entry.body), expiry.element], transform: expiry.transform,
  });
}

/** @param {ConfigEntry} entry */
function revokeToken(entry) {
  return openDialog({
    title: `Revoke token ${entry.name}?`,
    content: [h('p', {}, 'Clients that use this token will lose access immediately. This cannot be undone.')],
    submitLabel: 'Revoke token',
    submit: async () => void await deleteEntry('tokens', entry),
  });
}

/** @param {ConfigEntry} entry */
function renderRow(entry) {
  const { name, body } = entry;
  const role = PURPOSES.get(body.purpose) ?? capitalize(body.role ?? 'viewer');
  const access = entry.problem ? `${role} (unconfirmed)` : role;
  return h('tr', {},
    h('td', { class: 'wrap' }, h('b', {}, name), h('span', { class: 'sub only-narrow' }, access, ' · ', renderExpiry(body.expires))),
    h('td', { class: 'p2' }, access),
    h('td', { class: 'wrap p2' }, describeScope(body)),
    h('td', { class: 'quiet p3' }, entry.author),
    h('td', { class: 'p2' }, renderExpiry(body.expires)),
    h('td', { class: 'fit' }, h('div', { class: 'actions' },
      renderButton('Edit', name, () => editToken(entry)), renderButton('Revoke', name, () => revokeToken(entry)))));
}

/** @returns {() => Promise<void>} A function that loads the tab. */
export function initTab() {
  const card = find('#tokens-tab');
  const updateTable = createTable(card, renderRow);
  find('header button', card).addEventListener('click', handle(createToken));
  return async () => updateTable(await listEntries('tokens'));
}
