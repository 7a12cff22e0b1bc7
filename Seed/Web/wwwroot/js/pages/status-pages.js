import { get } from '../lib/api.js';
import { isEnabled, listEntries, toggleEnabled } from '../lib/config.js';
import { find, h, setText } from '../lib/dom.js';
import { confirmDelete, renderSource } from '../lib/editor.js';
import { pluralize } from '../lib/format.js';
import { createList } from '../lib/list.js';
import { subscribe } from '../lib/live.js';
import { showErrorToast } from '../lib/notices.js';
import { poll } from '../lib/poll.js';
import { initShell } from '../lib/shell.js';
import { formatDateTime, now } from '../lib/time.js';
import { currentUser } from '../lib/user.js';
import * as dialogs from '../status/incidents.js';
import { INCIDENTS, PAGES, STATES, getComponentNames, getPagePath, getPlacement, sortIncidents } from '../status/model.js';

/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */
/** @typedef {{ name: string, state: string, summary: string, warnings: string[] }} PageSummary */

const POLL_INTERVAL_MS = 15_000;

/** The seed renders a changed page within 2 s. */
const RENDER_DELAY_MS = 2500;

/** @type {ConfigEntry[]} */
let pages = [];
let reload = async () => {};

/** @param {() => Promise<unknown>} action Resolves to a truthy value if it changed something. */
async function run(action) {
  if (await action().catch(showErrorToast)) {
    setTimeout(reload, RENDER_DELAY_MS);
  }
  await reload();
}

/**
 * @param {string} label
 * @param {string} subject
 * @param {() => Promise<unknown>} action
 */
function renderButton(label, subject, action) {
  return h('button', { class: 'btn sm ghost', 'aria-label': `${label} ${subject}`, onclick: () => run(action) }, label);
}

/** @param {ConfigEntry} [entry] */
async function editPage(entry) {
  return (await import('../status/editor.js')).openPageEditor(entry, pages);
}

/** @param {{ entry: ConfigEntry, summary: PageSummary | undefined }} row */
function renderPage({ entry, summary }) {
  const { name, body } = entry;
  const title = String(body.title ?? 'Status');
  const isLive = isEnabled(entry);
  const remove = () => confirmDelete(PAGES, 'status page', entry,
    'The page URL, badges and feed will stop working. Its incidents will be kept, but will not move to another page.');
  return h('tr', {},
    h('td', { class: 'wrap' },
      isLive ? h('a', { href: getPagePath(name), target: '_blank' }, h('b', {}, title)) : h('b', {}, title),
      h('span', { class: 'sub' }, `/${getPagePath(name)} · ${pluralize(getComponentNames(entry).length, 'component')}`)),
    h('td', { class: 'wrap' },
      isLive && summary ? h('span', { class: `status ${STATES[summary.state].tone}` }, summary.summary)
        : h('span', { class: 'status off' }, isLive ? 'Publishing…' : 'Paused'),
      isLive && summary?.warnings.map(warning => h('div', { class: 'small tone warn' }, warning))),
    h('td', { class: 'p2 fit' }, renderSource(entry)),
    h('td', { class: 'num' },
      isLive && renderButton('Share', name, async () => (await import('../status/share.js')).openShareDialog(entry)),
      entry.source === 'file' ? renderButton('View', name, () => editPage(entry)) : h('span', { 'data-needs': 'administer' },
        renderButton('Edit', name, () => editPage(entry)),
        renderButton(isLive ? 'Pause' : 'Publish', name, () => toggleEnabled(PAGES, entry)),
        renderButton('Delete', name, remove))));
}

/** @param {import('../lib/config.js').ConfigBody} incident */
function describePages(incident) {
  const names = getPlacement(incident, pages).pages;
  return names.length > 0 ? `Shown on ${names.join(', ')}` : 'Not shown on any page';
}

