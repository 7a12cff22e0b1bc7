import { parseSelector } from '../charts/history.js';
import { createRangePicker, getRange } from '../charts/range.js';
import { ApiError, get } from '../lib/api.js';
import { find, findAll, h, setText } from '../lib/dom.js';
import { getFormatUnit, getFormatter, pluralize } from '../lib/format.js';
import { subscribe } from '../lib/live.js';
import { loadMetricNames } from '../lib/metric-names.js';
import { poll } from '../lib/poll.js';
import { initShell } from '../lib/shell.js';
import { formatDateTime } from '../lib/time.js';
import { bindParam, getPageUrl, getParam } from '../lib/url.js';

/** @typedef {'mean' | 'max' | 'min' | 'last'} Aggregation */
/** @typedef {Record<Aggregation, number> & { node: string, attributes?: Record<string, string>, max_time: string }} RankedNode */

/**
 * @typedef {object} Ranking
 * @property {RankedNode[]} entries
 * @property {string} unit
 * @property {Aggregation} by
 * @property {boolean} lowest
 * @property {number} nodes
 * @property {number} nodes_without
 * @property {number} nodes_failed
 */

const POLL_INTERVAL_MS = 30_000;
const METRIC_NAMES_INTERVAL_MS = 300_000;
const MAX_RANKED_NODES = 25;
const MAX_COMPARED_NODES = 8;
const DEFAULT_METRIC = 'system.cpu.utilization';
const METRIC_TITLES = new Map([
  [DEFAULT_METRIC, 'CPU'],
  ['system.memory.utilization', 'Memory'],
  ['system.filesystem.utilization{mountpoint=/}', 'Root file system'],
  ['system.network.io{direction=receive}', 'Network in'],
  ['system.network.io{direction=transmit}', 'Network out'],
  ['system.disk.io{direction=read}', 'Disk read'],
  ['system.disk.io{direction=write}', 'Disk write'],
  ['system.cpu.load_average.1m', 'Load'],
]);

const metricSelect = /** @type {HTMLSelectElement} */ (find('[name=metric]'));

/** @param {Iterable<string>} metrics */
function addMetricOptions(metrics) {
  const existing = new Set([...metricSelect.options].map(option => option.value));
  metricSelect.append(...[...new Set(metrics)].filter(metric => !existing.has(metric))
    .map(metric => h('option', { value: metric }, METRIC_TITLES.get(metric) ?? metric)));
}

/**
 * @param {Ranking} ranking
 * @param {string} metric
 */
function render({ entries, unit, by, lowest, nodes, nodes_without: withoutData, nodes_failed: failed }, metric) {
  const format = getFormatter(getFormatUnit(parseSelector(metric).name, unit));
  const highest = Math.max(...entries.map(entry => Math.abs(entry[by])));
  const renderValue = (/** @type {RankedNode} */ entry, /** @type {Aggregation} */ column) =>
    h('td', { class: column === by ? 'num name ranked' : 'num', 'data-by': column }, format(entry[column]));
  find('tbody').replaceChildren(...entries.map((entry, index) => {
    const { node, attributes } = entry;
    const peakTime = formatDateTime(entry.max_time);
    return h('tr', {},
      h('td', { class: 'fit quiet' }, index + 1),
      h('td', { class: 'wrap' },
        h('a', { class: 'name', href: getPageUrl('node', { name: node }) }, node),
        attributes && h('span', { class: 'sub' }, attributes.mountpoint ?? Object.values(attributes).join(' '))),
      h('td', { class: 'share p2' }, h('meter', { value: highest ? Math.abs(entry[by]) / highest : 0, 'aria-hidden': 'true' })),
      renderValue(entry, 'mean'),
      renderValue(entry, 'max'),
      h('td', { class: 'p2' }, h('a', {
        href: getPageUrl('node', { name: node }, Date.parse(entry.max_time)),
        'aria-label': `${peakTime}, view ${node} at its peak`,
      }, peakTime)),
      renderValue(entry, 'min'),
      renderValue(entry, 'last'));
  }));
  findAll('th[data-by]').forEach(header => header.classList.toggle('ranked', header.dataset.by === by));
  setText(find('h1'), `${lowest ? 'Bottom' : 'Top'} nodes: ${METRIC_TITLES.get(metric) ?? metric}`);
  setText(find('#summary'), `${nodes - withoutData} of ${pluralize(nodes, 'node')} with data in this period`
    + (failed ? `. The history of ${pluralize(failed, 'node')} could not be read.` : ''));
  showEmpty(entries.length ? '' : 'No data for this metric in this time range.');

  const compared = [...new Set(entries.map(entry => entry.node))].slice(0, MAX_COMPARED_NODES);
  find('#compare').hidden = compared.length < 2;
  find('#compare').setAttribute('href',
    getPageUrl('explorer', { metric, node: compared, range: getParam('range'), from: getParam('from'), to: getParam('to') }));
}

/** @param {string} text The text to show instead of the table, or an empty string to show the table. */
function showEmpty(text) {
  setText(find('.empty'), text);
  find('.empty').hidden = text === '';
  find('table').hidden = text !== '';
}

initShell('metrics', { pinnable: true });
find('#range').append(createRangePicker());
addMetricOptions([...METRIC_TITLES.keys(), getParam('metric') || DEFAULT_METRIC]);
bindParam('metric', DEFAULT_METRIC);
bindParam('by', 'mean');
bindParam('lowest', 'false');
subscribe(() => 'time', () => {});

poll(METRIC_NAMES_INTERVAL_MS, async () => addMetricOptions(await loadMetricNames()));
poll(POLL_INTERVAL_MS, async signal => {
  const { from, to } = getRange();
  const metric = getParam('metric') || DEFAULT_METRIC;
  const [since, until] = [from, to].map(time => new Date(time).toISOString());
  setText(find('#summary'), 'Loading…');
  try {
    /** @type {Ranking} */
    const ranking = await get('top', { metric, by: getParam('by'), lowest: getParam('lowest'), count: MAX_RANKED_NODES, since, until },
      signal);
    render(ranking, metric);
  } catch (error) {
    if (!(error instanceof ApiError && (error.status === 400 || error.status === 404))) {
      throw error;
    }
    setText(find('#summary'), '');
    showEmpty(error.message);
  }
}, { followUrl: true });
