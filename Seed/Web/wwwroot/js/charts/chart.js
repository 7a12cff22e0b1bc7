// A time series chart. It is drawn in SVG and colored by CSS, so it follows the theme without being redrawn.
import { getErrorMessage } from '../lib/api.js';
import { findAll, h, icon, setText, svg } from '../lib/dom.js';
import { getFormatter } from '../lib/format.js';
import { SECOND, formatDateTime, formatDuration, now } from '../lib/time.js';
import { getPinnedTime, onUrlChange } from '../lib/url.js';
import { getTimeTicks, getValueTicks } from './axes.js';
import { bindCursor } from './cursor.js';
import { clamp, getAreaPath, getExtent, getLinePath, stack } from './geometry.js';
import { findMarksAt, groupMarks } from './mark-groups.js';
import { loadMarks } from './marks.js';

const TOP_PX = 10;
const TIME_AXIS_PX = 20;
const MIN_TALL_PLOT_PX = 200;

/** Wide enough for a label such as "500 kB/s", so that the time axes of most charts align. */
const MIN_VALUE_AXIS_PX = 56;
const CHARACTER_WIDTH_PX = 6;
const COLOR_COUNT = 8;
const MAX_FILLED_SERIES = 3;
const MIN_LINED_LAYER_RATIO = 0.02;
const MIN_STALE_AGE_MS = 15 * SECOND;

/** @typedef {import('./geometry.js').Values} Values */

/**
 * @typedef {object} Series
 * @property {string} name
 * @property {Values} values
 * @property {Values} [min] The lower edge of the min/max band around the line. Stacked charts have no bands.
 * @property {Values} [max]
 * @property {Values} [earlier] The values from an earlier period, which are drawn as a dashed line.
 * @property {number} [colorIndex] Defaults to the index of the series.
 * @property {boolean} [muted] Draws the series in gray, for example because it summarizes other series.
 * @property {number | null} [current] The legend value while there is no cursor. Defaults to the last value.
 */

/**
 * @typedef {object} ChartData Times are Unix milliseconds.
 * @property {number} from
 * @property {number} to
 * @property {number} step
 * @property {number} [start] The time of the first value. Defaults to `from`.
 * @property {Series[]} series
 * @property {{ value: number, tone: string, label: string }[]} [thresholds]
 * @property {{ from: number, to: number, tone: string, label?: string }[]} [bands]
 * @property {string} [unit] Overrides `ChartOptions.unit`.
 * @property {number} [max] Overrides `ChartOptions.max`, for example to give several charts the same scale.
 * @property {string} [subtitle] Overrides `ChartOptions.subtitle`.
 * @property {string} [message] Shown below the plot, for example an error.
 */

/**
 * @typedef {object} ChartOptions
 * @property {string} title
 * @property {string} [subtitle]
 * @property {string} unit A UCUM unit, where `1` is a ratio.
 * @property {boolean} [stacked]
 * @property {number} [max] The top of the value axis, unless a value exceeds it.
 * @property {boolean} [large]
 * @property {Node[]} [actions]
 * @property {boolean} [enlargeable] Whether a button lets the chart fill the window. Defaults to true.
 * @property {boolean} [legend] Defaults to true.
 * @property {boolean} [highestFirst] Orders the legend by the peak of each series.
 * @property {boolean} [sharedCursor] Defaults to true.
 * @property {boolean} [pinnable] Whether clicking pins the page to the time under the pointer. Defaults to true.
 * @property {boolean} [zoomable] Whether dragging sets the page's time range. Defaults to true.
 * @property {string | null} [marksOf] The node whose marks are shown, or an empty string for all nodes. Defaults to no marks.
 */

/** @type {import('./cursor.js').Cursor} */
const pageCursor = { time: null, anchor: null };

/** @type {WeakMap<Element, () => void>} Uses weak references so that charts do not need to be disposed. */
const cursorRenderers = new WeakMap();

function renderAllCursors() {
  findAll('.plot').forEach(plot => cursorRenderers.get(plot)?.());
}

onUrlChange(renderAllCursors);

/**
 * @param {Series} series
 * @param {number} index
 */
function getColor(series, index) {
  return `s${series.muted ? COLOR_COUNT + 1 : (series.colorIndex ?? index) % COLOR_COUNT + 1}`;
}

