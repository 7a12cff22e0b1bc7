// Dialogs that change or remove nodes.
import { get, post, request } from '../lib/api.js';
import { deleteEntry, listEntries } from '../lib/config.js';
import { h } from '../lib/dom.js';
import { createSaver } from '../lib/editor.js';
import { FieldError, readFields, renderField } from '../lib/fields.js';
import { openDialog } from '../lib/form.js';
import { formatList, pluralize } from '../lib/format.js';
import { showErrorToast, showToast, showToastAfterNavigation } from '../lib/notices.js';
import { isReporting } from '../lib/states.js';

const LABELS_KIND = 'node-labels';

/** @param {string} name */
function getNodePath(name) {
  return `nodes/${encodeURIComponent(name)}`;
}

/**
 * Edits the labels that are set on the seed. Requires the `administer` permission.
 * @param {string} name
 * @returns {Promise<boolean>} True if the labels were saved.
 */
export async function openLabelsDialog(name) {
  const loaded = await Promise.all([listEntries(LABELS_KIND), get(getNodePath(name))]).catch(showErrorToast);
  if (!loaded) {
    return false;
  }
  const [entries, { node }] = loaded;
  const entry = entries.find(candidate => candidate.name === name);
  const save = createSaver(LABELS_KIND, entry);
  const agentLabels = Object.entries(node.labels).filter(([key]) => !Object.hasOwn(entry?.body.labels ?? {}, key));
  return openDialog({
    title: `Labels for ${name}`,
    content: [
      renderField({
        path: 'labels',
        label: 'Labels',
        type: 'map',
        placeholder: 'role=web',
        hint: 'One "key=value" pair per line. Rules, routes, checks, maintenance and user scopes can select nodes by label.',
      }, entry?.body),
      agentLabels.length > 0 && h('div', { class: 'stack tight' },
        h('div', { class: 'row' }, 'Set by the agent:', agentLabels.map(([key, value]) => h('span', { class: 'tag' }, `${key}=${value}`))),
        h('p', { class: 'hint' }, 'To override a label, enter its key above. To remove a label, change the agent\'s settings.')),
    ],
    submitLabel: 'Save labels',
    submit: async form => {
      const body = readFields(form);
      if (body.labels) {
        return await save(form, name, body) !== null;
      }
      if (entry) {
        await deleteEntry(LABELS_KIND, entry);
      }
      return true;
    },
  });
}

/**
 * Sets or removes labels on several nodes, and keeps their other labels. Requires the `administer` permission.
 * @param {string[]} nodes
 */
export function openBulkLabelsDialog(nodes) {
  return openDialog({
    title: `Labels for ${pluralize(nodes.length, 'node')}`,
    content: [
      h('p', {}, formatList(nodes, ', ')),
      renderField({ path: 'labels', label: 'Set', type: 'map', placeholder: 'role=web', hint: 'One "key=value" pair per line.' }),
      renderField({ path: 'unset', label: 'Remove', type: 'list', hint: 'Label keys, separated by commas, such as "team, env".' }),
    ],
    submitLabel: 'Save labels',
    submit: async form => showToast((await post('node-labels', { ...readFields(form), nodes })).done),
  });
}

/**
 * Removes a node and its history, and revokes its certificate. Requires the `manage-nodes` permission.
 * @param {string} name
 * @returns {Promise<boolean>} True if the node was removed.
 */
export async function openRemoveNodeDialog(name) {
  const node = await get(getNodePath(name)).catch(showErrorToast);
  return node !== undefined && openDialog({
    title: `Remove ${name}?`,
    content: [
      h('p', {}, 'This deletes the node and its history and revokes its certificate. This action cannot be undone.'),
      h('p', {}, `Its outages stay in reports. Labels that were set on the seed are kept, and apply to a new node named ${name}. `,
        'Labels can decide who has access to a node, so delete them with Edit labels first if they should not apply.'),
      isReporting(node.state) && h('p', { class: 'notice warn' },
        'The node is still monitored. Stop its agent first, or remove its check if it is a device.'),
      renderField({ path: 'confirmation', label: `Type ${name} to confirm` }),
    ],
    submitLabel: 'Remove node',
    submit: async form => {
      if (readFields(form).confirmation !== name) {
        throw new FieldError('confirmation', `Enter ${name} exactly.`);
      }
      await request('DELETE', getNodePath(name));
      showToastAfterNavigation(`Removed ${name}.`);
    },
  });
}

/**
 * Retires the nodes that are not connected. Requires the `manage-nodes` permission.
 * @param {string[]} nodes
 * @returns {Promise<boolean>} True if any node was retired.
 */
export function openRetireDialog(nodes) {
  return openDialog({
    title: `Retire ${pluralize(nodes.length, 'node')}?`,
    content: [
      h('p', {}, formatList(nodes, ', ')),
      h('p', {}, 'A retired node is no longer monitored, and its certificate is revoked. Its history is kept until retention ends.'),
    ],
    submitLabel: 'Retire',
    submit: async () => showToast((await post('retired-nodes', { nodes })).done),
  });
}
