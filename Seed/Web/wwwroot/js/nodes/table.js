// A virtualized node table. Only the rows near the viewport are rendered, and two spacer rows replace the others.
import { find, h } from '../lib/dom.js';
import { getParam, setParams } from '../lib/url.js';
import { PROPERTIES, getShownProperties } from './properties.js';
import { createNodeRow } from './row.js';

/** @typedef {import('./fleet.js').Fleet} Fleet */
/** @typedef {{ element: HTMLElement, update?: ReturnType<typeof createNodeRow>['update'] }} Row */

export const DEFAULT_SORT = 'state';

/** Each rendered row is laid out on every update, which dominates the load time of the page. */
const OVERSCAN_ROWS = 15;
const FALLBACK_ROW_HEIGHT_PX = 32;

/** @type {{ sortKey: string, title: string, className: string, note?: string }[]} */
const COLUMNS = [
  { sortKey: 'name', title: 'Node', className: '' },
  { sortKey: 'state', title: 'State', className: 'p2' },
  { sortKey: 'alerts', title: 'Alerts', className: 'alerts' },
  { sortKey: 'cpu', title: 'CPU', className: 'gauge', note: ' · last 60 s' },
  { sortKey: 'mem', title: 'Memory', className: 'gauge' },
  { sortKey: 'disk', title: 'Disk', className: 'gauge' },
  { sortKey: 'rx', title: 'Net RX', className: 'num p3' },
  { sortKey: 'tx', title: 'Net TX', className: 'num p3' },
  { sortKey: 'load', title: 'Load', className: 'num p3' },
  { sortKey: 'uptime', title: 'Uptime', className: 'num p3' },
  ...PROPERTIES.map(({ key, title, format }) => ({ sortKey: key, title, className: format ? 'num property' : 'property' })),
];

/** @param {string} sortKey */
function toggleSort(sortKey) {
  const sort = getParam('sort', DEFAULT_SORT) === sortKey ? `-${sortKey}` : sortKey;
  setParams({ sort: sort === DEFAULT_SORT ? null : sort });
}

function createSpacer() {
  return h('tr', { class: 'spacer', 'aria-hidden': 'true' }, h('td'));
}

/**
 * @param {HTMLElement} table
 * @param {Fleet} fleet
 * @param {Set<string>} marked The names of the marked nodes.
 */
export function createNodeTable(table, fleet, marked) {
  const body = find('tbody', table);
  const headers = COLUMNS.map(({ sortKey, title, className, note }) => h('th', { scope: 'col', class: className },
    h('button', { onclick: () => toggleSort(sortKey) }, title, note && h('span', { class: 'p3' }, note))));
  headers.slice(-PROPERTIES.length).forEach(header => header.hidden = true);
  const topSpacer = createSpacer();
  const bottomSpacer = createSpacer();
  headers[0].prepend(
    h('input', { type: 'checkbox', class: 'mark', id: 'mark-all', 'aria-label': 'Mark all listed nodes', 'data-needs': 'run-actions' }));
  find('thead tr', table).append(
    ...headers, h('th', { scope: 'col', class: 'version p3' }, 'Version'), h('th', { scope: 'col', class: 'labels p2' }, 'Labels'));
  body.append(topSpacer, bottomSpacer);

  /** @type {(string | import('./order.js').NodeGroup)[]} Node names and group headers. */
  let items = [];
  /** @type {Map<unknown, Row>} */
  let rows = new Map();
  let isPrinting = false;
  let isUnderPointer = false;

  function getRowHeight() {
    return rows.size > 1 && body.children[2].getBoundingClientRect().height || FALLBACK_ROW_HEIGHT_PX;
  }

  /**
   * @param {typeof items[number]} item
   * @returns {Row}
   */
  function createRow(item) {
    return typeof item === 'string' ? createNodeRow(item, marked) : {
      element: h('tr', { class: 'group' },
        h('th', { scope: 'colgroup', colspan: COLUMNS.length + 2 }, item.title, h('span', { class: 'quiet' }, ` · ${item.names.length}`))),
    };
  }

  /** @param {boolean} updatesAll If false, only the rows that come into view are updated. */
  function render(updatesAll) {
    if (table.hidden) {
      return;
    }
    const shown = getShownProperties();
    headers.slice(-PROPERTIES.length).forEach((header, column) => header.hidden = !shown.includes(PROPERTIES[column]));
    table.classList.toggle('has-properties', shown.length > 0);
    const rowHeight = getRowHeight();
    const visibleCount = Math.ceil(innerHeight / rowHeight);
    const firstVisible = Math.min(Math.floor(-body.getBoundingClientRect().top / rowHeight), items.length - visibleCount);
    const start = isPrinting ? 0 : Math.max(0, firstVisible - OVERSCAN_ROWS);
    const end = isPrinting ? items.length : Math.min(items.length, Math.max(0, firstVisible) + visibleCount + OVERSCAN_ROWS);
    const previous = rows;
    rows = new Map(items.slice(start, end).map(item => [item, previous.get(item) ?? createRow(item)]));
    previous.forEach((row, item) => rows.has(item) || row.element.remove());
    let next = topSpacer.nextElementSibling;
    let position = start;
    for (const [item, row] of rows) {
      const index = typeof item === 'string' ? fleet.indexByName.get(item) : undefined;
      if (index !== undefined && (updatesAll || !previous.has(item))) {
        row.update?.(fleet, index, shown);
      }
      row.element.ariaRowIndex = String(++position + 1);
      if (row.element === next) {
        next = next.nextElementSibling;
      } else {
        body.insertBefore(row.element, next);
      }
    }
    topSpacer.style.setProperty('--height', `${start * rowHeight}px`);
    bottomSpacer.style.setProperty('--height', `${(items.length - end) * rowHeight}px`);
  }

  // Use pointer events instead of `:hover`, which stays active on touch screens after the finger is lifted.
  body.addEventListener('pointerenter', () => isUnderPointer = true);
  body.addEventListener('pointerleave', () => isUnderPointer = false);
  addEventListener('scroll', () => render(false), { passive: true });
  addEventListener('resize', () => render(false));
  for (const type of ['beforeprint', 'afterprint']) {
    addEventListener(type, () => {
      isPrinting = type === 'beforeprint';
      render(false);
    });
  }

  return {
    /** @param {import('./order.js').NodeGroup[]} groups */
    setGroups(groups) {
      const sort = getParam('sort', DEFAULT_SORT);
      items = groups.flatMap(group => group.title === null ? group.names : [group, ...group.names]);
      table.ariaRowCount = String(items.length + 1);
      COLUMNS.forEach(({ sortKey }, column) => {
        const isDescending = !['name', 'os', 'kernel', 'full'].includes(sortKey) !== sort.startsWith('-');
        headers[column].ariaSort = sort.replace(/^-/, '') !== sortKey ? null : isDescending ? 'descending' : 'ascending';
      });
    },

    update: () => render(true),

    /** Returns true while a row is hovered or has keyboard focus. */
    isInUse: () => body.matches(':has(:focus-visible)') || isUnderPointer,

    /** @param {1 | -1} step */
    moveFocus(step) {
      const [current] = [...rows].find(([, row]) => row.element.contains(document.activeElement)) ?? [];
      const candidates = [...rows].filter(([item]) => typeof item === 'string');
      const position = current === undefined
        ? candidates.findIndex(([, row]) => row.element.getBoundingClientRect().top > 0)
        : candidates.findIndex(([item]) => item === current) + step;
      candidates[position]?.[1].element.querySelector('a')?.focus();
      render(false);
    },
  };
}
