// Renames a node. The result is shown on the page of the new name, because the page of the old name can no longer load its data.
import { post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { readFields, renderField } from '../lib/fields.js';
import { openDialog } from '../lib/form.js';
import { showToast } from '../lib/notices.js';
import { getPageUrl } from '../lib/url.js';

const RESULT_KEY = 'rename-result';

/**
 * Requires the `administer` permission.
 * @param {string} name
 */
export async function openRenameDialog(name) {
  let newName = '';
  const isRenamed = await openDialog({
    title: `Rename ${name}`,
    content: [renderField({ path: 'name', label: 'New name', hint: 'The node keeps its history, labels and alerts.' })],
    submitLabel: 'Rename node',
    submit: async form => {
      newName = readFields(form).name ?? '';
      sessionStorage.setItem(RESULT_KEY, JSON.stringify(await post(`nodes/${encodeURIComponent(name)}/rename`, { name: newName })));
    },
  });
  if (isRenamed) {
    location.replace(getPageUrl('node', { name: newName, renamed: 'true' }));
  }
}

export function showRenameResult() {
  /** @type {{ done: string, warnings: string[] } | null} */
  const result = JSON.parse(sessionStorage.getItem(RESULT_KEY) ?? 'null');
  sessionStorage.removeItem(RESULT_KEY);
  if (result?.warnings.length) {
    void openDialog({
      title: result.done,
      content: [h('p', {}, 'Check these entries:'), h('ul', {}, result.warnings.map(warning => h('li', {}, warning)))],
    });
  } else if (result) {
    showToast(`${result.done}.`);
  }
}
