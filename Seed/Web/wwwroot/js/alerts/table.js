import { find, findAll, h, icon } from '../lib/dom.js';
import { pluralize } from '../lib/format.js';
import { createList } from '../lib/list.js';
import { showErrorToast } from '../lib/notices.js';
import { getPageUrl } from '../lib/url.js';
import {
  renderCompactDetails, renderDeliveries, renderDuration, renderRule, renderSeverity, renderSummary, renderTarget,
} from './cells.js';
import { acknowledge, sendCommand } from './commands.js';
import { getAlertKey } from './model.js';

/** @typedef {import('./model.js').Alert} Alert */
/** @typedef {import('./model.js').AlertGroup} AlertGroup */

/**
 * @typedef {{ alert: Alert, isChild: boolean, isSelected: boolean }} AlertRow
 * @typedef {{ group: string, title: string, count: number, isOpen: boolean, isSelected: boolean }} GroupRow
 */

/** Commands cannot be sent for pending alerts, which have no ID yet, or for resolved alerts. */
const isSelectable = (/** @type {Alert} */ alert) => alert.id !== '' && alert.state !== 'resolved';

/** The table on the alerts page. Supports collapsible groups and row selection. */
export class AlertTable {
  /** @type {AlertGroup[]} */
  #groups = [];
  /** @type {Set<string>} */
  #selectedIds = new Set();
  /** @type {Set<string>} */
  #collapsedIds = new Set();
  #table;
  #onSelectionChange;
  #onMute;
  #updateRows;
  #selectAll;

  /**
   * @param {HTMLElement} table
   * @param {() => void} onSelectionChange
   * @param {(alert: Alert) => void} onMute
   */
  constructor(table, onSelectionChange, onMute) {
    this.#table = table;
    this.#onSelectionChange = onSelectionChange;
    this.#onMute = onMute;
    this.#updateRows = createList(
      find('tbody', table),
      (/** @type {AlertRow | GroupRow} */ row) => 'alert' in row ? getAlertKey(row.alert) : `group ${row.group}`,
      row => 'alert' in row ? this.#renderAlert(row) : this.#renderGroup(row));
    this.#selectAll = /** @type {HTMLInputElement} */ (find('thead input', table));
    this.#selectAll.addEventListener('change', () => this.select(this.#getAlerts(), this.#selectAll.checked));
  }

  /** Returns the selected alerts. Alerts that are filtered out are never selected. */
  getSelection() {
    return this.#getAlerts().filter(alert => this.#selectedIds.has(alert.id));
  }

  /**
   * @param {Alert[]} alerts
   * @param {boolean} isSelected
   */
  select(alerts, isSelected) {
    alerts.filter(isSelectable).forEach(alert => this.#selectedIds[isSelected ? 'add' : 'delete'](alert.id));
    this.#render();
  }

  /** @param {number} offset The number of rows to move the focus by. */
  moveFocus(offset) {
    const rows = findAll('tbody tr', this.#table);
    const row = rows[rows.findIndex(candidate => candidate.contains(document.activeElement)) + offset];
    if (row) {
      findAll('input, a, button', row).find(control => control.checkVisibility())?.focus();
    }
  }

  /** @param {AlertGroup[]} groups */
  update(groups) {
    this.#groups = groups;
    this.#selectedIds = new Set(this.getSelection().filter(isSelectable).map(alert => alert.id));
    this.#render();
  }

  #getAlerts() {
    return this.#groups.flatMap(group => group.alerts);
  }

  /** @param {Alert[]} alerts */
  #areSelected(alerts) {
    return alerts.some(isSelectable) && alerts.filter(isSelectable).every(alert => this.#selectedIds.has(alert.id));
  }

  #render() {
    this.#updateRows(this.#groups.flatMap(({ id, title, alerts }) => {
      const isGroup = alerts.length > 1;
      const isOpen = !isGroup || !this.#collapsedIds.has(id);
      return [
        ...isGroup ? [{ group: id, title, count: alerts.length, isOpen, isSelected: this.#areSelected(alerts) }] : [],
        ...isOpen ? alerts.map(alert => ({ alert, isChild: isGroup, isSelected: this.#selectedIds.has(alert.id) })) : [],
      ];
    }));
    this.#selectAll.checked = this.#areSelected(this.#getAlerts());
    this.#selectAll.indeterminate = !this.#selectAll.checked && this.#selectedIds.size > 0;
    this.#onSelectionChange();
  }

  /**
   * @param {string} label
   * @param {boolean} checked
   * @param {() => Alert[]} getAlerts
   */
  #renderCheckbox(label, checked, getAlerts) {
    const onchange = () => this.select(getAlerts(), !checked);
    return getAlerts().some(isSelectable)
      && h('input', { type: 'checkbox', 'data-pick': true, 'data-needs': 'operate', 'aria-label': `Select ${label}`, checked, onchange });
  }

  /** @param {GroupRow} row */
  #renderGroup({ group: id, title, count, isOpen, isSelected }) {
    const toggle = () => {
      this.#collapsedIds[isOpen ? 'add' : 'delete'](id);
      this.#render();
    };
    const getAlerts = () => this.#groups.find(group => group.id === id)?.alerts ?? [];
    return h('tr', { class: 'group' },
      h('td', {}, this.#renderCheckbox(`group ${id}`, isSelected, getAlerts)),
      h('th', { class: 'wrap', colspan: 8, scope: 'rowgroup' }, h('button', { 'aria-expanded': String(isOpen), onclick: toggle },
        icon('down'), ` ${title} `, h('span', { class: 'quiet' }, `· ${pluralize(count, 'alert')}${id === title ? '' : ` · ${id}`}`))));
  }

  /** @param {AlertRow} row */
  #renderAlert({ alert, isChild, isSelected }) {
    const label = alert.acknowledged ? 'Unacknowledge' : 'Acknowledge';
    const toggle = () => (alert.acknowledged ? sendCommand([alert], 'unacknowledge') : acknowledge([alert])).catch(showErrorToast);
    const renderButton = (/** @type {string} */ text, /** @type {() => unknown} */ onclick) =>
      h('button', { class: 'btn sm ghost', 'data-needs': 'operate', 'aria-label': `${text} ${alert.id}`, onclick }, text);
    return h('tr', { class: isChild && 'child', 'data-id': alert.id },
      h('td', { class: 'fit' }, this.#renderCheckbox(`alert ${alert.id}`, isSelected, () => [alert])),
      h('td', { class: 'fit' }, renderSeverity(alert)),
      h('td', { class: 'p2' }, renderTarget(alert)),
      h('td', { class: 'wrap' }, h('div', { class: 'only-narrow' }, renderTarget(alert)),
        renderSummary(alert), renderCompactDetails(alert)),
      h('td', { class: 'p3' }, renderRule(alert)),
      h('td', { class: 'num' }, renderDuration(alert)),
      h('td', { class: 'deliveries p3' }, renderDeliveries(alert)),
      h('td', { class: 'p2' }, alert.id && h('a', { class: 'quiet', href: getPageUrl('alerts', { id: alert.id }, null) }, alert.id)),
      h('td', { class: 'num fit p2' }, isSelectable(alert)
        && [renderButton(label, toggle), renderButton('Mute', () => this.#onMute(alert))]));
  }
}
