// The first line of a page that shows a moment of the past.
import { past } from './address.js';
import { moment } from './clock.js';
import { part, write } from './elements.js';

// Shows the moment, and the way back to now.
export function showPast(time) {
  document.body.classList.add('past');
  write(document.querySelector('#now .live'), 'HISTORY');
  write(time, moment(past, true));
  const live = new URL(location.href);
  live.searchParams.delete('at');
  part('back').hidden = false;
  part('back').href = live.href;
  addEventListener('keydown', event => {
    if (event.key === 'n' && !event.target.matches('input')) {
      location.href = live.href;
    }
  });

  // The other pages show the same moment; alerts and services are those of now.
  for (const link of document.querySelectorAll('nav a:not([href=alerts], [href=services])')) {
    link.search = new URLSearchParams({ at: new Date(past).toISOString() });
  }
}
