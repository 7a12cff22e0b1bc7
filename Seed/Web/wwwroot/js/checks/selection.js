// Applies one change to several checks.
import { post } from '../lib/api.js';
import { h, setText } from '../lib/dom.js';
import { readFields, renderField } from '../lib/fields.js';
import { openDialog, showFormNotice } from '../lib/form.js';
import { formatList, pluralize } from '../lib/format.js';

/** @type {Record<string, string>} The API action of each button. */
const ACTIONS = { Pause: 'pause', Resume: 'resume', Label: 'label', Delete: 'remove' };

export const SELECTION_VERBS = Object.keys(ACTIONS);

/**
 * Asks for confirmation, and changes the checks in one request. The dialog stays open to list the checks that could not be changed.
 * @param {string} verb One of {@link SELECTION_VERBS}.
 * @param {string[]} names
 * @returns {Promise<boolean>} True if all checks were changed.
 */
export function changeChecks(verb, names) {
  const progress = h('p', { role: 'status' }, formatList(names, ', '));
  const fields = verb !== 'Label' ? [] : [
    renderField({ path: 'labels', label: 'Labels', type: 'map', hint: 'One name=value per line. An empty value removes the label.' }, {}),
    renderField({ path: 'group', label: 'Group', placeholder: 'Unchanged', hint: 'Enter - to remove the checks from their group.' }, {}),
  ];
  let pending = names;
  return openDialog({
    title: `${verb} ${pluralize(names.length, 'check')}`,
    content: [progress, ...fields],
    submitLabel: verb,
    async submit(form) {
      const { labels, group } = readFields(form, {});
      const result = await post('check-changes', { names: pending, action: ACTIONS[verb], labels, group: group === '-' ? '' : group });
      const errors = Object.entries(result.errors);
      pending = errors.map(([name]) => name);
      setText(progress, `${names.length - errors.length} of ${names.length} done`);
      if (errors.length > 0) {
        showFormNotice(form, 'crit', h('pre', {}, formatList(errors.map(([name, error]) => `${name}: ${error}`), '\n')));
      }
      return errors.length === 0;
    },
  });
}
