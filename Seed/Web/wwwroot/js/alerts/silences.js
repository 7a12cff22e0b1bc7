import { post } from '../lib/api.js';
import { find, h, setText } from '../lib/dom.js';
import { FieldError, readFields, renderField } from '../lib/fields.js';
import { openDialog, showFormNotice } from '../lib/form.js';
import { pluralize } from '../lib/format.js';
import { showErrorToast, showToast } from '../lib/notices.js';
import { MINUTE, localizeTimestamps, now } from '../lib/time.js';
import { currentUser } from '../lib/user.js';
import { describeAlerts, sendCommand } from './commands.js';
import { renderDurationField } from './duration-field.js';
import { getCommonMatchers, matchesSilence } from './model.js';

/** @typedef {import('./model.js').Alert} Alert */
/** @typedef {import('./model.js').Silence} Silence */

const MAX_PREVIEW_TARGETS = 5;
const MIN_ROUNDED_MINUTES = 6 * 60;

/** @param {Silence} silence */
const expire = silence => post(`silences/${encodeURIComponent(silence.id)}/end`);

/** @param {Silence} silence */
function formatRemainingTime(silence) {
  const minutes = Math.max(1, Math.ceil((Date.parse(silence.until) - now()) / MINUTE));
  if (minutes < MIN_ROUNDED_MINUTES && minutes % 60 !== 0) {
    return `${minutes}m`;
  }
  // Round up, so that editing the reason never shortens the mute.
  const hours = Math.ceil(minutes / 60);
  return hours % 24 === 0 ? `${hours / 24}d` : `${hours}h`;
}

/**
 * Edits the silence of one alert, which may have resolved since. The seed replaces the existing silence.
 * @param {Silence} silence
 */
function openAlertSilenceEditor(silence) {
  return openDialog({
    title: `Edit mute ${silence.id}`,
    content: [
      renderDurationField(formatRemainingTime(silence)),
      renderField({ path: 'why', label: 'Reason' }, silence),
      h('p', { class: 'notice info', role: 'status' }, `Mutes ${silence.description}`),
    ],
    submitLabel: 'Save',
    submit: async form => {
      const { for: duration, why } = readFields(form);
      await post(`alerts/${encodeURIComponent(silence.alert)}/silence`, { for: duration, why });
      showToast(`Muted ${silence.description} for ${duration}`);
    },
  });
}

/** @param {Alert[]} matches */
function describeMatches(matches) {
  const targets = [...new Set(matches.map(alert => alert.node))];
  const more = targets.length > MAX_PREVIEW_TARGETS ? ` and ${targets.length - MAX_PREVIEW_TARGETS} more` : '';
  return matches.length === 0 ? 'Matches no active alerts'
    : `Matches ${pluralize(matches.length, 'active alert')} on ${targets.slice(0, MAX_PREVIEW_TARGETS).join(', ')}${more}`;
}

/**
 * Opens the dialog that silences the selected alerts or creates a matcher-based silence. As in Alertmanager, editing a silence creates a
 * new one and expires the original.
 * @param {object} options
 * @param {Alert[]} options.active The active alerts, for the preview.
 * @param {boolean} [options.isTruncated] Whether `active` is incomplete.
 * @param {Alert[]} [options.selected]
 * @param {Silence} [options.silence] The silence to edit.
 */
export async function openSilenceDialog({ active, isTruncated, silence, selected = [] }) {
  if (silence?.alert) {
    return openAlertSilenceEditor(silence);
  }
  const { scoped } = await currentUser;
  const values = silence ?? getCommonMatchers(selected);
  const suggest = (/** @type {'rule' | 'node'} */ key) => [...new Set(active.map(alert => alert[key]))];
  const matchers = h('div', { class: 'stack', hidden: selected.length > 0 },
    h('div', { class: 'fields' },
      renderField({ path: 'rule', label: 'Rule', placeholder: 'Any', options: suggest('rule') }, values),
      renderField({ path: 'node', label: 'Node or check', placeholder: 'Any', options: suggest('node') }, values)),
    renderField({ path: 'labels', label: 'Labels', type: 'map', hint: 'One name=value per line. Matchers support * and ? wildcards.' },
      values));
  const scope = renderField({
    path: 'scope',
    label: 'Applies to',
    type: 'select',
    options: [
      ['selected', `Only ${describeAlerts(selected)}, including recurrences`],
      ['matchers', 'All alerts that match, including new ones'],
    ],
  });
  const preview = h('p', { class: 'notice info', role: 'status' });
  const readMatchers = () => {
    const { rule, node, labels } = readFields(matchers);
    return { rule, node, labels };
  };
  const getMatches = () => {
    const current = readMatchers();
    return Object.values(current).some(Boolean) ? active.filter(alert => matchesSilence(current, alert)) : null;
  };
  let isConfirmed = false;

  function updatePreview() {
    matchers.hidden = selected.length > 0 && /** @type {HTMLSelectElement} */ (find('select', scope)).value === 'selected';
    isConfirmed = false;
    try {
      const matches = matchers.hidden ? selected : getMatches();
      const note = isTruncated && !matchers.hidden ? ' in the truncated list; other alerts may match' : '';
      setText(preview, matches ? describeMatches(matches) + note : 'Enter a rule, node or label');
    } catch (error) {
      if (!(error instanceof FieldError)) {
        throw error;
      }
      setText(preview, error.message);
    }
  }

  /** @param {HTMLFormElement} form */
  async function submit(form) {
    const { for: duration, why } = readFields(form);
    if (matchers.hidden) {
      showToast(`Muted ${describeAlerts(await sendCommand(selected, 'silence', { for: duration, why }))} for ${duration}`);
    } else if (getMatches()?.length === 0 && !isTruncated && !isConfirmed) {
      isConfirmed = true;
      showFormNotice(form, 'warn', 'This mute matches no active alerts. Submit it again to create it anyway.');
      return false;
    } else {
      const { done } = await post('silences', { ...readMatchers(), for: duration, why });
      showToast(localizeTimestamps(done), { tone: done.includes('Warning:') ? 'warn' : 'ok' });
    }
    if (silence) {
      await expire(silence).catch(showErrorToast);
    }
    return true;
  }

  [scope, matchers].forEach(element => element.addEventListener('input', updatePreview));
  updatePreview();
  return openDialog({
    title: silence ? `Edit mute ${silence.id}` : selected.length ? `Mute ${describeAlerts(selected)}` : 'Mute matching alerts',
    content: [
      selected.length > 0 && !scoped && scope,
      matchers,
      renderDurationField(silence && formatRemainingTime(silence)),
      renderField({ path: 'why', label: 'Reason' }, silence),
      preview,
    ],
    submitLabel: silence ? 'Save' : 'Mute',
    submit,
  });
}
