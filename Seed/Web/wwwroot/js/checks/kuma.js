// Turns a database or JSON export of Uptime Kuma into the JSON text that the seed converts.
import { upload, withQuery } from '../lib/api.js';

const MAX_EXPORT_BYTES = 32 * 2 ** 20;

/**
 * The settings of each uploaded database, so that the import after a preview needs no second upload. Choosing files creates new objects.
 * @type {WeakMap<File, { name: string, text: string }>}
 */
const uploaded = new WeakMap();

/**
 * @param {File} file
 * @param {File | undefined} wal
 */
async function uploadDatabase(file, wal) {
  const url = withQuery('uploads/uptime-kuma', { name: file.name, wal_size: wal?.size });
  const settings = uploaded.get(file) ?? await upload(url, new Blob(wal ? [wal, file] : [file])).catch(error => {
    const hint = 'If Uptime Kuma is running, choose a copy of its files. If a proxy limits uploads, use clustermonitor import uptime-kuma.';
    throw error.status === 0 || error.status === 413 ? new Error(`${file.name} could not be uploaded. ${hint}`, { cause: error }) : error;
  });
  uploaded.set(file, settings);
  return settings;
}

/**
 * Removes the indentation and null values, which make up most of an export.
 * @param {File} file
 */
async function readExport(file) {
  const text = await readStart(file, MAX_EXPORT_BYTES);
  try {
    return { name: file.name, text: JSON.stringify(JSON.parse(text), (_, value) => value ?? undefined) ?? '' };
  } catch (error) {
    throw new Error(`${file.name} is not an SQLite database or a JSON export of up to 32 MiB.`, { cause: error });
  }
}

/**
 * @param {File} file
 * @param {number} maxBytes
 */
function readStart(file, maxBytes) {
  return file.slice(0, maxBytes).text().catch(error => {
    throw new Error(`${file.name} has changed or cannot be read. Stop Uptime Kuma and copy the file again.`, { cause: error });
  });
}

/** @param {File[]} files A database with its optional write-ahead log, or an export. */
export async function readKumaFiles(files) {
  const [file, ...others] = files.filter(({ name }) => !/-(wal|shm)$/.test(name));
  if (!file || others.length > 0) {
    throw new Error('Choose kuma.db with its kuma.db-wal, or one JSON export.');
  }
  const isDatabase = uploaded.has(file) || await readStart(file, 16) === 'SQLite format 3\0';
  return [await (isDatabase ? uploadDatabase(file, files.find(({ name }) => name.endsWith('-wal'))) : readExport(file))];
}
