import { withQuery } from '../lib/api.js';
import { renderCopyable } from '../lib/copy.js';
import { h } from '../lib/dom.js';
import { readFields, renderField } from '../lib/fields.js';
import { openDialog } from '../lib/form.js';
import { getComponentNames, getPagePath } from './model.js';

/** @param {string} text */
function escapeAttribute(text) {
  return text.replaceAll('&', '&amp;').replaceAll('"', '&quot;');
}

/**
 * @param {string} name
 * @param {{ component?: string, availability?: string, theme?: string }} options
 */
function renderSnippets(name, { component, availability, theme }) {
  const [page, embed] = ['status', 'status-embed'].map(prefix => new URL(getPagePath(name, prefix), location.href).href);
  const badge = withQuery(`${page}.svg`, { component, availability });
  const label = component ?? 'Status';
  const snippets = [
    ['Link', page],
    ['Badge (Markdown)', `[![${label.replace(/[[\]\\]/g, '\\$&')}](${badge})](${page})`],
    ['Badge (HTML)', `<a href="${page}"><img src="${escapeAttribute(badge)}" alt="${escapeAttribute(label)}"></a>`],
    ['Embed', `<iframe src="${withQuery(embed, { theme })}" title="Status" width="420" height="48" style="border: 0"></iframe>`],
  ];
  return [
    h('div', {}, h('img', { src: badge, alt: 'Badge preview' })),
    ...snippets.map(([title, text]) => h('div', { class: 'field', role: 'group', 'aria-label': title }, title, renderCopyable(text))),
  ];
}

/** @param {import('../lib/config.js').ConfigEntry} entry */
export function openShareDialog(entry) {
  const fields = h('div', { class: 'fields' },
    renderField({ path: 'component', label: 'Badge for', type: 'select', options: [['', 'Whole page'], ...getComponentNames(entry)] }),
    renderField({
      path: 'availability', label: 'Badge shows', type: 'select',
      options: [['', 'Current status'], ['7d', '7-day uptime'], ['30d', '30-day uptime'], ['90d', '90-day uptime']],
    }),
    renderField({ path: 'theme', label: 'Embed theme', type: 'select', options: [['', 'System'], ['light', 'Light'], ['dark', 'Dark']] }));
  const snippets = h('div', { class: 'stack' }, renderSnippets(entry.name, {}));
  fields.addEventListener('change', () => snippets.replaceChildren(...renderSnippets(entry.name, readFields(fields))));
  return openDialog({
    title: `Share ${entry.body.title ?? entry.name}`,
    content: [fields, snippets, h('p', { class: 'hint' }, 'If visitors connect through a proxy or another address, change the host name.')],
    wide: true,
  });
}
