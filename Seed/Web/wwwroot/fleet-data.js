// The fleet as columns: fleet.name[3] and fleet.cpu[3] are of one node. Frames bring it up to date.
import { sendsNumbers } from './states.js';

const trailLength = 60; // seconds
const asBefore = -1; // stands in a frame for a value that has not changed
const unknown = 255; // in a trail

export const fleet = { name: [] };
const trails = new Map(); // name -> its CPU in the last minute, a percentage or null for each second
let shownSecond = 0; // of the newest frame, by the seed's clock

// The indexes of all nodes.
export function allNodes() {
  return [...fleet.name.keys()];
}

// The second that the newest frame shows.
export function newestSecond() {
  return shownSecond;
}

// The CPU of a node in the last minute.
export function trailOf(name) {
  return trails.get(name);
}

// A trail as the seed sends it: a byte a second, in half percents.
function readTrail(text) {
  const bytes = Array.from(atob(text), letter => letter.charCodeAt(0));
  return bytes.map(byte => byte === unknown ? null : byte / 2);
}

// Extends a trail when some seconds have passed. A node without a new sample keeps its last number.
function extend(trail, passed, value) {
  if (!passed) {
    return [...trail.slice(0, -1), value];
  }
  const missed = Array(Math.max(0, Math.min(passed, trailLength) - 1)).fill(null);
  return [...trail, ...missed, value].slice(-trailLength);
}

// Takes what changed.
export function takeFrame(frame) {
  for (const [key, value] of Object.entries(frame)) {
    const before = fleet[key];
    fleet[key] = Array.isArray(value) ? value.map((item, node) => item === asBefore ? before[node] : item) : value;
  }
  const second = Math.floor(frame.time / 1000);
  const passed = second - shownSecond;
  shownSecond = second;
  fleet.name.forEach((name, node) => {
    if (frame.trail) {
      trails.set(name, readTrail(frame.trail[node]));
    } else {
      const value = sendsNumbers(fleet.state[node]) ? fleet.cpu[node] : null;
      trails.set(name, extend(trails.get(name) ?? Array(trailLength).fill(null), passed, value));
    }
  });
  if (frame.name) {
    forgetOthers(trails, fleet.name);
  }
}

// Drops what belongs to nodes that are gone: a page stays open for weeks.
export function forgetOthers(byName, names) {
  const known = new Set(names);
  for (const name of byName.keys()) {
    if (!known.has(name)) {
      byName.delete(name);
    }
  }
}
