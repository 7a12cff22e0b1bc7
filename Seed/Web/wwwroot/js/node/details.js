// The header and the tables of the node page.
import { withQuery } from '../lib/api.js';
import { find, findAll, h, renderMessage, setText } from '../lib/dom.js';
import { formatPercent, formatSize, getFormatter, pluralize } from '../lib/format.js';
import { createList } from '../lib/list.js';
import { STATES, isReporting, renderStatus } from '../lib/states.js';
import { SECOND, formatDateTime, formatDuration, localizeTimestamps } from '../lib/time.js';
import { getPageUrl, getPinnedTime, setPinnedTime } from '../lib/url.js';
import { getLabelTerm } from '../nodes/filter.js';
import { renderPort } from './device.js';
import { initFilesystems } from './filesystems.js';
import { formatComponent } from './hardware.js';
import { formatAttributes, getCustomMetrics, getDisplayUnit, getSelector } from './metrics.js';
import { initTopProcesses } from './processes.js';

const MAX_SAMPLE_AGE_MS = 15 * SECOND;

/** @typedef {import('./metrics.js').NodeDetail} NodeDetail */

/**
 * Replaces the children only if they have changed, so that live updates preserve focus and text selection.
 * @param {Element} parent
 * @param {Element[]} children
 */
export function updateChildren(parent, children) {
  if (children.length !== parent.children.length || children.some((child, index) => !child.isEqualNode(parent.children[index]))) {
    parent.replaceChildren(...children);
  }
}

/** @param {NodeDetail} node */
function getUptime({ booted, time, state }) {
  return booted && isReporting(state) && booted < time ? formatDuration(Date.parse(time) - Date.parse(booted)) : '';
}

/**
 * Returns "at 14:05:09", with the age if the values are stale.
 * @param {NodeDetail} node
 * @param {boolean} isPinned
 */
function describeSampleTime(node, isPinned) {
  const lastSample = node.node.last_sample;
  if (isPinned || !lastSample) {
    return { text: isPinned ? `at ${formatDateTime(node.time, true)}` : '', isStale: false };
  }
  const age = Date.parse(node.time) - Date.parse(lastSample);
  const isStale = !isReporting(node.state) || age > MAX_SAMPLE_AGE_MS;
  return { text: `at ${formatDateTime(lastSample, true)}${isStale ? ` (stale, ${formatDuration(age)} ago)` : ''}`, isStale };
}

/** @param {NodeDetail} node */
export function renderHeader(node) {
  const { label, tone } = STATES[node.state] ?? STATES.unknown;
  setText(find('#name'), node.name);
  setText(find('#state'), label);
  find('#state').className = `badge status ${tone}`;
  updateChildren(find('#labels'), Object.entries(node.node.labels).map(([key, value]) =>
    h('a', { class: 'tag', href: withQuery('./', { filter: getLabelTerm(key, value) }), title: `${key}=${value}` },
      `${key}=`, h('b', {}, value))));
  const uptime = getUptime(node);
  setText(find('#summary'), [node.os, node.cores && pluralize(node.cores, 'core'), node.memory_bytes && formatSize(node.memory_bytes),
    uptime && `up ${uptime}`, node.node.ephemeral && `ephemeral (pool ${node.node.pool})`].filter(Boolean).join(' · '));

  find('#coverage').hidden = !node.coverage;
  setText(find('#coverage'), node.coverage ?? '');

  const notice = find('#state-notice');
  notice.hidden = node.state === 'up' || node.state === 'expected-off';
  notice.className = `notice ${tone}`;
  setText(notice, `${label} since ${formatDateTime(node.state_start)}: ${localizeTimestamps(node.current_reason, true)}`);

  const messages = [
    ...node.collector_errors.map(text => h('div', {}, h('b', {}, 'Collector error: '), renderMessage(text))),
    ...node.collector_warnings.map(text => h('div', {}, h('b', {}, 'Warning: '), renderMessage(text))),
  ];
  find('#collector-messages').hidden = messages.length === 0;
  updateChildren(find('#collector-messages > div'), messages);

  findAll('#compare, #compare-link').forEach(link => link.setAttribute('href', getPageUrl('explorer', { node: node.name })));
  find('#events-link').setAttribute('href', getPageUrl('events', { filter: node.name }));
}

