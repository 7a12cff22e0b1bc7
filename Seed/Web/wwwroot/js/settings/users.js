import { get, post } from '../lib/api.js';
import { deleteEntry, listEntries, putEntry } from '../lib/config.js';
import { find, h } from '../lib/dom.js';
import { openEditor } from '../lib/editor.js';
import { FieldError, readFields, renderField } from '../lib/fields.js';
import { openDialog, showFormError } from '../lib/form.js';
import { pluralize } from '../lib/format.js';
import { showConfigWarnings } from '../lib/notices.js';
import { formatDateTime } from '../lib/time.js';
import {
  LIFETIMES, capitalize, createExpiryField, describeScope, renderExpiry, renderRoleField, renderScopeFields, showSecret,
} from './access.js';
import { createTable, handle, renderButton, renderMenu } from './table.js';

/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */
/** @typedef {{ id: string, user: string, created: string, address: string, user_agent: string, current: boolean }} Session */
/** @typedef {ConfigEntry & { sessions: Session[], isCurrent: boolean }} Row */
/** @typedef {{ url: string, name: string, until: string }} Invitation */

/** @type {[role: string, label: string][]} */
const TWO_FACTOR_ROLES = [
  ['none', 'Optional'], ['admin', 'Required for admins'], ['operator', 'Required for operators and admins'],
  ['viewer', 'Required for all users'],
];

const findTwoFactorPolicy = async () => (await listEntries('settings')).find(entry => entry.name === 'two-factor');

const findUser = async (/** @type {string} */ name) =>
  (await listEntries('users')).find(user => user.name.toLowerCase() === name.toLowerCase());

/**
 * Opens a form that creates a link, and then shows the link.
 * @param {Omit<import('../lib/form.js').DialogOptions, 'submit'>} options
 * @param {(form: HTMLFormElement) => Promise<Invitation>} createLink
 */
async function openLinkDialog(options, createLink) {
  /** @type {Invitation | undefined} */
  let invitation;
  await openDialog({ ...options, submit: async form => void (invitation = await createLink(form)) });
  if (invitation) {
    const { name, until, url } = invitation;
    await showSecret(`Sign-in link for ${name}`, `The link can be used only once and expires on ${formatDateTime(until)}.`, url);
  }
}

function inviteUser() {
  return openLinkDialog({
    title: 'Invite user',
    submitLabel: 'Create link',
    content: [
      renderField({ path: 'name', label: 'Name', required: true }),
      renderRoleField({}),
      renderScopeFields({}),
      renderField({ path: 'for', label: 'Access expires', type: 'select', options: [['', 'Never'], ...LIFETIMES] }),
    ],
  }, async form => {
    const values = readFields(form);

    // Inviting an existing user would create a link that resets that user's password.
    if (await findUser(values.name)) {
      throw new FieldError('name', `"${values.name}" already exists. Edit that user or create a reset link instead.`);
    }
    return post('invitations', values);
  });
}

/** @param {Row} row */
function createResetLink({ name }) {
  return openLinkDialog({
    title: `Create a reset link for ${name}?`,
    submitLabel: 'Create link',
    content: [h('p', {}, `Anyone who has the link can sign in as ${name} and set a new password.`)],
  }, () => post('password-resets', { name }));
}

/** @param {Row} row */
function editUser(row) {
  const expiry = createExpiryField(row.body, false);
  return openEditor({
    kind: 'users',
    noun: 'user',
    entry: row,
    content: [renderRoleField(row.body), renderScopeFields(row.body), expiry.element],
    transform: expiry.transform,
  });
}

async function editTwoFactorPolicy() {
  const entry = await findTwoFactorPolicy();
  const hint = 'Affected users without a second factor, including you, are signed out and set one up when they sign in again. '
    + 'Single sign-on users and API tokens are not affected.';
  return openDialog({
    title: 'Two-factor authentication',
    content: [renderField({ path: 'required-role', label: 'Requirement', type: 'select', options: TWO_FACTOR_ROLES, hint }, entry?.body)],
    submit: async form => void await putEntry('settings', 'two-factor', readFields(form), { revision: entry?.revision }),
  });
}

/** @param {Row} row */
async function resetTwoFactor({ name }) {
  const factor = (await listEntries('second-factors')).find(entry => entry.name === name);
  if (!factor) {
    throw new Error(`${name} has no second factor.`);
  }
  return openDialog({
    title: `Reset two-factor authentication for ${name}?`,
    submitLabel: 'Reset',
    content: [h('p', {}, `${name} will be signed out everywhere, and their authenticator app and recovery codes will stop working.`)],
    submit: async () => void await deleteEntry('second-factors', factor),
  });
}