/**
 * @param {number} x
 * @param {number} y
 * @param {string} anchor
 * @param {string} text
 * @param {string} [className]
 */
function renderLabel(x, y, anchor, text, className) {
  return svg('text', { x, y, 'text-anchor': anchor, class: className }, text);
}

/**
 * Computes the scales and the edges of the visible series.
 * @param {ChartData} data
 * @param {ChartOptions} options
 * @param {Set<string>} hidden
 * @param {{ width: number, height: number }} size
 */
function createLayout(data, options, hidden, { width, height }) {
  const { from, to, step, start = from } = data;
  const visible = data.series.map((series, index) => ({ ...series, color: getColor(series, index) }))
    .filter(series => !hidden.has(series.name));
  const edges = options.stacked ? stack(visible.map(series => series.values)) : [];
  const layers = visible.map(({ values, min, max, earlier = [], muted = false, color }, index) => ({
    color,
    muted,
    earlier,
    upper: edges[index]?.upper ?? values,
    lower: edges[index]?.lower ?? [],
    band: !options.stacked && min && max && (muted || step > SECOND) ? { min, max } : null,
    peak: options.stacked && index > 0 ? getExtent([values]).high : Infinity,
  }));
  const extent = getExtent([
    ...layers.flatMap(({ upper, band, earlier }) => band ? [band.min, band.max, upper] : [upper, earlier]),
    (data.thresholds ?? []).map(threshold => threshold.value),
  ]);
  const intervals = options.large || height >= MIN_TALL_PLOT_PX ? 4 : 2;
  const ticks = getValueTicks({ ...extent, max: data.max ?? options.max }, data.unit ?? options.unit, intervals);
  const left = Math.max(MIN_VALUE_AXIS_PX, ...ticks.map(tick => tick.label.length * CHARACTER_WIDTH_PX + 8));
  const bottom = height - TIME_AXIS_PX;
  const low = ticks[0].value;
  const high = ticks[ticks.length - 1].value;
  const x = (/** @type {number} */ time) => left + clamp((time - from) / (to - from), 0, 1) * (width - left);
  const y = (/** @type {number} */ value) => bottom - clamp((value - low) / (high - low), 0, 1) * (bottom - TOP_PX);

  // Each value is drawn at the center of its interval.
  const xOfIndex = (/** @type {number} */ index) => x(start + index * step + Math.max(0, step - SECOND) / 2);

  // Omit the line of a thin stacked layer, because it would hide the line of the layer below.
  const hasLine = (/** @type {{ peak: number }} */ { peak }) => peak > (high - low) * MIN_LINED_LAYER_RATIO;
  return { data, layers, hasLine, ticks, width, height, left, bottom, x, y, xOfIndex };
}

/** @typedef {ReturnType<typeof createLayout>} Layout */

/**
 * @param {Layout} layout
 * @param {number} from
 * @param {number} to
 * @param {string} className
 */
function renderSpan({ x, bottom }, from, to, className) {
  return svg('rect', { class: className, x: x(from), y: TOP_PX, width: Math.max(2, x(to) - x(from)), height: bottom - TOP_PX });
}

/** @param {Layout} layout */
function renderAxes({ data, ticks, width, height, left, bottom, x, y }) {
  return [
    ...ticks.flatMap(({ value, label }) =>
      [svg('path', { class: 'grid', d: `M${left} ${y(value)}H${width}` }), renderLabel(left - 6, y(value) + 3.5, 'end', label)]),
    ...getTimeTicks(data.from, data.to, width - left).flatMap(({ value, label }) => [
      svg('path', { class: 'grid', d: `M${x(value)} ${bottom}v4` }),
      ...x(value) + label.length * CHARACTER_WIDTH_PX / 2 < width + 8 ? [renderLabel(x(value), height - 4, 'middle', label, 'tick')] : [],
    ]),
  ];
}

/**
 * @param {Layout} layout
 * @param {boolean} stacked
 */
