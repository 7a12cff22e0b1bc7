// The filter field of a page: `/` leads there, Escape empties it, and its text is in the address.
import { keep, put } from './address.js';
import { part } from './elements.js';

// Keeps the field; draw shows the page by its text.
export function searchBy(draw) {
  const field = part('filter');
  keep('filter');
  field.oninput = draw;
  field.form.onsubmit = event => event.preventDefault();
  addEventListener('keydown', event => {
    if (event.key === 'Escape') {
      searchFor('', draw);
    }
    if (event.key === '/' && !event.target.matches('input:not([type=radio])')) {
      event.preventDefault();
      field.focus();
    }
  });
}

// Writes another text into the field, and shows the page by it.
export function searchFor(text, draw) {
  part('filter').value = text;
  put('filter', text);
  draw();
}

// Returns a function that tests whether texts contain all words of the field, whatever their case.
export function searched() {
  const words = part('filter').value.toLowerCase().split(/\s+/).filter(Boolean);
  return (...texts) => {
    const text = texts.join(' ').toLowerCase();
    return words.every(word => text.includes(word));
  };
}
