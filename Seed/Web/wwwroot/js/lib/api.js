import { parseOrderedJson, replaceMap } from './json.js';

const REQUEST_TIMEOUT_MS = 60_000;

/** Matches the error messages that Chromium, Firefox and Safari report for a failed `import()`. */
const IMPORT_ERROR_PATTERN = /dynamically imported module|Importing a module script failed/;

export class ApiError extends Error {
  /**
   * @param {string} message
   * @param {number} status The HTTP status, or 0 if there was no response.
   * @param {string} [field] The path of the invalid value in the request body.
   * @param {string} [detail] The message without its subject, such as "must be a number".
   */
  constructor(message, status, field, detail) {
    super(message);
    this.status = status;
    this.field = field;
    this.detail = detail;
  }
}

/** @typedef {Record<string, string | number | string[] | null | undefined>} Query */

/**
 * Appends query parameters to a path. Arrays are encoded as repeated parameters. Empty values are omitted.
 * @param {string} path
 * @param {Query} query
 */
export function withQuery(path, query) {
  const params = new URLSearchParams();
  for (const [name, values] of Object.entries(query)) {
    for (const value of [values].flat()) {
      if (value != null && value !== '') {
        params.append(name, String(value));
      }
    }
  }
  return String(params) ? `${path}?${params}` : path;
}

/**
 * The API never redirects, so a redirect comes from an authenticating proxy whose session has expired.
 * @param {Response} response
 */
const isProxyRedirect = response => response.type === 'opaqueredirect';

/**
 * Checks the session with a separate request, because browsers do not expose the HTTP status of a failed WebSocket handshake.
 * @returns {Promise<'active' | 'expired' | 'unavailable'>}
 */
export async function getSessionState() {
  const response = await fetch('api/v1/me', { redirect: 'manual' }).catch(() => null);
  if (response && (response.status === 401 || isProxyRedirect(response))) {
    return 'expired';
  }
  return response?.ok ? 'active' : 'unavailable';
}

/** @typedef {{ body?: unknown, headers?: Record<string, string>, signal?: AbortSignal, keepKeyOrder?: boolean }} RequestOptions */

/**
 * Sends a request to the API and returns the parsed body with the response headers.
 * @param {string} method
 * @param {string} path The URL-encoded path, relative to /api/v1.
 * @param {RequestOptions} [options]
 * @returns {Promise<{ json: any, headers: Headers }>}
 * @throws {ApiError}
 */
export function send(method, path, { body, headers = {}, signal, keepKeyOrder = false } = {}) {
  const timeout = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
  return fetchJson(`api/v1/${path}`, {
    method,
    headers: body === undefined ? headers : { ...headers, 'Content-Type': 'application/json' },
    body: body === undefined ? undefined : JSON.stringify(body, replaceMap),
    signal: signal ? AbortSignal.any([signal, timeout]) : timeout,
  }, { signal, keepKeyOrder });
}

/**
 * Posts a large file without a timeout, and returns the parsed response.
 * @param {string} url
 * @param {Blob} body
 * @throws {ApiError}
 */
export async function upload(url, body) {
  return (await fetchJson(url, { method: 'POST', body })).json;
}

/**
 * @param {string} url
 * @param {RequestInit} init
 * @param {Pick<RequestOptions, 'signal' | 'keepKeyOrder'>} [options]
 */
async function fetchJson(url, init, { signal, keepKeyOrder = false } = {}) {
  const response = await fetch(url, { ...init, redirect: 'manual' }).catch(() => {
    signal?.throwIfAborted();
    throw new ApiError('The seed did not respond. Check the connection and try again.', 0);
  });
  if (isProxyRedirect(response)) {
    throw new ApiError('Your session has expired. Reload the page to sign in again.', 401);
  }

  // Ignore parse errors, because a reverse proxy can respond with an HTML error page.
  const json = await (keepKeyOrder ? response.text().then(parseOrderedJson) : response.json()).catch(() => undefined);
  signal?.throwIfAborted();
  if (!response.ok || json === undefined) {
    throw new ApiError(json?.error ?? `The seed or a proxy returned an unexpected response (HTTP ${response.status}).`, response.status,
      json?.field, json?.detail);
  }
  return { json, headers: response.headers };
}

/**
 * Like {@link send}, but returns only the body.
 * @param {string} method
 * @param {string} path
 * @param {RequestOptions} [options]
 */
export async function request(method, path, options) {
  return (await send(method, path, options)).json;
}

/**
 * @param {string} path
 * @param {Query} [query]
 * @param {AbortSignal} [signal]
 */
export function get(path, query = {}, signal) {
  return request('GET', withQuery(path, query), { signal });
}

/**
 * @param {string} path
 * @param {unknown} [body]
 */
export function post(path, body = {}) {
  return request('POST', path, { body });
}

/** @param {unknown} error */
export function getErrorMessage(error) {
  if (error instanceof TypeError && IMPORT_ERROR_PATTERN.test(error.message)) {
    return 'Failed to load this part of the page. Try again, or reload the page.';
  }
  return error instanceof Error ? error.message : String(error);
}
