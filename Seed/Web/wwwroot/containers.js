// Containers, services and jobs of all machines: their agents look while this page is open.
import { actButton } from './actions.js';
import { chosen, keep, nodeLink } from './address.js';
import { get, visitor } from './api.js';
import { length, moment } from './clock.js';
import { lineOf, make, part, write } from './elements.js';
import { listIn } from './list.js';
import { readEvery } from './reader.js';
import { searchBy, searched } from './search.js';
import { percent, size } from './units.js';

const pause = 2000; // milliseconds between two questions
const costShare = 20; // reading takes no more than a twentieth of the time, however many containers there are

let answer = { workloads: [], total: 0, silent: 0 };

// The state, or what its health check finds.
function stateOf({ state, health, trouble }) {
  const word = state === 'running' && health ? health : state;
  return make('span', trouble ? 'down' : ['running', 'healthy', 'good'].includes(word) ? 'up' : 'quiet', word);
}

const { role } = await visitor;

// The name of a container or service, by which an operator acts on it.
function nameOf({ node, engine, name }) {
  const target = engine === 'systemd' ? name : `container:${name}`;
  return role === 'operator' ? actButton(name, 'link', `${name} on ${node}`, { node, target }) : name;
}

const keyOf = ({ node, name, id }) => `${node} ${name} ${id}`;

// A time of the API; there may be none.
const timeOf = time => time ? moment(Date.parse(time)) : '';

const showJobs = listIn(document.querySelector('#jobs tbody'), keyOf, job => lineOf(
  ['name', job.name],
  ['text', nodeLink(job.node)],
  ['text', stateOf(job)],
  ['text', timeOf(job.started)],
  ['', job.duration === null ? '' : length(job.duration * 1000)],
  ['text more', timeOf(job.next)],
  ['text more', job.output ?? ''],
));
const showRunning = listIn(document.querySelector('#containers tbody'), keyOf, container => lineOf(
  ['name', nameOf(container)],
  ['text', nodeLink(container.node)],
  ['text', stateOf(container)],
  ['', percent(container.cpu * 100)],
  ['', size(container.memory_bytes)],
  ['more', container.memory_limit_bytes === null ? '' : size(container.memory_limit_bytes)],
  ['text more', timeOf(container.started)],
  ['text more', container.image ?? ''],
));

// Shows those that fit the filter.
function draw() {
  const fits = searched();
  const isJobs = chosen('kind') === 'jobs';
  const show = isJobs ? showJobs : showRunning;
  part('jobs').hidden = !isJobs;
  part('containers').hidden = isJobs;
  show(answer.workloads.filter(({ name, node, state, health, image }) => fits(name, node, state, health ?? '', image ?? '')));
}

// The first sentence.
function answerText(workloads) {
  const [first] = workloads;
  const what = { containers: 'containers', units: 'units', jobs: 'jobs' }[chosen('kind')];
  if (!first) {
    return `No ${what} found`;
  }
  const troubled = workloads.filter(({ trouble }) => trouble).length;
  if (what === 'jobs') {
    return troubled
      ? `${troubled} of ${answer.total} ${answer.total === 1 ? 'job' : 'jobs'} ${troubled === 1 ? 'needs' : 'need'} attention`
      : `${answer.total === 1 ? '1 job' : `All ${answer.total} jobs`} OK`;
  }
  return `${answer.total} ${answer.total === 1 ? what.slice(0, -1) : what}; busiest: ${first.name} on ${first.node}`;
}

// Reads all of them.
async function read(isNewest) {
  const found = await get(chosen('kind'));
  if (!isNewest()) {
    return;
  }
  answer = found;
  write(part('answer'), answerText(answer.workloads));
  write(part('more'), answer.silent ? `${answer.silent} ${answer.silent === 1 ? 'node' : 'nodes'} did not respond.` : '');
  draw();
}

keep('kind');
searchBy(draw);
document.querySelector('fieldset').onchange = readEvery(pause, read, costShare);
