import { SECRET_PLACEHOLDER } from '../lib/catalog.js';
import { listEntries } from '../lib/config.js';
import { find, h } from '../lib/dom.js';
import { confirmDelete, openEditor, renderSource } from '../lib/editor.js';
import { renderField } from '../lib/fields.js';
import { selectSecretPlaceholder } from '../receivers/editor.js';
import { createTable, handle, renderButton, renderMenu } from './table.js';

/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */

/** @type {Record<string, { label: string, fields: import('../lib/fields.js').FieldSpec[] }>} */
const TYPES = {
  otlp: {
    label: 'OpenTelemetry (OTLP)',
    fields: [
      { path: 'url', label: 'Endpoint URL', required: true, hint: 'For example, https://collector.example.org:4318.' },
      { path: 'headers', label: 'Headers', type: 'map', hint: 'One name=value per line. Values cannot be viewed after saving.' },
      { path: 'samples', label: 'Export interval', placeholder: '10s' },
    ],
  },
  rabbitmq: {
    label: 'RabbitMQ',
    fields: [
      { path: 'server', label: 'Servers', type: 'list', required: true, hint: 'HOST or HOST:PORT, separated by commas.' },
      { path: 'tls', label: 'Use TLS', type: 'checkbox', default: true },
      { path: 'user', label: 'Username', placeholder: 'guest' },
      { path: 'password', label: 'Password', type: 'secret' },
      { path: 'vhost', label: 'Virtual host', placeholder: '/' },
      { path: 'exchange', label: 'Exchange', placeholder: 'clustermonitor' },
      { path: 'samples', label: 'Sample interval', placeholder: '10s', hint: 'Enter "off" to export only state changes and alerts.' },
      { path: 'rpc', label: 'Answer node queries (RPC)', type: 'checkbox' },
    ],
  },
};

/** @param {ConfigEntry} [entry] */
function openOutputEditor(entry) {
  const body = entry?.body ?? { type: 'otlp' };
  const types = Object.entries(TYPES);
  const typeField = renderField(
    { path: 'type', label: 'Type', type: 'select', options: types.map(([name, type]) => [name, type.label]) }, body);
  const select = /** @type {HTMLSelectElement} */ (find('select', typeField));
  const sections = types.map(([name, { fields }]) => h('div', { class: 'stack', onfocusin: selectSecretPlaceholder },
    fields.map(field => renderField(field, name === body.type ? body : {}))));
  const update = () => sections.forEach((section, index) => section.hidden = types[index][0] !== select.value);
  select.addEventListener('change', update);
  update();
  return openEditor({
    kind: 'outputs',
    noun: 'output',
    entry,
    content: [typeField, ...sections],
  });
}

/** @param {ConfigEntry} entry */
function renderRow(entry) {
  const { name, body, source } = entry;
  return h('tr', {},
    h('td', { class: 'wrap' }, h('b', {}, name)),
    h('td', { class: 'wrap' }, TYPES[body.type]?.label ?? body.type),
    h('td', { class: 'wrap quiet p2' }, body.url === SECRET_PLACEHOLDER ? 'URL set' : [body.url ?? body.server].flat().join(', ')),
    h('td', { class: 'p2' }, renderSource(entry)),
    h('td', { class: 'fit' }, h('div', { class: 'actions' },
      renderButton(source === 'file' ? 'View' : 'Edit', name, () => openOutputEditor(entry)),
      source !== 'file' && renderMenu(name, [['Delete', () => confirmDelete('outputs', 'output', entry)]]))));
}

/** @returns {() => Promise<void>} A function that loads the card. */
export function initOutputs() {
  const card = find('#outputs');
  const updateTable = createTable(card, renderRow);
  find('header button', card).addEventListener('click', handle(() => openOutputEditor()));
  return async () => updateTable(await listEntries('outputs'));
}
