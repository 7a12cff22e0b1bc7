import { parseSelector } from '../charts/history.js';
import { ApiError, getErrorMessage, request, withQuery } from '../lib/api.js';
import { deleteEntry, listEntries } from '../lib/config.js';
import { find, findAll, h, setText } from '../lib/dom.js';
import { confirmDelete, createSaver, renderReadOnlyNotice } from '../lib/editor.js';
import { FieldError, NAME_FIELD } from '../lib/fields.js';
import { bindForm, clearFormErrors, openDialog, showFormError } from '../lib/form.js';
import { getFormatUnit, getFormatter, pluralize } from '../lib/format.js';
import { subscribe } from '../lib/live.js';
import { showPageNotice } from '../lib/notices.js';
import { initShell } from '../lib/shell.js';
import { formatDateTime } from '../lib/time.js';
import { bindParam, getParam, onUrlChange } from '../lib/url.js';
import { currentUser } from '../lib/user.js';
import { Backtest } from '../rules/backtest.js';
import { createRuleForMetric, loadCatalog } from '../rules/catalog.js';
import { KIND, checkAccess, renderRuleSource, returnToList, showUnavailable } from '../rules/entries.js';
import { RuleForm } from '../rules/form.js';
import { appliesToChecks, getEffectiveRule, mergeRule, splitEntry } from '../rules/model.js';

/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */
/** @typedef {import('../rules/model.js').Rule} Rule */
/** @typedef {{ name: string, body: Rule }} Draft */

const DEBOUNCE_MS = 400;
const DEFAULT_RANGE = '24h';
const BAD_REQUEST = 400;
const PRECONDITION_FAILED = 412;
const PLACEHOLDER_HINT = 'Placeholders: {node}, {value}, {limit}, {trend}, and any attribute or label';

const [ruleName, nodeName, metricSelector] = ['name', 'node', 'metric'].map(name => getParam(name));
const form = /** @type {HTMLFormElement} */ (find('#rule'));

/**
 * Validates a draft without saving it.
 * @param {RuleForm} fields
 * @param {Draft} draft
 * @param {AbortSignal} [signal]
 * @returns {Promise<FieldError[]>} The warnings.
 */
async function validate(fields, { name, body }, signal) {
  try {
    // Omit `enabled` because the seed does not return warnings for disabled rules.
    /** @type {{ warnings: string[], field_warnings?: { text: string, field: string | null, detail: string }[] }} */
    const result = await request('PUT', `config/${KIND}/${encodeURIComponent(name)}?dry-run`,
      { body: { ...body, enabled: undefined }, signal });
    return result.warnings.map(text => {
      const warning = result.field_warnings?.find(candidate => candidate.text === text);
      return fields.toFieldError(text, warning?.field ?? '', warning?.detail);
    });
  } catch (error) {
    const isInvalid = error instanceof ApiError && error.status === BAD_REQUEST;
    throw isInvalid ? fields.toFieldError(error.message, error.field ?? '', error.detail) : error;
  }
}

/**
 * Shows each warning next to its field, or above the form if it has no visible field. When saving, all warnings are also listed above the
 * form.
 * @param {FieldError[]} warnings
 */
function showWarnings(warnings, isSaving = false) {
  findAll('.field > .warning', form).forEach(element => element.remove());
  const listed = warnings.filter(({ field, message }) => {
    const control = form.querySelector(`.field:not([hidden]) > [name="${CSS.escape(field)}"]`);
    control?.after(h('span', { class: 'warning' }, message));
    return isSaving || !control;
  });
  find('#warnings').replaceChildren(...listed.length === 0 ? [] : [h('div', { class: 'notice warn' }, h('ul', {},
    isSaving && h('li', {}, h('b', {}, 'The rule has not been saved yet. Review these warnings:')),
    listed.map(({ message }) => h('li', {}, message))))]);
  setText(find('#save'), isSaving ? 'Save anyway' : 'Save rule');
}

/**
 * @param {string | undefined} template
 * @param {import('../rules/backtest.js').BacktestSeries | undefined} series
 */
function getSummaryHint(template, series) {
  if (!template || !series) {
    return PLACEHOLDER_HINT;
  }
  const limit = getFormatter(getFormatUnit(series.metrics[0]?.name, series.unit))(series.threshold);
  const values = new Map(Object.entries({ ...series.metrics[0]?.attributes, node: series.node, instance: series.instance,
    ...series.threshold !== null && { value: limit, limit } }));
  return `Preview: ${template.replace(/\{([^{}]+)\}/g, (placeholder, key) => values.get(key) ?? placeholder)}`;
}

