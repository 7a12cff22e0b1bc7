// Charts of nodes: same times, same scale, one cursor. They are read again every few seconds.
import { chosen, keep, past } from './address.js';
import { chart, columnsIn } from './columns.js';
import { cursorOf } from './cursor.js';
import { make, part, write, writeProblem } from './elements.js';
import { answerOf, charts, columnsOf, read, spanText, ticksOf } from './history.js';
import { level } from './units.js';

const pause = 5000; // milliseconds between two questions

let figures = [];
let columns = null; // that the values are of; null: there are none yet
let cursor = () => undefined;
let reads = 0;

// One of the charts for a node, and the element that shows it. One with others below it needs no times.
export function figureOf(shown, node, title, hasTimes = true) {
  const answer = make('output');
  const canvas = make('canvas');
  const element = make('figure', '', make('figcaption', 'line', title, answer), canvas);
  return { ...shown, which: charts.indexOf(shown), node, hasTimes, answer, canvas, element };
}

// Reads and draws these figures from now on.
export function showFigures(shown) {
  figures = shown;
  columns = null;
  cursor = cursorOf(figures.map(({ canvas }) => canvas), () => columns?.count ?? 1, draw);
  loadAgain();
}

// Reads the values of all nodes. One of several that can't be read shows the reason.
async function load() {
  reads += 1;
  const mine = reads;
  const nodes = [...new Set(figures.map(({ node }) => node))];
  const wanted = columnsOf(chosen('range'), columnsIn(figures[0].canvas));
  const answers = await Promise.allSettled(nodes.map(node => read(node, wanted)));
  if (mine !== reads) {
    return;
  }
  if (answers.every(({ reason }) => reason)) {
    throw answers[0].reason;
  }
  for (const figure of figures) {
    const { value, reason } = answers[nodes.indexOf(figure.node)];
    figure.problem = reason?.message ?? value[figure.which].error;
    figure.values = value?.[figure.which] ?? { up: Array(wanted.count).fill(null) };
  }
  columns = wanted;
  draw();
}

// Reads, and shows the reason when that fails.
function loadAgain() {
  if (figures.length) {
    load().catch(error => writeProblem(part('span'), error));
  }
}

// The top of a chart: all nodes have the same.
function topOf({ which, share }) {
  const alike = figures.filter(other => other.which === which).flatMap(({ values }) => [...values.up, ...values.down ?? []]);
  return share ? 100 : alike.reduce((highest, value) => Math.max(highest, value ?? 0), 1000);
}

// Draws all figures, with the values at the cursor.
function draw() {
  if (!columns) {
    return;
  }
  const column = cursor();
  for (const figure of figures) {
    const { values, problem, share, written, hasTimes } = figure;
    const ticks = hasTimes ? ticksOf(columns) : [];
    chart(figure.canvas, { ...values, most: topOf(figure), limited: share, cursor: column, ticks, label: written });
    const { value, text } = problem ? { value: null, text: problem } : answerOf(figure, values, column);
    write(figure.answer, text, problem ? 'problem' : share ? level(value) : '');
    figure.canvas.ariaLabel = `${figure.node} ${figure.name}: ${text}`;
  }
  write(part('span'), spanText(columns, column), column === undefined ? 'quiet' : '');
}

keep('range');
document.addEventListener('change', ({ target }) => target.name === 'range' ? loadAgain() : draw());
addEventListener('resize', loadAgain);
addEventListener('clockset', loadAgain);
if (!past) {
  setInterval(() => document.hidden || loadAgain(), pause);
}
