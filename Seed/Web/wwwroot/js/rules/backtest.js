// The backtest card of the rule page.
import { createChart } from '../charts/chart.js';
import { formatSelector, loadHistory } from '../charts/history.js';
import { getErrorMessage, request } from '../lib/api.js';
import { find, h, setText } from '../lib/dom.js';
import { formatNumber, getFormatUnit, getFormatter, pluralize } from '../lib/format.js';
import { HOUR, MINUTE, SECOND, formatDateTime, formatDuration } from '../lib/time.js';
import { getPageUrl } from '../lib/url.js';

/**
 * @typedef {object} BacktestSeries
 * @property {string} node
 * @property {string} instance
 * @property {string} unit
 * @property {{ name: string, attributes: Record<string, string> }[]} metrics
 * @property {number | null} threshold
 * @property {number | null} clear
 * @property {boolean} has_override
 * @property {number} alert_count
 * @property {{ fired: string, resolved: string | null }[]} alerts
 */

/**
 * @typedef {object} BacktestResult
 * @property {string} from
 * @property {string} to
 * @property {number} nodes
 * @property {number} nodes_fired
 * @property {number} nodes_failed
 * @property {number} alert_count
 * @property {number} series_count
 * @property {BacktestSeries[]} series
 */

/** @typedef {{ name: string, rule: import('./model.js').Rule, since: string, node: string }} BacktestRequest */
/** @typedef {import('../charts/history.js').History} History */

const INITIAL_CHART_COUNT = 3;
const MAX_LISTED_ALERTS = 5;
const MAX_POINTS = 800;
const MAX_SUMMED_SERIES = 64;
const HISTORY_MAX_AGE_MS = 30 * SECOND;
const STEPS_MS = [10 * SECOND, MINUTE, 2 * MINUTE, 5 * MINUTE, 15 * MINUTE, HOUR];

/**
 * @param {BacktestResult} result
 * @param {string} noun
 */
function getVerdict({ nodes, nodes_fired: nodesFired, alert_count: alertCount, series_count: seriesCount }, noun) {
  return nodes === 0 ? `No ${noun}s match` : seriesCount === 0 ? 'No stored data for this condition'
    : alertCount === 0 ? 'Would not have fired'
      : `Would have fired ${alertCount === 1 ? 'once' : pluralize(alertCount, 'time')} on ${pluralize(nodesFired, noun)}`;
}

/**
 * Sums the series. The min/max band is omitted because it cannot be derived for a sum.
 * @param {History} history
 */
function sumSeries({ series }) {
  const values = series[0].values.map((_, index) => series.every(part => part.values[index] === null) ? null
    : series.reduce((sum, part) => sum + (part.values[index] ?? 0), 0));
  return series.length === 1 ? series[0] : { name: 'Sum', values };
}

/** @param {BacktestSeries} series */
function renderBadges({ has_override: hasOverride, alert_count: alertCount }) {
  return [
    ...hasOverride ? [h('span', { class: 'badge' }, 'Override')] : [],
    h('span', { class: 'quiet' }, alertCount ? pluralize(alertCount, 'alert') : 'No alerts'),
  ];
}

/**
 * Lists the latest alerts of a rule that has no values to plot.
 * @param {BacktestSeries} series
 * @param {string} noun
 */
function renderAlertList(series, noun) {
  const href = getPageUrl(noun === 'check' ? 'checks' : 'node', { name: series.node }, null);
  return h('div', { class: 'body' },
    h('div', { class: 'row' }, h('a', { class: 'name', href }, series.node), h('span', { class: 'row end' }, renderBadges(series))),
    h('ul', { class: 'quiet' }, series.alerts.slice(-MAX_LISTED_ALERTS).reverse().map(({ fired, resolved }) => h('li', {},
      `${formatDateTime(fired)}, ${resolved ? `for ${formatDuration(Date.parse(resolved) - Date.parse(fired))}` : 'still firing'}`))));
}

export class Backtest {
  /** @type {Map<string, { loadedAt: number, history: Promise<History> }>} Cached because threshold edits do not affect the data. */
  #histories = new Map();
  #chartCount = INITIAL_CHART_COUNT;
  /** @type {{ key: string, result: BacktestResult, noun: string, since: string } | null} */
  #shown = null;
  #renderCount = 0;
  #card;

  /** @param {HTMLElement} card */
  constructor(card) {
    this.#card = card;
    find('#more-charts', card).addEventListener('click', () => {
      this.#chartCount = Infinity;
      this.#renderSeries();
    });
  }

