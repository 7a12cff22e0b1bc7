// Lists the members of the Akka cluster.
import { get } from '../lib/api.js';
import { find, h, setText } from '../lib/dom.js';
import { NO_DATA } from '../lib/format.js';
import { formatTime } from '../lib/time.js';
import { capitalize } from './access.js';
import { createTable } from './table.js';

/** @typedef {{ name: string, address: string, node: string | null, role: string, status: string, last_heartbeat: string | null }} Member */

const MAX_ROWS = 100;

/** @param {Member} member */
function renderMember({ address, node, role, status, last_heartbeat: lastHeartbeat }) {
  const placeholder = role === 'agent' ? 'Disconnected' : NO_DATA;
  return h('tr', {},
    h('td', { class: 'wrap' }, h('b', {}, node ?? NO_DATA),
      h('span', { class: 'sub only-narrow' }, `${capitalize(role)} · ${address}`)),
    h('td', { class: 'wrap quiet p2' }, address),
    h('td', { class: 'p2' }, capitalize(role)),
    h('td', {}, h('span', { class: `status ${status === 'up' ? 'ok' : 'crit'}` }, capitalize(status))),
    h('td', {}, lastHeartbeat ? formatTime(Date.parse(lastHeartbeat)) : placeholder));
}

/** @returns {() => Promise<void>} A function that loads the list. */
export function initMembers() {
  const update = createTable(find('#members'), renderMember);
  const footer = find('#members footer');
  return async () => {
    /** @type {Omit<Member, 'name'>[]} */
    const members = await get('members');
    update(members.slice(0, MAX_ROWS).map(member => ({ ...member, name: member.address })));
    footer.hidden = members.length <= MAX_ROWS;
    setText(footer, `Showing ${MAX_ROWS} of ${members.length} members. Members that are not up are listed first.`);
  };
}
