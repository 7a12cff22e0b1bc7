import { get, post } from '../lib/api.js';
import { SECRET_PLACEHOLDER, toFieldSpec } from '../lib/catalog.js';
import { find, h, setText } from '../lib/dom.js';
import { openEditor } from '../lib/editor.js';
import { FieldError, NAME_FIELD, renderField, setPath } from '../lib/fields.js';
import { runFormAction, showTestResult } from '../lib/form.js';
import { showToast } from '../lib/notices.js';
import { createRows } from '../lib/rows.js';
import { currentUser } from '../lib/user.js';
import { needsImplicitTls, resolveServer } from './email.js';

/** @typedef {import('../lib/config.js').ConfigBody} ConfigBody */
/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */
/** @typedef {import('../lib/catalog.js').EntryType & { supports_reports: boolean }} ReceiverType */

const DEFAULT_TYPE = 'email';
const COMMON_KEYS = ['type', 'enabled', 'timeout', 'restricted', 'quiet', 'zone', 'report'];

/**
 * Sends a test notification and returns the confirmation.
 * @param {string} name
 * @param {ConfigBody} [body] Unsaved settings. Omit them to test the saved receiver.
 * @returns {Promise<string>}
 */
export async function testReceiver(name, body) {
  return (await post(`receivers/${encodeURIComponent(name)}/test`, body)).done;
}

/**
 * @param {ReceiverType} type
 * @param {ConfigBody} values
 * @param {boolean} advanced
 */
function renderTypeFields(type, values, advanced) {
  return h('div', { class: 'fields pairs' }, type.fields
    .filter(field => field.advanced === advanced)
    .map(field => renderField(toFieldSpec(field, values[field.key]), values)));
}

/**
 * Infers the fields of a receiver type from the keys of an entry. Used for types that can only be configured in a file.
 * @param {ConfigBody} body
 * @returns {ReceiverType}
 */
function inferType(body) {
  const defaults = { hint: null, required: false, secret: false, advanced: false, default: null, choices: [] };
  return {
    name: body.type,
    description: body.type,
    supports_reports: false,
    fields: Object.keys(body).filter(key => !COMMON_KEYS.includes(key)).map(key => ({ ...defaults, key, label: key, type: 'text' })),
  };
}

/** @param {ConfigBody} body */
function createQuietHours(body) {
  const items = [body.quiet ?? []].flat().map(({ except, ...period }) => except === 'critical' ? period : { ...period, except });
  return createRows({
    path: 'quiet',
    noun: 'quiet period',
    items,
    newItem: { from: '22:00', to: '07:00' },
    fields: [
      { path: 'days', label: 'Days', type: 'list', placeholder: 'Every day', options: ['monday to friday', 'saturday, sunday'] },
      { path: 'from', label: 'From', placeholder: 'HH:MM' },
      { path: 'to', label: 'To', placeholder: 'HH:MM' },
      ...items.some(period => period.for) ? [{ path: 'for', label: 'Duration' }] : [],
      ...items.some(period => period.zone) ? [{ path: 'zone', label: 'Time zone' }] : [],
      { path: 'except', label: 'Still send', type: 'select', options: [['', 'Critical'], ['warning', 'Warning and above']] },
    ],
  });
}

/**
 * Renders the time zone field. Adding the first quiet period fills in the browser's time zone, unless the receiver already has a saved
 * schedule that would be shifted.
 * @param {ConfigBody} body
 * @param {{ element: HTMLElement }} quietHours
 */
function renderZoneField(body, quietHours) {
  const field = renderField({
    path: 'zone',
    label: 'Time zone',
    placeholder: 'UTC',
    hint: 'For times in notifications, quiet hours and reports.',
    options: Intl.supportedValuesOf('timeZone'),
  }, body);
  const input = /** @type {HTMLInputElement} */ (find('input', field));
  if (!body.quiet && !body.report) {
    quietHours.element.addEventListener('input', () => input.value ||= Intl.DateTimeFormat().resolvedOptions().timeZone, { once: true });
  }
  return field;
}

/** @param {ConfigBody} body */
function renderReportFields(body) {
  const values = { report: body.report && { every: 'month', ...body.report } };
  return h('div', { class: 'stack tight' },
    renderField({
      path: 'report.every', label: 'Scheduled report', type: 'select', options: [['', 'None'], ['week', 'Weekly'], ['month', 'Monthly']],
    }, values),
    renderField({ path: 'report.decimal-comma', label: 'Use a decimal comma in CSV attachments', type: 'checkbox' }, values));
}

/**
 * @param {HTMLFormElement} form
 * @param {() => Promise<string>} sendTest
 */