/**
 * Validates and backtests the form while it is edited.
 * @param {RuleForm} fields
 * @param {() => Promise<Draft>} read
 * @param {Rule | null} builtIn
 * @param {boolean} isEditable
 * @returns {() => void} A function that prevents a pending validation from overwriting the messages in the form.
 */
function startPreview(fields, read, builtIn, isEditable) {
  const backtest = new Backtest(find('#backtest'));
  let controller = new AbortController();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  let isMuted = false;

  /** @param {AbortSignal} signal */
  async function run(signal) {
    let draft;
    try {
      draft = await read();
      const warnings = isEditable ? await validate(fields, draft, signal) : [];
      if (!isMuted) {
        clearFormErrors(form);
        showWarnings(warnings);
      }
    } catch (error) {
      if (!signal.aborted) {
        showPreviewError(error);
      }
      return;
    }
    const rule = mergeRule(builtIn ?? {}, draft.body);
    const noun = appliesToChecks(rule) ? 'check' : 'node';
    const since = getParam('range', DEFAULT_RANGE);
    const node = fields.lastEditedTarget || nodeName;
    const result = await backtest.run({ name: draft.name, rule: draft.body, since, node }, noun, signal);
    if (!signal.aborted) {
      const seriesText = result && rule.metric ? ` and ${pluralize(result.series_count, 'series', 'series')}` : '';
      fields.setHint('nodes', result ? `Matches ${pluralize(result.nodes, noun)}${seriesText}` : '');
      fields.setHint('text', getSummaryHint(rule.text, result?.series[0]));
    }
  }

  /** @param {unknown} error */
  function showPreviewError(error) {
    backtest.clear(getErrorMessage(error));
    if (!isMuted) {
      clearFormErrors(form);
      showWarnings([]);

      // Do not flag an empty field as invalid until the user saves.
      const control = error instanceof FieldError ? form.elements.namedItem(error.field) : null;
      if (control && 'value' in control && control.value !== '') {
        showFormError(form, error, { focus: false });
      }
    }
  }

  /** @param {number} delayMs */
  function schedule(delayMs) {
    isMuted = false;
    controller.abort();
    const { signal } = controller = new AbortController();
    clearTimeout(timer);
    timer = setTimeout(() => run(signal), delayMs);
  }

  bindParam('range', DEFAULT_RANGE);
  onUrlChange(() => schedule(0));
  form.addEventListener('input', () => schedule(DEBOUNCE_MS));
  schedule(0);
  return () => isMuted = true;
}

/**
 * @param {RuleForm} fields
 * @param {() => Promise<Draft>} read
 * @param {ConfigEntry | undefined} entry
 * @param {() => void} mutePreview
 */
function bindSave(fields, read, entry, mutePreview) {
  const save = createSaver(KIND, entry);
  let reviewedDraft = '';
  let savedName = '';
  bindForm(form, async () => {
    mutePreview();
    const draft = await read();
    const warnings = await validate(fields, draft);
    if (warnings.length > 0 && reviewedDraft !== JSON.stringify(draft)) {
      reviewedDraft = JSON.stringify(draft);
      showWarnings(warnings, true);
      find('#save').scrollIntoView({ block: 'center' });
      return false;
    }
    savedName = draft.name;
    if (entry && Object.keys(draft.body).length === 0 && await restoreDefault(entry)) {
      return true;
    }
    return await save(form, draft.name, draft.body) !== null;
  }, () => returnToList(`Rule ${savedName} saved.`));
}

/**
 * Removes the stored changes to a default rule. Returns false if the rule was modified concurrently.
 * @param {ConfigEntry} entry
 */
async function restoreDefault(entry) {
  try {
    if (entry.source === 'store') {
      await deleteEntry(KIND, entry);
    }
    return true;
  } catch (error) {
    if (error instanceof ApiError && error.status === PRECONDITION_FAILED) {
      return false;
    }
    throw error;
  }
}

