// Reduces a database or JSON export of Uptime Kuma to the JSON text that the seed converts. Heartbeats, users and API keys are not read.
import { openDatabase } from './sqlite.js';

const MAX_EXPORT_BYTES = 32 * 2 ** 20;
const TABLES = [
  'monitor', 'notification', 'monitor_notification', 'tag', 'monitor_tag', 'maintenance', 'monitor_maintenance',
  'maintenance_status_page', 'status_page', 'status_page_cname', 'group', 'monitor_group', 'incident', 'setting',
];

/** The other settings include the key that signs sessions. */
const SETTINGS = ['serverTimezone', 'tlsExpiryNotifyDays'];

/**
 * @param {Blob} file
 * @param {Blob | undefined} wal
 */
export async function readDatabase(file, wal) {
  const { usesWal, readTable } = await openDatabase(file, wal);

  /** @type {Record<string, object>} */
  const tables = {};
  for (const [, type, name, , rootPage, sql] of await readTable(1)) {
    if (type === 'table' && typeof name === 'string' && typeof rootPage === 'number' && TABLES.includes(name)) {
      const rows = await readTable(rootPage);
      tables[name] = { sql, rows: rows.filter(row => name !== 'setting' || SETTINGS.includes(String(row[2]))) };
    }
  }
  return JSON.stringify({ wal_missing: usesWal && !wal, tables });
}

/** @param {File[]} files A database with its optional write-ahead log, or an export. */
export async function readKumaFiles(files) {
  const [file, ...others] = files.filter(({ name }) => !/-(wal|shm)$/.test(name));
  if (!file || others.length > 0) {
    throw new Error('Choose kuma.db with its kuma.db-wal, or one JSON export.');
  }
  try {
    if (await file.slice(0, 16).text() === 'SQLite format 3\0') {
      return [{ name: file.name, text: await readDatabase(file, files.find(({ name }) => name.endsWith('-wal'))) }];
    }
    const content = JSON.parse(await file.slice(0, MAX_EXPORT_BYTES).text());
    return [{ name: file.name, text: JSON.stringify(content, (_, value) => value ?? undefined) ?? '' }];
  } catch (error) {
    if (error instanceof SyntaxError) {
      throw new Error(`${file.name} is not an SQLite database or a JSON export of up to 32 MiB.`, { cause: error });
    }
    const problem = error instanceof RangeError ? `is damaged: ${error.message}` : 'has changed or cannot be read';
    throw new Error(`${file.name} ${problem}. Stop Uptime Kuma and copy the file again.`, { cause: error });
  }
}
