// One socket for the page: it sends the page's question, and the next one when the answer is drawn. A hidden page asks nothing.
import { past } from './address.js';
import { clock, day, now, setClock } from './clock.js';
import { part, write } from './elements.js';
import { showPast } from './past.js';

const time = document.querySelector('#now time');

// Longest time until an answer, in milliseconds. A visible page gets one each second; the past takes longer to read.
const patience = past ? 60_000 : 10_000;
const pauseBeforeDialling = 1000;

// The socket's address has the first question, so that its answer is on its way when the socket opens.
function dial(question) {
  const query = new URLSearchParams({ version: document.documentElement.dataset.version, ask: question });
  const address = new URL(`live?${query}`, location.href);
  const socket = new WebSocket(address.href.replace(/^http/, 'ws'));
  socket.binaryType = 'arraybuffer';
  return socket;
}

// Answers are gzipped JSON.
async function unpack(data) {
  const text = new Blob([data]).stream().pipeThrough(new DecompressionStream('gzip'));
  return new Response(text).json();
}

// Fills every page's first line: the seed's name and time, the number of firing alerts, and the way to containers if there are any.
function writeHeader({ seed, time: seedTime, firing, containers }) {
  document.body.classList.remove('away');
  if (seed) {
    sessionStorage.seed = seed;
    write(part('seed'), seed);
  }
  if (seedTime && !past) {
    setClock(seedTime);
    write(time, clock(seedTime));
  }
  if (firing !== undefined) {
    write(part('firing'), `${firing || ''}`);
  }
  if (containers !== undefined) {
    sessionStorage.containers = containers || '';
    showContainers();
  }
}

// Browsers hide why a socket did not open: who was signed out learns it from the API.
async function isSignedOut() {
  const answer = await fetch('api/v1/me').catch(() => null);
  return answer?.status === 401;
}

// A fleet without containers has no such page in its menu.
function showContainers() {
  const link = part('to-containers');
  link.hidden = !sessionStorage.containers && !link.ariaCurrent;
}

// question: returns the question to ask; its argument is true when the page starts over. draw: takes each answer.
export function follow(question, draw) {
  const socket = dial(question(true));
  let wasOpen = false;

  // Firewalls, VPNs and sleep cut connections without informing the browser: a question without an answer shows it.
  let silence = setTimeout(dialAgain, patience);

  function dialAgain() {
    clearTimeout(silence);
    socket.onmessage = null;
    socket.onclose = null;
    socket.close();
    if (!past) {
      document.body.classList.add('away');
    }
    // A hidden page has no frames, and needs no socket.
    setTimeout(() => requestAnimationFrame(() => follow(question, draw)), pauseBeforeDialling);
  }

  function ask() {
    if (socket.readyState === WebSocket.OPEN) {
      socket.send(question(false));
      silence = setTimeout(dialAgain, patience);
    }
  }

  socket.onopen = () => {
    wasOpen = true;
  };
  socket.onmessage = async ({ data }) => {
    clearTimeout(silence);
    const answer = await unpack(data);
    writeHeader(answer);
    try {
      draw(answer);
    } finally {
      // The past needs no updates.
      if (!past) {
        requestAnimationFrame(ask);
      }
    }
  };
  socket.onclose = async ({ code }) => {
    dialAgain();
    // Signed out, or the seed has another version: the reloaded page explains it.
    if (code === 1008 || (!wasOpen && await isSignedOut())) {
      location.reload();
    }
  };
}

if (sessionStorage.seed) {
  write(part('seed'), sessionStorage.seed);
}
showContainers();
if (past) {
  showPast(time);
}

// On paper the time has its day.
addEventListener('beforeprint', () => {
  time.dataset.day = past ? '' : day(now());
});
