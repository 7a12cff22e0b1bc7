import { find, h } from '../lib/dom.js';
import { NAME_FIELD, openEditor } from '../lib/editor.js';
import { renderField } from '../lib/fields.js';
import { renderSelectorField } from '../lib/selector-field.js';
import { KINDS, suggestName } from './model.js';

/** @typedef {import('../lib/fields.js').FieldSpec} FieldSpec */
/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */

/** @type {FieldSpec[]} */
const CERTIFICATE_FIELDS = [
  { path: 'min-days-valid', label: 'Certificate expiry warning (days)', type: 'number', placeholder: '14' },
  { path: 'tls-skip-verify', label: 'Accept an untrusted certificate', type: 'checkbox' },
];

/** @type {Record<string, { fields: FieldSpec[], advanced?: FieldSpec[] }>} The first field of each type is its target. */
const FORMS = {
  http: {
    fields: [{ path: 'http', label: 'URL', placeholder: 'https://shop.example/', required: true }],
    advanced: [
      { path: 'status', label: 'Expected status codes', type: 'list', placeholder: '200 to 399', hint: 'For example, "200, 301"' },
      { path: 'text', label: 'Response must contain' },
      { path: 'json.path', label: 'JSON path', placeholder: 'status.db' },
      { path: 'json.value', label: 'Expected JSON value' },
      { path: 'method', label: 'Method', placeholder: 'GET', options: ['GET', 'HEAD', 'POST'] },
      { path: 'headers', label: 'Request headers', type: 'map', hint: 'One "Name: value" per line. Saved values are shown as <secret>.' },
      { path: 'response-headers', label: 'Expected response headers', type: 'map', hint: 'One "Name: value" per line' },
      { path: 'min-size', label: 'Minimum size', placeholder: '1 KiB' },
      { path: 'max-size', label: 'Maximum size', placeholder: '1 MiB' },
      ...CERTIFICATE_FIELDS,
    ],
  },
  tcp: { fields: [{ path: 'tcp', label: 'Host and port', placeholder: 'db.example:5432', required: true }] },
  tls: {
    fields: [{ path: 'tls', label: 'Host and port', placeholder: 'mail.example:465', required: true }],
    advanced: [{ path: 'name', label: 'Expected certificate name', placeholder: 'Same as host' }, ...CERTIFICATE_FIELDS],
  },
  dns: {
    fields: [
      { path: 'dns', label: 'Host name', placeholder: 'shop.example', required: true },
      { path: 'type', label: 'Record type', placeholder: 'A and AAAA', options: ['A', 'AAAA', 'CNAME', 'MX', 'NS', 'TXT', 'PTR'] },
    ],
    advanced: [
      { path: 'values', label: 'Expected records', type: 'list' },
      { path: 'match', label: 'Match', type: 'select', options: [['', 'Default'], ['all', 'All records'], ['any', 'Any record']] },
      { path: 'server', label: 'DNS server', placeholder: 'The agent\'s resolver' },
    ],
  },
  ping: { fields: [{ path: 'ping', label: 'Host', placeholder: '192.0.2.1', required: true }] },
  process: { fields: [{ path: 'process', label: 'Process', placeholder: 'nginx', required: true }] },
  command: { fields: [{ path: 'command', label: 'Command name', hint: 'As defined in the agent\'s configuration', required: true }] },
  version: {
    fields: [
      { path: 'version', label: 'URL of the latest version', required: true },
      { path: 'current-version', label: 'Version in use', placeholder: '1.2.3', required: true },
    ],
    advanced: [{ path: 'text', label: 'Text before the version' }, { path: 'json.path', label: 'JSON path', placeholder: 'tag_name' }],
  },
  snmp: {
    fields: [
      { path: 'snmp', label: 'Device address', placeholder: '192.0.2.1 or switch.example:161', required: true },
      { path: 'snmp-version', label: 'SNMP version', type: 'select', options: [['2c', 'v2c'], ['3', 'v3'], ['1', 'v1']] },
      { path: 'community', label: 'Community', type: 'secret', required: true },
      { path: 'user', label: 'User', required: true },
      {
        path: 'auth-protocol', label: 'Authentication protocol', type: 'select',
        options: [['', 'Default (SHA-1)'], ['md5', 'MD5'], ['sha1', 'SHA-1'], ['sha256', 'SHA-256'], ['sha384', 'SHA-384'],
          ['sha512', 'SHA-512']],
      },
      { path: 'auth-password', label: 'Authentication password', type: 'secret' },
      { path: 'privacy-password', label: 'Privacy password', type: 'secret', hint: 'Enables AES-128 encryption' },
    ],
    advanced: [{
      path: 'exclude-mibs', label: 'Excluded MIBs', type: 'list', placeholder: 'None',
      options: ['IF-MIB', 'HOST-RESOURCES-MIB', 'UPS-MIB', 'Printer-MIB'],
    },
    { path: 'profile', label: 'Vendor profile', placeholder: 'auto', hint: 'auto, none or the name of a profile' },
    { path: 'oids', label: 'Custom OIDs', type: 'map', hint: 'One name=OID per line. Each OID becomes a metric with that name.' }],
  },
};

