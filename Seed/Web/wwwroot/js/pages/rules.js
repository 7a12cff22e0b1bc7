import { countAlerts, countUnmuted, withoutSymptoms } from '../alerts/model.js';
import { get, withQuery } from '../lib/api.js';
import { deleteEntry, getNodeTerms, listEntries, putEntry } from '../lib/config.js';
import { find, findAll, h, setText } from '../lib/dom.js';
import { pluralize } from '../lib/format.js';
import { createList, createOrderLock, createTextFilter } from '../lib/list.js';
import { subscribe } from '../lib/live.js';
import { showErrorToast, showPageNotice, showToast } from '../lib/notices.js';
import { poll } from '../lib/poll.js';
import { initShell } from '../lib/shell.js';
import { SEVERITIES, renderStatus } from '../lib/states.js';
import { DAY, MINUTE, SECOND, formatDate, formatTime, now } from '../lib/time.js';
import { bindParam, getParam, onUrlChange } from '../lib/url.js';
import { currentUser } from '../lib/user.js';
import { showReceiverNotice } from '../receivers/notice.js';
import { KIND, checkAccess, renderRuleSource, showResultMessage } from '../rules/entries.js';
import { appliesToChecks, getEffectiveRule, groupBy, isEnabled, splitEntry } from '../rules/model.js';

/**
 * @typedef {object} RuleStatus
 * @property {'ok' | 'waiting' | 'no-data'} state
 * @property {number} series
 * @property {string | null} warning
 * @property {string} [warning_detail]
 * @property {boolean} unused
 * @property {string | null} last_evaluated
 * @property {string | null} error
 */
/**
 * @typedef {import('../lib/config.js').ConfigEntry & { status?: RuleStatus, sentence?: string, expression?: string, topic?: string }}
 *   ConfigEntry
 */
/** @typedef {import('../alerts/model.js').Alert} Alert */
/** @typedef {{ firing: number, open: number, muted: number, pending: number, unknown: number }} AlertCounts */
/** @typedef {{ entry: ConfigEntry, rule: import('../rules/model.js').Rule, condition: string }} ListedRule */
/** @typedef {ListedRule & { counts: AlertCounts, fired: string, text: string }} Row */

const MAX_NODE_TERMS = 2;

/** The maximum number of alerts that /api/v1/alerts/history returns. */
const MAX_HISTORY_ALERTS = 1000;

/** @type {ListedRule[] | null} */
let rules = null;
/** @type {Alert[]} */
let activeAlerts = [];
/** @type {import('../alerts/model.js').OmittedAlerts[]} */
let omittedAlerts = [];
/** @type {Alert[] | null} */
let pastAlerts = null;
let reloadRules = async () => {};

initShell('rules');
const canConfigure = (await currentUser).permissions.includes('configure');
const updateList = createList(find('tbody'), row => 'heading' in row ? `# ${row.heading}` : row.entry.name,
  (/** @type {Row | { heading: string }} */ row) => 'heading' in row ? renderHeading(row.heading) : renderRow(row));
const updateUnused = createList(find('#unused .row'), name => name,
  (/** @type {string} */ name) => h('a', { class: 'btn sm', href: withQuery('rule', { name }) }, name));
const lockOrder = createOrderLock(find('tbody'), (/** @type {Row} */ row) => row.entry.name);

/**
 * @param {ConfigEntry} entry
 * @param {HTMLInputElement} toggle
 */
async function setEnabled(entry, toggle) {
  const { builtIn, changes } = splitEntry(entry);
  const isOn = toggle.checked;
  const body = { ...changes, enabled: isOn ? undefined : false };
  try {
    // If the rule now matches its default, delete the stored entry so that the rule is no longer marked as edited.
    await (builtIn && Object.values(body).every(value => value === undefined)
      ? deleteEntry(KIND, entry)
      : putEntry(KIND, entry.name, body, { revision: entry.revision }));
    showToast(`Rule ${entry.name} ${isOn ? 'resumed' : 'paused'}.`);
  } catch (error) {
    toggle.checked = !isOn;
    showErrorToast(error);
  }
  await reloadRules();
}

/** @param {ConfigEntry['status']} status */
function renderIdleState(status) {
  if (status?.state === 'ok' || status?.warning) {
    return renderStatus({ label: status.state === 'ok' ? 'OK' : 'No data', tone: status.warning ? 'warn' : 'ok' });
  }
  return h('span', { class: 'quiet' }, !status ? 'Inactive' : status.state === 'waiting' ? 'Waiting for data' : 'No data');
}

/** @param {ConfigEntry['status']} status */
function formatLastEvaluation(status) {
  if (!status?.last_evaluated) {
    return '';
  }
  const time = Date.parse(status.last_evaluated);
  return now() - time < DAY ? formatTime(time) : formatDate(time);
}