  /** @param {string} message The reason that no result is available. */
  clear(message) {
    this.#shown = null;
    this.#renderCount++;
    this.#card.removeAttribute('aria-busy');
    this.#setVerdict('No result', message);
    find('#series', this.#card).replaceChildren();
    find('footer', this.#card).hidden = true;
  }

  /**
   * @param {BacktestRequest} body
   * @param {string} noun `node` or `check`.
   * @param {AbortSignal} signal
   * @returns {Promise<BacktestResult | null>} Null if the backtest failed or was canceled.
   */
  async run(body, noun, signal) {
    const key = JSON.stringify({ ...body, name: null, rule: { ...body.rule, text: null, 'clear-text': null, severity: null } });
    if (key !== this.#shown?.key) {
      this.#card.setAttribute('aria-busy', 'true');
      try {
        this.#shown = { key, noun, since: body.since, result: await request('POST', 'backtest', { body, signal }) };
      } catch (error) {
        if (!signal.aborted) {
          this.clear(getErrorMessage(error).replace(/^./, letter => letter.toUpperCase()));
        }
        return null;
      }
      this.#renderSeries();
    }
    const { result } = this.#shown;
    const failures = result.nodes_failed ? ` The history of ${pluralize(result.nodes_failed, noun)} could not be read.` : '';
    this.#setVerdict(getVerdict(result, noun), `Evaluated against stored data. No notifications are sent.${failures}`);
    this.#card.removeAttribute('aria-busy');
    return result;
  }

  /**
   * @param {string} verdict
   * @param {string} detail
   */
  #setVerdict(verdict, detail) {
    setText(find('.verdict', this.#card), verdict);
    setText(find('#backtest-detail', this.#card), detail);
  }

  async #renderSeries() {
    if (!this.#shown) {
      return;
    }
    const { result, noun, since } = this.#shown;
    const renderCount = ++this.#renderCount;
    const relevant = result.series.filter(series => series.metrics.length > 0 || series.alert_count > 0);
    const elements = await Promise.all(relevant.slice(0, this.#chartCount).map(series =>
      series.threshold === null || series.metrics.length === 0 || series.metrics.length > MAX_SUMMED_SERIES
        ? renderAlertList(series, noun)
        : this.#renderChart(series, result, since)));
    if (renderCount !== this.#renderCount) {
      return;
    }
    find('#series', this.#card).replaceChildren(...elements);
    find('#more-charts', this.#card).hidden = elements.length === relevant.length;
    find('footer', this.#card).hidden = elements.length === 0;
    find('footer .legend', this.#card).hidden = !elements.some(element => element.matches('.chart'));
    const quietCount = result.nodes - result.nodes_fired - result.nodes_failed;
    setText(find('#quiet-nodes', this.#card),
      result.nodes_fired && quietCount ? `No alerts on ${pluralize(quietCount, `other ${noun}`)}` : '');
  }

  /**
   * @param {BacktestSeries} series
   * @param {BacktestResult} result
   * @param {string} since
   */
  async #renderChart(series, result, since) {
    const { node, instance, threshold, clear } = series;
    const unit = getFormatUnit(series.metrics[0]?.name, series.unit);
    const from = Date.parse(result.from);
    const to = Date.parse(result.to);
    const step = STEPS_MS.find(candidate => (to - from) / candidate <= MAX_POINTS) ?? HOUR;
    const selectors = series.metrics.map(metric => formatSelector(metric.name, metric.attributes));
    const key = JSON.stringify([node, selectors, since]);
    [...this.#histories].filter(([, { loadedAt }]) => performance.now() - loadedAt > HISTORY_MAX_AGE_MS)
      .forEach(([expiredKey]) => this.#histories.delete(expiredKey));
    const cached = this.#histories.get(key) ?? { loadedAt: performance.now(), history: loadHistory(node, selectors, { from, to, step }) };
    this.#histories.set(key, cached);

    const chart = createChart({ title: node, subtitle: instance.replace(/(^|,)[^=,]+=/g, '$1 ').trim(), unit, legend: false,
      pinnable: false, zoomable: false, max: unit === '1' && Number(threshold) >= 0.5 ? 1 : undefined, actions: renderBadges(series) });
    chart.element.classList.remove('card');
    const annotations = {
      thresholds: [
        {
          value: Number(threshold),
          tone: 'warn',
          label: unit === '1' ? `${formatNumber(Number(threshold) * 100)}%` : getFormatter(unit)(threshold),
        },
        ...clear === null || clear === threshold ? [] : [{ value: clear, tone: 'off', label: '' }],
      ],
      bands: series.alerts.map(({ fired, resolved }) =>
        ({ from: Date.parse(fired), to: Date.parse(resolved ?? result.to), tone: 'warn' })),
    };
    try {
      const history = await cached.history;

      // Start the chart at the first data point, because a new installation has data for only a small part of the range.
      const values = sumSeries(history);
      const firstIndex = Math.max(0, values.values.findIndex(value => value !== null));
      chart.update({ ...history, ...annotations, from: history.start + firstIndex * history.step, to, series: [values],
        message: history.series.find(part => part.error)?.error });
    } catch (error) {
      this.#histories.delete(key);
      chart.update({ from, to, step, series: [], ...annotations, message: getErrorMessage(error) });
    }
    return chart.element;
  }
}