/** @param {Row} row */
async function deleteUser(row) {
  const { name } = row;
  const tokens = (await listEntries('tokens'))
    .filter(({ body, author }) => String(body['created-by'] ?? (body.origin ? '' : author)).toLowerCase() === name.toLowerCase());
  const revoke = /** @type {HTMLInputElement} */ (h('input', { type: 'checkbox', checked: true }));
  const tokenNames = tokens.map(token => token.name).join(', ');
  return openDialog({
    title: `Delete user ${name}?`,
    submitLabel: 'Delete user',
    content: [
      h('p', {}, `${name} will be signed out everywhere. This cannot be undone.`),
      tokens.length > 0 && h('label', {}, revoke, ` Also revoke the API tokens that ${name} created: ${tokenNames}`),
    ],
    submit: async () => {
      // Tokens come first, because admins who delete their own user can send no further request.
      while (revoke.checked && tokens.length > 0) {
        await deleteEntry('tokens', tokens[0]);
        tokens.shift();
      }
      showConfigWarnings('users', (await deleteEntry('users', row)).warnings);
    },
  });
}

/** @param {Session} session */
function renderSession({ id, created, address, user_agent: userAgent, current }) {
  const button = h('button', { type: 'button', class: 'btn sm' }, 'End session');
  button.addEventListener('click', () => post(`sessions/${encodeURIComponent(id)}/end`).then(() => {
    const form = /** @type {HTMLFormElement} */ (button.form);
    button.replaceWith(h('span', { class: 'badge' }, 'Ended'));
    find('footer button', form).focus();
  }, error => showFormError(/** @type {HTMLFormElement} */ (button.form), error)));
  return h('li', { class: 'row' },
    h('div', { class: 'grow wrap' }, `Signed in ${formatDateTime(created)} from ${address}`, h('span', { class: 'sub' }, userAgent)),
    current ? h('span', { class: 'badge info' }, 'This session') : button);
}

/** @param {Row} row */
function showSessions({ name, sessions }) {
  return openDialog({
    title: `Sessions for ${name}`,
    wide: true,
    content: [sessions.length ? h('ul', { class: 'stack tight' }, sessions.map(renderSession)) : h('p', {}, `${name} is not signed in.`)],
  });
}

/** @param {Row} row */
function renderRow(row) {
  const { name, body, sessions } = row;
  const method = body.issuer ? 'Single sign-on' : body['password-hash'] ? 'Password' : sessions.length ? 'Link only' : null;
  return h('tr', {},
    h('td', { class: 'wrap' }, h('b', {}, name), row.isCurrent && h('span', { class: 'quiet' }, ' (you)'),
      h('span', { class: 'sub only-narrow' }, describeScope(body), body['two-factor'] && ' · Two-factor on')),
    h('td', {}, capitalize(body.role ?? 'viewer'), row.problem && ' (unconfirmed)'),
    h('td', { class: 'wrap p2' }, describeScope(body)),
    h('td', { class: 'p2' }, method ?? h('span', { class: 'badge info' }, 'Invited')),
    h('td', { class: 'p2' }, body['two-factor'] ? 'On' : h('span', { class: 'quiet' }, body.issuer ? 'At provider' : 'Off')),
    h('td', { class: 'p3' }, sessions.length ? pluralize(sessions.length, 'session') : h('span', { class: 'quiet' }, 'None')),
    h('td', { class: 'p2' }, renderExpiry(body.expires)),
    h('td', { class: 'fit' }, h('div', { class: 'actions' },
      renderButton('Edit', name, () => editUser(row)),
      renderMenu(name, [
        ['Sessions', () => showSessions(row)],
        !body.issuer && ['Create reset link', () => createResetLink(row)],
        Boolean(body['two-factor']) && ['Reset two-factor', () => resetTwoFactor(row)],
        ['Delete', () => deleteUser(row)],
      ]))));
}

/** @returns {() => Promise<void>} A function that loads the tab. */
export function initTab() {
  const card = find('#users-tab');
  const updateTable = createTable(card, renderRow);
  find('header button', card).addEventListener('click', handle(inviteUser));
  find('#two-factor-policy button').addEventListener('click', handle(editTwoFactorPolicy));
  return async () => {
    /** @type {[ConfigEntry[], Session[], ConfigEntry | undefined]} */
    const [users, allSessions, policy] = await Promise.all([listEntries('users'), get('sessions'), findTwoFactorPolicy()]);
    const [, requirement] = TWO_FACTOR_ROLES.find(([role]) => role === policy?.body['required-role']) ?? TWO_FACTOR_ROLES[0];
    find('#two-factor-policy span').textContent = `Two-factor authentication is ${requirement.toLowerCase()}.`;
    updateTable(users.map(user => {
      const sessions = allSessions.filter(session => session.user === user.name);
      return { ...user, sessions, isCurrent: sessions.some(session => session.current) };
    }));
  };
}
