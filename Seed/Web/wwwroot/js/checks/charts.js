import { createChart } from '../charts/chart.js';
import { formatSelector, loadHistory } from '../charts/history.js';
import { getRange } from '../charts/range.js';
import { h } from '../lib/dom.js';
import { getPageUrl } from '../lib/url.js';
import { suggestRule } from '../rules/suggestions.js';

const MAX_LOCATIONS = 8;

/** A lower bound is needed because the response time of a fast site can double through normal variation. */
const MIN_BASELINE_SECONDS = 0.25;

/** @type {Record<string, string>} */
const PHASES = { dns: 'DNS', connect: 'Connect', tls: 'TLS', first_byte: 'TTFB' };

/**
 * Averages the series at each step, ignoring null values.
 * @param {(number | null)[][]} series
 */
function average(series) {
  return series[0].map((_, index) => {
    const values = series.map(item => item[index]).filter(value => value !== null);
    return values.length ? values.reduce((sum, value) => sum + value) / values.length : null;
  });
}

/**
 * Creates the response time charts. Response times are stored as metrics of the node that ran the check.
 * @param {string} name
 */
export function createResponseCharts(name) {
  const getSelector = (/** @type {string} */ phase) => formatSelector('check.duration', { check: name, phase });
  const ruleLink = h('a', { class: 'small', 'data-needs': 'configure', href: getPageUrl('rule', { metric: getSelector('all') }, null) },
    'New rule');
  const byLocation = createChart({ title: 'Response time', subtitle: 'by location', unit: 's', large: true, pinnable: false,
    actions: [ruleLink], marksOf: '' });
  const byPhase = createChart({ title: 'Response time', subtitle: 'by phase, averaged across locations', unit: 's', stacked: true,
    pinnable: false, marksOf: '' });
  return {
    elements: [byLocation.element, byPhase.element],

    /**
     * @param {import('./model.js').Location[]} locations
     * @param {import('../charts/periods.js').Period[]} periods
     * @param {AbortSignal} signal
     */
    async load(locations, periods, signal) {
      const baseline = Math.max(MIN_BASELINE_SECONDS, ...locations.map(({ ms }) => (ms.all ?? 0) / 1000));
      const { above } = await suggestRule('check.duration', baseline, 's');
      ruleLink.href = getPageUrl('rule', { metric: getSelector('all'), above }, null);
      const shown = locations.slice(0, MAX_LOCATIONS);
      const phases = Object.keys(PHASES).filter(phase => shown.some(({ ms }) => ms[/** @type {keyof typeof ms} */ (phase)] !== null));
      const range = getRange();
      const histories = await Promise.all(shown.map(({ node }) => loadHistory(node, ['all', ...phases].map(getSelector), range, signal)));
      const { start = range.from, step = range.step } = histories[0] ?? {};
      const loaded = histories.map((history, index) => ({ ...history, node: shown[index].node }))
        .filter(history => history.step === step && !history.series[0].error);
      const bands = periods.filter(({ state, from, to }) => state === 'down' && from < range.to && to > range.from)
        .map(({ from, to }) => ({ from, to, tone: 'crit' }));
      const data = { from: range.from, to: range.to, start, step, bands };
      const warning = loaded.map(({ series: [total] }) => total.warning).find(Boolean);
      const isPartial = loaded.length > 0 && loaded.length < locations.length;
      byLocation.update({
        ...data,
        series: loaded.map(({ node, series: [total] }) => ({ ...total, name: node })),
        message: [isPartial && `Showing ${loaded.length} of ${locations.length} locations`, warning].filter(Boolean).join('; '),
      });
      byPhase.element.hidden = phases.length < 2 || loaded.length === 0;
      byPhase.update({
        ...data,
        series: loaded.length === 0 ? [] : phases.map((phase, index) =>
          ({ name: PHASES[phase], values: average(loaded.map(history => history.series[index + 1].values)) })),
      });
    },
  };
}
