import { ApiError, get, getErrorMessage } from '../lib/api.js';
import { isEnabled, listEntries } from '../lib/config.js';
import { find, h } from '../lib/dom.js';
import { confirmDelete, renderSource } from '../lib/editor.js';
import { showToast } from '../lib/notices.js';
import { formatDateTime, now } from '../lib/time.js';
import { openReceiverEditor, testReceiver } from '../receivers/editor.js';
import { createTable, handle, renderButton, renderEnabledSwitch, renderMenu } from './table.js';

/**
 * An item of /api/v1/receivers.
 * @typedef {object} Status
 * @property {string} name
 * @property {string} label The text that precedes the failure time, or the last delivery time if there is no failure.
 * @property {string | null} last_delivery
 * @property {string | null} failing_since
 * @property {string[]} failing_recipients
 * @property {string | null} error
 * @property {string | null} owed_text
 * @property {boolean} only_queues
 */

/** @typedef {{ tone: string, label: string, time?: string | number, detail?: string }} TestResult */
/** @typedef {{ test_result?: string, test_time?: string, test_error?: string }} StoredTest */
/** @typedef {import('../lib/config.js').ConfigEntry & StoredTest & { destination?: string }} Receiver */
/** @typedef {Receiver & { status?: Status, test?: TestResult }} Row */

/** @type {Record<string, TestResult>} */
const TEST_RESULTS = { delivered: { tone: 'ok', label: 'Test delivered' }, failed: { tone: 'crit', label: 'Test failed' } };

/** @param {Status} status */
function renderStatus(status) {
  const { label, error, failing_since: failingSince, failing_recipients: recipients, owed_text: owed } = status;
  const time = failingSince ?? status.last_delivery;
  const tone = failingSince ? 'crit' : time ? 'ok' : 'off';
  return h('div', { class: 'delivery' },
    h('span', { class: `status ${tone}` }, label[0].toUpperCase() + label.slice(1), time && ` ${formatDateTime(time)}`),
    error && ` ${error}`,
    recipients.length > 0 && h('span', { class: 'sub delivery' }, `Failing: ${recipients.join(', ')}`),
    owed && h('span', { class: 'sub delivery' }, `Owed: ${owed}`));
}

/** @param {Row} row */
function getStoredTest({ test_result: result, test_time: time, test_error: detail }) {
  return result ? { ...TEST_RESULTS[result], time, detail } : undefined;
}

/**
 * Returns whether an alert notification has since had the opposite outcome.
 * @param {TestResult} test
 * @param {Status} [status]
 */
function isOutdated({ tone, time }, status) {
  const opposite = tone === 'ok' ? status?.failing_since : status?.last_delivery;
  return Boolean(time && opposite && new Date(opposite) > new Date(time));
}

/** @param {Row} row */
function renderDelivery(row) {
  const { status } = row;
  const test = row.test && !isOutdated(row.test, status) ? row.test : undefined;
  const testLabel = test?.tone === 'ok' && status?.only_queues ? 'Test accepted' : test?.label;
  return [
    isEnabled(row) && status ? renderStatus(status)
      : h('div', {}, h('span', { class: 'status off' }, isEnabled(row) ? 'Unknown' : 'Paused')),
    test && h('div', {}, h('span', { class: `status ${test.tone}` }, testLabel, test.time && ` ${formatDateTime(test.time)}`),
      test.detail && ` ${test.detail}`),
  ];
}

/**
 * @param {import('../lib/user.js').CurrentUser} user
 * @returns {() => Promise<void>} A function that loads the tab.
 */
export function initTab(user) {
  const card = find('#receivers-tab');
  const canConfigure = user.permissions.includes('configure');
  /** @type {Map<string, TestResult>} Keyed by name and revision, so that a change discards the result. */
  const tests = new Map();
  /** @type {import('../receivers/editor.js').ReceiverType[]} */
  let types = [];
  /** @type {Row[]} */
  let rows = [];
  const updateTable = createTable(card, renderRow);
  const getTestKey = (/** @type {Row} */ row) => `${row.name}/${row.revision}`;
  const render = () => updateTable(rows.map(row => ({ ...row, test: tests.get(getTestKey(row)) ?? getStoredTest(row) })));

  /** @param {Row} row */
  async function test(row) {
    if (row.test?.tone === 'info') {
      return;
    }
    tests.set(getTestKey(row), { tone: 'info', label: 'Sending test…' });
    render();
    try {
      showToast(await testReceiver(row.name));
      tests.set(getTestKey(row), { ...TEST_RESULTS.delivered, time: now() });
    } catch (error) {
      const detail = (error instanceof ApiError && error.detail) || getErrorMessage(error);
      tests.set(getTestKey(row), { ...TEST_RESULTS.failed, time: now(), detail });
    }
    render();
  }

  /** @param {Row} row */
  function renderRow(row) {
    const type = types.find(({ name }) => name === row.body.type);
    const typeName = type?.description.replace(/ \(.*| push notifications/, '') ?? row.body.type;
    const edit = () => openReceiverEditor(row);
    const extras = [row.body.quiet && 'Quiet hours', row.body.report && 'Reports'].filter(Boolean);
    return h('tr', {},
      h('td', { class: 'fit' }, renderEnabledSwitch('receivers', row, canConfigure)),
      h('td', { class: 'wrap' }, h('b', {}, row.name), h('span', { class: 'sub only-narrow' }, typeName),
        h('div', { class: 'only-narrow' }, renderDelivery(row))),
      h('td', { class: 'p2' }, typeName, extras.map(extra => [' ', h('span', { class: 'tag' }, extra)]).flat()),
      h('td', { class: 'wrap quiet p3' }, row.destination),
      h('td', { class: 'wrap p2' }, renderDelivery(row)),
      h('td', { class: 'p2' }, renderSource(row)),
      h('td', { class: 'fit' }, canConfigure && h('div', { class: 'actions' },
        renderButton('Test', row.name, () => test(row)),
        renderButton(row.source === 'file' ? 'View' : 'Edit', row.name, edit),
        row.source !== 'file' && renderMenu(row.name, [['Delete', () => confirmDelete('receivers', 'receiver', row)]]))));
  }

  find('header button', card).addEventListener('click', handle(() => openReceiverEditor()));
  return async () => {
    /** @type {[Row[], Status[], typeof types]} */
    const [entries, statuses, allTypes] = await Promise.all(
      [listEntries('receivers'), get('receivers'), types.length ? types : get('receiver-types')]);
    const statusByName = new Map(statuses.map(status => [status.name, status]));
    types = allTypes;
    rows = entries.map(entry => ({ ...entry, status: statusByName.get(entry.name) }));
    render();
  };
}
