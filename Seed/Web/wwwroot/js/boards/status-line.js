import { find, setText } from '../lib/dom.js';

/** @typedef {{ severity: 'ok' | 'warning' | 'critical', text: string }} StatusLine */

const TONES = { ok: 'ok', warning: 'warn', critical: 'crit' };

/** @param {StatusLine} [status] Omit it to hide the line. */
export function renderStatusLine(status) {
  const element = find('#status-line');
  element.hidden = !status;
  element.className = `notice tone ${status ? TONES[status.severity] : ''}`;
  setText(element, status?.text ?? '');
}
