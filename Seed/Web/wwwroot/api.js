// Asks the seed by its API, and sends operators' commands.
const patience = 60_000; // milliseconds

// Gives the answer of the API, or { error } with the reason why there is none.
async function call(path, request) {
  try {
    const answer = await fetch(`api/v1/${path}`, { signal: AbortSignal.timeout(patience), ...request });
    const body = await answer.json().catch(() => ({ error: `the seed or a proxy returned HTTP ${answer.status}` }));
    return body.error ? { error: body.error, status: answer.status } : body;
  } catch {
    return { error: 'no response from the seed; try again' };
  }
}

// Asks the API once.
export async function get(path, request) {
  const answer = await call(path, request);
  if (answer.error) {
    throw Object.assign(new Error(answer.error), { status: answer.status });
  }
  return answer;
}

// Sends an operator's words; gives the answer.
export function send(path, words) {
  return get(path, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(words) });
}

// Sends an operator's words; gives the outcome as a text.
export function say(path, words) {
  return send(path, words).then(({ done }) => done, ({ message }) => message);
}

// The visitor. Viewers see no buttons that only operators may press.
export const visitor = get('me');
visitor.then(({ role }) => document.body.classList.toggle('viewer', role === 'viewer'));
