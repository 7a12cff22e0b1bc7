// The backtest card of the rule page.
import { createChart } from '../charts/chart.js';
import { getErrorMessage, request } from '../lib/api.js';
import { find, h, setText } from '../lib/dom.js';
import { formatNumber, getFormatUnit, getFormatter, pluralize } from '../lib/format.js';
import { formatDateTime, formatDuration } from '../lib/time.js';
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
 * @property {{ start: string | null, step_ms: number, min: Values, mean: Values, max: Values } | null} values What the rule tests.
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
 * @property {string[]} warnings
 */

/** @typedef {{ name: string, rule: import('./model.js').Rule, since: string, node: string }} BacktestRequest */
/** @typedef {import('../charts/geometry.js').Values} Values */

const INITIAL_CHART_COUNT = 3;
const MAX_LISTED_ALERTS = 5;

/**
 * @param {BacktestResult} result
 * @param {string} noun
 */
function getVerdict({ nodes, nodes_fired: nodesFired, alert_count: alertCount, series_count: seriesCount }, noun) {
  const target = nodesFired === 0 ? 'for the fleet' : `on ${pluralize(nodesFired, noun)}`;
  return nodes === 0 ? `No ${noun}s match` : seriesCount === 0 ? 'No stored data for this condition'
    : alertCount === 0 ? 'Would not have fired'
      : `Would have fired ${alertCount === 1 ? 'once' : pluralize(alertCount, 'time')} ${target}`;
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

/**
 * @param {BacktestSeries} series
 * @param {NonNullable<BacktestSeries['values']>} values
 * @param {BacktestResult} result
 */
function renderChart(series, values, result) {
  const { node, instance, threshold, clear } = series;
  const unit = getFormatUnit(series.metrics[0]?.name, series.unit);
  const subtitle = [...new Set(instance.split(/(?:^|,)[^=,]+=/).filter(Boolean))].join(', ');
  const chart = createChart({ title: node, subtitle, unit, legend: false,
    pinnable: false, zoomable: false, max: unit === '1' && Number(threshold) >= 0.5 ? 1 : undefined, actions: renderBadges(series) });
  chart.element.classList.remove('card');
  chart.update({
    // Start the chart at the first data point, because a new installation has data for only a small part of the range.
    from: Date.parse(values.start ?? result.from),
    to: Date.parse(result.to),
    step: values.step_ms,
    series: [{ name: 'Tested value', values: values.mean, min: values.min, max: values.max }],
    message: values.start ? undefined : 'Not enough data yet',
    thresholds: [
      {
        value: Number(threshold),
        tone: 'warn',
        label: unit === '1' ? `${formatNumber(Number(threshold) * 100)}%` : getFormatter(unit)(threshold),
      },
      ...clear === null || clear === threshold ? [] : [{ value: clear, tone: 'off', label: '' }],
    ],
    bands: series.alerts.map(({ fired, resolved }) => ({ from: Date.parse(fired), to: Date.parse(resolved ?? result.to), tone: 'warn' })),
  });
  return chart.element;
}

export class Backtest {
  #chartCount = INITIAL_CHART_COUNT;
  /** @type {{ key: string, result: BacktestResult, noun: string } | null} */
  #shown = null;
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
        this.#shown = { key, noun, result: await request('POST', 'backtest', { body, signal }) };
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
    const warnings = result.warnings.map(warning => ` Warning: ${warning}.`).join('');
    this.#setVerdict(getVerdict(result, noun), `Evaluated against stored data. No notifications are sent.${failures}${warnings}`);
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

  #renderSeries() {
    if (!this.#shown) {
      return;
    }
    const { result, noun } = this.#shown;
    const relevant = result.series.filter(series => series.values || series.metrics.length > 0 || series.alert_count > 0);
    const elements = relevant.slice(0, this.#chartCount)
      .map(series => series.values ? renderChart(series, series.values, result) : renderAlertList(series, noun));
    find('#series', this.#card).replaceChildren(...elements);
    find('#more-charts', this.#card).hidden = elements.length === relevant.length;
    find('footer', this.#card).hidden = elements.length === 0;
    find('footer .legend', this.#card).hidden = !elements.some(element => element.matches('.chart'));
    const quietCount = result.nodes - result.nodes_fired - result.nodes_failed;
    setText(find('#quiet-nodes', this.#card),
      result.nodes_fired && quietCount ? `No alerts on ${pluralize(quietCount, `other ${noun}`)}` : '');
  }
}