/** @type {Record<string, string>} The defaults that differ for SNMP checks. */
const SNMP_PLACEHOLDERS = { every: '30s', timeout: '10s', quorum: 'All locations' };

/** @type {FieldSpec} */
const INTERVAL_FIELD = { path: 'every', label: 'Interval', placeholder: '10s' };

/** @type {FieldSpec} */
const FROM_FIELD = {
  path: 'from', label: 'Run from', type: 'list', placeholder: 'Any node', hint: 'Node names, or labels such as "site=fra"',
};

/** @type {FieldSpec[]} */
const COMMON_ADVANCED_FIELDS = [
  { path: 'timeout', label: 'Timeout', placeholder: '5s' },
  { path: 'slower-than', label: 'Fail if slower than', placeholder: 'No limit' },
  { path: 'locations', label: 'Number of locations', placeholder: '3' },
  { path: 'quorum', label: 'Quorum (failing locations)', type: 'number', placeholder: '2' },
  { path: 'runs-on', label: 'Node that hosts the service' },
  { path: 'labels', label: 'Labels', type: 'map', hint: 'One name=value per line' },
];

/**
 * @param {FieldSpec[]} specs
 * @param {Record<string, any>} values
 */
const renderFields = (specs, values) =>
  specs.map(spec => spec.path === 'runs-on' ? renderSelectorField('node', spec, values) : renderField(spec, values));

/**
 * Returns the form label for a config key. Falls back to the key if the form has no such field.
 * @param {string} kind
 * @param {string} key
 */
export function getFieldLabel(kind, key) {
  const { fields = [], advanced = [] } = FORMS[kind] ?? {};
  return [...fields, ...advanced, INTERVAL_FIELD, FROM_FIELD, ...COMMON_ADVANCED_FIELDS].find(spec => spec.path === key)?.label ?? key;
}

/**
 * `from` is a list of names or an object of labels. The form edits both as a list, such as `web-*` or `site=fra`.
 * @param {unknown} from
 */
function isLabelSelector(from) {
  return typeof from === 'object' && from !== null && !Array.isArray(from);
}

/**
 * Shows only the credential fields of the selected SNMP version.
 * @param {HTMLElement} section
 */
function bindSnmpVersion(section) {
  const version = /** @type {HTMLSelectElement} */ (find('[name="snmp-version"]', section));
  const update = () => FORMS.snmp.fields.slice(2).forEach(({ path }) => {
    const field = /** @type {HTMLElement} */ (find(`[name="${path}"]`, section).parentElement);
    field.hidden = (path === 'community') === /^v?3$/i.test(version.value);
  });
  version.addEventListener('change', update);
  update();
}

