// The choices on a page are in its address, so that the address can be sent to somebody.
import { make } from './elements.js';

const asked = new URLSearchParams(location.search);

// `?at=` shows a moment of the past: milliseconds, or null for now.
export const past = Date.parse(asked.get('at') ?? '') || null;

// The address of another page, at the same moment.
export function to(page, values = {}, time = past) {
  const query = new URLSearchParams(values);
  if (time) {
    query.set('at', new Date(time).toISOString());
  }
  return query.size ? `${page}?${query}` : page;
}

// A link to a node.
export function nodeLink(name, time = past, text = name) {
  return Object.assign(make('a', '', text), { href: to('node', { name }, time) });
}

// A link to a service; services are shown as they are now.
export function serviceLink(name) {
  return Object.assign(make('a', '', name), { href: to('checks', { name }, null) });
}

// `?id=`, the link of a message, shows its alerts alone: one by its id, or all of an incident. Once they are forgotten, it shows all.
export function askedFor(alerts) {
  const wanted = asked.get('id');
  const found = alerts.filter(({ id, incident }) => wanted && (id === wanted || incident === wanted));
  return found.length ? found : alerts;
}

// All fields of a name: one, or the choices of a group.
function fieldsOf(name) {
  return [...document.getElementsByName(name)];
}

// The value of a field, or of the choice that is made in a group.
export function chosen(name) {
  return fieldsOf(name).find(field => field.type !== 'radio' || field.checked)?.value ?? '';
}

// Takes the values of these fields from the address, and writes them there when they change; what is usual is left out.
export function keep(...names) {
  for (const name of names) {
    const usual = chosen(name);
    for (const field of fieldsOf(name)) {
      const isChoice = field.type === 'radio';
      if (!isChoice) {
        field.value = asked.get(name) ?? '';
      } else if (field.value === asked.get(name)) {
        field.checked = true;
      }
      field.addEventListener(isChoice ? 'change' : 'input', () => put(name, chosen(name), usual));
    }
  }
}

// Writes a value into the address.
export function put(name, value, usual = '') {
  const address = new URL(location.href);
  if (value === usual) {
    address.searchParams.delete(name);
  } else {
    address.searchParams.set(name, value);
  }
  history.replaceState(null, '', address);
}
