// The dialog that imports the files of another product. It shows the report of a dry run before anything is saved.
import { post } from './api.js';
import { h, setText } from './dom.js';
import { FieldError, readFields, renderField } from './fields.js';
import { openDialog, runFormAction } from './form.js';
import { pluralize } from './format.js';
import { showToast } from './notices.js';

/**
 * @typedef {object} ImportedEntry
 * @property {string} kind
 * @property {string} name
 * @property {string} source
 * @property {'working' | 'no-data' | 'conflict' | 'unsupported'} status
 * @property {'created' | 'updated' | 'unchanged' | 'skipped'} change
 * @property {string | null} reason
 * @property {string[]} missing_metrics
 * @property {string[]} notes
 */

/**
 * @typedef {object} ImportOptions
 * @property {string} format The format as `clustermonitor import` names it.
 * @property {string} title
 * @property {string} hint Explains how to export the file.
 * @property {string} accept The file name extensions.
 * @property {boolean} [multiple] Whether several files can be imported together.
 * @property {boolean} [named] Whether the file becomes a single entry whose name the user can choose.
 * @property {boolean} [apprise] Whether the file has notifications that can require an Apprise API server.
 * @property {import('./fields.js').FieldSpec[]} [fields] Additional options of the format.
 * @property {(files: File[]) => Promise<{ name: string, text: string }[]>} [read] Extracts the text to upload from the chosen files.
 */

/** The limit of the API. */
const MAX_TOTAL_BYTES = 2 * 1024 * 1024;
const TOO_LARGE = 'The upload exceeds the limit of 2 MiB.';
const STATUSES = {
  'working': ['ok', 'Ready'],
  'no-data': ['warn', 'Some metrics have no data'],
  'conflict': ['crit', 'The name is taken'],
  'unsupported': ['crit', 'Not supported'],
};
const CHANGES = {
  created: 'will be created', updated: 'exists and will be replaced', unchanged: 'is unchanged', skipped: 'will be skipped',
};

/**
 * @param {string} summary
 * @param {string[]} items
 * @param {boolean} open
 */
function renderDetails(summary, items, open) {
  return items.length > 0 && h('details', { open }, h('summary', {}, summary), h('ul', {}, items.map(item => h('li', {}, item))));
}

/**
 * @param {ImportedEntry} entry
 * @param {boolean} open
 */
function renderEntry({ name, source, status, change, reason, missing_metrics: metrics, notes }, open) {
  const [tone, label] = status === 'working' && notes.length > 0 ? ['warn', 'Differs from the original'] : STATUSES[status];
  return h('div', { class: 'stack tight' },
    h('p', {}, h('b', {}, name), ` ${CHANGES[change]}. `, h('span', { class: `status ${tone}` }, label)),
    reason && h('p', { class: 'tone crit' }, `${source}: ${reason}`),
    renderDetails(`${pluralize(metrics.length, 'metric')} that no node reports`, metrics, false),
    renderDetails(pluralize(notes.length, 'difference'), notes, open));
}

/**
 * Lists the entries that need attention first, because an import of checks can have thousands of entries.
 * @param {ImportedEntry[]} entries
 * @param {HTMLElement[]} notices
 */
function renderMixedEntries(entries, notices) {
  const named = entries.map(entry => ({ ...entry, name: `${entry.kind}/${entry.name}` }));
  const skipped = named.filter(entry => entry.reason);
  const differing = named.filter(entry => entry.notes.length > 0);
  const equivalent = named.filter(entry => !entry.reason && entry.notes.length === 0);
  return [
    h('b', {}, `${equivalent.length} equivalent, ${differing.length} with differences, ${skipped.length} skipped`),
    ...skipped.map(entry => renderEntry(entry, true)),
    ...notices,
    ...differing.map(entry => renderEntry(entry, true)),
    renderDetails(`${equivalent.length} equivalent`, equivalent.map(({ name, change }) => `${name} ${CHANGES[change]}`), false) || '',
  ];
}

