// The dialogs that post, update, resolve, correct and delete incidents and maintenance announcements.
import { post } from '../lib/api.js';
import { find, h } from '../lib/dom.js';
import { confirmDelete, openEditor } from '../lib/editor.js';
import { readFields, renderField } from '../lib/fields.js';
import { openDialog } from '../lib/form.js';
import { HOUR, formatDateTime, now, toLocalInputValue } from '../lib/time.js';
import { INCIDENTS, getPlacement } from './model.js';
import { createPlacementPicker } from './placement.js';

/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */
/** @typedef {import('../lib/config.js').ConfigBody} ConfigBody */

const ALL_PAGES_HINT = 'If nothing is selected, the post appears on every status page.';

/**
 * Renders a date and time picker in the browser's time zone. If the value is not edited, `read` returns the original timestamp.
 * @param {import('../lib/fields.js').FieldSpec} spec
 * @param {string | undefined} time
 */
function createTimeField(spec, time) {
  const initial = time ? toLocalInputValue(Date.parse(time)).slice(0, 'YYYY-MM-DDTHH:MM'.length) : '';
  const element = renderField(spec, { [spec.path]: initial });
  const input = Object.assign(/** @type {HTMLInputElement} */ (find('input', element)), { type: 'datetime-local' });
  return { element, read: () => input.value === initial ? time : input.value ? new Date(input.value).toISOString() : undefined };
}

/**
 * The API selects all pages for a new post only if `pages` is omitted.
 * @param {ReturnType<typeof createPlacementPicker>} picker
 */
function readNewPlacement(picker) {
  const placement = picker.read();
  return placement.pages.length > 0 ? placement : {};
}

/** @param {ConfigEntry[]} pages */
export function openIncidentDialog(pages) {
  const picker = createPlacementPicker(pages,
    `Selected components are shown as at least degraded until the incident is resolved. ${ALL_PAGES_HINT}`);
  return openDialog({
    title: 'Post incident',
    content: [
      renderField({ path: 'title', label: 'Title', required: true, placeholder: 'Checkout is unavailable' }),
      renderField({ path: 'text', label: 'Message', type: 'textarea', required: true }, { text: 'We are investigating.' }),
      picker.element,
    ],
    submitLabel: 'Post incident',
    submit: form => post(INCIDENTS, { ...readFields(form), ...readNewPlacement(picker) }),
  });
}

/** @param {ConfigEntry[]} pages */
export function openAnnouncementDialog(pages) {
  const picker = createPlacementPicker(pages,
    `Selected components are shown as under maintenance. Alerts are not suppressed. ${ALL_PAGES_HINT}`);
  const nextHour = new Date(Math.ceil(now() / HOUR) * HOUR).toISOString();
  const start = createTimeField({ path: 'from', label: 'Start', required: true }, nextHour);
  return openDialog({
    title: 'Schedule maintenance',
    wide: true,
    content: [
      renderField({ path: 'title', label: 'Title', required: true, placeholder: 'Database upgrade' }),
      renderField({ path: 'text', label: 'Message', type: 'textarea', required: true }),
      h('div', { class: 'fields' },
        start.element,
        renderField({ path: 'for', label: 'Duration', required: true, hint: 'For example 30m or 2h' }, { for: '1h' })),
      picker.element,
    ],
    submitLabel: 'Schedule maintenance',
    submit: form => post(INCIDENTS, { ...readFields(form), from: start.read(), ...readNewPlacement(picker) }),
  });
}

/** @param {ConfigEntry} entry */
export function openUpdateDialog({ name, body }) {
  return openDialog({
    title: `Update: ${body.title}`,
    content: [renderField({ path: 'text', label: 'Message', type: 'textarea', required: true })],
    submitLabel: 'Post update',
    submit: form => post(`${INCIDENTS}/${name}/update`, readFields(form)),
  });
}

/**
 * @param {ConfigEntry} entry
 * @param {string} verb
 */
export function openResolveDialog({ name, body }, verb) {
  return openDialog({
    title: `${verb}: ${body.title}`,
    content: [renderField({ path: 'text', label: 'Final message', type: 'textarea', hint: 'Optional' })],
    submitLabel: `${verb} ${body.until ? 'maintenance' : 'incident'}`,
    submit: form => post(`${INCIDENTS}/${name}/end`, readFields(form)),
  });
}

/**
 * @param {ConfigEntry} entry
 * @param {ConfigEntry[]} pages
 */
export function openCorrectionDialog(entry, pages) {
  const { body } = entry;
  const picker = createPlacementPicker(pages, 'If nothing is selected, the post is not published.', getPlacement(body, pages));
  const times = Object.entries({
    from: { label: 'Start', required: true },
    until: { label: 'Planned end', required: true },
    ended: { label: 'Actual end', hint: 'Clear this field to reopen.' },
  }).filter(([path]) => body[path]).map(([path, spec]) => ({ path, ...createTimeField({ path, ...spec }, body[path]) }));
  /** @type {{ time: string }[]} */
  const updates = body.updates ?? [];
  return openEditor({
    kind: INCIDENTS,
    noun: body.until ? 'maintenance' : 'incident',
    entry,
    wide: true,
    content: [
      renderField({ path: 'title', label: 'Title', required: true }, body),
      h('div', { class: 'halves' }, times.map(field => field.element)),
      picker.element,
      ...updates.map(({ time }, index) =>
        renderField({ path: `updates.${index}.text`, label: `Message (${formatDateTime(time)})`, type: 'textarea', required: true }, body)),
    ],
    transform: values => ({ ...values, ...Object.fromEntries(times.map(({ path, read }) => [path, read()])), ...picker.read() }),
  });
}

/** @param {ConfigEntry} entry */
export function openDeleteDialog(entry) {
  return confirmDelete(INCIDENTS, entry.body.until ? 'maintenance' : 'incident', entry,
    `"${entry.body.title}" and its updates will be removed from all status pages and feeds. This cannot be undone.`);
}
