import { h } from '../lib/dom.js';
import { getPageUrl } from '../lib/url.js';
import { renderCompactDetails, renderDeliveries, renderDuration, renderRule, renderSeverity, renderSummary } from './cells.js';
import { compareAlerts, isOpen } from './model.js';

const MAX_ROWS = 10;

/**
 * Renders the active alerts of one node or check.
 * @param {import('./model.js').Alert[]} alerts
 * @param {import('./model.js').OmittedAlerts[]} [omitted]
 */
export function renderTargetAlerts(alerts, omitted = []) {
  const total = omitted.filter(isOpen).reduce((sum, group) => sum + group.count, alerts.length);
  const isCritical = alerts.some(alert => alert.severity === 'critical');
  return h('section', { class: isCritical ? 'card firing' : 'card firing minor', 'aria-label': 'Active alerts' },
    h('table', {}, h('tbody', {}, alerts.toSorted(compareAlerts).slice(0, MAX_ROWS).map(alert => h('tr', {},
      h('td', { class: 'fit' }, renderSeverity(alert)),
      h('td', { class: 'wrap' }, renderSummary(alert), renderCompactDetails(alert)),
      h('td', { class: 'p3' }, renderRule(alert)),
      h('td', { class: 'deliveries p3' }, renderDeliveries(alert)),
      h('td', { class: 'num p2' }, renderDuration(alert)),
      h('td', { class: 'num fit' },
        h('a', { class: 'btn sm', href: getPageUrl('alerts', { id: alert.id }, null), 'aria-label': `View alert ${alert.id}` },
          'View')))))),
    alerts.length > MAX_ROWS
      && h('footer', {}, h('a', { href: getPageUrl('alerts', { filter: alerts[0].node }, null) }, `Show all ${total} alerts`)));
}
