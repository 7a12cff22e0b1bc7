// Public incidents. They contain no names of machines: the operator writes the text.
import { get, say, visitor } from './api.js';
import { ask } from './ask.js';
import { moment } from './clock.js';
import { make, part, write } from './elements.js';

// The fields of a new incident.
const fields = { title: 'public title', text: 'description' };

// Whether there is a public page.
export const isPublic = (await visitor).public_page;
part('public').hidden = !isPublic;

// Sends an operator's words, and shows the outcome.
export async function act(path, words) {
  write(part('more'), await say(path, words));
  await showIncidents();
}

// The form that opens an incident, from an alert or on its own.
export function askIncident(title, alert) {
  return ask(title, [], fields, words => act('incidents', alert ? { ...words, alert } : words));
}

// A line about an incident, with what an operator can do about it.
function lineOf({ id, title, state, kind, from, updates }) {
  const start = state === 'open' ? kind : `${kind}, from ${moment(Date.parse(from))}`;
  return make(
    'li',
    '',
    `${title} `,
    make('span', 'quiet', `${start}: ${updates.at(-1)?.text ?? ''}`),
    ask('Update', [], { text: 'status update' }, words => act(`incidents/${id}/update`, words)),
    ask('End', [], { text: 'resolution' }, words => act(`incidents/${id}/end`, words)),
  );
}

// Shows the incidents that are not over. A form that somebody fills in stays.
export async function showIncidents() {
  if (!isPublic) {
    return;
  }
  const incidents = await get('incidents');
  const current = incidents.filter(({ state }) => state !== 'over');
  write(part('told-count'), `${current.length || 'none'}`);
  if (document.querySelector('#public .ask[open]')) {
    return;
  }
  part('told').replaceChildren(...current.map(lineOf));
  if (!part('open').childElementCount) {
    part('open').append(askIncident('Post incident'));
  }
}
