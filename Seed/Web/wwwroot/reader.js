// Reads from the seed again and again, while the page is visible, and shows the reason when that fails.
import { part, write } from './elements.js';
import { follow } from './feed.js';

const patience = 20_000; // milliseconds until a question without an answer is asked again

// read: reads and draws; it gets a function that says whether no newer reading has begun. costShare: reading takes no more than this
// part of the time, however much there is; 0: that does not matter. Gives the function that reads at once.
export function readEvery(pause, read, costShare = 0) {
  let nextRead = 0; // by the browser's clock
  let reads = 0;

  async function readNow() {
    const begun = Date.now();
    reads += 1;
    const mine = reads;
    nextRead = begun + Math.max(pause, patience);
    await read(() => mine === reads).catch(error => write(part('more'), error.message));
    if (mine === reads) {
      nextRead = Math.max(begun + pause, Date.now() + costShare * (Date.now() - begun));
    }
  }

  // The socket keeps the clock, and decides when to ask again.
  follow(() => 'time', () => {
    if (Date.now() >= nextRead) {
      readNow();
    }
  });
  return readNow;
}
