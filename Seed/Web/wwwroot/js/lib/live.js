import { getSessionState } from './api.js';
import { syncClock } from './time.js';
import { getPinnedTime, onUrlChange } from './url.js';

/** The seed responds at least once per second, except for historical queries. */
const LIVE_TIMEOUT_MS = 10_000;
const HISTORY_TIMEOUT_MS = 60_000;
const RECONNECT_DELAY_MS = 1000;
const CLOSE_POLICY_VIOLATION = 1008;

/** Dispatches `message` (a CustomEvent with the response), `disconnect`, `signout` and `upgrade` for the page layout. */
export const liveEvents = new EventTarget();

/** @param {ArrayBuffer} data */
function decode(data) {
  // A Blob would be read through the browser process, which adds a round trip to each message.
  return new Response(new Response(data).body?.pipeThrough(new DecompressionStream('gzip'))).json();
}

/**
 * Opens the page's WebSocket; see LiveWebSocketHandler for the protocol. Requests are scheduled with `requestAnimationFrame`, so they pause
 * while the page is hidden. While the page is pinned to a time, only the first response is rendered.
 * @param {(isFirst: boolean) => string} createRequest `isFirst` is true after connecting and whenever the pinned time changes.
 * @param {(message: any) => void} render
 */
export function subscribe(createRequest, render) {
  let pinnedTime = getPinnedTime();
  let disconnect = connect();

  onUrlChange(() => {
    if (getPinnedTime() !== pinnedTime) {
      pinnedTime = getPinnedTime();
      disconnect();
      disconnect = connect();
    }
  });

  function connect() {
    // Send the first request in the URL to save a round trip.
    const query = new URLSearchParams({ version: document.documentElement.dataset.version ?? '', ask: createRequest(true) });
    const socket = new WebSocket(new URL(`live?${query}`, location.href).href.replace(/^http/, 'ws'));
    socket.binaryType = 'arraybuffer';
    let isClosed = false;
    let isReplaced = false;
    let isFirstResponse = true;

    // Reconnect on timeout, because firewalls, VPNs and system sleep can drop a connection without a `close` event.
    let timeout = setTimeout(reconnect, pinnedTime === null ? LIVE_TIMEOUT_MS : HISTORY_TIMEOUT_MS);

    function close() {
      isClosed = true;
      clearTimeout(timeout);
      socket.onmessage = socket.onclose = null;
      socket.close();
    }

    function reconnect() {
      close();
      liveEvents.dispatchEvent(new Event('disconnect'));
      setTimeout(() => requestAnimationFrame(() => {
        if (!isReplaced) {
          disconnect = connect();
        }
      }), RECONNECT_DELAY_MS);
    }

    function sendNextRequest() {
      if (socket.readyState === WebSocket.OPEN) {
        socket.send(pinnedTime === null ? createRequest(false) : 'time');
        timeout = setTimeout(reconnect, LIVE_TIMEOUT_MS);
      }
    }

    socket.onmessage = async ({ data }) => {
      clearTimeout(timeout);
      const message = await decode(data);
      if (isClosed) {
        return;
      }
      const isHistorical = pinnedTime !== null && isFirstResponse;
      if (message.seed && message.time && !isHistorical) {
        syncClock(message.time);
      }
      liveEvents.dispatchEvent(new CustomEvent('message', { detail: isHistorical ? {} : message }));
      try {
        if (pinnedTime === null || isFirstResponse) {
          render(message);
        }
      } finally {
        isFirstResponse = false;
        requestAnimationFrame(sendNextRequest);
      }
    };
    socket.onclose = async ({ code, reason }) => {
      reconnect();
      if (code === CLOSE_POLICY_VIOLATION && reason.startsWith('version')) {
        liveEvents.dispatchEvent(new Event('upgrade'));
      } else if ((code === CLOSE_POLICY_VIOLATION || isFirstResponse) && await getSessionState() === 'expired') {
        liveEvents.dispatchEvent(new Event('signout'));
      }
    };
    return () => {
      isReplaced = true;
      close();
    };
  }
}
