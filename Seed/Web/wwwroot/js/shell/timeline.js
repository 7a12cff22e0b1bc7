// Shows a timeline in the header with the number of firing alerts per minute over the last hour. Selecting a position pins the page to that
// time.
import { get } from '../lib/api.js';
import { find, h } from '../lib/dom.js';
import { pluralize } from '../lib/format.js';
import { liveEvents } from '../lib/live.js';
import { poll } from '../lib/poll.js';
import { HOUR, MINUTE, SECOND, formatTime, now } from '../lib/time.js';
import { getPinnedTime, onUrlChange, setPinnedTime } from '../lib/url.js';

/** @typedef {{ severity: string, fired: string | null, resolved: string | null, cause: string }} Alert */

const BAR_COUNT = HOUR / MINUTE;

/** The maximum value of `--alerts`, which sets the bar height in look.css. */
const MAX_BAR_LEVEL = 10;

/** The cache lifetime. A change in the number of firing alerts invalidates the cache earlier. */
const MAX_AGE_MS = 5 * MINUTE;

/**
 * @param {Alert[]} alerts
 * @param {number} start
 */
function renderBars(alerts, start) {
  const counted = alerts.filter(alert => alert.fired && alert.severity !== 'info' && !alert.cause);
  const intervals = counted.map(({ severity, fired, resolved }) =>
    ({ severity, from: Date.parse(fired ?? ''), to: resolved ? Date.parse(resolved) : Infinity }));
  const minutes = Array.from({ length: BAR_COUNT }, (_, index) =>
    intervals.filter(({ from, to }) => from < start + (index + 1) * MINUTE && to >= start + index * MINUTE));
  const scale = MAX_BAR_LEVEL / Math.max(MAX_BAR_LEVEL, ...minutes.map(firing => firing.length));
  return minutes.map((firing, index) => {
    const bar = h('i', {
      class: firing.some(alert => alert.severity === 'critical') ? 'crit' : firing.length > 0 && 'warn',
      title: `${formatTime(start + index * MINUTE, false)}: ${pluralize(firing.length, 'alert')}`,
    });
    bar.style.setProperty('--alerts', String(Math.ceil(firing.length * scale)));
    return bar;
  });
}

export function initTimeline() {
  const timeline = h('div', {
    class: 'timeline', role: 'slider', tabindex: 0, 'aria-label': 'Go to a time in the last hour',
    'aria-valuemin': -HOUR / SECOND, 'aria-valuemax': 0,
  });
  let start = now() - HOUR;

  function renderPosition() {
    const pinnedTime = getPinnedTime();
    const fraction = pinnedTime === null ? 1 : Math.max(0, Math.min(1, (pinnedTime - start) / HOUR));
    timeline.style.setProperty('--at', `${100 * fraction}%`);
    timeline.ariaValueNow = String(Math.round((fraction - 1) * HOUR / SECOND));
    timeline.ariaValueText = pinnedTime === null ? 'Live' : formatTime(pinnedTime);
    [...timeline.children].forEach((bar, index) => bar.classList.toggle('later', index > fraction * BAR_COUNT));
  }

  /** @param {number} time */
  function goTo(time) {
    setPinnedTime(time < now() ? Math.floor(time / SECOND) * SECOND : null);
  }

  timeline.addEventListener('click', event => {
    const { left, width } = timeline.getBoundingClientRect();
    goTo(start + (event.clientX - left) / width * HOUR);
  });
  timeline.addEventListener('keydown', event => {
    const current = getPinnedTime() ?? now();
    const time = { ArrowLeft: current - MINUTE, ArrowRight: current + MINUTE, Home: start, End: Infinity }[event.key];
    if (time !== undefined) {
      event.preventDefault();
      goTo(time);
    }
  });
  find('#clock').before(h('span', { class: 'quiet small timeline-label' }, 'Alerts, last hour'), timeline);
  onUrlChange(renderPosition);
  renderPosition();

  /** @type {Alert[]} */
  let alerts = [];
  let expiresAt = 0;
  let firingCount = 0;
  liveEvents.addEventListener('message', event => {
    const { firing = firingCount } = /** @type {CustomEvent} */ (event).detail;
    if (firing !== firingCount) {
      firingCount = firing;
      expiresAt = 0;
    }
  });
  poll(MINUTE, async signal => {
    if (timeline.checkVisibility()) {
      if (performance.now() >= expiresAt) {
        ({ alerts } = await get('alerts', {}, signal));
        expiresAt = performance.now() + MAX_AGE_MS;
      }
      start = now() - HOUR;
      timeline.replaceChildren(...renderBars(alerts, start));
      renderPosition();
    }
  });
}
