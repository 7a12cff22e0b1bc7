// The optional columns of the node table. The selection is stored in the URL as `columns=os,kernel`.
import { find, h } from '../lib/dom.js';
import { formatSize } from '../lib/format.js';
import { SECOND, formatDuration } from '../lib/time.js';
import { getParam, onUrlChange, setParams } from '../lib/url.js';

/**
 * @typedef {object} NodeProperty
 * @property {string} key
 * @property {string} title
 * @property {(fleet: import('./fleet.js').Fleet, index: number) => string | number | null} getValue Returns null if it is unknown.
 * @property {(value: number) => string} [format] Set for a number.
 * @property {boolean} [isLowestFirst] Whether a number sorts in ascending order by default.
 */

/** @param {number} seconds */
export function formatTimeToFull(seconds) {
  return seconds > 0 ? formatDuration(seconds * SECOND) : 'Now';
}

/** @type {NodeProperty[]} */
export const PROPERTIES = [
  { key: 'os', title: 'OS', getValue: (fleet, index) => fleet.os[index] || null },
  { key: 'kernel', title: 'Kernel', getValue: (fleet, index) => fleet.kernel?.[index] || null },
  { key: 'cores', title: 'Cores', getValue: (fleet, index) => fleet.cores[index] || null, format: String },
  { key: 'ram', title: 'RAM', getValue: (fleet, index) => fleet.memory_bytes[index] || null, format: formatSize },
  { key: 'updates', title: 'Updates', getValue: (fleet, index) => fleet.updates?.[index] ?? null, format: String },
  { key: 'reboot', title: 'Reboot', getValue: (fleet, index) => fleet.reboot?.[index] ?? null, format: value => value ? 'Yes' : 'No' },
  { key: 'full', title: 'Full in', getValue: (fleet, index) => fleet.full[index], format: formatTimeToFull, isLowestFirst: true },
];

export function getShownProperties() {
  const keys = getParam('columns').split(',');
  return PROPERTIES.filter(({ key }) => keys.includes(key));
}

export function initColumnsMenu() {
  const menu = find('#columns-menu');
  const boxes = PROPERTIES.map(({ key }) => h('input', { type: 'checkbox', value: key }));
  const sync = () => boxes.forEach((box, index) => box.checked = getShownProperties().includes(PROPERTIES[index]));
  menu.append(...boxes.map((box, index) => h('label', {}, box, ` ${PROPERTIES[index].title}`)));
  menu.addEventListener('change', () => setParams({ columns: boxes.filter(box => box.checked).map(box => box.value).join() || null }));
  onUrlChange(sync);
  sync();
}
