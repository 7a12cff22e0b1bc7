// The buttons that import checks from other products.
import { find } from '../lib/dom.js';
import { openImportDialog } from '../lib/import.js';
import { readKumaFiles } from './kuma.js';

/** @type {import('../lib/import.js').ImportOptions[]} */
const FORMATS = [
  {
    format: 'uptime-kuma',
    title: 'Import from Uptime Kuma',
    hint: 'Choose kuma.db, together with kuma.db-wal if it exists, or a JSON export of version 1. A large database takes a while.',
    accept: '.db,.db-wal,.json',
    multiple: true,
    apprise: true,
    read: readKumaFiles,
  },
  {
    format: 'gatus',
    title: 'Import from Gatus',
    hint: 'Choose config.yaml, or all files of the config directory.',
    accept: '.yaml,.yml',
    multiple: true,
    apprise: true,
    fields: [{ path: 'variables', type: 'map', label: 'Environment variables (optional)', hint: 'One NAME=value per line.' }],
  },
];

export function initImportButtons() {
  for (const options of FORMATS) {
    find(`#import-${options.format}`).addEventListener('click', () => openImportDialog(options));
  }
}
