import { isEnabled, listEntries } from '../lib/config.js';
import { h } from '../lib/dom.js';
import { openEditor } from '../lib/editor.js';
import { FieldError, getPath, renderField, setPath, toBoolean } from '../lib/fields.js';
import { createRows } from '../lib/rows.js';
import { findOrder } from './route-order.js';

/** @typedef {import('../lib/config.js').ConfigBody} ConfigBody */
/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */

const OWNER = '{owner}';
const NOBODY = '';

/** @type {import('../lib/fields.js').FieldSpec[]} */
const SCHEDULE_FIELDS = [
  { path: 'match.starts', label: 'Starts', placeholder: 'Now', hint: 'For example, "2027-01-04 09:00".' },
  { path: 'match.ends', label: 'Ends', placeholder: 'Never', hint: 'A date without a time includes that day.' },
  { path: 'match.from', label: 'Daily from', placeholder: 'All day', hint: 'For example, "18:00".' },
  { path: 'match.to', label: 'Daily to', placeholder: 'All day', hint: 'Can be on the next day.' },
  {
    path: 'match.days',
    label: 'Days',
    type: 'list',
    placeholder: 'Every day',
    options: ['monday to friday', 'saturday, sunday'],
    hint: 'For example, "monday to friday".',
  },
];

/**
 * HOCON accepts a single value in place of a list.
 * @param {unknown} value
 */
export function toList(value) {
  return [value ?? []].flat().map(String);
}

/** @param {ConfigBody} body */
export function matchesAll(body) {
  return Object.keys(body.match ?? {}).length === 0;
}

/**
 * @param {string} path
 * @param {string} legend
 * @param {string[][]} options Pairs of value and label.
 * @param {string[]} selected
 */
function createCheckboxes(path, legend, options, selected) {
  const unknown = selected.filter(value => !options.some(([option]) => option === value)).map(value => [value, `${value} (not found)`]);
  const items = [...options, ...unknown]
    .map(([value, label]) => ({ label, input: h('input', { type: 'checkbox', value, checked: selected.includes(value) }) }));
  return {
    element: h('div', { class: 'field' },
      h('fieldset', { name: path, tabindex: -1, class: 'choices' },
        h('legend', {}, legend), items.map(({ input, label }) => h('label', {}, input, ` ${label}`))),
      h('span', { class: 'error', role: 'alert', hidden: true })),

    // Preserve the saved order, because the order of the receivers is part of the alert group key.
    read: () => {
      const checked = items.filter(({ input }) => input.checked).map(({ input }) => input.value);
      return [...new Set([...selected.filter(value => checked.includes(value)), ...checked])];
    },
  };
}

/** @param {ConfigBody} body */
function hasSchedule(body) {
  return SCHEDULE_FIELDS.some(({ path }) => getPath(body, path) !== undefined);
}

/** @param {ConfigBody} body */
function renderSchedule(body) {
  const zone = renderField(
    { path: 'match.zone', label: 'Time zone', placeholder: 'UTC', options: Intl.supportedValuesOf('timeZone') }, body);
  const element = h('details', { open: hasSchedule(body) }, h('summary', {}, 'Only at certain times'),
    h('div', { class: 'fields pairs' }, SCHEDULE_FIELDS.map(field => renderField(field, body)), zone));
  const input = /** @type {HTMLInputElement} */ (zone.querySelector('input'));
  if (!hasSchedule(body)) {
    element.addEventListener('input', () => input.value ||= Intl.DateTimeFormat().resolvedOptions().timeZone, { once: true });
  }
  return element;
}

/**
 * Returns the `order` for a new route. The route is inserted before the catch-all route, because any route after the catch-all is
 * unreachable.
 * @param {ConfigEntry[]} stored
 * @param {ConfigBody} body
 */
function getNewOrder(stored, body) {
  const catchAll = stored.findIndex(route => isEnabled(route) && matchesAll(route.body) && !toBoolean(route.body.continue, false));
  return (catchAll >= 0 && !matchesAll(body) ? findOrder(stored, catchAll) : null) ?? findOrder(stored, stored.length) ?? undefined;
}

