// The same charts of several nodes, one over the other.
import { nodeLink } from './address.js';
import { make, part, write } from './elements.js';
import { follow } from './feed.js';
import { figureOf, showFigures } from './figures.js';
import { charts } from './history.js';

const mostNodes = 8;

let names = new URLSearchParams(location.search).getAll('node').slice(0, mostNodes);

// The button that takes a node away.
function removerOf(name) {
  const button = make('button', '', `${name} ×`);
  button.type = 'button';
  button.ariaLabel = `Remove ${name}`;
  button.onclick = () => choose(names.filter(other => other !== name));
  return button;
}

// Rebuilds the page for the chosen nodes.
function build() {
  write(part('answer'), names.length ? new Intl.ListFormat('en-GB').format(names) : 'Select nodes to compare');
  document.title = names.length ? part('answer').textContent : 'Compare';
  part('chosen').replaceChildren(...names.map(removerOf));
  const groups = names.length ? charts.map(shown =>
    names.map(name => figureOf(shown, name, make('h3', '', nodeLink(name)), name === names.at(-1)))) : [];
  part('charts').replaceChildren(...groups.map(group =>
    make('section', '', make('h2', 'subject', group[0].name), ...group.map(({ element }) => element))));
  showFigures(groups.flat());
}

// Shows other nodes, and writes them into the address.
function choose(wanted) {
  names = wanted.slice(0, mostNodes);
  const address = new URL(location.href);
  address.searchParams.delete('node');
  for (const name of names) {
    address.searchParams.append('node', name);
  }
  history.replaceState(null, '', address);
  build();
}

document.querySelector('.tools').onsubmit = event => event.preventDefault();
part('add').onchange = ({ target }) => {
  if (target.value && !names.includes(target.value)) {
    choose([...names, target.value]);
  }
  target.value = '';
};
build();

// The names to choose from come once; then only the clock.
follow(() => part('nodes').childElementCount ? 'time' : 'fleet', ({ name: all }) => {
  if (all) {
    part('nodes').replaceChildren(...all.map(value => Object.assign(make('option'), { value })));
  }
});
