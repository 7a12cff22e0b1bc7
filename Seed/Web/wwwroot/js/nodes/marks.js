// Marks nodes in the table, and offers the commands that apply to several nodes.
import { find, setText } from '../lib/dom.js';
import { pluralize } from '../lib/format.js';
import { showErrorToast } from '../lib/notices.js';

/**
 * @param {Set<string>} marked
 * @param {() => void} updateTable
 * @returns {(names: string[]) => void} A function that sets the listed nodes. A command never applies to a hidden node.
 */
export function initMarks(marked, updateTable) {
  const bar = find('#selection');
  const all = /** @type {HTMLInputElement} */ (find('#mark-all'));
  /** @type {string[]} */
  let listed = [];
  const getNames = () => listed.filter(name => marked.has(name));

  function updateBar() {
    const count = marked.size && getNames().length;
    bar.hidden = count === 0;
    setText(find('b', bar), `${pluralize(count, 'node')} marked`);
    all.checked = count > 0 && count === listed.length;
    all.indeterminate = count > 0 && !all.checked;
  }

  /**
   * @param {string[]} names
   * @param {boolean} isMarked
   */
  function mark(names, isMarked) {
    names.forEach(name => isMarked ? marked.add(name) : marked.delete(name));
    updateBar();
    updateTable();
  }

  find('#table').addEventListener('change', ({ target }) => {
    if (target instanceof HTMLInputElement) {
      mark(target === all ? listed : [target.value], target.checked);
    }
  });
  find('[data-command=clear]', bar).addEventListener('click', () => mark([...marked], false));
  find('[data-command=action]', bar).addEventListener('click', () =>
    import('../actions/rollout.js').then(({ openRolloutDialog }) => openRolloutDialog(getNames())).catch(showErrorToast));
  find('[data-command=maintenance]', bar).addEventListener('click', () =>
    import('../alerts/maintenance.js').then(({ openMaintenanceDialog }) => openMaintenanceDialog(getNames(), true)).catch(showErrorToast));
  find('[data-command=labels]', bar).addEventListener('click', () =>
    import('./manage.js').then(({ openBulkLabelsDialog }) => openBulkLabelsDialog(getNames())).catch(showErrorToast));
  find('[data-command=retire]', bar).addEventListener('click', () =>
    import('./manage.js').then(({ openRetireDialog }) => openRetireDialog(getNames())).catch(showErrorToast));
  return names => {
    listed = names;
    updateBar();
  };
}