/** @param {ConfigEntry} entry */
function bindDelete(entry) {
  const button = find('#delete');
  button.hidden = false;
  setText(button, entry.default ? 'Reset to default' : 'Delete rule');
  button.addEventListener('click', async () => {
    const isDone = await (entry.default
      ? openDialog({
        title: `Reset ${entry.name} to its default?`,
        content: [
          h('p', {}, 'The following changes will be discarded:'),
          h('pre', { class: 'output', tabindex: 0 }, JSON.stringify(entry.body, null, 2)),
        ],
        submitLabel: 'Reset rule',
        submit: async () => {
          await deleteEntry(KIND, entry);
        },
      })
      : confirmDelete(KIND, 'rule', entry, 'Active alerts for this rule will be resolved. This cannot be undone.'));
    if (isDone) {
      form.removeAttribute('data-dirty');
      returnToList(`Rule ${entry.name} ${entry.default ? 'reset' : 'deleted'}.`);
    }
  });
}

/**
 * Links to the rules that already cover the metric, because an override is often what the user wants.
 * @param {ConfigEntry[]} entries
 */
function showRelatedRules(entries) {
  const { name: metric } = parseSelector(metricSelector);
  const links = entries.filter(entry => getEffectiveRule(entry).metric === metric)
    .map(({ name }) => h('a', { href: withQuery('rule', { name, node: nodeName }) }, name));
  if (links.length > 0) {
    find('.head').after(h('div', { class: 'notice info' }, h('p', {},
      `This metric already has ${pluralize(links.length, 'rule')}. To change a threshold${nodeName ? ` for ${nodeName}` : ''}, open `,
      links.flatMap((link, index) => index === 0 ? [link] : [index === links.length - 1 ? ' or ' : ', ', link]), '.')));
  }
}

/** @param {ConfigEntry | undefined} entry */
function renderHeading(entry) {
  setText(find('h1'), entry?.name ?? 'New rule');
  find('#title').append(...entry ? renderRuleSource(entry) : []);
  find('#subtitle').replaceChildren(
    entry?.updated ? `Last changed by ${entry.author}, ${formatDateTime(entry.updated)}. ` : '',
    entry?.source === 'default' ? 'Only the values that you change are stored. ' : '',
    h('a', { href: 'settings#routes' }, 'Routes'), ' determine who is notified.');
  if (entry?.source === 'file') {
    find('.head').after(renderReadOnlyNotice(entry));
  }
}

async function init() {
  const [entries, suggestions] = await Promise.all([listEntries(KIND), loadCatalog(nodeName)]);
  const canConfigure = (await currentUser).permissions.includes('configure');
  const entry = entries.find(({ name }) => name === ruleName);
  if (!entry && (ruleName || !canConfigure)) {
    showUnavailable(ruleName ? 'Rule not found' : 'New rule', ruleName ? `There is no rule named "${ruleName}". `
      : 'You do not have permission to create rules. ', h('a', { href: 'rules' }, 'Show all rules'));
    return;
  }

  const catalog = { ...suggestions, rules: entries.map(getEffectiveRule) };
  const fromChart = getParam('query') ? { query: getParam('query') } : {};
  const { builtIn, changes } = entry ? splitEntry(entry) : {
    builtIn: null,
    changes: metricSelector ? await createRuleForMetric(catalog, metricSelector, nodeName) : { ...fromChart, for: catalog.duration },
  };
  if (!entry && getParam('above')) {
    changes.above = getParam('above');
  }
  const existingNames = entries.map(({ name }) => name);
  const fields = new RuleForm(form, { name: ruleName, builtIn, changes, catalog, existingNames, title: getParam('title') });
  const read = async () => {
    const draft = await fields.read();
    if (!entry && existingNames.includes(draft.name)) {
      throw new FieldError(NAME_FIELD, `"${draft.name}" already exists. Choose another name.`);
    }
    return draft;
  };

  const isEditable = canConfigure && entry?.source !== 'file';
  renderHeading(entry);
  fields.setHint('text', PLACEHOLDER_HINT);
  find('fieldset', form).toggleAttribute('disabled', !isEditable);
  find('.halves').hidden = false;
  find('#actions').hidden = !isEditable;
  if (!canConfigure) {
    return;
  }
  const mutePreview = startPreview(fields, read, builtIn, isEditable);
  if (!isEditable) {
    return;
  }
  bindSave(fields, read, entry, mutePreview);
  find('#cancel').addEventListener('click', () => form.removeAttribute('data-dirty'));
  if (entry?.source === 'store') {
    bindDelete(entry);
  }
  if (entry && nodeName) {
    fields.openOverride(nodeName);
  } else if (!entry && metricSelector) {
    showRelatedRules(entries);
  }
}

initShell('rules', { title: ruleName || 'New rule' });
subscribe(() => 'time', () => {});
if (await checkAccess()) {
  await init().catch(error => showPageNotice('load', getErrorMessage(error)));
}
