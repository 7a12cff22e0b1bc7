// Times by the seed's clock, as the browser's may be wrong; written in the browser's time zone.
const dayLength = 86_400_000;
const clockJump = 2000; // milliseconds; less is what an answer takes

// How far the seed's clock is ahead of the browser's, in milliseconds. The next page knows it from the start.
let ahead = Number(sessionStorage.ahead ?? 0);

// The seed's time, in Unix milliseconds.
export function now() {
  return Date.now() + ahead;
}

// Takes the seed's time from an answer. Requests that were made with a wrong time are repeated on `clockset`.
export function setClock(time) {
  const before = ahead;
  ahead = new Date(time) - Date.now();
  sessionStorage.ahead = ahead;
  if (Math.abs(ahead - before) > clockJump) {
    dispatchEvent(new Event('clockset'));
  }
}

// 14:05:09, or 14:05.
export function clock(time, seconds = true) {
  return new Date(time).toTimeString().slice(0, seconds ? 8 : 5);
}

// 24 Dec.
export function day(time) {
  return new Date(time).toLocaleDateString('en-GB', { day: 'numeric', month: 'short' });
}

// The time, with its day if it is further away than one.
export function moment(time, seconds = false) {
  const isNear = Math.abs(now() - time) < dayLength;
  return isNear ? clock(time, seconds) : `${day(time)} ${clock(time, seconds)}`;
}

// A length of time, by its two largest units.
export function length(milliseconds) {
  const seconds = Math.round(milliseconds / 1000);
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  if (seconds < 60) {
    return `${seconds} s`;
  }
  if (hours < 1) {
    return `${minutes} min`;
  }
  return hours < 24 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} d ${hours % 24} h`;
}
