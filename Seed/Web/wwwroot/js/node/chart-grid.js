// Loads the history for visible charts, then appends live samples from the WebSocket.
import { createChart } from '../charts/chart.js';
import { loadHistory } from '../charts/history.js';
import { getRange } from '../charts/range.js';
import { getErrorMessage, withQuery } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { createList } from '../lib/list.js';
import { isReporting } from '../lib/states.js';
import { MINUTE, SECOND, formatDateTime } from '../lib/time.js';
import { onUrlChange } from '../lib/url.js';
import { append, slide } from './live-history.js';
import { getLiveValue } from './metrics.js';

/** The history is reloaded periodically to pick up samples that an agent buffered during an outage. */
const REFRESH_INTERVAL_MS = 5 * MINUTE;
const RETRY_INTERVAL_MS = 5 * SECOND;

/** @typedef {{ name: string, selector: string, metric: string, sources: Record<string, string>[] }} SeriesSpec */

/**
 * A chart returned by /api/v1/nodes/NAME/charts.
 * @typedef {object} ChartSpec
 * @property {string} title
 * @property {string} subtitle
 * @property {SeriesSpec[]} series
 * @property {string | null} default_rule The rule for the "Threshold" link.
 * @property {string} rule_metric The selector for the "New rule" link.
 * @property {boolean} stacked
 * @property {number | null} max
 * @property {{ value: number, label: string } | null} reference_line
 * @property {string | null} added_as The value of the `chart` parameter, if the user added the chart.
 */

/** @typedef {import('../charts/range.js').Range} Range */

/**
 * @typedef {object} Panel
 * @property {ChartSpec} spec
 * @property {ReturnType<typeof createChart>} chart
 * @property {string} rangeKey The range of the last request.
 * @property {number} requestedAt A `performance.now()` timestamp.
 * @property {number} sampleTime The time of the newest sample in the history.
 * @property {boolean} isLoading
 * @property {boolean} isIncomplete Whether the request failed or live samples were missed.
 * @property {import('../charts/history.js').History} [history]
 * @property {string} [error]
 */

/** @param {Range} range */
function getRangeKey({ from, to, isLive }) {
  return isLive ? String(to - from) : `${from}-${to}`;
}

/**
 * @param {HTMLElement} parent
 * @param {string} nodeName
 * @param {(addedAs: string) => void} [onRemove]
 */
