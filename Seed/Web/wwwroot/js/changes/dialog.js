import { renderDiskUsageButton } from '../disk/button.js';
import { getErrorMessage } from '../lib/api.js';
import { h, renderMessage, svg } from '../lib/dom.js';
import { openDialog } from '../lib/form.js';
import { SECOND, formatDateTime, formatDuration, formatTime } from '../lib/time.js';
import { getPageUrl } from '../lib/url.js';
import { createAlertQuery, loadChanges } from './query.js';

/**
 * @typedef {object} MetricChange
 * @property {string} metric
 * @property {Record<string, string>} attributes
 * @property {string} text
 * @property {number} usual_low
 * @property {number} usual_high
 * @property {string | null} since The start of the slowdown of a check.
 * @property {string | null} until The end of the slowdown, if it has ended.
 * @property {string[]} preceded_by
 * @property {string} chart_from
 * @property {(number | null)[]} chart
 * @property {{ text: string } | null} other_nodes
 */

/** @typedef {{ time: string, kind: string, text: string }} ChangeEvent */

/**
 * The response of /api/v1/nodes/NAME/changes.
 * @typedef {object} Changes
 * @property {string} node
 * @property {string} from
 * @property {string} to
 * @property {number} baseline_seconds
 * @property {string[]} summary
 * @property {string[]} notes
 * @property {string[]} consumers
 * @property {ChangeEvent[]} events
 * @property {{ kind: string, text: string, since: string | null }[]} workloads
 * @property {MetricChange[]} metrics
 */

const CHART_HEIGHT = 30;

/**
 * Draws a metric over a band that marks its usual range.
 * @param {MetricChange} change
 */