/** @param {NodeDetail} node */
function renderFacts(node) {
  const facts = {
    State: `${(STATES[node.state] ?? STATES.unknown).label} since ${formatDateTime(node.state_start)}`,
    'Member state': node.member_status,
    Address: node.address,
    OS: node.os,
    Kernel: node.kernel,
    Booted: node.booted && formatDateTime(node.booted),
    Updates: node.updates,
    Agent: node.agent_version,
    'First seen': node.first_seen && formatDateTime(node.first_seen),
  };
  updateChildren(find('#facts'), Object.entries(facts).flatMap(([term, text]) => text ? [h('dt', {}, term), h('dd', {}, text)] : []));
}

/**
 * @param {string} nodeName
 * @param {(selector: string) => void} addChart
 */
export function initDetails(nodeName, addChart) {
  const updateFilesystems = initFilesystems(find('#filesystems'), nodeName);
  const updateProcesses = initTopProcesses(nodeName);
  const updateCores = createList(find('#cores ul'), core => core.name,
    (/** @type {{ name: string, percent: number | null }} */ { name, percent }) => h('li', {},
      h('span', { class: 'quiet' }, name),
      h('span', {}, formatPercent(percent)),
      h('meter', { max: 100, value: percent ?? 0, 'aria-hidden': 'true' })));
  const updateHardware = createList(find('#hardware tbody'), component => component.name,
    (/** @type {ReturnType<typeof formatComponent>} */ { name, status, readings }) => h('tr', {},
      h('td', { class: 'wrap' }, name), h('td', {}, status && renderStatus(status)), h('td', { class: 'wrap' }, readings)));
  const updatePorts = createList(find('#ports tbody'), port => port.name,
    (/** @type {NodeDetail['ports'][number]} */ port) => renderPort(nodeName, port));
  const updateCustom = createList(find('#custom tbody'), row => row.label,
    (/** @type {{ selector: string, label: string, value: string }} */ { selector, label, value }) => h('tr', {},
      h('td', { class: 'wrap' }, h('button', { class: 'link', title: 'Add chart', onclick: () => addChart(selector) }, label)),
      h('td', { class: 'num' }, value)));
  const updateOutages = createList(find('#outages tbody'), outage => outage.from,
    (/** @type {{ from: string, reason: string, duration: string }} */ { from, reason, duration }) => h('tr', {},
      h('td', {}, h('button', { class: 'link', onclick: () => setPinnedTime(Date.parse(from)) }, formatDateTime(from, true))),
      h('td', { class: 'wrap' }, reason),
      h('td', { class: 'num' }, duration)));

  return {
    /**
     * Renders the sections that depend on the pinned time, such as processes and filesystems.
     * @param {NodeDetail} node
     */
    renderSample(node) {
      const isPinned = getPinnedTime() !== null;
      const { text, isStale } = describeSampleTime(node, isPinned);
      for (const label of findAll('[data-sample-time]')) {
        setText(label, text);
        label.closest('.card')?.classList.toggle('stale', isStale);
      }
      updateFilesystems(node.filesystems);
      updateProcesses(node.processes);

      find('#cores').hidden = node.core_usage.length === 0;
      updateCores(node.core_usage.map(({ name, utilization }) =>
        ({ name, percent: utilization === null ? null : Math.round(utilization * 100) })));

      find('#ports').hidden = node.ports.length === 0;
      updatePorts(node.ports);

      find('#hardware').hidden = node.hardware.length === 0;
      updateHardware(node.hardware.map(formatComponent));
    },

    /**
     * Renders the sections that ignore the pinned time, such as custom metrics.
     * @param {NodeDetail} node
     */
    renderLatest(node) {
      const { text, isStale } = describeSampleTime(node, false);
      const custom = getCustomMetrics(node.metrics);
      find('#custom').hidden = custom.length === 0;
      find('#custom').classList.toggle('stale', isStale);
      setText(find('#custom-time'), text);
      updateCustom(custom.map(metric => ({
        selector: getSelector(metric),
        label: `${metric.name} ${formatAttributes(metric.attributes)}`.trim(),
        value: getFormatter(getDisplayUnit(metric))(metric.value),
      })));

      setText(find('#outages header span'), `${node.outages.length || 'none'} in 30 days`);
      find('#outages .scroll').hidden = node.outages.length === 0;
      updateOutages(node.outages.map(({ from, to, short_reason: reason }) =>
        ({ from, reason, duration: formatDuration(Date.parse(to) - Date.parse(from)) })));

      find('#maintenance').hidden = !node.maintenance_until;
      setText(find('#maintenance span'), node.maintenance_until ? `In maintenance until ${formatDateTime(node.maintenance_until)}.` : '');
      renderFacts(node);
    },
  };
}
