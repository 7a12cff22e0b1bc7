import { get } from '../lib/api.js';
import { isEnabled, listEntries, putEntry } from '../lib/config.js';
import { find, h, setText } from '../lib/dom.js';
import { confirmDelete, renderSource } from '../lib/editor.js';
import { toBoolean } from '../lib/fields.js';
import { capitalize } from './access.js';
import { matchesAll, openRouteEditor, toList } from './route-editor.js';
import { planMove } from './route-order.js';
import { createTable, handle, renderButton, renderEnabledSwitch, renderMenu, showWarnings } from './table.js';

/** @typedef {import('../lib/config.js').ConfigBody} ConfigBody */
/** @typedef {import('../lib/config.js').ConfigEntry} ConfigEntry */
/** @typedef {ConfigEntry & { position: number, canMoveUp: boolean, canMoveDown: boolean }} Row */

/** @param {ConfigBody} body */
function renderMatchers(body) {
  const { labels, ...fields } = body.match ?? {};
  return matchesAll(body) ? 'All alerts' : h('div', { class: 'row' }, [...Object.entries(fields), ...Object.entries(labels ?? {})]
    .map(([key, patterns]) => h('span', { class: 'tag' }, `${key}=`, h('b', {}, toList(patterns).join(', ')))));
}

/** @param {ConfigBody} body */
function renderRecipients(body) {
  return [
    toList(body.receivers).join(', ') || 'Nobody',
    ...[body.escalate ?? []].flat()
      .map(step => h('span', { class: 'sub' }, `After ${step.after ?? '15m'}: ${toList(step.receivers).join(', ')}`)),
    toBoolean(body.continue, false) && h('span', { class: 'sub' }, 'Continues with the next route'),
  ];
}

/** @param {{ start_text: string, receivers: string, gap: boolean }} shift */
function renderShift({ start_text: start, receivers, gap }) {
  return h('tr', {},
    h('td', { class: 'wrap' }, capitalize(start)), h('td', { class: 'wrap' }, h('span', { class: gap && 'status warn' }, receivers)));
}

/** @param {ConfigEntry[]} routes */
function describeFallback(routes) {
  const enabled = routes.filter(isEnabled);
  return enabled.length === 0 ? 'While no route is enabled, every receiver gets every alert.'
    : enabled.some(route => matchesAll(route.body)) ? ''
      : 'Alerts that match no route are not sent. Add a route without matchers to catch them.';
}

/**
 * @param {import('../lib/user.js').CurrentUser} user
 * @returns {() => Promise<void>} A function that loads the tab.
 */
export function initTab(user) {
  const card = find('#route-list');
  const canConfigure = user.permissions.includes('configure');
  const updateTable = createTable(card, renderRow);
  /** @type {ConfigEntry[]} */
  let routes = [];

  /**
   * @param {string} name
   * @param {number} offset
   */
  async function move(name, offset) {
    const stored = routes.filter(route => route.source === 'store');
    const index = stored.findIndex(route => route.name === name);
    let result;
    for (const [route, order] of planMove(stored, index, index + offset)) {
      result = await putEntry('routes', route.name, { ...route.body, order }, { revision: route.revision });
    }

    // Only show the warnings from the last update, because earlier ones refer to an intermediate route order.
    if (result) {
      showWarnings('routes', result);
    }
  }

  /** @param {Row} row */
  function renderRow(row) {
    const { name, body } = row;
    return h('tr', {},
      h('td', { class: 'fit' }, renderEnabledSwitch('routes', row, canConfigure)),
      h('td', { class: 'fit quiet p2' }, row.position),
      h('td', { class: 'wrap' }, h('b', {}, name), !isEnabled(row) && [' ', h('span', { class: 'badge' }, 'Paused')],
        h('div', { class: 'only-narrow' }, renderMatchers(body), h('div', {}, '→ ', renderRecipients(body)))),
      h('td', { class: 'wrap p2' }, renderMatchers(body)),
      h('td', { class: 'wrap p2' }, renderRecipients(body)),
      h('td', { class: 'p3' }, body.repeat === undefined ? 'Default' : parseFloat(body.repeat) === 0 ? 'Never' : `Every ${body.repeat}`),
      h('td', { class: 'p2' }, renderSource(row)),
      h('td', { class: 'fit' }, canConfigure && h('div', { class: 'actions' },
        renderButton(row.source === 'file' ? 'View' : 'Edit', name, () => openRouteEditor(routes, row)),
        row.source !== 'file' && renderMenu(name, [
          row.canMoveUp && ['Move up', () => move(name, -1)],
          row.canMoveDown && ['Move down', () => move(name, 1)],
          ['Delete', () => confirmDelete('routes', 'route', row, routes.some(route => route.name !== name && isEnabled(route))
            ? 'Alerts will be sent to the next matching route, if any.' : 'Every receiver will get every alert.')],
        ]))));
  }

  find('header button', card).addEventListener('click', handle(() => openRouteEditor(routes)));
  return async () => {
    routes = await listEntries('routes');
    updateTable(routes.map((route, index) =>
      ({ ...route, position: index + 1, canMoveUp: routes[index - 1]?.source === 'store', canMoveDown: index < routes.length - 1 })));
    const footer = find('footer', card);
    setText(footer, describeFallback(routes));
    footer.hidden = routes.length === 0 || footer.textContent === '';
    find('#on-call tbody').replaceChildren(...(await get('on-call')).map(renderShift));
  };
}
