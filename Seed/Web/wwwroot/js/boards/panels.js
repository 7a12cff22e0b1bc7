// Draws the panels of a board from the data that the seed has prepared.
import { createChart } from '../charts/chart.js';
import { h } from '../lib/dom.js';
import { getPageUrl } from '../lib/url.js';

/** @typedef {import('./model.js').Panel} Panel */
/** @typedef {import('./model.js').PanelData} PanelData */
/** @typedef {import('./model.js').PanelSeries} PanelSeries */
/** @typedef {{ from: number, to: number, start: number, step: number }} Axis */
/** @typedef {Partial<import('../charts/chart.js').ChartOptions>} ChartOptions */

const MAX_LINES = 8;
/** @type {PanelData} */
const PENDING = { series: [], columns: [], rows: [], omitted: 0, error: null, warnings: ['Loading…'] };
const TONES = { warning: 'warn', critical: 'crit' };

/** @param {PanelData} data */
function describe({ error, warnings, omitted }) {
  return error ?? [omitted > 0 && `${omitted} more not shown`, ...warnings].filter(Boolean).join('; ');
}

/** @param {PanelSeries} series */
function renderValue({ text, level }) {
  return h('span', { class: level && `status ${TONES[level]}`, title: level }, text);
}

/** @param {PanelSeries} series */
function renderName({ name, node }) {
  return node ? h('a', { href: getPageUrl('node', { name: node }), title: name }, name) : h('span', { title: name }, name);
}

/**
 * @param {Panel} panel
 * @param {PanelData} data
 */
function renderBody({ type, max }, { series, columns, rows }) {
  if (type === 'table') {
    return h('table', {},
      h('thead', {}, h('tr', {}, columns.map(column => h('th', {}, column)))),
      h('tbody', {}, rows.map(cells => h('tr', {}, cells.map(cell => h('td', {}, cell))))));
  }
  if (type === 'value') {
    return h('div', { class: 'values' }, series.map(item =>
      h('div', {}, h('strong', {}, renderValue(item)), series.length > 1 && h('span', { class: 'quiet small' }, item.name))));
  }
  const scale = max ?? Math.max(...series.map(item => item.values[0] ?? 0));
  const getFraction = (/** @type {PanelSeries} */ item) => scale > 0 ? Math.min(1, Math.max(0, (item.values[0] ?? 0) / scale)) : 0;
  return h('div', { class: 'bar-list' }, series.flatMap(item => [
    renderName(item),
    h('meter', { class: item.level && TONES[item.level], value: getFraction(item), 'aria-label': item.name }),
    renderValue(item),
  ]));
}

/**
 * @param {Panel} panel
 * @param {Node[]} actions
 * @param {ChartOptions} options
 */
function createLinePanel(panel, actions, options) {
  const { title, unit, stacked, warning, critical } = panel;
  const chart = createChart({
    title, unit, stacked, max: panel.max ?? undefined, actions, enlargeable: false, highestFirst: true, marksOf: '', ...options,
  });
  const thresholds = [{ value: warning, tone: 'warn', label: 'Warning' }, { value: critical, tone: 'crit', label: 'Critical' }]
    .flatMap(({ value, ...rest }) => value === null ? [] : [{ value, ...rest }]);
  return {
    element: chart.element,
    update: (/** @type {PanelData} */ data, /** @type {Axis} */ axis) => chart.update({
      ...axis,
      thresholds,
      message: describe(data),
      series: data.series.map(({ name, color, values, min, max, earlier }, index) =>
        ({ name, colorIndex: color, values, min: min ?? undefined, max: max ?? undefined, earlier: earlier ?? undefined,
          muted: index >= MAX_LINES })),
    }),
  };
}

/**
 * @param {Panel} panel Any panel except a heading.
 * @param {Node[]} actions
 * @param {ChartOptions} [options] Applies to lines.
 * @returns {{ element: HTMLElement, update: (data: PanelData | null, axis: Axis) => void }} The data is null while a slow query runs.
 */
export function createPanel(panel, actions, options = {}) {
  const { element, update } = panel.type === 'line' ? createLinePanel(panel, actions, options) : createInstantPanel(panel, actions);
  return {
    element,
    update(data, axis) {
      try {
        update(data ?? PENDING, axis);
      } catch (error) {
        reportError(error);
        update({ ...PENDING, error: `Failed to draw this panel: ${error}` }, axis);
      }
    },
  };
}

/**
 * @param {Panel} panel
 * @param {Node[]} actions
 * @returns {{ element: HTMLElement, update: (data: PanelData, axis: Axis) => void }}
 */
function createInstantPanel(panel, actions) {
  const body = h('div', { class: 'panel-body' }, h('p', { class: 'quiet' }, 'Loading…'));
  let rendered = '';
  return {
    element: h('figure', { class: `card chart panel-${panel.type}` },
      h('figcaption', {}, h('span', { title: panel.title }, panel.title), h('span', { class: 'row end' }, actions)), body),
    update(data) {
      const json = JSON.stringify([data, location.search]);
      if (json !== rendered) {
        rendered = json;
        const isEmpty = data.series.length + data.rows.length === 0;
        // Warnings come first, so that they are visible without scrolling.
        const warning = data === PENDING || data.error ? '' : data.warnings.join('; ');
        const note = describe(warning ? { ...data, warnings: [] } : data) || (isEmpty ? 'No data' : '');
        body.replaceChildren(
          warning && h('p', { class: 'tone warn small' }, warning),
          isEmpty ? '' : renderBody(panel, data),
          note && h('p', { class: data.error ? 'tone crit' : 'hint' }, note));
      }
    },
  };
}