function renderSeries({ layers, hasLine, xOfIndex, y }, stacked) {
  /** @type {import('./geometry.js').Projection} */
  const project = (index, value) => `${xOfIndex(index).toFixed(1)} ${y(value).toFixed(1)}`;
  const mutedFirst = stacked ? layers : layers.toSorted((first, second) => Number(second.muted) - Number(first.muted));
  return mutedFirst.map(({ color, upper, lower, band, peak, earlier }) => svg('g', { class: color },
    (stacked || layers.length <= MAX_FILLED_SERIES)
      && svg('path', { class: stacked ? 'area stacked' : 'area', d: getAreaPath(upper, lower, project) }),
    band && svg('path', { class: 'spread', d: getAreaPath(band.max, band.min, project) }),
    earlier.length > 0 && svg('path', { class: 'line earlier', d: getLinePath(earlier, project) }),
    hasLine({ peak }) && svg('path', { class: 'line', d: getLinePath(upper, project) })));
}

/** @param {Layout} layout */
function renderAnnotations(layout) {
  const { data, width, left, bottom, x, y } = layout;
  const bands = (data.bands ?? []).filter(band => band.to >= data.from && band.from <= data.to);
  const isEmpty = data.series.every(series => series.values.every(value => value === null));
  return [
    ...bands.flatMap(({ from, to, tone, label }) => [
      renderSpan(layout, from, to, `band ${tone}`),
      ...label && x(to) - x(from) > label.length * CHARACTER_WIDTH_PX + 8
        ? [renderLabel(x(to) - 4, TOP_PX + 13, 'end', label, `tone ${tone}`)] : [],
    ]),
    ...(data.thresholds ?? []).flatMap(({ value, tone, label }) => [
      svg('path', { class: `limit ${tone}`, d: `M${left} ${y(value)}H${width}` }),
      renderLabel(left + 4, y(value) + (y(value) < TOP_PX + 8 ? 12 : -4), 'start', label, `tone ${tone}`),
    ]),
    ...isEmpty && !data.message ? [renderLabel((left + width) / 2, (TOP_PX + bottom) / 2 - 6, 'middle', 'No data')] : [],
  ];
}

/**
 * @param {Layout} layout
 * @param {import('./marks.js').Mark[]} marks Newest first.
 */
function placeMarks({ data, left, x }, marks) {
  const visible = marks.filter(mark => mark.time >= data.from && mark.time <= data.to);
  return groupMarks(visible.map(mark => ({ ...mark, x: x(mark.time) })), left, CHARACTER_WIDTH_PX);
}

/**
 * @param {Layout} layout
 * @param {import('./mark-groups.js').MarkGroup[]} groups
 */
function renderMarks({ bottom }, groups) {
  return groups.flatMap(({ marks, label, labelEnd }) => [
    ...marks.map(mark => svg('path', { class: 'mark', d: `M${mark.x} 0V${bottom}` })),
    renderLabel(labelEnd - 4, TOP_PX - 2, 'end', label, 'mark'),
  ]);
}

/** @param {ReturnType<typeof findMarksAt>} found */
function describeMarks({ marks, omitted }) {
  const lines = marks.map(mark => `${formatDateTime(mark.time, true)}  ${mark.text}`);
  return [...lines, ...omitted > 0 ? [`and ${omitted} more; zoom in to see them`] : []].join('\n');
}

/**
 * @param {ChartData} data
 * @param {number} time
 */
function getIndex({ from, to, step, start = from }, time) {
  return Math.floor((Math.min(time, to - 1) - start) / step);
}

/**
 * Returns the legend text of a series. Without a cursor, this is the last value, with its age if it is stale.
 * @param {ChartData} data
 * @param {Series} series
 * @param {number | null} time
 * @param {import('../lib/format.js').Formatter} format
 */
function describeValue(data, { values, min, max, current, earlier }, time, format) {
  const index = time === null ? values.findLastIndex(value => value !== null) : getIndex(data, time);
  const end = (data.start ?? data.from) + (index + 1) * data.step;
  const isStale = time === null && index >= 0 && Math.min(data.to, now()) - end > Math.max(MIN_STALE_AGE_MS, 2 * data.step);
  const text = format(time === null ? current ?? values[index] : values[index]) + (earlier ? `, was ${format(earlier[index])}` : '');
  return {
    text: isStale ? `${text} (${formatDuration(now() - end)} ago)` : text,
    spread: min?.[index] === max?.[index] ? '' : `Min ${format(min?.[index])}, max ${format(max?.[index])}`,
    isStale,
  };
}

/**
 * Shows a chart as a popover, which Esc or a click outside closes.
 * @param {HTMLElement} element
 * @param {string} title
 */
