// Creates a join command, allows remote agents if necessary, and reports the node when it connects.
import { post } from '../lib/api.js';
import { deleteEntry, isEnabled, listEntries, putEntry } from '../lib/config.js';
import { renderCopyable } from '../lib/copy.js';
import { h, renderMessage, setText } from '../lib/dom.js';
import { readFields, renderField } from '../lib/fields.js';
import { openDialog, runFormAction } from '../lib/form.js';
import { getPageUrl } from '../lib/url.js';
import { currentUser } from '../lib/user.js';
import { openFleetTokensDialog } from './fleet-tokens.js';
import { openKubernetesDialog } from './kubernetes.js';

/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */
/** @typedef {import('./fleet.js').Fleet} Fleet */

const KIND = 'listeners';
const ENTRY_NAME = 'remote-agents';
const ARRIVAL_POLL_MS = 500;
const LIFETIMES = [['1h', '1 hour'], ['1d', '1 day'], ['7d', '7 days']];
const LOOPBACK_NOTICE = 'This command works only on the seed host. Remote agents must be allowed before you can add other machines.';

/**
 * Returns the addresses at which other hosts might reach the seed, most likely first.
 * @param {ConfigEntry} entry
 */
function getAddressSuggestions({ body, source, default: builtIn }) {
  const detected = String((builtIn ?? body).address);
  const isLocalBrowser = /^(localhost|.*\.localhost|127(\.\d+){3}|\[::1\])$/.test(location.hostname);
  const fromBrowser = !isLocalBrowser && location.hostname + detected.slice(detected.lastIndexOf(':'));
  const url = !isLocalBrowser && location.protocol === 'https:' && new URL('.', location.href).href;
  return [...new Set([source === 'store' && body.address, fromBrowser, detected, url].filter(Boolean))];
}

/**
 * @param {Fleet} fleet
 * @returns {{ element: HTMLElement, load: (createsCommand: boolean) => Promise<void> }} The element must be placed in a form.
 */
