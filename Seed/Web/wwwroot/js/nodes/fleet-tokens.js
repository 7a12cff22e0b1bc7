// Creates, lists and revokes the reusable join tokens for images and launch templates.
import { get, post, request } from '../lib/api.js';
import { renderCopyable } from '../lib/copy.js';
import { h } from '../lib/dom.js';
import { readFields, renderField } from '../lib/fields.js';
import { openDialog, runFormAction } from '../lib/form.js';

/** @typedef {{ id: string, state: string, used: number, names: string, fleet: boolean, ephemeral: boolean, pool: string }} JoinToken */

export function openFleetTokensDialog() {
  const names = renderField(
    { path: 'names', label: 'Node names', required: true, hint: 'A pattern for the hosts that may join, such as web-*.' }, { names: '*' });
  const ephemeral = renderField(
    { path: 'ephemeral', type: 'checkbox', label: 'Ephemeral nodes', hint: 'Retire nodes that go offline instead of alerting.' }, {});
  const pool = renderField(
    { path: 'pool', label: 'Pool', hint: 'An alert fires when no node in the pool is reporting. Defaults to the name pattern.' }, {});
  const poolRow = h('div', { hidden: true }, pool);
  ephemeral.addEventListener('change', () => {
    poolRow.hidden = ephemeral.querySelector(':checked') === null;
  });
  const output = h('div', { class: 'stack tight' });
  const list = h('div', {});
  list.style.overflowX = 'auto';
  const createButton = h('button', { type: 'button', class: 'btn primary', onclick: () => run(create) }, 'Create fleet token');
  for (const field of [names, pool]) {
    field.addEventListener('keydown', event => {
      if (event.key === 'Enter') {
        event.preventDefault();
        createButton.click();
      }
    });
  }

  /** @param {() => Promise<unknown>} action */
  function run(action) {
    return runFormAction(/** @type {HTMLFormElement} */ (list.closest('form')), action);
  }

  async function create() {
    const options = { names: readFields(names).names, fleet: true, ephemeral: ephemeral.querySelector(':checked') !== null };
    const poolName = options.ephemeral ? readFields(pool).pool : undefined;
    const { command, install_command: installCommand, loopback } = await post('join-tokens', { ...options, pool: poolName });
    // The format is "clustermonitor agent join HOST:PORT --token TOKEN".
    const [, , , address, , token] = (loopback?.command ?? command).split(' ');
    output.replaceChildren(
      h('p', {}, h('b', {}, `Token for ${options.ephemeral ? 'ephemeral' : 'permanent'} nodes named ${options.names ?? '*'}`)),
      h('p', {}, 'Add this to /etc/clustermonitor/agent.conf in the image. The token is shown only once.'),
      renderCopyable(`monitor.agent { seeds = ["${address}"], token = "${token}" }`));
    if (installCommand) {
      output.append(h('p', {}, 'If the image has no agent, run this command at first boot instead:'), renderCopyable(installCommand));
    }
    if (loopback) {
      output.append(h('p', { class: 'notice warn' }, 'This address works only on the seed host. Allow remote agents first.'));
    }
    await load();
  }

  /** @param {JoinToken} token */
  async function revoke(token) {
    const isConfirmed = await openDialog({
      title: `Revoke token ${token.id}?`,
      content: [h('p', {}, 'New and rebuilt hosts can no longer join with it. Nodes that have already joined stay connected.')],
      submitLabel: 'Revoke',
      submit: async () => { await request('DELETE', `join-tokens/${token.id}`); },
    });
    if (isConfirmed) {
      output.replaceChildren();
      await run(load);
      createButton.focus();
    }
  }

  /** @param {JoinToken} token */
  function renderRow(token) {
    const button = h('button',
      { type: 'button', class: 'btn sm', 'aria-label': `Revoke token ${token.id}`, onclick: () => revoke(token) }, 'Revoke');
    const pattern = h('div', {}, token.names, token.ephemeral && h('div', { class: 'quiet' }, `ephemeral (pool ${token.pool})`));
    return h('tr', {}, [token.id, pattern, String(token.used), button].map(cell => h('td', {}, cell)));
  }

  async function load() {
    /** @type {{ tokens: JoinToken[] }} */
    const { tokens } = await get('join-tokens');
    const rows = tokens.filter(token => token.fleet && token.state === 'active').map(renderRow);
    const header = h('tr', {}, ['Token', 'Names', 'Uses', 'Action'].map(text => h('th', {}, text)));
    list.replaceChildren(rows.length > 0
      ? h('table', {}, h('thead', {}, header), h('tbody', {}, rows))
      : h('p', { class: 'hint' }, 'This seed has no active fleet tokens.'));
  }

  const closed = openDialog({
    title: 'Fleet tokens',
    content: [
      h('p', {}, 'A fleet token is valid until revoked. Hosts join when they boot, and a rebuilt host continues as the same node.'),
      names, ephemeral, poolRow, h('div', {}, createButton), output, list],
    wide: true,
  });
  run(load);
  return closed;
}
