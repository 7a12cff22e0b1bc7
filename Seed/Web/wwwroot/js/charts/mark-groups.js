// Groups the marks that are too close together for a label each.

/** @typedef {import('./marks.js').Mark & { x: number }} PlacedMark */

/**
 * @typedef {object} MarkGroup
 * @property {PlacedMark[]} marks Oldest first.
 * @property {string} label
 * @property {number} labelEnd The position at which the label ends. This is the newest mark, unless it is too close to the value axis.
 */

/** A mark with room for fewer characters shares a label with the previous one. */
const MIN_LABEL_LENGTH = 8;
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
 * @param {number} left The position of the value axis.
 * @param {number} characterWidth In pixels.
 * @returns {MarkGroup[]}
 */
export function groupMarks(marks, left, characterWidth) {
  /** @type {MarkGroup[]} */
  const groups = [];
  const minEnd = left + MIN_LABEL_LENGTH * characterWidth + LABEL_MARGIN_PX;
  const getEnd = (/** @type {PlacedMark} */ mark) => Math.max(mark.x, minEnd);
  let first = 0;
  for (const index of marks.keys()) {
    const previous = marks[index + 1];
    const labelEnd = getEnd(marks[first]);
    const length = Math.floor((labelEnd - (previous ? getEnd(previous) : left) - LABEL_MARGIN_PX) / characterWidth);
    if (!previous || length >= MIN_LABEL_LENGTH) {
      const members = marks.slice(first, index + 1).toReversed();
      groups.push({ marks: members, label: formatLabel(members.map(({ text }) => text), length), labelEnd });
      first = index + 1;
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
    .filter(({ marks, label, labelEnd }) =>
      x >= Math.min(marks[0].x - CURSOR_RANGE_PX, labelEnd - label.length * characterWidth) && x <= labelEnd + CURSOR_RANGE_PX)
    .flatMap(group => group.marks);
  const nearest = marks.toSorted((first, second) => getDistance(first) - getDistance(second)).slice(0, MAX_LISTED_MARKS);
  return { marks: nearest.toSorted((first, second) => first.time - second.time), omitted: marks.length - nearest.length };
}
