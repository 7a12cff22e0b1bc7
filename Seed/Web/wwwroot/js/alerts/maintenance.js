import { getErrorMessage, post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { readFields, renderField } from '../lib/fields.js';
import { openDialog, runFormAction } from '../lib/form.js';
import { pluralize } from '../lib/format.js';
import { showToast } from '../lib/notices.js';
import { renderDurationField } from './duration-field.js';

/**
 * Opens the dialog that starts, changes or ends a maintenance window for nodes or checks.
 * @param {string | string[]} targets
 * @param {boolean} isActive Whether a target may currently be in maintenance.
 * @param {'node' | 'check'} [type] A check can have the same name as a node.
 * @returns {Promise<boolean>} True if anything changed.
 */
export function openMaintenanceDialog(targets, isActive, type = 'node') {
  const names = [targets].flat();
  const subject = names.length === 1 ? names[0] : pluralize(names.length, type);
  const send = async (/** @type {object} */ body) => {
    let result = '';
    for (const [index, name] of names.entries()) {
      result = (await post(`${type}s/${encodeURIComponent(name)}/maintenance`, body).catch(error => {
        throw index === 0 ? error : new Error(`Updated ${index} of ${subject}, and stopped at ${name}: ${getErrorMessage(error)}`);
      })).done;
    }
    showToast(names.length === 1 ? result : `Updated maintenance for ${subject}.`);
  };
  const end = (/** @type {HTMLFormElement} */ form) => runFormAction(form, async () => {
    await send({ for: '0s' });
    form.closest('dialog')?.close('saved');
  });
  return openDialog({
    title: `Maintenance for ${subject}`,
    content: [
      h('p', {}, 'No notifications are sent during maintenance, and status pages may show the maintenance publicly. '
        + `The maintenance window starts now${isActive ? ' and replaces any current window' : ''}.`),
      renderDurationField(),
      renderField({ path: 'why', label: 'Reason' }),
    ],
    submitLabel: 'Start maintenance',
    submit: form => send(readFields(form)),
    actions: form => [isActive && h('button', { type: 'button', class: 'btn ghost', onclick: () => end(form) }, 'End maintenance')],
  });
}
