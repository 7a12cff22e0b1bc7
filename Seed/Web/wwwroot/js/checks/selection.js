// Applies one change to several checks.
import { getErrorMessage } from '../lib/api.js';
import { deleteEntry, listEntries, putEntry } from '../lib/config.js';
import { h, setText } from '../lib/dom.js';
import { readFields, renderField } from '../lib/fields.js';
import { openDialog, showFormNotice } from '../lib/form.js';
import { formatList, pluralize } from '../lib/format.js';

/** @typedef {import('../lib/config.js').ConfigBody} ConfigBody */

/** @type {Record<string, (body: ConfigBody, values: Record<string, any>) => ConfigBody | null>} Null deletes the check. */
const CHANGES = {
  Pause: body => ({ ...body, enabled: false }),
  Resume: body => ({ ...body, enabled: undefined }),
  Label: (body, { labels, group }) => {
    const merged = Object.entries({ ...body.labels, ...labels }).filter(([, value]) => value !== '');
    return {
      ...body, labels: merged.length ? Object.fromEntries(merged) : undefined, group: group === '-' ? undefined : group ?? body.group,
    };
  },
  Delete: () => null,
};

export const SELECTION_VERBS = Object.keys(CHANGES);

/**
 * Asks for confirmation, and changes one check after the other. The dialog stays open to list the checks that could not be changed.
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
      const values = readFields(form, {});
      const entries = new Map((await listEntries('checks')).map(entry => [entry.name, entry]));
      /** @type {Map<string, string>} */
      const errors = new Map();
      for (const [index, name] of pending.entries()) {
        const entry = entries.get(name);
        if (!entry) {
          errors.set(name, `${name}: the check no longer exists`);
        } else if (form.isConnected) {
          setText(progress, `${index} of ${pending.length} done`);
          const body = CHANGES[verb](entry.body, values);
          await (body ? putEntry('checks', name, body, { revision: entry.revision }) : deleteEntry('checks', entry))
            .catch(error => errors.set(name, `${name}: ${getErrorMessage(error)}`));
        }
      }
      pending = [...errors.keys()];
      setText(progress, `${names.length - errors.size} of ${names.length} done`);
      if (errors.size > 0) {
        showFormNotice(form, 'crit', h('pre', {}, formatList([...errors.values()], '\n')));
      }
      return errors.size === 0;
    },
  });
}