/**
 * Opens the dialog that adds or edits a check.
 * @param {ConfigEntry} [entry]
 * @returns {Promise<ConfigEntry | null>} The saved entry.
 */
export function openCheckEditor(entry) {
  /** @type {Record<string, any>} */
  const values = { ...entry?.body.user !== undefined && { 'snmp-version': '3' }, ...entry?.body };
  const initialKind = Object.keys(FORMS).find(kind => values[kind] !== undefined) ?? 'http';
  const kindSelect = h('select', { name: 'check-type' }, Object.entries(KINDS).map(([kind, label]) =>
    h('option', { value: kind, selected: kind === initialKind }, label)));
  // The map field cannot represent OID entries that are blocks. Without the field, they are preserved.
  const hasOidBlocks = Object.values(values.oids ?? {}).some(value => typeof value === 'object');
  const sections = Object.entries(FORMS).map(([kind, { fields, advanced = [] }]) => ({
    kind,
    main: h('div', { class: 'stack' }, renderFields(fields, values)),
    advanced: h('div', { class: 'contents' }, renderFields(advanced.filter(({ path }) => path !== 'oids' || !hasOidBlocks), values)),
  }));
  sections.filter(({ kind }) => kind === 'snmp').forEach(({ main }) => bindSnmpVersion(main));
  const intervalField = renderField(INTERVAL_FIELD, values);
  const advancedFields = h('div', { class: 'contents' }, renderFields(COMMON_ADVANCED_FIELDS, values));
  const showKind = () => {
    sections.forEach(({ kind, main, advanced }) => main.hidden = advanced.hidden = kind !== kindSelect.value);
    for (const spec of [INTERVAL_FIELD, ...COMMON_ADVANCED_FIELDS].filter(({ path }) => path in SNMP_PLACEHOLDERS)) {
      find(`[name="${spec.path}"]`, spec === INTERVAL_FIELD ? intervalField : advancedFields)
        .setAttribute('placeholder', kindSelect.value === 'snmp' ? SNMP_PLACEHOLDERS[spec.path] : spec.placeholder ?? '');
    }
  };
  kindSelect.addEventListener('change', showKind);
  showKind();

  let suggestedName = '';
  for (const target of entry ? [] : sections.map(({ main }) => /** @type {HTMLInputElement} */ (find('input', main)))) {
    target.addEventListener('input', () => {
      const name = /** @type {HTMLInputElement} */ (target.form?.elements.namedItem(NAME_FIELD));
      if (name.value === suggestedName) {
        name.value = suggestedName = suggestName(target.value);
      }
    });
  }

  const from = isLabelSelector(values.from)
    ? Object.entries(values.from).flatMap(([key, value]) => [value].flat().map(item => `${key}=${item}`))
    : values.from;
  return openEditor({
    kind: 'checks',
    noun: 'check',
    entry,
    nameHint: 'Letters, digits, dots, hyphens and underscores',
    wide: true,
    content: [
      h('label', { class: 'field' }, 'Type', kindSelect),
      ...sections.map(section => section.main),
      h('div', { class: 'fields' },
        intervalField,
        renderSelectorField('node', FROM_FIELD, { from }, ['all'])),
      h('details', {}, h('summary', {}, 'Advanced options'),
        h('div', { class: 'halves' }, sections.map(section => section.advanced), advancedFields)),
    ],
    transform(body) {
      if (Array.isArray(body.from) && body.from.length > 0 && body.from.every(term => String(term).includes('='))) {
        /** @type {Record<string, string[]>} */
        const labels = {};
        for (const [key, ...value] of body.from.map(term => term.split('='))) {
          (labels[key.trim()] ??= []).push(value.join('=').trim());
        }
        body.from = labels;
      } else if (String(body.from) === 'all') {
        body.from = 'all';
      }
      return body;
    },
  });
}
