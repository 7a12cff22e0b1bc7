// The list and editor of recurring maintenance schedules.
import { get } from '../lib/api.js';
import { getNodeTerms, isEnabled, listEntries, toggleEnabled } from '../lib/config.js';
import { find, h } from '../lib/dom.js';
import { confirmDelete, openEditor, renderSource } from '../lib/editor.js';
import { FieldError, renderField } from '../lib/fields.js';
import { createList } from '../lib/list.js';
import { showErrorToast } from '../lib/notices.js';
import { poll } from '../lib/poll.js';
import { SECOND, formatDateTime, now } from '../lib/time.js';

/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */
/** @typedef {{ name: string, nodes: string, when: string, why: string, from: string | null, to: string | null }} Schedule */

const KIND = 'maintenance';
const NOUN = 'schedule';
const POLL_INTERVAL_MS = 10 * SECOND;

/** @param {import('../lib/config.js').ConfigBody} body */
function requireWindow(body) {
  if (!body.from && !body.for && (body.to || !body.days)) {
    throw new FieldError('from', 'Enter a start time, such as 02:00');
  }
  if (body.from && !body.for && !body.to) {
    throw new FieldError('for', 'Enter a duration, such as 2h');
  }
  return body;
}

/** @param {ConfigEntry} [entry] */
function openScheduleEditor(entry) {
  const values = entry?.body ?? { zone: Intl.DateTimeFormat().resolvedOptions().timeZone };
  const terms = getNodeTerms(values);
  return openEditor({
    kind: KIND,
    noun: NOUN,
    entry,
    wide: true,
    transform: requireWindow,
    content: [
      renderField({
        path: 'nodes', label: 'Nodes or checks', type: 'list', placeholder: 'All', hint: 'Names or labels, such as "web-*, role=db"',
      }, { nodes: terms.length ? terms : undefined }),
      renderField({
        path: 'days', label: 'Days', type: 'list', placeholder: 'Every day',
        hint: 'For example, "monday to friday", "first sunday" or "2027-01-15"',
      }, values),
      h('div', { class: 'fields' },
        renderField({ path: 'from', label: 'Start time', placeholder: '02:00' }, values),
        values.to === undefined
          ? renderField({ path: 'for', label: 'Duration', placeholder: '2h' }, values)
          : renderField({ path: 'to', label: 'End time' }, values),
        renderField({ path: 'zone', label: 'Time zone', placeholder: 'UTC', options: Intl.supportedValuesOf('timeZone') }, values)),
      renderField({ path: 'reason', label: 'Reason' }, values),
      renderField({ path: 'public', label: 'Announcement', hint: 'If set, status pages announce the next window with this text.' },
        values),
      renderField({
        path: 'pages', label: 'Status pages', type: 'list', hint: 'The pages that show the announcement. Required if there are several.',
      }, values),
    ],
  });
}

/**
 * @param {ConfigEntry} entry
 * @param {Schedule | undefined} schedule
 */
function describeNextWindow(entry, schedule) {
  if (!isEnabled(entry)) {
    return schedule?.to ? h('span', { class: 'status maint' }, `Paused; this window lasts until ${formatDateTime(schedule.to)}`)
      : h('span', { class: 'status off' }, 'Paused');
  }
  return !schedule?.from || !schedule.to ? '–' : Date.parse(schedule.from) > now() ? formatDateTime(schedule.from)
    : h('span', { class: 'status maint' }, `Until ${formatDateTime(schedule.to)}`);
}

/** @param {HTMLElement} card Contains the table, its empty state and the Add button. */
export function initSchedules(card) {
  /** @param {Promise<unknown>} change */
  const reloadAfter = change => change.then(reload, showErrorToast);

  /** @param {{ entry: ConfigEntry, schedule: Schedule | undefined }} row */
  function renderRow({ entry, schedule }) {
    const remove = () => confirmDelete(KIND, NOUN, entry, 'A maintenance window that is already in progress will not be canceled.');
    const button = (/** @type {string} */ label, /** @type {() => Promise<unknown>} */ action) =>
      h('button', { class: 'btn sm ghost', 'aria-label': `${label} ${entry.name}`, onclick: () => reloadAfter(action()) }, label);
    return h('tr', {},
      h('td', { class: 'wrap' }, h('b', {}, entry.name), ' ', entry.source === 'file' && renderSource(entry),
        schedule && h('span', { class: 'sub' }, [schedule.nodes, schedule.when, schedule.why].filter(Boolean).join(' · '))),
      h('td', { class: 'wrap' }, describeNextWindow(entry, schedule)),
      h('td', { class: 'num wrap' }, entry.source !== 'file' && h('span', { 'data-needs': 'operate' },
        button('Edit', () => openScheduleEditor(entry)),
        button(isEnabled(entry) ? 'Pause' : 'Resume', () => toggleEnabled(KIND, entry)),
        button('Delete', remove))));
  }

  const updateRows = createList(find('tbody', card), row => row.entry.name, renderRow);
  const reload = poll(POLL_INTERVAL_MS, async () => {
    /** @type {[ConfigEntry[], Schedule[]]} */
    const [entries, schedules] = await Promise.all([listEntries(KIND), get('maintenance')]);
    const schedulesByName = new Map(schedules.map(schedule => [schedule.name, schedule]));
    updateRows(entries.map(entry => ({ entry, schedule: schedulesByName.get(entry.name) })));
    find('table', card).hidden = entries.length === 0;
    find('.empty', card).hidden = entries.length > 0;
  });
  addEventListener('focus', reload);
  find('header button', card).addEventListener('click', () => reloadAfter(openScheduleEditor()));
  card.hidden = false;
}
