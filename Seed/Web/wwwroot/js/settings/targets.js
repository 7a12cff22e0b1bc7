import { get } from '../lib/api.js';
import { toFieldSpec } from '../lib/catalog.js';
import { getNodeTerms, listEntries } from '../lib/config.js';
import { find, h } from '../lib/dom.js';
import { confirmDelete, openEditor } from '../lib/editor.js';
import { renderField } from '../lib/fields.js';
import { selectSecretPlaceholder } from '../receivers/editor.js';
import { createTable, handle, renderButton, renderEnabledSwitch, renderMenu } from './table.js';

/** @typedef {{ state: string, matched: number, scraping: number, messages: string[] }} ScrapeStatus */
/** @typedef {import('../lib/config.js').ConfigEntry & { scrape: ScrapeStatus }} Target */

const KIND = 'applications';
const NOUN = 'scrape target';

/** @type {Record<string, [tone: string, label: string]>} */
const STATES = {
  ok: ['ok', 'OK'],
  partial: ['warn', 'Partial'],
  pending: ['info', 'Pending'],
  'not scraped': ['crit', 'Not scraped'],
  paused: ['off', 'Paused'],
};

/** @param {Target} [entry] */
async function openTargetEditor(entry) {
  /** @type {import('../lib/catalog.js').EntryType[]} */
  const [{ fields }] = await get('application-types');
  const body = entry?.body ?? {};
  const renderFields = (/** @type {boolean} */ advanced) => h('div', { class: 'stack', onfocusin: selectSecretPlaceholder },
    fields.filter(field => field.advanced === advanced).map(field => renderField(toFieldSpec(field, body[field.key]), body)));
  const open = fields.some(field => field.advanced && field.key in body);
  return openEditor({
    kind: KIND,
    noun: NOUN,
    entry,
    nameHint: 'The application label of its metrics.',
    content: [renderFields(false), h('details', { open }, h('summary', {}, 'More options'), renderFields(true))],
  });
}

/** @param {ScrapeStatus} status */
function renderStatus({ state, matched, scraping, messages }) {
  const [tone, label] = STATES[state] ?? ['off', 'Unknown'];
  return [
    h('div', {}, h('span', { class: `status ${tone}` }, label),
      matched > 0 && ` · ${scraping} of ${matched} ${matched === 1 ? 'node' : 'nodes'}`),
    ...messages.map(message => h('div', { class: 'quiet' }, message)),
  ];
}

/**
 * @param {Target} target
 * @param {boolean} canConfigure
 */
function renderRow(target, canConfigure) {
  const { name, body, scrape } = target;
  const remove = () => confirmDelete(KIND, NOUN, target, 'Agents stop scraping it. Its history is kept.');
  return h('tr', {},
    h('td', { class: 'fit' }, renderEnabledSwitch(KIND, target, canConfigure)),
    h('td', { class: 'wrap' }, h('a', { href: `containers?kind=applications&filter=${encodeURIComponent(name)}` }, h('b', {}, name)),
      h('div', { class: 'only-narrow' }, renderStatus(scrape))),
    h('td', { class: 'wrap quiet p3' }, body.prometheus),
    h('td', { class: 'wrap p2' }, getNodeTerms(body).join(', ')),
    h('td', { class: 'wrap p2' }, renderStatus(scrape)),
    h('td', { class: 'fit' }, canConfigure && h('div', { class: 'actions' },
      renderButton('Edit', name, () => openTargetEditor(target)), renderMenu(name, [['Delete', remove]]))));
}

/**
 * @param {import('../lib/user.js').CurrentUser} user
 * @returns {() => Promise<void>} A function that loads the tab.
 */
export function initTab(user) {
  const card = find('#targets-tab');
  const updateTable = createTable(card, (/** @type {Target} */ target) => renderRow(target, user.permissions.includes('configure')));
  find('header button', card).addEventListener('click', handle(() => openTargetEditor()));
  return async () => updateTable(/** @type {Target[]} */ (await listEntries(KIND)));
}