export function createJoinPanel(fleet) {
  const access = h('div', { class: 'stack tight' });
  const output = h('div', { class: 'stack tight', hidden: true });
  const lifetime = h('select', { 'aria-label': 'Expires in' },
    LIFETIMES.map(([value, text]) => h('option', { value }, `Valid for ${text}`)));
  const allowLogs = renderField({ path: 'allow-logs', type: 'checkbox', label: 'Allow log search and log rules on this machine',
    hint: 'Operators can read the journal, container logs and /var/log. Requires Linux.' }, {});
  const commandBox = h('div', { class: 'stack tight' });
  const createButton = renderButton('Create command', createCommand, 'btn primary');
  const currentAddress = h('div', { hidden: true });
  const options = h('details', { class: 'join-options' }, h('summary', {}, 'More options'), h('div', { class: 'stack tight' },
    currentAddress, allowLogs, h('div', { class: 'row' }, lifetime,
      h('button', { type: 'button', class: 'btn', 'data-needs': 'administer', onclick: openFleetTokensDialog }, 'Fleet tokens'),
      h('button', { type: 'button', class: 'btn', 'data-needs': 'administer', onclick: openKubernetesDialog }, 'Kubernetes'))));
  const element = h('div', { class: 'stack tight' }, access, output, h('div', {}, createButton), options);
  let arrivalTimer = 0;
  let joinCommand = '';
  let installCommand = '';
  allowLogs.addEventListener('change', renderCommand);

  function renderCommand() {
    const hasLogs = allowLogs.querySelector(':checked') !== null;
    commandBox.replaceChildren(renderCopyable(hasLogs ? `sudo ${joinCommand} --allow-logs` : joinCommand));
    if (installCommand) {
      commandBox.prepend(
        renderCopyable(hasLogs ? `${installCommand} -s -- --allow-logs` : installCommand),
        h('p', { class: 'hint' }, 'On Windows, in a container or without systemd, install the agent (see docs/install.md) and run:'));
    }
  }

  /** @param {() => Promise<unknown>} action */
  function run(action) {
    return runFormAction(/** @type {HTMLFormElement} */ (element.closest('form')), action);
  }

  /**
   * @param {string} label
   * @param {() => Promise<unknown>} action
   */
  function renderButton(label, action, className = 'btn sm') {
    return h('button', { type: 'button', class: className, onclick: () => run(action) }, label);
  }

  async function createCommand() {
    /** @type {{ shell_command: string, install_command?: string, warnings: string[], loopback: { warning: string } | null }} */
    const { shell_command: command, install_command: install, warnings, loopback } = await post('join-tokens', { for: lifetime.value });
    const status = h('p', { role: 'status' }, h('span', { class: 'status info' }, 'Waiting for the agent to connect…'));
    const notices = warnings.map(warning => warning === loopback?.warning ? LOOPBACK_NOTICE : warning);
    joinCommand = command;
    installCommand = install ?? '';
    renderCommand();
    output.replaceChildren(
      commandBox,
      ...notices.map(notice => h('p', { class: 'notice warn' }, h('span', {}, renderMessage(notice[0].toUpperCase() + notice.slice(1))))),
      h('div', { class: 'row' }, status,
        h('span', { class: 'hint end' }, `Single use, expires in ${LIFETIMES[lifetime.selectedIndex][1]}`)));
    output.hidden = false;
    createButton.className = 'btn';
    setText(createButton, 'Create another command');
    watchForArrival(status);
  }

  /** @param {HTMLElement} status */
  function watchForArrival(status) {
    const knownNames = new Set(fleet.name);
    clearInterval(arrivalTimer);
    arrivalTimer = window.setInterval(() => {
      const name = fleet.name.find(candidate => !knownNames.has(candidate));
      if (name !== undefined) {
        status.replaceChildren(h('span', { class: 'status ok' }, `${name} connected.`), ' ',
          h('a', { href: getPageUrl('node', { name }) }, 'View node'));
      }
      if (name !== undefined || !status.isConnected) {
        clearInterval(arrivalTimer);
      }
    }, ARRIVAL_POLL_MS);
  }

  /** @param {ConfigEntry} entry */
  function renderAddressForm(entry) {
    const suggestions = getAddressSuggestions(entry);
    const field = renderField({
      path: 'address',
      label: 'Seed address',
      required: true,
      options: suggestions,
      hint: 'Agents connect to this address, with a join token or a certificate. The seed will listen on all interfaces. '
        + 'Allow the TCP port in the firewall, or enter the https:// URL of this web UI to connect through it without opening the port.',
    }, { address: suggestions[0] });
    const button = renderButton('Allow remote agents', async () => {
      await putEntry(KIND, ENTRY_NAME, readFields(field), { revision: entry.revision });
      await loadAccess();
      await createCommand();
      output.querySelector('button')?.focus();
    }, 'btn primary');
    field.addEventListener('keydown', event => {
      if (event.key === 'Enter') {
        event.preventDefault();
        button.click();
      }
    });
    createButton.className = 'btn';
    return [field, h('div', {}, button)];
  }

  /** @param {ConfigEntry} entry */
  function renderAllowed(entry) {
    const disallow = async () => {
      const isConfirmed = await openDialog({
        title: 'Block remote agent connections?',
        content: [h('p', {}, 'Agents and dashboards on other hosts will be disconnected, and their nodes will be reported as down.')],
        submitLabel: 'Block',
        submit: async () => { await deleteEntry(KIND, entry); },
      });
      if (isConfirmed) {
        output.hidden = true;
        await loadAccess();
        access.querySelector('input')?.focus();
      }
    };
    const change = async () => {
      access.replaceChildren(...renderAddressForm(entry));
      access.hidden = false;
      access.querySelector('input')?.focus();
    };
    return h('div', { class: 'row' }, h('span', { class: 'hint' }, `Remote agents connect to ${entry.body.address}.`),
      h('span', { class: 'row', 'data-needs': 'administer' }, renderButton('Change', change), renderButton('Block', disallow)));
  }

  /** Returns true if other hosts can connect. */
  async function loadAccess() {
    const [[entry], { permissions }] = await Promise.all([listEntries(KIND), currentUser]);
    const canAllow = entry.source !== 'file' && permissions.includes('administer');
    const remedy = canAllow ? '' : entry.source === 'file'
      ? `The address is set in ${entry.file}${entry.line ? `, line ${entry.line}` : ''}. Change it to 0.0.0.0 and restart the seed.`
      : 'An admin can allow remote agents here.';
    access.hidden = isEnabled(entry);
    access.replaceChildren(...access.hidden ? [] : [
      h('p', { class: 'notice info' }, `This seed accepts connections only from its own host. ${remedy}`),
      ...canAllow ? renderAddressForm(entry) : [],
    ]);
    if (!isEnabled(entry)) {
      setText(createButton, 'Create command for the seed host');
    }
    currentAddress.hidden = !isEnabled(entry) || entry.source !== 'store';
    currentAddress.replaceChildren(renderAllowed(entry));
    return isEnabled(entry);
  }

  return {
    element,
    load: createsCommand => run(async () => {
      // Disable the button while loading, because a busy form ignores clicks.
      createButton.disabled = true;
      try {
        if (await loadAccess() && createsCommand) {
          await createCommand();
        }
      } finally {
        createButton.disabled = false;
      }
    }),
  };
}

/** @param {Fleet} fleet */
export function openAddNodeDialog(fleet) {
  const panel = createJoinPanel(fleet);
  const closed = openDialog({
    title: 'Add node',
    content: [h('p', {}, 'Run one command on a Linux host to install the agent from this seed and join.'), panel.element],
    wide: true,
  });
  panel.load(true);
  return closed;
}
