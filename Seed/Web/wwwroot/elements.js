// Finds, makes and writes elements of a page.
import { signs } from './states.js';

// The element with an id.
export function part(id) {
  return document.getElementById(id);
}

// A new element; look is its class, content its texts and elements.
export function make(tag, look = '', ...content) {
  const element = document.createElement(tag);
  element.className = look;
  element.append(...content);
  return element;
}

// A line of a table; cells: [class, content] of each.
export function lineOf(...cells) {
  return make('tr', '', ...cells.map(([look, content]) => make('td', look, content)));
}

// Writes only what changed, so that nothing is read out or painted twice.
export function write(element, text, look) {
  if (element.textContent !== text) {
    element.textContent = text;
  }
  if (look !== undefined && element.className !== look) {
    element.className = look;
  }
}

// Says why there is no answer where the answer would be. The next answer is written with a class of its own.
export function writeProblem(element, error) {
  write(element, error.message, 'problem');
}

// A sign for the eyes; screen readers read the word after it.
export function signOf(look, glyph) {
  return Object.assign(make('span', `sign ${look}`.trim(), glyph), { ariaHidden: 'true' });
}

// The first sentence of a page, after a sign for its severity.
export function writeAnswer(element, look, glyph, text) {
  if (element.textContent !== glyph + text || element.firstChild.className !== `sign ${look}`) {
    element.replaceChildren(signOf(look, glyph), text);
  }
}

// A state as sign and word.
export function stateOf(state) {
  return make('span', state, signOf('', signs[state]), make('span', 'word', state));
}