/** @param {ImportedEntry[]} entries */
function describeImport(entries) {
  if (entries.length === 1) {
    return `Import complete: ${entries[0].name} ${entries[0].change}.`;
  }
  const counts = [...new Set(entries.map(({ change }) => change))]
    .map(change => `${entries.filter(entry => entry.change === change).length} ${change}`);
  return `Import complete: ${counts.join(', ')}.`;
}

/** @param {File[]} files */
async function readText(files) {
  if (files.reduce((sum, file) => sum + file.size, 0) > MAX_TOTAL_BYTES) {
    throw new FieldError('files', TOO_LARGE);
  }
  return Promise.all(files.map(async file => ({ name: file.name, text: await file.text() })));
}

/**
 * @param {ImportOptions} options
 * @returns {Promise<ImportedEntry[]>} The entries that were imported, which are none if the user canceled.
 */
export async function openImportDialog({
  format, title, hint, accept, multiple = false, named = false, apprise = false, fields = [], read = readText,
}) {
  const fileField = renderField({ path: 'files', label: multiple ? 'Files' : 'File', hint });
  const input = Object.assign(/** @type {HTMLInputElement} */ (fileField.querySelector('input')), { type: 'file', accept, multiple });
  const nameField = named && renderField({ path: 'name', label: 'Name', placeholder: 'Derived from the file' });
  const appriseField = apprise && renderField({
    path: 'apprise_url', label: 'Apprise API server (optional)', hint: 'For notification services that have no built-in receiver.',
  });
  const replaceField = apprise && renderField({
    path: 'replace', label: 'Replace a different imported entry that has the same name', type: 'checkbox',
  });
  const report = h('div', { class: 'import-report stack', 'aria-live': 'polite' });
  const optionFields = [nameField, appriseField, replaceField, ...fields.map(spec => renderField(spec))]
    .flatMap(field => field ? [field] : []);
  const getOptions = () => Object.assign({}, ...optionFields.map(field => readFields(field)));
  const getInput = () => JSON.stringify([getOptions(), [...input.files ?? []].map(file => [file.name, file.size, file.lastModified])]);

  /** @type {ImportedEntry[]} */
  let imported = [];
  let previewedInput = '';

  /** @param {boolean} isDryRun */
  async function send(isDryRun) {
    const chosen = [...input.files ?? []];
    if (chosen.length === 0) {
      throw new FieldError('files', 'Choose a file.');
    }
    const files = await read(chosen);
    if (new Blob(files.map(file => file.text)).size > MAX_TOTAL_BYTES) {
      throw new FieldError('files', TOO_LARGE);
    }
    return /** @type {{ entries: ImportedEntry[], warnings: string[] }} */ (
      await post(`import/${format}`, { files, ...getOptions(), dry_run: isDryRun }));
  }

  async function preview() {
    const current = getInput();
    previewedInput = '';
    setText(report, 'Checking…');
    const { entries, warnings } = await send(true).finally(() => report.replaceChildren());
    const notices = warnings.map(warning => h('p', { class: 'notice warn' }, warning));
    report.append(
      ...entries.some(entry => entry.kind === 'checks')
        ? renderMixedEntries(entries, notices)
        : [...notices, ...entries.map(entry => renderEntry(entry, entries.length === 1))],
      h('p', { class: 'hint' }, 'This is a dry run. Nothing has been changed yet.'));
    previewedInput = current;
  }

  input.addEventListener('change', () => runFormAction(/** @type {HTMLFormElement} */ (input.form), preview));
  await openDialog({
    title,
    wide: true,
    submitLabel: 'Import',
    content: [fileField, ...optionFields, report],
    submit: async () => {
      // Another name can replace another entry, so the user must see its report first.
      if (previewedInput !== getInput()) {
        await preview();
        return false;
      }
      const { entries } = await send(false);
      imported = entries.filter(entry => entry.change !== 'skipped');
      if (imported.length === 0) {
        throw new Error(`Nothing was imported${entries[0]?.reason ? `: ${entries[0].reason}` : '.'}`);
      }
      showToast(describeImport(entries));
      return true;
    },
  });
  return imported;
}
