// Groups the marks that are too close together for a label each.

/** @typedef {import('./marks.js').Mark & { x: number }} PlacedMark */

/**
 * @typedef {object} MarkGroup
 * @property {PlacedMark[]} marks Oldest first.
 * @property {string} label Ends at the oldest mark.
 */

/** A mark with room for fewer characters shares a label with the previous one. */
const MIN_LABEL_LENGTH = 12;
const LABEL_MARGIN_PX = 8;
const CURSOR_RANGE_PX = 16;
const MAX_LISTED_MARKS = 6;

/**
 * A single text loses its start to fit, so that a version stays visible.
 * @param {string[]} texts Oldest first.
 * @param {number} length
 */
function formatLabel(texts, length) {
  const fits = (/** @type {string} */ label) => [...label].length <= length;
  if (texts.length === 1) {
    return fits(texts[0]) ? texts[0] : `…${[...texts[0]].slice(1 - length).join('')}`;
  }
  const count = `${texts.length} marks`;
  return [`${count}: ${texts.join(', ')}`, `${count}, last: ${texts.at(-1)}`].find(fits) ?? count;
}

/**
 * @param {PlacedMark[]} marks Newest first.
 * @param {number} characterWidth In pixels.
 * @returns {MarkGroup[]}
 */
export function groupMarks(marks, characterWidth) {
  const groups = [];
  let pending = [];
  for (const [index, mark] of marks.entries()) {
    pending.unshift(mark);
    const previous = marks[index + 1];
    const length = Math.floor((mark.x - (previous?.x ?? 0) - LABEL_MARGIN_PX) / characterWidth);
    const minLength = pending.length > 1 ? MIN_LABEL_LENGTH : Math.min(MIN_LABEL_LENGTH, [...mark.text].length);
    if (!previous || length >= minLength) {
      groups.push({ marks: pending, label: formatLabel(pending.map(({ text }) => text), length) });
      pending = [];
    }
  }
  return groups;
}

/**
 * Returns the marks of the group whose label or lines are at a position. Of a large group, these are the nearest ones.
 * @param {MarkGroup[]} groups
 * @param {number} x
 * @param {number} characterWidth In pixels.
 * @returns {{ marks: PlacedMark[], omitted: number }}
 */
export function findMarksAt(groups, x, characterWidth) {
  const getDistance = (/** @type {PlacedMark} */ mark) => Math.abs(mark.x - x);
  const marks = groups
    .filter(({ marks, label }) => x >= marks[0].x - Math.max(CURSOR_RANGE_PX, label.length * characterWidth)
      && x <= marks[marks.length - 1].x + CURSOR_RANGE_PX)
    .flatMap(group => group.marks);
  const nearest = marks.toSorted((first, second) => getDistance(first) - getDistance(second)).slice(0, MAX_LISTED_MARKS);
  return { marks: nearest.toSorted((first, second) => first.time - second.time), omitted: marks.length - nearest.length };
}
