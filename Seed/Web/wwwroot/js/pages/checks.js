import { showCheck } from '../checks/detail.js';
import { initImportButtons } from '../checks/import.js';
import { showCheckList } from '../checks/list.js';
import { find } from '../lib/dom.js';
import { subscribe } from '../lib/live.js';
import { initShell } from '../lib/shell.js';
import { getParam, setParams } from '../lib/url.js';

const name = getParam('name');

// This page only shows live data, so clear any pinned time carried over from another page.
setParams({ at: null });
initShell('checks', { title: name || undefined });
find('main').append(/** @type {HTMLTemplateElement} */ (find(name ? '#detail' : '#list')).content);
subscribe(() => 'time', () => {});
if (name) {
  showCheck(name);
} else {
  showCheckList();
  initImportButtons();
}