function createEnlargeButton(element, title) {
  const label = `Enlarge ${title}`;
  const button = h('button', { type: 'button', class: 'btn sm ghost enlarge', title: label, 'aria-label': label, 'aria-pressed': 'false' },
    icon('enlarge'));
  button.addEventListener('click', () => {
    element.popover ??= 'auto';
    button.ariaPressed = String(element.togglePopover());
  });
  element.addEventListener('toggle', () => {
    if (!element.matches(':popover-open')) {
      element.popover = null;
      button.ariaPressed = 'false';
    }
  });
  return button;
}

/**
 * @param {ChartOptions} options
 * @returns {{ element: HTMLElement, update: (data: ChartData) => void }}
 */
export function createChart(options) {
  const { title, stacked = false, sharedCursor = true, pinnable = true, zoomable = true } = options;
  const cursor = sharedCursor ? pageCursor : { time: null, anchor: null };
  const dataLayer = svg('svg', { 'aria-hidden': 'true' });
  const cursorLayer = svg('svg', { 'aria-hidden': 'true' });
  const markTooltip = h('div', { class: 'mark-tooltip' });
  const keys = ['Arrow keys move the cursor', pinnable && 'Enter selects the time', zoomable && 'plus and minus zoom'].filter(Boolean);
  const plot = h('div', { class: 'plot', tabindex: 0, role: 'slider', 'aria-label': `${title} chart. ${keys.join(', ')}.`,
    'aria-valuenow': 100 }, dataLayer, cursorLayer, markTooltip);
  const subtitle = h('span', { class: 'quiet small' }, options.subtitle);
  const message = h('p', { class: 'hint', hidden: true });
  const legend = h('div', { class: 'legend', hidden: options.legend === false });
  const actions = h('span', { class: 'row end' }, options.actions);
  const element = h('figure', { class: options.large ? 'card chart large' : 'card chart' },
    h('figcaption', {}, h('span', { title }, title), subtitle, actions), plot, message, legend);
  actions.append(options.enlargeable === false ? '' : createEnlargeButton(element, title));

  /** @type {Set<string>} */
  const hidden = new Set();
  /** @type {{ name: string, button: HTMLElement, output: HTMLElement }[]} */
  let entries = [];
  /** @type {ChartData | undefined} */
  let data;
  /** @type {Layout | undefined} */
  let layout;
  /** @type {import('./marks.js').Mark[]} */
  let marks = [];
  /** @type {import('./mark-groups.js').MarkGroup[]} */
  let markGroups = [];
  let size = { width: 0, height: 0 };

  /** @param {Series[]} series */
  function renderLegend(series) {
    if (series.length === entries.length && series.every(({ name }, index) => name === entries[index].name)) {
      return;
    }
    entries = series.map((entry, index) => {
      const { name } = entry;
      const output = h('output', { 'aria-live': 'off' });
      const button = h('button', { type: 'button', class: getColor(entry, index), 'aria-pressed': String(!hidden.has(name)) },
        h('span', {}, name), ' ', output);
      button.addEventListener('click', () => {
        if (!hidden.delete(name)) {
          hidden.add(name);
        }
        button.setAttribute('aria-pressed', String(!hidden.has(name)));
        render();
      });
      return { name, button, output };
    });
    legend.replaceChildren(...entries.map(entry => entry.button));
  }

  /** @param {Series[]} series */
  function sortLegend(series) {
    const peaks = series.map(({ values, muted }) => muted ? -1 : Math.max(...Array.from(values, value => Math.abs(value || 0))));
    const buttons = [...peaks.keys()].sort((first, second) => peaks[second] - peaks[first]).map(index => entries[index].button);
    if (!legend.matches(':hover, :focus-within') && buttons.some((button, index) => button !== legend.children[index])) {
      legend.replaceChildren(...buttons);
    }
  }

  function render() {
    if (data && size.width > 2 * MIN_VALUE_AXIS_PX) {
      layout = createLayout(data, options, hidden, size);
      markGroups = placeMarks(layout, marks);
      dataLayer.replaceChildren(...renderAxes(layout), ...renderSeries(layout, stacked), ...renderAnnotations(layout),
        ...renderMarks(layout, markGroups));
    } else {
      layout = undefined;
    }
    renderCursor();
  }

  /**
   * @param {string} node
   * @param {ChartData} range
   */
  async function updateMarks(node, { from, to }) {
    try {
      const loaded = await loadMarks(node, from, to);
      if (loaded !== marks && loaded.length + marks.length > 0) {
        marks = loaded;
        render();
      }
    } catch (error) {
      setText(message, data?.message || `Marks are not shown: ${getErrorMessage(error)}`);
      message.hidden = false;
    }
  }

  function getCursorTime() {
    const time = cursor.time ?? (pinnable ? getPinnedTime() : null);
    return data && time !== null && time >= data.from && time <= data.to ? time : null;
  }

  function renderCursor() {
    const time = getCursorTime();
    for (const [index, series] of data?.series.entries() ?? []) {
      const shown = /** @type {ChartData} */ (data);
      const { text, spread, isStale } = describeValue(shown, series, time, getFormatter(shown.unit ?? options.unit));
      setText(entries[index].output, text);
      entries[index].output.classList.toggle('stale', isStale);
      entries[index].button.title = spread;
    }
    cursorLayer.replaceChildren();
    setText(markTooltip, layout && time !== null ? describeMarks(findMarksAt(markGroups, layout.x(time), CHARACTER_WIDTH_PX)) : '');
    const tickLabels = findAll('.tick', dataLayer);
    tickLabels.forEach(label => label.removeAttribute('visibility'));
    if (!layout || time === null) {
      return;
    }

    const { x, y, xOfIndex, left, bottom, width, height } = layout;
    const index = getIndex(layout.data, time);
    const text = formatDateTime(time, true);
    const halfWidth = text.length * CHARACTER_WIDTH_PX / 2 + 4;
    const center = clamp(x(time), left + halfWidth, width - halfWidth);
    tickLabels.filter(label => Math.abs(Number(label.getAttribute('x')) - center) < halfWidth + 22)
      .forEach(label => label.setAttribute('visibility', 'hidden'));
    cursorLayer.append(
      ...cursor.anchor === null ? [] : [renderSpan(layout, Math.min(time, cursor.anchor), Math.max(time, cursor.anchor), 'selection')],
      svg('path', { class: 'cursor', d: `M${x(time)} ${TOP_PX - 2}V${bottom + 4}` }),
      ...layout.layers.filter(layer => layout?.hasLine(layer) && layer.upper[index] != null)
        .map(({ color, upper }) => svg('circle', { class: `dot ${color}`, cx: xOfIndex(index), cy: y(upper[index] ?? 0), r: 3.5 })),
      svg('rect', { class: 'flag', x: center - halfWidth, y: bottom + 4, width: 2 * halfWidth, height: 16, rx: 4 }),
      renderLabel(center, height - 4, 'middle', text, 'on-flag'));
  }

  /** Called only after user input, because a screen reader would otherwise announce every live update. */
  function announce() {
    const time = getCursorTime();
    const values = entries.map(({ name, output }) => `${name} ${output.textContent}`)
      .concat(markTooltip.textContent || []).join(', ');
    plot.setAttribute('aria-valuenow', String(data && time !== null ? Math.round(100 * (time - data.from) / (data.to - data.from)) : 100));
    plot.setAttribute('aria-valuetext', `${time === null ? 'Latest' : formatDateTime(time, true)}: ${values || 'no data'}`);
  }

  cursorRenderers.set(plot, renderCursor);
  bindCursor(plot, {
    cursor,
    pinnable,
    zoomable,
    getData: () => layout?.data,
    getTimeAt(clientX) {
      const { left, width, data: { from, to } } = /** @type {Layout} */ (layout);
      return Math.round((from + clamp((clientX - plot.getBoundingClientRect().left - left) / (width - left), 0, 1) * (to - from)) / SECOND)
        * SECOND;
    },
    onChange: sharedCursor ? renderAllCursors : renderCursor,
  });
  plot.addEventListener('focus', announce);
  plot.addEventListener('keyup', announce);
  new ResizeObserver(([{ contentRect }]) => {
    size = { width: contentRect.width, height: contentRect.height };
    render();
  }).observe(plot);

  return {
    element,
    update(newData) {
      data = newData;
      setText(subtitle, data.subtitle ?? options.subtitle ?? '');
      setText(message, data.message ?? '');
      message.hidden = !data.message;
      renderLegend(data.series);
      if (options.highestFirst) {
        sortLegend(data.series);
      }
      render();
      if (options.marksOf != null) {
        updateMarks(options.marksOf, data);
      }
    },
  };
}