function renderChart({ chart, usual_low: low, usual_high: high }) {
  const values = [low, high, ...chart.filter(value => value !== null)];
  const min = Math.min(...values);
  const max = Math.max(...values);
  const getY = (/** @type {number} */ value) => CHART_HEIGHT * (max - value) / (max - min);
  const path = chart.map((value, x) => value === null ? '' : `${chart[x - 1] == null ? 'M' : 'L'}${x} ${getY(value).toFixed(1)}h1`);
  const viewBox = `0 0 ${chart.length} ${CHART_HEIGHT}`;
  return svg('svg', { class: 'spark s1', viewBox, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
    svg('rect', { class: 'area', y: getY(high) - 1, width: chart.length, height: getY(low) - getY(high) + 2 }),
    svg('path', { class: 'line', d: path.join('') }));
}

/** @param {MetricChange} change */
function formatPeriod({ since, until }) {
  const start = since && formatDateTime(since, true);
  return until ? `from ${start} until ${formatTime(until)}` : `since ${start}`;
}

/** @param {MetricChange} change */
function renderSlowdown(change) {
  return h('li', {}, h('div', {},
    `${change.text}, ${formatPeriod(change)}`, change.preceded_by.map(text => h('span', { class: 'sub' }, text))));
}

/**
 * @param {MetricChange} change
 * @param {Changes} changes
 */
function renderMetric(change, { node, to }) {
  const attributes = Object.entries(change.attributes).map(pair => pair.join('=')).join(',');
  const chart = attributes ? `${change.metric}{${attributes}}` : change.metric;
  const href = change.since ? getPageUrl('checks', { name: change.attributes.check, from: change.chart_from, to }, null)
    : getPageUrl('node', { name: node, chart, from: change.chart_from, to }, null);
  return h('li', {}, renderChart(change), h('div', {},
    h('a', { href }, change.text),
    change.since && h('span', { class: 'sub' }, formatPeriod(change)),
    change.other_nodes && h('span', { class: 'sub' }, change.other_nodes.text)));
}

/**
 * @param {string} title
 * @param {HTMLElement[]} items
 */
function renderSection(title, items) {
  return items.length > 0 && h('section', { class: 'stack tight' }, h('h3', {}, title), h('ul', { class: 'stack tight' }, items));
}

/**
 * @param {string} title
 * @param {Changes['workloads']} workloads
 */
function renderGrowth(title, workloads) {
  return renderSection(title,
    workloads.flatMap(({ text, since }) => since ? [h('li', {}, `${text}, since ${formatDateTime(since)}`)] : []));
}

/**
 * @param {string} time
 * @param {string | HTMLElement} content
 */
function renderEvent(time, content) {
  return h('li', {}, h('time', { class: 'quiet', datetime: time }, formatTime(time)), content);
}

/**
 * Collapses package changes into one line, because a system upgrade would push the other findings out of view.
 * @param {ChangeEvent[]} events
 */
function renderEvents(events) {
  const packages = events.filter(event => event.kind === 'package');
  const collapsed = packages.length > 1 ? packages : [];
  return events.filter(event => collapsed.indexOf(event) <= 0).map(event => renderEvent(event.time, event === collapsed[0]
    ? h('details', {}, h('summary', {}, `${collapsed.length} package changes`),
      h('ul', { class: 'stack tight' }, collapsed.map(({ time, text }) => renderEvent(time, text))))
    : h('span', {}, event.kind === 'mark' ? event.text : renderMessage(event.text))));
}

/** @param {Changes} changes */
function renderChanges(changes) {
  const baseline = changes.baseline_seconds > 0 ? `, compared with the previous ${formatDuration(changes.baseline_seconds * SECOND)}` : '';
  const [latest, ...otherSlowdowns] = changes.metrics.filter(change => change.since);
  const summary = changes.summary.map(line => line === latest?.text ? `${line}, ${formatPeriod(latest)}` : line);
  return h('div', { class: 'stack' },
    h('p', { class: 'quiet' }, `${changes.node}, ${formatDateTime(changes.from, true)} – ${formatTime(changes.to)}`),
    h('ul', { class: 'stack tight summary' }, summary.map(line => h('li', {}, renderMessage(line)))),
    changes.notes.length > 0 && h('ul', { class: 'quiet' }, changes.notes.map(note => h('li', {}, renderMessage(note)))),
    renderGrowth('Growing memory', changes.workloads.filter(({ kind }) => kind !== 'filesystem')),
    renderGrowth('Filling disks', changes.workloads.filter(({ kind }) => kind === 'filesystem')),
    renderSection('Other slowdowns', otherSlowdowns.map(renderSlowdown)),
    renderSection('Events', renderEvents(changes.events)),
    renderSection('Processes and containers', changes.workloads.filter(({ since }) => !since).map(({ text }) => h('li', {}, text))),
    renderSection(`Metrics${baseline}`, changes.metrics.map(change => renderMetric(change, changes))),
    renderSection('Top consumers', changes.consumers.filter(line => !changes.summary.includes(line)).map(line => h('li', {}, line))));
}

/**
 * @param {string} node The name or ID of the node.
 * @param {number | null} at The end of the window in Unix milliseconds, or null for now.
 * @param {number} [duration] The length of the window in milliseconds.
 */
export function openChangesDialog(node, at, duration) {
  return showChanges({ node, at, duration });
}

/**
 * @param {string} check
 * @param {number | null} at The end of the window in Unix milliseconds, or null for now.
 * @param {number} [duration] The length of the window in milliseconds.
 */
export function openCheckChangesDialog(check, at, duration) {
  return showChanges({ check, at, duration });
}

/**
 * @param {import('./query.js').ChangesQuery} query
 * @param {import('../lib/dom.js').Child[]} [actions]
 */
async function showChanges(query, actions = []) {
  const controller = new AbortController();

  // The panel takes the initial focus, so that the dialog stays scrolled to the top and responds to the arrow keys.
  const panel = h('div', { class: 'changes', tabindex: 0, role: 'region', 'aria-label': 'Changes', 'aria-live': 'polite' }, 'Loading…');
  loadChanges(query, controller.signal).then(
    changes => panel.replaceChildren(renderChanges(changes)),
    error => panel.replaceChildren(h('p', { class: 'notice crit' }, getErrorMessage(error))));
  await openDialog({ title: 'What changed', content: [panel], actions: () => actions, wide: true });
  controller.abort();
}

/** @param {import('../alerts/model.js').Alert} alert */
export function openAlertChangesDialog(alert) {
  return showChanges(createAlertQuery(alert), renderDiskUsageButton(alert));
}