/** @param {{ entry: ConfigEntry, phase: import('../status/model.js').Phase, canPost: boolean }} row */
function renderIncident({ entry, phase, canPost }) {
  const { title, services = [], from, until, ended, alert, updates = [] } = entry.body;
  const [label, tone] = {
    open: until ? ['In progress', 'maint'] : ['Ongoing', 'crit'],
    scheduled: ['Scheduled', 'maint'],
    resolved: [Date.parse(ended) < Date.parse(from) ? 'Canceled' : until ? 'Completed' : 'Resolved', 'ok'],
  }[phase];
  const verb = phase === 'scheduled' ? 'Cancel' : until ? 'End' : 'Resolve';
  const end = ended ?? until;
  return h('tr', {},
    h('td', { class: 'wrap' },
      h('b', {}, title), ' ', h('span', { class: 'small quiet' }, [`#${entry.name}`, ...services].join(' · ')),
      h('span', { class: 'sub' }, describePages(entry.body)),
      alert && phase === 'open' && h('span', { class: 'sub' }, `Resolves with alert ${alert}`),
      updates.length > 0 && h('details', { class: 'small', open: phase === 'open' },
        h('summary', {}, pluralize(updates.length, 'update')),
        h('ol', { class: 'events' }, updates.toReversed().map((/** @type {Record<string, string>} */ { time, text, who }) =>
          h('li', {}, h('time', {}, formatDateTime(time)), h('p', { class: 'message' }, text, h('span', { class: 'quiet' }, who))))))),
    h('td', {}, h('span', { class: `status ${tone}` }, label)),
    h('td', { class: 'p2' }, formatDateTime(from), end && h('span', { class: 'sub' }, `until ${formatDateTime(end)}`)),
    h('td', { class: 'num' }, h('span', { 'data-needs': 'operate' },
      canPost && phase !== 'resolved' && [
        renderButton('Update', title, () => dialogs.openUpdateDialog(entry)),
        renderButton(verb, title, () => dialogs.openResolveDialog(entry, verb)),
      ],
      renderButton('Edit', title, () => dialogs.openCorrectionDialog(entry, pages)),
      renderButton('Delete', title, () => dialogs.openDeleteDialog(entry)))));
}

/**
 * @param {string} card
 * @param {string | null} text The text to show instead of the table, or null to show the table.
 */
function setEmptyText(card, text) {
  find(`${card} table`).hidden = text !== null;
  find(`${card} .empty`).hidden = text === null;
  setText(find(`${card} .empty`), text ?? '');
}

initShell('status-pages');
subscribe(() => 'time', () => {});
find('#add-page').addEventListener('click', () => run(() => editPage()));
find('#post').addEventListener('click', () => run(() => dialogs.openIncidentDialog(pages)));
find('#announce').addEventListener('click', () => run(() => dialogs.openAnnouncementDialog(pages)));

const updatePages = createList(find('#pages tbody'), row => row.entry.name, renderPage);
const updateIncidents = createList(find('#incidents tbody'), row => row.entry.name, renderIncident);
const user = await currentUser;

/** @param {AbortSignal} signal */
async function load(signal) {
  /** @type {[ConfigEntry[], PageSummary[], ConfigEntry[]]} */
  const [entries, summaries, incidents] = await Promise.all([listEntries(PAGES), get('status-pages'), listEntries(INCIDENTS)]);
  signal.throwIfAborted();
  pages = entries;
  const canPost = pages.some(isEnabled);
  const hint = user.permissions.includes('administer') ? 'Add one' : 'An admin can add one';
  updatePages(pages.map(entry => ({ entry, summary: summaries.find(({ name }) => name === entry.name) })));
  setEmptyText('#pages', pages.length ? null : `No status pages. ${hint} to show customers the state of your services.`);
  updateIncidents(sortIncidents(incidents, now()).map(row => ({ ...row, canPost })));
  setEmptyText('#incidents', incidents.length ? null : 'No incidents. Post one to tell visitors about an outage or maintenance.');
  find('#incidents').hidden = !canPost && incidents.length === 0;
  find('#incidents header .row').hidden = !canPost;
}

if (user.scoped) {
  find('#add-page').hidden = true;
  setEmptyText('#pages', 'Your access is limited to some nodes and checks, so you cannot manage status pages.');
} else {
  reload = poll(POLL_INTERVAL_MS, load);
}
