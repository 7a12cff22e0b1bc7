// Reads the tables of an SQLite database and its write-ahead log (sqlite.org/fileformat2.html) without loading the whole file.
// The command line uses SqliteFileReader.cs, and KumaImportTests compares both readers.

const MAX_WAL_BYTES = 2 ** 30;
const MAX_READ_BYTES = 32 * 2 ** 20;
const MAX_DEPTH = 20;
const INTERIOR_PAGE = 5;
const LEAF_PAGE = 13;
const WAL_HEADER_SIZE = 32;
const FRAME_HEADER_SIZE = 24;
const FRAMES_PER_READ = 256;

/** @typedef {(string | number)[]} Row The row ID followed by the values. NULL and BLOB values are empty strings. */
/** @typedef {{ view: DataView, offset: number }} Cursor */

/**
 * Throws the same error type as a DataView that is read out of bounds.
 * @param {boolean} condition
 * @param {string} problem
 */
function check(condition, problem) {
  if (!condition) {
    throw new RangeError(problem);
  }
}

/**
 * @param {Blob} file
 * @param {number} offset
 * @param {number} length
 */
async function read(file, offset, length) {
  check(offset + length <= file.size, 'the file is truncated');
  return new DataView(await file.slice(offset, offset + length).arrayBuffer());
}

/** @param {Cursor} cursor */
function readVarint(cursor) {
  let value = 0;
  for (let index = 0; index < 8; index++) {
    const next = cursor.view.getUint8(cursor.offset++);
    value = value * 128 + next % 128;
    if (next < 128) {
      return value;
    }
  }
  return value * 256 + cursor.view.getUint8(cursor.offset++);
}

/**
 * @param {number} rowId
 * @param {ArrayBuffer} payload
 */
function readRecord(rowId, payload) {
  /** @type {Row} */
  const row = [rowId];
  const cursor = { view: new DataView(payload), offset: 0 };
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  const headerSize = readVarint(cursor);
  for (let position = headerSize; cursor.offset < headerSize;) {
    const type = readVarint(cursor);
    const bytes = new Uint8Array(payload, position, [0, 1, 2, 3, 4, 6, 8, 8, 0, 0, 0, 0][type] ?? Math.floor((type - 12) / 2));
    if (type >= 1 && type <= 6) {
      row.push(bytes.subarray(1).reduce((value, next) => value * 256 + next, cursor.view.getInt8(position)));
    } else if (type === 7 && Number.isFinite(cursor.view.getFloat64(position))) {
      row.push(cursor.view.getFloat64(position));
    } else if (type === 8 || type === 9) {
      row.push(type - 8);
    } else {
      row.push(type >= 13 && type % 2 === 1 ? decoder.decode(bytes) : '');
    }
    position += bytes.length;
  }
  return row;
}

/**
 * Returns the offset of the last committed version of each page. The log ends at the first frame whose salt or checksum is wrong.
 * @param {Blob} wal
 * @param {number} pageSize
 */
async function indexWal(wal, pageSize) {
  check(wal.size <= MAX_WAL_BYTES, 'the write-ahead log exceeds 1 GiB');
  const header = await read(wal, 0, WAL_HEADER_SIZE);
  const isLittleEndian = header.getUint8(3) % 2 === 0;
  let first = 0;
  let second = 0;

  /** @type {(view: DataView, offset: number, length: number) => void} */
  const addToChecksum = (view, offset, length) => {
    for (let index = offset; index < offset + length; index += 8) {
      first = (first + view.getUint32(index, isLittleEndian) + second) >>> 0;
      second = (second + view.getUint32(index + 4, isLittleEndian) + first) >>> 0;
    }
  };

  /** @type {(view: DataView, offset: number) => boolean} */
  const hasChecksum = (view, offset) => first === view.getUint32(offset) && second === view.getUint32(offset + 4);

  addToChecksum(header, 0, 24);
  check((header.getUint32(0) | 1) === 0x377F0683 && header.getUint32(8) === pageSize && hasChecksum(header, 24),
    'the write-ahead log has an invalid header');

  /** @type {[number, number][]} */
  const frames = [];
  const frameSize = FRAME_HEADER_SIZE + pageSize;
  let committedCount = 0;
  let view = header;
  for (let offset = WAL_HEADER_SIZE; offset + frameSize <= wal.size; offset += frameSize) {
    const start = frames.length % FRAMES_PER_READ * frameSize;
    view = start === 0 ? await read(wal, offset, Math.min(FRAMES_PER_READ * frameSize, wal.size - offset)) : view;
    addToChecksum(view, start, 8);
    addToChecksum(view, start + FRAME_HEADER_SIZE, pageSize);
    if (view.getUint32(start + 8) !== header.getUint32(16) || view.getUint32(start + 12) !== header.getUint32(20)
      || !hasChecksum(view, start + 16)) {
      break;
    }
    frames.push([view.getUint32(start), offset + FRAME_HEADER_SIZE]);
    committedCount = view.getUint32(start + 4) === 0 ? committedCount : frames.length;
  }
  return new Map(frames.slice(0, committedCount));
}