/** @param {Row} row */
function renderState({ entry, rule, counts }) {
  if (entry.problem) {
    return h('span', { class: 'status crit', title: entry.problem }, 'Invalid');
  }
  if (entry.status?.error) {
    return h('span', { class: 'status crit', title: entry.status.error }, 'Failing');
  }
  if (counts.unknown > 0 && counts.firing === 0) {
    return h('a', { href: withQuery('alerts', { filter: entry.name }), title: 'Nodes that cannot evaluate this rule' },
      renderStatus({ label: `${counts.unknown.toLocaleString('en')} unknown`, tone: 'warn' }));
  }
  const state = /** @type {const} */ (['firing', 'open', 'muted', 'pending']).find(key => counts[key] > 0);
  if (!state) {
    return isEnabled(rule) ? renderIdleState(entry.status) : h('span', { class: 'quiet' }, 'Paused');
  }
  const label = `${counts[state].toLocaleString('en')} ${state}`;
  const category = { firing: null, open: null, muted: 'silenced', pending: 'pending' }[state];
  return h('a', { href: withQuery('alerts', { filter: entry.name, state: category }) },
    renderStatus({ label, tone: state === 'firing' ? SEVERITIES[rule.severity ?? 'warning']?.tone : 'off' }));
}

/** @param {Row} row */
function renderTargets({ rule }) {
  const terms = getNodeTerms(rule);
  const overrides = Object.keys(rule.overrides ?? {});
  const noun = appliesToChecks(rule) ? 'checks' : 'nodes';
  const onlyExcludes = terms.every(term => /(^|=)!/.test(term));
  return [
    ...onlyExcludes ? [h('span', { title: terms.join(', ') || null }, `All ${noun}${terms.length ? ', with exceptions' : ''}`)] : [
      ...terms.slice(0, MAX_NODE_TERMS).map(term => h('span', { class: 'tag' }, term)),
      terms.length > MAX_NODE_TERMS && h('span', { class: 'quiet', title: terms.join(', ') }, `+${terms.length - MAX_NODE_TERMS}`),
    ],
    overrides.length > 0 && h('span', { class: 'badge', title: overrides.join(', ') }, pluralize(overrides.length, 'override')),
  ].flatMap(part => [part, ' ']);
}

/**
 * Lists the overrides, because an alert of an overridden node would otherwise contradict the rule's sentence.
 * @param {import('../rules/model.js').Rule} rule
 */
function renderOverrides(rule) {
  const texts = Object.entries(rule.overrides ?? {}).map(([nodes, settings]) =>
    `${nodes}: ${Object.entries(settings).map(([key, value]) => `${key} = ${value}`).join(', ')}`);
  return texts.length > 0 && h('span', { class: 'sub clamped', title: texts.join('\n') }, `Overridden for ${texts.join('; ')}`);
}

/** @param {string} heading */
function renderHeading(heading) {
  return h('tr', { class: 'group' }, h('th', { scope: 'rowgroup', colspan: findAll('thead th').length }, heading));
}

/** @param {Row} row */
function renderRow(row) {
  const { entry, rule, condition, fired, text } = row;
  const isEditable = canConfigure && entry.source !== 'file';
  const href = withQuery('rule', { name: entry.name });
  const action = isEditable ? 'Edit' : 'View';
  const toggle = h('input', { type: 'checkbox', role: 'switch', 'aria-label': `Enable ${entry.name}`, checked: isEnabled(rule),
    disabled: !isEditable });
  toggle.addEventListener('change', () => setEnabled(entry, toggle));
  const renderCondition = () => h('span', { class: 'clamped', title: condition }, text);
  const series = entry.status?.series ?? 0;
  return h('tr', {},
    h('td', { class: 'fit' }, toggle),
    h('td', { class: 'wrap rule-name' }, h('a', { class: 'name', href }, entry.name),
      h('span', { class: 'sub only-narrow' }, renderCondition())),
    h('td', { class: 'wrap sentence p2' }, renderCondition(), renderOverrides(rule),
      entry.status?.warning && h('span', { class: 'sub' }, entry.status.warning_detail ?? entry.status.warning)),
    h('td', { class: 'quiet p2' }, SEVERITIES[rule.severity ?? 'warning']?.label),
    h('td', { class: 'wrap targets p3' }, renderTargets(row)),
    h('td', { class: 'p2' }, renderRuleSource(entry)),
    h('td', {}, renderState(row), series > 0 && h('span', { class: 'sub only-narrow' }, `${series.toLocaleString('en')} series`)),
    h('td', { class: 'num p2' }, entry.status?.series.toLocaleString('en') ?? ''),
    h('td', { class: 'num p3 evaluated' }, formatLastEvaluation(entry.status)),
    h('td', { class: 'num p3' }, fired),
    h('td', { class: 'num fit p3' }, h('a', { class: 'btn sm', href, 'aria-label': `${action} ${entry.name}` }, action)));
}

