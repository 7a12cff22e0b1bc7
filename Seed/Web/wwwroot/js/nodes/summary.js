// The heading, the problems and the statistics above the node list.
import { find, h, renderMessage, setText } from '../lib/dom.js';
import { NO_DATA, formatPercent, formatSize, pluralize } from '../lib/format.js';
import { SEVERITIES, STATES } from '../lib/states.js';
import { formatDateTime } from '../lib/time.js';
import { getPageUrl, getPinnedTime } from '../lib/url.js';
import { STATE_PREFIX } from './filter.js';
import { countStates, getCpuHistory, hasCurrentValues } from './fleet.js';
import { createSparkline } from './sparkline.js';

/** @typedef {import('./fleet.js').Fleet} Fleet */
/** @typedef {{ count?: number, text: string, tone: string, term?: string }} StatDetail */

/** A phone shows fewer problems, so that the nodes are on its first screen. */
const MAX_PROBLEMS = matchMedia('(max-width: 30rem)').matches ? 2 : 5;

/** @type {Fleet['status']} */
let renderedStatus;

const sparkline = createSparkline();
find('#stat-cpu .row').append(sparkline.element);

/** @param {import('./fleet.js').Problem} problem */
function renderProblem({ kind, severity, cause, names, count, since, text, acknowledged_by: user, silenced: isMuted, alert }) {
  const href = kind === 'node' ? getPageUrl('node', { name: names[0] })
    : kind === 'check' ? getPageUrl('checks', { name: names[0] }, null)
    : getPageUrl('alerts', count > 1 ? { filter: cause } : { id: alert ?? '' }, null);
  const note = user ? `Acknowledged by ${user}` : isMuted ? 'Muted' : '';
  return h('li', {},
    h('span', { class: `status ${note ? 'off' : SEVERITIES[severity].tone}` }, cause),
    h('a', { href }, names.join(', '), count > names.length ? ` and ${count - names.length} more` : ''),
    h('span', { class: 'grow' }, renderMessage(text)),
    h('span', { class: 'quiet p2' }, note || `since ${formatDateTime(since)}`));
}

/** @param {NonNullable<Fleet['status']>} status */
function renderFleetStatus({ summary, detail, problem_count: count, problems }) {
  setText(find('#headline'), summary);
  setText(find('#details'), detail);
  find('#details').hidden = !detail;
  document.title = `${count ? summary : 'Nodes'} · ClusterMonitor`;
  const omitted = count - MAX_PROBLEMS;
  find('#problems').hidden = !count;
  find('#problems').replaceChildren(
    ...problems.slice(0, MAX_PROBLEMS).map(renderProblem),
    ...omitted > 0 ? [h('li', {}, h('a', { href: 'alerts' }, pluralize(omitted, 'more problem')))] : []);
}

/**
 * @param {string} id
 * @param {string | number} value
 * @param {string} unit
 * @param {StatDetail[]} [details]
 */
function renderStat(id, value, unit, details) {
  const stat = find(`#stat-${id}`);
  const json = JSON.stringify([value, unit, details]);
  if (stat.dataset.rendered === json) {
    return;
  }
  stat.dataset.rendered = json;
  find('strong', stat).replaceChildren(`${value.toLocaleString('en')} `, h('small', {}, unit));
  if (details) {
    find('.row', stat).replaceChildren(...details.filter(detail => detail.count).map(({ count, text, tone, term }) =>
      h(term ? 'button' : 'span', { class: `status ${tone}`, 'data-term': term }, `${count} ${text}`)));
  }
}

/** @param {Fleet} fleet */
function renderUsage(fleet) {
  const reporting = [...fleet.name.keys()].filter(index => hasCurrentValues(fleet, index));
  const getUsage = (/** @type {(number | null)[]} */ values, /** @type {number[]} */ capacities) => {
    const known = reporting.filter(index => values[index] !== null);
    const capacity = known.reduce((sum, index) => sum + capacities[index], 0);
    const used = known.reduce((sum, index) => sum + capacities[index] * (values[index] ?? 0), 0);
    return { capacity, percent: capacity ? used / capacity : null };
  };
  const cpu = getUsage(fleet.cpu, fleet.cores);
  const memory = getUsage(fleet.mem, fleet.memory_bytes);
  renderStat('cpu', formatPercent(cpu.percent), cpu.capacity ? `of ${pluralize(cpu.capacity, 'core')}` : '');
  renderStat('memory', formatPercent(memory.percent), memory.capacity ? `of ${formatSize(memory.capacity)}` : '');
  find('#stat-memory meter').setAttribute('value', String(memory.percent ?? 0));
  sparkline.update(getCpuHistory(fleet, reporting));
}

/** @param {Fleet} fleet */
export function renderSummary(fleet) {
  const { status, alert_counts: alerts, check_counts: checks } = fleet;
  if (status && status !== renderedStatus) {
    renderedStatus = status;
    renderFleetStatus(status);
  }

  const states = countStates(fleet);
  const activeCount = fleet.name.length - (states.retiring ?? 0);
  renderStat('nodes', states.up ?? 0, `of ${activeCount.toLocaleString('en')} up`, Object.entries(STATES)
    .filter(([state]) => state !== 'up')
    .map(([state, { label, tone }]) => ({
      count: states[state], text: state === 'expected-off' ? 'in maintenance' : label.toLowerCase(), tone, term: STATE_PREFIX + state,
    })));
  const unavailable = getPinnedTime() === null ? '' : 'live only';
  renderStat('alerts', alerts ? alerts.critical + alerts.warning : NO_DATA, alerts ? 'firing' : unavailable, [
    { count: alerts?.critical, text: 'critical', tone: 'crit' },
    { count: alerts?.warning, text: 'warning', tone: 'warn' },
    { count: alerts?.unknown, text: 'without data', tone: 'warn' },
    { count: alerts?.acknowledged, text: 'acknowledged', tone: 'off' },
    { count: alerts?.silenced, text: 'muted', tone: 'off' },
  ]);
  const checkCount = Object.values(checks ?? {}).reduce((sum, count) => sum + count, 0);
  renderStat('checks', checks ? checks.up ?? 0 : NO_DATA, !checks ? unavailable : checkCount ? `of ${checkCount} up` : 'active', [
    { count: (checks?.down ?? 0) + (checks?.unreachable ?? 0), text: 'down', tone: 'down' },
    { count: checks?.suspect, text: 'degraded', tone: 'warn' },
    { count: checks?.['expected-off'], text: 'in maintenance', tone: 'maint' },
    { count: (checks?.joining ?? 0) + (checks?.unknown ?? 0), text: 'without results', tone: 'off' },
  ]);
  renderUsage(fleet);
}
