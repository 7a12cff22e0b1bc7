// A row of the node table. Cells are updated in place, so that live updates do not interrupt clicks or reset focus.
import { h, setText } from '../lib/dom.js';
import { NO_DATA, formatPercent, formatRate } from '../lib/format.js';
import { SEVERITIES, STATES, getUsageTone, renderStatus } from '../lib/states.js';
import { DAY, SECOND, formatDateTime, formatDuration, localizeTimestamps } from '../lib/time.js';
import { getPageUrl } from '../lib/url.js';
import { getLabelTerm } from './filter.js';
import { getCpuHistory, getDiskResource, hasCurrentValues } from './fleet.js';
import { PROPERTIES, formatTimeToFull } from './properties.js';
import { createSparkline } from './sparkline.js';

/** @typedef {import('./fleet.js').Fleet} Fleet */

const MAX_LABELS = 3;

/**
 * @param {import('./fleet.js').NodeAlert | null} alert
 * @param {string} node
 */
function renderAlert(alert, node) {
  if (!alert) {
    return [];
  }
  // An alert that the truncated list omits has no ID.
  const href = alert.id ? getPageUrl('alerts', { id: alert.id }, null) : getPageUrl('node', { name: node }, null);
  const badge = alert.status === 'firing'
    ? h('a', { href, class: `badge status ${SEVERITIES[alert.severity].tone}`, title: `${alert.rule} (${alert.severity})` }, alert.rule)
    : h('a', { href, class: 'badge', title: alert.rule }, alert.status === 'silenced' ? 'Muted' : 'Acknowledged');
  return alert.count > 1 ? [badge, h('span', { class: 'badge p2' }, `+${alert.count - 1}`)] : [badge];
}

/** @param {Record<string, string>} labels */
function renderLabels(labels) {
  const entries = Object.entries(labels);
  const others = entries.slice(MAX_LABELS).map(entry => entry.join('='));

  // Exclude the tags from the tab order to keep it short. Keyboard users can apply the same filters from the toolbar.
  const tags = entries.slice(0, MAX_LABELS).map(([key, value]) =>
    h('button', { class: 'tag', tabindex: -1, 'data-term': getLabelTerm(key, value) }, `${key}=`, h('b', {}, value)));
  return others.length ? [...tags, h('span', { class: 'tag', title: others.join('\n') }, `+${others.length}`)] : tags;
}

/**
 * Returns the text beside the disk usage: the resource that is shown instead of space, or a forecast of less than a day.
 * @param {Fleet} fleet
 * @param {number} index
 */
function getDiskNote(fleet, index) {
  const resource = getDiskResource(fleet, index);
  if (resource) {
    return { text: resource.name, title: 'Shown because it is higher than disk space usage', className: 'quiet' };
  }
  const seconds = fleet.full[index];
  if (seconds === null || seconds * SECOND >= DAY) {
    return null;
  }
  const forecast = seconds > 0 ? `will be full in ${formatTimeToFull(seconds)}` : 'is full';
  return { text: seconds > 0 ? 'filling' : 'full', title: `${fleet.filling_mountpoint[index]} ${forecast}`, className: 'tone warn' };
}

/** @param {Element} graphic */
function createGauge(graphic) {
  const text = h('span');
  return {
    element: h('td', { class: 'gauge' }, text, graphic),

    /** @param {number | null} value */
    update(value) {
      const tone = getUsageTone(value);
      setText(text, formatPercent(value));
      text.className = tone && `tone ${tone}`;
      if (graphic instanceof HTMLMeterElement) {
        graphic.value = value ?? 0;
        graphic.className = tone;
      }
    },
  };
}

/**
 * @param {string} name
 * @param {Set<string>} marked The names of the marked nodes.
 */
