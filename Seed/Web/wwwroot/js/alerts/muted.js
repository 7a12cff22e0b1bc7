// The list of everything that withholds notifications.
import { get, post, withQuery } from '../lib/api.js';
import { deleteEntry, isEnabled, listEntries, toggleEnabled } from '../lib/config.js';
import { find, h, setText } from '../lib/dom.js';
import { createList } from '../lib/list.js';
import { showErrorToast, showToast } from '../lib/notices.js';
import { poll } from '../lib/poll.js';
import { SECOND, formatDateTime, localizeTimestamps } from '../lib/time.js';

/**
 * An item of /api/v1/muted.
 * @typedef {{ kind: string, target_type: string, target: string, subject: string, reason: string | null, until: string | null,
 *   end_condition: string | null }} Mute
 */

const POLL_INTERVAL_MS = 10 * SECOND;

/** @type {Record<string, string>} */
const KIND_LABELS = { silenced: 'muted' };

/** @param {Mute} mute */
async function resume({ target_type: type, target }) {
  const entry = (await listEntries(`${type}s`)).find(({ name }) => name === target);
  if (entry && !isEnabled(entry)) {
    // A default rule without other changes is restored.
    await (entry.default && Object.keys(entry.body).length === 1 ? deleteEntry : toggleEnabled)(`${type}s`, entry);
  }
}

/**
 * Shows the seed's response, which names anything that still suppresses the alerts.
 * @param {Mute} mute
 */
async function endMute({ target }) {
  const { done } = await post(`silences/${encodeURIComponent(target)}/end`);
  showToast(localizeTimestamps(done));
}

/** @type {Record<string, (mute: Mute) => Promise<unknown>>} */
const UNMUTE = {
  silenced: endMute,
  acknowledged: ({ target }) => post(`alerts/${encodeURIComponent(target)}/unacknowledge`),
  maintenance: ({ target_type: type, target }) => post(`${type}s/${encodeURIComponent(target)}/maintenance`, { for: '0s' }),
  paused: resume,
};

/** @param {Mute} mute */
function getUrl({ target_type: type, target: name }) {
  return {
    silence: 'alerts?state=silenced',
    alert: withQuery('alerts', { id: name }),
    node: withQuery('node', { name }),
    check: withQuery('checks', { name }),
    rule: withQuery('rule', { name }),
    application: 'settings#targets',
  }[type] ?? `settings#${type}s`;
}

/**
 * @param {HTMLElement} card Contains the table, its empty state and a footer.
 * @param {(id: string) => void} editMute
 * @returns {() => Promise<void>} Reloads the list.
 */
export function initMuted(card, editMute) {
  /** @param {Mute} mute */
  function renderRow(mute) {
    const { kind, target, subject } = mute;
    const unmute = () => UNMUTE[kind](mute).then(reload, showErrorToast);
    const label = kind === 'acknowledged' ? 'Unacknowledge' : 'Unmute';
    const end = mute.until ? formatDateTime(mute.until) : mute.end_condition;
    return h('tr', {},
      h('td', { class: 'wrap' }, h('a', { class: 'name', href: getUrl(mute) }, subject),
        h('span', { class: 'sub' }, KIND_LABELS[kind] ?? kind),
        h('span', { class: 'sub only-narrow' }, [mute.reason, end && `ends ${end}`].filter(Boolean).join(' · '))),
      h('td', { class: 'wrap p2' }, mute.reason),
      h('td', { class: 'wrap p2' }, end),
      h('td', { class: 'num wrap' }, h('span', { 'data-needs': kind === 'paused' ? 'configure' : 'operate' },
        kind === 'silenced'
          && h('button', { class: 'btn sm ghost', 'aria-label': `Edit mute ${target}`, onclick: () => editMute(target) }, 'Edit'),
        kind in UNMUTE && h('button', { class: 'btn sm', 'aria-label': `${label} ${subject}`, onclick: unmute }, label))));
  }

  const updateRows = createList(find('tbody', card), mute => JSON.stringify([mute.kind, mute.target_type, mute.target, mute.until]),
    renderRow);
  const reload = poll(POLL_INTERVAL_MS, async signal => {
    /** @type {{ total: number, mutes: Mute[] }} */
    const { total, mutes } = await get('muted', {}, signal);
    updateRows(mutes);
    find('table', card).hidden = total === 0;
    find('.empty', card).hidden = total > 0;
    setText(find('.empty', card), 'Nothing is muted. Select Mute on an alert to stop its notifications for a while.');
    find('footer', card).hidden = mutes.length === total;
    setText(find('footer', card), `Showing ${mutes.length.toLocaleString('en')} of ${total.toLocaleString('en')}.`);
  });
  return reload;
}
