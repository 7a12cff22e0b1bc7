// The filter language of the dashboard, NodeFilter.cs: words that must all match. `web` is part of the name, the address or the system;
// `rack=a7` a label, `rack=a*` matches any rest; `state:down` a state; `cpu>80`, `rx>10MB` numbers; `!` negates a word.

// Word of a number -> its column.
const plainNumbers = { cpu: 'cpu', mem: 'mem', memory: 'mem', swap: 'swap', disk: 'disk', load: 'load1', updates: 'updates' };
const rates = { rx: 'rx_bytes_per_s', tx: 'tx_bytes_per_s', read: 'read_bytes_per_s', write: 'write_bytes_per_s' };

// Columns that the table does not show: a page gets them only while its filter names them.
const rareNumbers = ['swap', 'read_bytes_per_s', 'write_bytes_per_s', 'updates'];

const bytesOf = { '': 1, B: 1, b: 1, byte: 1, bytes: 1 }; // of a unit, as HOCON has them
const prefixes = [
  ['K', 'kilo', 'kibi'],
  ['M', 'mega', 'mebi'],
  ['G', 'giga', 'gibi'],
  ['T', 'tera', 'tebi'],
  ['P', 'peta', 'pebi'],
  ['E', 'exa', 'exbi'],
];
prefixes.forEach(([letter, decimal, binary], index) => {
  const decimalUnits = [letter === 'K' ? 'kB' : `${letter}B`, `${decimal}byte`, `${decimal}bytes`];
  const binaryUnits = [letter, letter.toLowerCase(), `${letter}i`, `${letter}iB`, `${binary}byte`, `${binary}bytes`];
  decimalUnits.forEach(unit => {
    bytesOf[unit] = 1000 ** (index + 1);
  });
  binaryUnits.forEach(unit => {
    bytesOf[unit] = 1024 ** (index + 1);
  });
});

// 10MB as bytes; null: it is no size.
function sizeOf(text) {
  const [, number, unit] = /^(\d+\.?\d*|\.\d+)\s*(.*)$/.exec(text) ?? [];
  return number !== undefined && Object.hasOwn(bytesOf, unit) ? Math.trunc(number * bytesOf[unit]) : null;
}

// 80 or 80% as a number; null: it is none.
function numberOf(text) {
  const number = text.replace(/%+$/, '');
  return /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(number) ? Number(number) : null;
}

// Whether a text has a part, whatever their case.
function contains(text, part) {
  return text.toLowerCase().includes(part.toLowerCase());
}

// Whether a text starts with a part, whatever their case.
function beginsWith(text, part) {
  return text.toLowerCase().startsWith(part.toLowerCase());
}

// A word such as cpu>80: { column, isMore, limit }; null: it is another kind of word.
function comparisonOf(word) {
  const sign = word.search(/[<>]/);
  const name = word.slice(0, Math.max(0, sign)).toLowerCase();
  const limitText = word.slice(sign + 1);
  const isRate = Object.hasOwn(rates, name);
  if (!isRate && !Object.hasOwn(plainNumbers, name)) {
    return null;
  }
  const limit = isRate ? sizeOf(limitText) : numberOf(limitText);
  return limit === null ? null : { column: isRate ? rates[name] : plainNumbers[name], isMore: word[sign] === '>', limit };
}

// The test of a comparison, by the number as the page shows it. One that nobody knows is neither more nor less.
function compare({ column, isMore, limit }) {
  return (fleet, node) => {
    const value = fleet[column]?.[node] ?? null;
    return value !== null && (isMore ? value > limit : value < limit);
  };
}

// The test of a label: its key as it is written, its value whatever the case.
function labelTest(key, value) {
  const fits = value.endsWith('*')
    ? text => beginsWith(text, value.slice(0, -1))
    : text => text.toLowerCase() === value.toLowerCase();
  return ({ label_map: labels }, node) => Object.hasOwn(labels[node], key) && fits(labels[node][key]);
}

// The test of a word without its `!`.
function testOf(word) {
  const comparison = comparisonOf(word);
  const equals = word.indexOf('=');
  if (beginsWith(word, 'state:')) {
    return (fleet, node) => beginsWith(fleet.state[node], word.slice('state:'.length));
  }
  if (comparison) {
    return compare(comparison);
  }
  if (equals > 0) {
    return labelTest(word.slice(0, equals), word.slice(equals + 1));
  }
  return (fleet, node) => [fleet.name, fleet.address, fleet.os].some(texts => contains(texts[node], word));
}

// The words of a filter: { word, isNegated }.
function wordsOf(text) {
  const words = text.split(' ').map(word => word.trim()).filter(Boolean);
  return words.map(word => word.length > 1 && word[0] === '!' ? { word: word.slice(1), isNegated: true } : { word, isNegated: false });
}

// Whether a filter is about numbers that the table does not show.
export function needsRareNumbers(text) {
  return wordsOf(text).some(({ word }) => rareNumbers.includes(comparisonOf(word)?.column));
}

// Returns a function that tests a node; fleet: its columns, node: the index there.
export function filterOf(text) {
  const tests = wordsOf(text).map(({ word, isNegated }) => ({ test: testOf(word), isNegated }));
  return (fleet, node) => tests.every(({ test, isNegated }) => test(fleet, node) !== isNegated);
}