export function createNodeRow(name, marked) {
  const mark = h('input', { type: 'checkbox', class: 'mark', value: name, 'aria-label': `Mark ${name}`, 'data-needs': 'run-actions' });
  const version = h('td', { class: 'version quiet p3' });
  const link = h('a', { class: 'name', title: name }, name);
  const status = h('td', { class: 'p2' });
  const alerts = h('td', { class: 'alerts' });
  const reason = h('td', { class: 'why quiet', colspan: 3 });
  const sparkline = createSparkline();
  const createMeter = () => h('meter', { max: 100, 'aria-hidden': 'true' });
  const [cpu, memory, disk] = [sparkline.element, createMeter(), createMeter()].map(createGauge);
  const diskLabel = h('small', { class: 'disk-note' });
  disk.element.append(diskLabel);
  const numbers = Array.from({ length: 4 }, () => h('td', { class: 'num p3' }));
  const properties = PROPERTIES.map(({ format }) => h('td', { class: format ? 'num property' : 'property' }));
  const labels = h('td', { class: 'labels p2' });
  const element = h('tr', {},
    h('td', {}, mark, link), status, alerts, reason, cpu.element, memory.element, disk.element, numbers, properties, version, labels);

  /** @type {Map<Element, string>} */
  const renderedValues = new Map();

  /**
   * @template T
   * @param {Element} cell
   * @param {T} value
   * @param {(value: T) => Node[]} render
   */
  function renderIfChanged(cell, value, render) {
    const json = JSON.stringify(value);
    if (renderedValues.get(cell) !== json) {
      renderedValues.set(cell, json);
      cell.replaceChildren(...render(value));
    }
  }

  /**
   * @param {Fleet} fleet
   * @param {number} index
   * @param {typeof PROPERTIES} shownProperties
   */
  function update(fleet, index, shownProperties) {
    const state = fleet.state[index];
    const hasValues = hasCurrentValues(fleet, index);
    const href = getPageUrl('node', { name });
    if (link.getAttribute('href') !== href) {
      link.href = href;
    }
    mark.checked = marked.has(name);
    setText(version, fleet.version[index]);
    PROPERTIES.forEach((property, column) => {
      const cell = properties[column];
      cell.hidden = !shownProperties.includes(property);
      if (!cell.hidden) {
        const value = property.getValue(fleet, index);
        setText(cell, value === null ? NO_DATA : property.format?.(Number(value)) ?? String(value));
      }
    });
    element.classList.toggle('down', state === 'down' || state === 'unreachable');
    const maintenanceEnd = fleet.maintenance_until[index];
    const isInMaintenance = maintenanceEnd > fleet.time;
    renderIfChanged(status, STATES[isInMaintenance && state === 'up' ? 'expected-off' : state], value => [renderStatus(value)]);
    status.title = isInMaintenance ? `In maintenance until ${formatDateTime(maintenanceEnd)}` : '';
    renderIfChanged(alerts, { alert: fleet.alert[index], isInMaintenance }, ({ alert }) =>
      // Narrow screens hide the status column.
      !alert && isInMaintenance ? [h('span', { class: 'badge only-narrow' }, 'Maintenance')] : renderAlert(alert, name));
    renderIfChanged(labels, fleet.label_map[index], renderLabels);
    reason.hidden = hasValues;
    cpu.element.hidden = memory.element.hidden = disk.element.hidden = !hasValues;
    if (!hasValues) {
      const details = fleet.reason[index] && `: ${localizeTimestamps(fleet.reason[index], true)}`;
      reason.title = fleet.stale_since[index]
        ? `No data since ${formatDateTime(fleet.stale_since[index])}`
        : `${STATES[state].label} since ${formatDateTime(fleet.state_start[index])}${details}`;
      setText(reason, reason.title);
      numbers.forEach(cell => setText(cell, ''));
      return;
    }
    cpu.update(fleet.cpu[index]);
    memory.update(fleet.mem[index]);
    disk.update(fleet.disk[index]);
    const note = getDiskNote(fleet, index);
    diskLabel.hidden = !note;
    diskLabel.className = `disk-note ${note?.className ?? ''}`;
    diskLabel.title = note?.title ?? '';
    setText(diskLabel, note?.text ?? '');
    sparkline.update(getCpuHistory(fleet, [index]));
    const booted = fleet.booted[index];
    [
      formatRate(fleet.rx_bytes_per_s[index]),
      formatRate(fleet.tx_bytes_per_s[index]),
      fleet.load1[index]?.toFixed(1) ?? NO_DATA,
      booted && booted <= fleet.time ? formatDuration(fleet.time - booted).split(' ', 2).join(' ') : NO_DATA,
    ].forEach((text, column) => setText(numbers[column], text));
  }

  return { element, update };
}