export function createChartGrid(parent, nodeName, onRemove) {
  /** @type {WeakMap<Element, Panel>} */
  const panels = new WeakMap();
  /** @type {Set<Panel>} */
  const visible = new Set();
  /** @type {{ node: import('./metrics.js').NodeDetail, index: import('./metrics.js').MetricIndex }} */
  let latest;
  let requests = new AbortController();
  let rangeKey = '';

  const observer = new IntersectionObserver(entries => {
    for (const { target, isIntersecting } of entries) {
      visible[isIntersecting ? 'add' : 'delete'](/** @type {Panel} */ (panels.get(target)));
    }
    refresh();
  }, { rootMargin: '200px' });

  /** @param {ChartSpec} spec */
  function createPanel(spec) {
    const { title, subtitle, stacked, max, added_as: addedAs } = spec;
    const fullTitle = `${title} ${subtitle}`.trim();
    const actions = [
      ...spec.default_rule ? [h('a', { class: 'btn sm ghost', href: withQuery('rule', { name: spec.default_rule, node: nodeName }),
        'data-needs': 'configure', 'data-unscoped': true, 'aria-label': `Threshold for ${fullTitle}` }, 'Threshold')] : [],
      h('a', { class: 'btn sm ghost', href: withQuery('rule', { metric: spec.rule_metric, node: nodeName }), 'data-needs': 'configure',
        'data-unscoped': true, 'aria-label': `New rule for ${fullTitle}` }, 'New rule'),
      ...addedAs ? [h('button', { class: 'btn sm ghost', 'aria-label': `Remove ${title}`, onclick: () => onRemove?.(addedAs) }, 'Remove')]
        : [],
    ];
    const chart = createChart({ title, subtitle, unit: '', stacked, max: max ?? undefined, actions, marksOf: nodeName });
    chart.element.dataset.added = addedAs ?? '';
    panels.set(chart.element, { spec, chart, rangeKey: '', requestedAt: 0, sampleTime: 0, isLoading: false, isIncomplete: false });
    observer.observe(chart.element);
    return chart.element;
  }

  function getSampleTime() {
    return Date.parse(latest.node.node.last_sample ?? '') || 0;
  }

  /**
   * @param {Panel[]} batch
   * @param {Range} range
   */
  async function load(batch, range) {
    const { signal } = requests;
    const state = { rangeKey, requestedAt: performance.now(), sampleTime: getSampleTime(), isLoading: true, isIncomplete: false };
    batch.forEach(panel => Object.assign(panel, state));
    try {
      const history = await loadHistory(nodeName, batch.flatMap(({ spec }) => spec.series.map(series => series.selector)), range, signal);
      for (const panel of batch) {
        panel.history = { ...history, series: history.series.splice(0, panel.spec.series.length) };
        panel.error = panel.history.series.find(series => series.error)?.error;
      }
    } catch (error) {
      if (signal.aborted) {
        return;
      }
      const message = `Failed to load the chart. ${getErrorMessage(error)}`;
      batch.forEach(panel => Object.assign(panel, { history: undefined, error: message, isIncomplete: true }));
    }
    for (const panel of batch) {
      panel.isLoading = false;

      // refresh() skips a chart that has left the viewport while loading.
      panel.chart.element.removeAttribute('aria-busy');
    }
    refresh();
  }

  /**
   * @param {Panel} panel
   * @param {Range} range
   */
  function draw(panel, range) {
    const { spec, history } = panel;
    const { node, index } = latest;
    const isCurrent = range.isLive && isReporting(node.state);
    const samples = spec.series.map(series => isCurrent ? getLiveValue(index, series) : null);
    if (history && range.isLive) {
      slide(history, range);
      const time = getSampleTime();
      if (isCurrent && time > panel.sampleTime) {
        panel.isIncomplete ||= time - panel.sampleTime > history.step;
        panel.sampleTime = time;
        append(history, time, samples, Date.parse(node.since));
      }
    }
    const staleNote = isReporting(node.state) || !getSampleTime() ? undefined : `No data since ${formatDateTime(getSampleTime(), true)}`;
    panel.chart.update({
      ...history ?? range,
      unit: history?.series.find(series => !series.error)?.unit,
      series: spec.series.map(({ name }, position) => ({ values: [], ...history?.series[position], name, current: samples[position] })),
      thresholds: spec.reference_line ? [{ ...spec.reference_line, tone: 'off' }] : undefined,
      bands: node.outages.map(({ from, to }) => ({ from: Date.parse(from), to: Date.parse(to), tone: 'crit', label: 'Outage' })),
      message: panel.error ?? history?.series.find(series => series.warning)?.warning ?? staleNote,
    });
  }

  function refresh() {
    if (visible.size === 0) {
      return;
    }
    const range = getRange();
    if (getRangeKey(range) !== rangeKey) {
      rangeKey = getRangeKey(range);
      requests.abort();
      requests = new AbortController();
      [...parent.children].forEach(child => Object.assign(panels.get(child) ?? {}, { rangeKey: '' }));
    }
    const outdated = [...visible].filter(panel => {
      const maxAge = panel.isIncomplete ? RETRY_INTERVAL_MS : range.isLive ? REFRESH_INTERVAL_MS : Infinity;
      return panel.rangeKey !== rangeKey || (!panel.isLoading && performance.now() - panel.requestedAt > maxAge);
    });
    if (outdated.length) {
      load(outdated, range);
    }
    for (const panel of visible) {
      panel.chart.element.setAttribute('aria-busy', String(panel.isLoading));
      if (!panel.isLoading) {
        draw(panel, range);
      }
    }
  }

  onUrlChange(refresh);
  addEventListener('clockjump', () => {
    rangeKey = '';
    refresh();
  });

  // Retry on a timer, because a pinned page receives no live updates to trigger a retry.
  setInterval(() => document.hidden || ![...visible].some(panel => panel.isIncomplete) || refresh(), RETRY_INTERVAL_MS);

  const updateList = createList(parent, spec => `${spec.added_as} ${spec.rule_metric} ${spec.subtitle}`, createPanel);
  return {
    /** @param {ChartSpec[]} specs */
    setCharts(specs) {
      const previous = [...parent.children];
      updateList(specs);
      for (const element of previous.filter(child => !child.isConnected)) {
        observer.unobserve(element);
        visible.delete(/** @type {Panel} */ (panels.get(element)));
      }
    },

    /**
     * Must be called before the first call to `setCharts`.
     * @param {import('./metrics.js').NodeDetail} node
     * @param {import('./metrics.js').MetricIndex} index
     */
    update(node, index) {
      latest = { node, index };
      refresh();
    },
  };
}