/**
 * @param {Blob} database
 * @param {Blob | undefined} wal
 * @returns {Promise<{ usesWal: boolean, readTable: (rootPage: number) => Promise<Row[]> }>} Throws RangeError if a file is damaged.
 */
export async function openDatabase(database, wal) {
  const header = await read(database, 0, 100);
  const pageSize = header.getUint16(16) === 1 ? 65536 : header.getUint16(16);
  const usableSize = pageSize - header.getUint8(20);
  check(Number.isInteger(Math.log2(pageSize)) && usableSize >= 480, 'invalid page size');
  const usesWal = header.getUint8(18) === 2;
  const walOffsets = usesWal && wal && wal.size > WAL_HEADER_SIZE ? await indexWal(wal, pageSize) : new Map();

  // The page count is valid if both change counters are equal. During a checkpoint, the last pages may be only in the log.
  const hasPageCount = walOffsets.size === 0 && header.getUint32(24) === header.getUint32(92);
  check(!hasPageCount || database.size >= header.getUint32(28) * pageSize, 'the file is truncated');
  const visitedPages = new Set();
  let payloadBytes = 0;

  /** @param {number} number */
  function readPage(number) {
    check(number > 0 && !visitedPages.has(number), 'invalid page reference');
    check(visitedPages.add(number).size * pageSize <= MAX_READ_BYTES, 'the tables are too large');
    return wal && walOffsets.has(number) ? read(wal, walOffsets.get(number), pageSize) : read(database, (number - 1) * pageSize, pageSize);
  }

  /** @param {Cursor} cursor */
  async function readCell(cursor) {
    const size = readVarint(cursor);
    const rowId = readVarint(cursor);
    payloadBytes += 4 * size + 64;
    check(size > 0 && payloadBytes <= MAX_READ_BYTES, 'the tables are too large');
    const maxLocal = usableSize - 35;
    const minLocal = Math.floor((usableSize - 12) * 32 / 255) - 23;
    const spilled = minLocal + (size - minLocal) % (usableSize - 4);
    const overflowing = spilled <= maxLocal ? spilled : minLocal;
    let length = size <= maxLocal ? size : overflowing;
    const payload = new Uint8Array(size);
    payload.set(new Uint8Array(cursor.view.buffer, cursor.offset, length));
    for (let next = length < size ? cursor.view.getUint32(cursor.offset + length) : 0; length < size; length += usableSize - 4) {
      const overflow = await readPage(next);
      next = overflow.getUint32(0);
      payload.set(new Uint8Array(overflow.buffer, 4, Math.min(size - length, usableSize - 4)), length);
    }
    return readRecord(rowId, payload.buffer);
  }

  /**
   * @param {number} number
   * @param {Row[]} rows
   * @param {number} depth
   */
  async function readTree(number, rows, depth) {
    const view = await readPage(number);
    const start = number === 1 ? 100 : 0;
    const isLeaf = view.getUint8(start) === LEAF_PAGE;
    check((isLeaf || view.getUint8(start) === INTERIOR_PAGE) && depth < MAX_DEPTH, 'invalid table page');
    for (let index = 0; index < view.getUint16(start + 3); index++) {
      const offset = view.getUint16(start + (isLeaf ? 8 : 12) + 2 * index);
      if (isLeaf) {
        rows.push(await readCell({ view, offset }));
      } else {
        await readTree(view.getUint32(offset), rows, depth + 1);
      }
    }
    if (!isLeaf) {
      await readTree(view.getUint32(start + 8), rows, depth + 1);
    }
    return rows;
  }

  return { usesWal, readTable: rootPage => readTree(rootPage, [], 0) };
}
