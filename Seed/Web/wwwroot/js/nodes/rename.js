// Renames a node. The result is shown on the page of the new name, because the page of the old name can no longer load its data.
import { post } from '../lib/api.js';
import { find, h } from '../lib/dom.js';
import { readFields, renderField } from '../lib/fields.js';
import { openDialog, showTestResult } from '../lib/form.js';
import { showToast } from '../lib/notices.js';
import { getPageUrl } from '../lib/url.js';

/** @typedef {{ done: string, warnings: string[] }} RenameResult */

const RESULT_KEY = 'rename-result';
const SUBMIT_LABEL = 'Rename node';

/** @param {string[]} warnings */
function renderWarnings(warnings) {
  return h('ul', {}, warnings.map(warning => h('li', {}, warning)));
}

/**
 * Returns whether the node was renamed. Requires the `administer` permission.
 * @param {string} name
 */
export async function openRenameDialog(name) {
  const path = `nodes/${encodeURIComponent(name)}/rename`;
  let newName = '';
  /** @type {string[]} The warnings that the form shows for the current name. */
  let shown = [];
  const isRenamed = await openDialog({
    title: `Rename ${name}`,
    content: [renderField({ path: 'name', label: 'New name', hint: 'The node keeps its history, alerts and settings.' })],
    submitLabel: SUBMIT_LABEL,
    submit: async form => {
      newName = readFields(form).name ?? '';
      const button = find('.primary', form);
      /** @type {RenameResult} */
      const preview = await post(path, { name: newName, dry_run: true });
      if (readFields(form).name !== newName) {
        return false;
      }
      if (preview.warnings.some(warning => !shown.includes(warning))) {
        shown = preview.warnings;
        showTestResult(form, 'warn', h('div', {}, h('p', {}, 'These entries will select different nodes:'), renderWarnings(shown)));
        button.textContent = 'Rename anyway';
        form.addEventListener('input', () => {
          shown = [];
          button.textContent = SUBMIT_LABEL;
        }, { once: true });
        return false;
      }
      /** @type {RenameResult} */
      const { done, warnings } = await post(path, { name: newName });
      sessionStorage.setItem(RESULT_KEY, JSON.stringify({ done, warnings: warnings.filter(warning => !shown.includes(warning)) }));
      return true;
    },
  });
  if (isRenamed) {
    location.replace(getPageUrl('node', { name: newName, renamed: 'true' }));
  }
  return Boolean(isRenamed);
}

export function showRenameResult() {
  /** @type {RenameResult | null} */
  const result = JSON.parse(sessionStorage.getItem(RESULT_KEY) ?? 'null');
  sessionStorage.removeItem(RESULT_KEY);
  if (result?.warnings.length) {
    void openDialog({
      title: result.done,
      content: [renderWarnings(result.warnings)],
    });
  } else if (result) {
    showToast(`${result.done}.`);
  }
}