function createRuleFilter() {
  const matchesText = createTextFilter(getParam('filter'));
  const source = getParam('source', 'all');
  const severity = getParam('severity');
  return (/** @type {ListedRule} */ { entry, rule, condition }) =>
    (source === 'all' || source === entry.source || (source === 'default' && Boolean(entry.default)))
    && (severity === '' || severity === (rule.severity ?? 'warning'))
    && matchesText(entry.name, condition, entry.sentence, entry.topic, rule.metric,
      ...getNodeTerms(rule), ...Object.keys(rule.overrides ?? {}),
      isEnabled(rule) ? '' : 'paused disabled');
}

/** @param {string[]} names The default rules that match nothing in the fleet. */
function renderUnused(names) {
  const subjects = new Set(names.map(name => name.split('-')[0]));
  find('#unused').hidden = names.length === 0;
  setText(find('#unused summary'), `${pluralize(names.length, 'unused rule')}: ${[...subjects].join(', ')}`);
  updateUnused(names);
}

/**
 * Lists the rules by topic, with firing rules first. The order is kept while the pointer is over the list.
 * @param {Row[]} rows
 */
function addHeadings(rows) {
  const getTopic = (/** @type {Row} */ row) => row.entry.topic ?? 'Other';
  const sorted = rows.toSorted((first, second) =>
    Math.sign(second.counts.firing) - Math.sign(first.counts.firing) || getTopic(first).localeCompare(getTopic(second), 'en'));
  return [...groupBy(lockOrder(sorted), getTopic)].flatMap(([heading, group]) => [{ heading }, ...group]);
}

function render() {
  if (!rules) {
    return;
  }
  const [active, past] = [withoutSymptoms(activeAlerts), pastAlerts ?? []].map(alerts => groupBy(alerts, alert => alert.rule));
  const logRuleFailures = groupBy(activeAlerts, alert => alert.attributes?.log_rule ?? '');
  const rows = rules.filter(createRuleFilter()).map(listed => {
    const alerts = active.get(listed.entry.name) ?? [];
    const omitted = omittedAlerts.filter(group => group.rule === listed.entry.name);
    const [open, muted, pending] = ['firing', 'silenced', 'pending'].map(category => countAlerts(alerts, omitted, category));
    const unmuted = countUnmuted(alerts, omitted);
    const firing = unmuted.firing + unmuted.info;
    const fired = pastAlerts ? `${past.get(listed.entry.name)?.length ?? 0}${pastAlerts.length < MAX_HISTORY_ALERTS ? '' : '+'}` : '';
    const text = getParam('show') === 'expressions' ? listed.condition : listed.entry.sentence ?? listed.condition;
    const unknown = logRuleFailures.get(listed.entry.name)?.length ?? 0;
    return { ...listed, counts: { firing, open, muted, pending, unknown }, fired, text };
  });
  const unused = rows.filter(({ entry }) => entry.status?.unused && !active.has(entry.name) && !getParam('filter'));
  const shown = rows.filter(row => !unused.includes(row));
  renderUnused(unused.map(row => row.entry.name));
  updateList(addHeadings(shown));
  find('table').hidden = rows.length === 0;
  find('.empty').hidden = rows.length > 0;
  setText(find('.empty'), 'No rules match the filter.');
  find('.card > footer').hidden = false;
  find('#show-all').hidden = rows.length === rules.length;
  setText(find('#count'), `${rows.length < rules.length ? `${rows.length} of ` : ''}${pluralize(rules.length, 'rule')}`);
}

if (await checkAccess()) {
  bindParam('filter');
  bindParam('source', 'all');
  bindParam('severity');
  bindParam('show', 'sentences');
  onUrlChange(render);
  showResultMessage();
  showReceiverNotice();
  reloadRules = poll(15 * SECOND, async () => {
    /** @type {ConfigEntry[]} */
    const entries = await listEntries(KIND);
    rules = entries.map(entry => ({ entry, rule: getEffectiveRule(entry), condition: entry.expression ?? '' }));
    render();
  });
  poll(5 * MINUTE, async signal => {
    pastAlerts = await get('alerts/history', { since: '7d' }, signal);
    render();
  });

  let lastFrame = 0;
  subscribe(isFirst => `alerts ${isFirst ? 0 : lastFrame}`, ({ alerts, omitted_groups: omitted = [], troubles, error, frame }) => {
    lastFrame = error ? 0 : frame;
    showPageNotice('alerts', error ?? null);
    if (troubles) {
      showPageNotice('troubles', troubles.join('; ') || null, 'warn');
    }
    if (alerts) {
      activeAlerts = alerts;
      omittedAlerts = omitted;
      render();
    }
  });
} else {
  subscribe(() => 'time', () => {});
}