/**
 * @param {ConfigEntry[]} routes All routes in order.
 * @param {ConfigEntry} [entry]
 */
export async function openRouteEditor(routes, entry) {
  const [receivers, rules] = await Promise.all([listEntries('receivers'), listEntries('rules')]);
  const body = entry?.body ?? {};
  const severities = createCheckboxes(
    'match.severity', 'Severity', [['critical', 'Critical'], ['warning', 'Warning'], ['info', 'Info']], toList(body.match?.severity));
  const recipients = createCheckboxes('receivers', 'Send to', [
    ...receivers.map(receiver => [receiver.name, receiver.name + (isEnabled(receiver) ? '' : ' (paused)')]),
    [OWNER, 'The receiver named in the "owner" label'],
    [NOBODY, 'Nobody (drop these alerts)'],
  ], entry && toList(body.receivers).length === 0 ? [NOBODY] : toList(body.receivers));
  const isFirst = !entry && !routes.some(isEnabled);
  const catchAll = createCheckboxes(
    'add-catch-all', 'Other alerts', [['catch-all', 'Add a catch-all route that keeps sending them to every receiver']], ['catch-all']);
  const escalation = createRows({
    path: 'escalate',
    noun: 'escalation step',
    items: [body.escalate ?? []].flat(),
    newItem: { after: '15m' },
    fields: [
      { path: 'after', label: 'If unacknowledged for', placeholder: '15m' },
      { path: 'receivers', label: 'Escalate to', type: 'list', options: receivers.map(({ name }) => name) },
    ],
  });
  return openEditor({
    kind: 'routes',
    noun: 'route',
    entry,
    wide: true,
    content: [
      h('p', { class: 'hint' }, 'An alert must match all matchers that you set. Separate alternatives with commas. '
        + '* matches any text, and ! excludes.'),
      severities.element,
      h('div', { class: 'fields' },
        renderField({ path: 'match.rule', label: 'Rules', type: 'list', placeholder: 'Any', options: rules.map(({ name }) => name) }, body),
        renderField({ path: 'match.node', label: 'Nodes or checks', type: 'list', placeholder: 'Any' }, body),
        renderField({ path: 'match.owner', label: 'Owners', type: 'list', placeholder: 'Any' }, body)),
      renderField({ path: 'match.labels', label: 'Labels', type: 'map', hint: 'One name=value per line, such as "env=prod".' }, body),
      renderSchedule(body),
      recipients.element,
      isFirst && catchAll.element,
      escalation.element,
      renderField(
        { path: 'repeat', label: 'Remind every', placeholder: 'Default', hint: 'Until acknowledged. "0s" turns reminders off.' },
        body),
      renderField({ path: 'continue', label: 'Continue with the following routes after a match', type: 'checkbox' }, body),
    ],
    transform: values => {
      const names = recipients.read();
      if (names.length === 0 || (names.includes(NOBODY) && names.length > 1)) {
        throw new FieldError('receivers', 'Select either one or more receivers, or "Nobody".');
      }
      const steps = escalation.read();
      const incomplete = steps?.findIndex(step => toList(step.receivers).length === 0) ?? -1;
      if (incomplete >= 0) {
        throw new FieldError(`escalate.${incomplete}.receivers`, 'Enter a receiver, or remove this step.');
      }
      for (const [key, patterns] of Object.entries(values.match?.labels ?? {})) {
        if (typeof patterns === 'string' && patterns.includes(',') && patterns !== body.match?.labels?.[key]) {
          values.match.labels[key] = patterns.split(',').map(pattern => pattern.trim());
        }
      }
      values.receivers = names.filter(name => name !== NOBODY);
      setPath(values, 'match.severity', severities.read().length ? severities.read() : undefined);
      setPath(values, 'match.zone', hasSchedule(values) ? values.match.zone : undefined);
      setPath(values, 'escalate', steps);
      setPath(values, 'add-catch-all', isFirst ? catchAll.read().length > 0 : undefined);
      setPath(values, 'order', entry ? values.order : getNewOrder(routes.filter(route => route.source === 'store'), values));
      return values;
    },
  });
}