function renderTestButton(form, sendTest) {
  const button = h('button', { type: 'button', class: 'btn', 'data-needs': 'configure' }, 'Send test');
  // A test result no longer applies once the settings change.
  form.addEventListener('input', () => form.querySelector('.form-notice.ok')?.remove());
  button.addEventListener('click', () => runFormAction(form, async () => {
    setText(button, 'Sending…');
    try {
      showTestResult(form, 'ok', await sendTest());
    } finally {
      setText(button, 'Send test');
    }
  }));
  return button;
}

/**
 * Opens the dialog that adds or edits a receiver. Dispatches `receiverschange` on the window after saving.
 * @param {ConfigEntry} [entry]
 * @returns {Promise<boolean>} True if the receiver was saved.
 */
export async function openReceiverEditor(entry) {
  /** @type {[ReceiverType[], import('../lib/user.js').CurrentUser]} */
  const [types, user] = await Promise.all([get('receiver-types'), currentUser]);
  const body = entry?.body ?? { type: DEFAULT_TYPE };
  if (!types.some(type => type.name === body.type)) {
    types.push(inferType(body));
  }
  types.sort((first, second) => first.description.localeCompare(second.description));

  // Render the fields of every type so that input is preserved when the user switches types.
  const sections = types.map(type => {
    const values = type.name === body.type ? body : {};
    return { type, basic: renderTypeFields(type, values, false), advanced: renderTypeFields(type, values, true) };
  });
  const typeField = renderField(
    { path: 'type', label: 'Type', type: 'select', options: types.map(type => [type.name, type.description]) }, body);
  const typeSelect = /** @type {HTMLSelectElement} */ (find('select', typeField));
  const reportFields = renderReportFields(body);
  const quietHours = createQuietHours(body);
  const zoneField = renderZoneField(body, quietHours);
  const showSelectedType = () => {
    sections.forEach(({ type, basic, advanced }) => basic.hidden = advanced.hidden = type.name !== typeSelect.value);
    reportFields.hidden = !types.find(type => type.name === typeSelect.value)?.supports_reports;
  };
  typeSelect.addEventListener('change', showSelectedType);
  showSelectedType();

  // The name follows the type until the user changes it.
  let suggestedName = body.type;
  typeSelect.addEventListener('change', () => {
    const name = typeSelect.form?.elements.namedItem(NAME_FIELD);
    if (name instanceof HTMLInputElement && name.value === suggestedName) {
      name.value = suggestedName = typeSelect.value;
    }
  });

  const content = h('div', { class: 'stack', onfocusin: selectSecretPlaceholder },
    typeField,
    sections.map(section => section.basic),
    h('details', { open: Boolean(body.quiet ?? body.report) }, h('summary', {}, 'Quiet hours and reports'), h('div', { class: 'stack' },
      h('p', { class: 'hint' }, 'Less severe alerts are deferred until quiet hours end.'),
      quietHours.element,
      zoneField,
      reportFields)),
    h('details', {}, h('summary', {}, 'More options'), h('div', { class: 'stack' },
      sections.map(section => section.advanced),
      renderField({ path: 'timeout', label: 'Timeout', placeholder: 'Default', hint: 'From 1s to 10m.' }, body),
      body.restricted !== undefined && renderField({
        path: 'restricted',
        label: 'Restricted',
        type: 'checkbox',
        readonly: !user.permissions.includes('administer'),
        hint: 'Limits this receiver to the targets that are allowed for checks. Only an admin can change this setting.',
      }, body))));

  const saved = await openEditor({
    kind: 'receivers',
    noun: 'receiver',
    entry,
    defaultName: suggestedName,
    wide: true,
    content: [content],
    transform: values => {
      if (values.type === 'email') {
        if (values.tls === 'none' && values.user) {
          throw new FieldError('tls', 'Select STARTTLS or TLS, so that the password is not sent unencrypted.');
        }
        values.server = resolveServer(values, body);
      }
      setPath(values, 'quiet', quietHours.read());
      setPath(values, 'report', values.report?.every ? values.report : undefined);
      return values;
    },
    actions: (form, read) => [renderTestButton(form, () => {
      if (entry?.source === 'file') {
        return testReceiver(entry.name);
      }
      const draft = read();
      return testReceiver(draft.name, draft.body);
    })],
  });
  if (saved) {
    if (needsImplicitTls(saved.body)) {
      showToast(`Receiver ${saved.name} uses port 465, which usually requires the "TLS (port 465)" option.`, { tone: 'warn' });
    }
    dispatchEvent(new Event('receiverschange'));
  }
  return saved !== null;
}

/**
 * Selects the placeholder of a saved secret so that typing replaces it.
 * @param {Event} event
 */
export function selectSecretPlaceholder({ target }) {
  if (target instanceof HTMLInputElement && target.value === SECRET_PLACEHOLDER) {
    target.select();
  }
}
