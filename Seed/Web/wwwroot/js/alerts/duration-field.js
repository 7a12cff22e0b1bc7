import { find, h, setText } from '../lib/dom.js';
import { renderField } from '../lib/fields.js';
import { DAY, HOUR, MINUTE, SECOND, formatDateTime, now } from '../lib/time.js';

const PRESETS = ['30m', '2h', '12h', '1d', '7d'];

/** @type {Record<string, number>} */
const UNITS = { s: SECOND, m: MINUTE, h: HOUR, d: DAY };

/**
 * Renders the `for` field of a mute or maintenance window, with buttons for common durations.
 * @param {string} [value]
 */
export function renderDurationField(value = '2h') {
  const field = renderField({ path: 'for', label: 'Duration', required: true, hint: 'For example, "45m", "6h" or "3d"' }, { for: value });
  const input = /** @type {HTMLInputElement} */ (find('input', field));
  const end = h('span', { class: 'hint end', role: 'status' });
  const showEnd = () => {
    const match = /^(\d{1,6}(?:\.\d+)?) ?([smhd])$/.exec(input.value.trim());
    setText(end, match ? `Ends ${formatDateTime(now() + Number(match[1]) * UNITS[match[2]])}` : '');
  };
  const select = (/** @type {string} */ preset) => {
    input.value = preset;
    showEnd();
  };
  input.addEventListener('input', showEnd);
  showEnd();
  field.append(h('div', { class: 'row' },
    PRESETS.map(preset => h('button', { type: 'button', class: 'btn sm', onclick: () => select(preset) }, preset)), end));
  return field;
}
