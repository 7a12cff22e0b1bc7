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
import { getCommonMatchers, matchesMute } from './model.js';

/** @typedef {import('./model.js').Alert} Alert */
/** @typedef {import('./model.js').Mute} Mute */

const MAX_PREVIEW_TARGETS = 5;
const MIN_ROUNDED_MINUTES = 6 * 60;

/** @param {Mute} mute */
const endMute = mute => post(`silences/${encodeURIComponent(mute.id)}/end`);

/** @param {Mute} mute */
function formatRemainingTime(mute) {
  const minutes = Math.max(1, Math.ceil((Date.parse(mute.until) - now()) / MINUTE));
  if (minutes < MIN_ROUNDED_MINUTES && minutes % 60 !== 0) {
    return `${minutes}m`;
  }
  // Round up, so that editing the reason never shortens the mute.
  const hours = Math.ceil(minutes / 60);
  return hours % 24 === 0 ? `${hours / 24}d` : `${hours}h`;
}

/**
 * Edits the mute of one alert, which may have resolved since. The seed replaces the existing mute.
 * @param {Mute} mute
 */
function openAlertMuteEditor(mute) {
  return openDialog({
    title: `Edit mute ${mute.id}`,
    content: [
      renderDurationField(formatRemainingTime(mute)),
      renderField({ path: 'why', label: 'Reason' }, mute),
      h('p', { class: 'notice info', role: 'status' }, `Mutes ${mute.description}`),
    ],
    submitLabel: 'Save',
    submit: async form => {
      const { for: duration, why: reason } = readFields(form);
      await post(`alerts/${encodeURIComponent(mute.alert)}/silence`, { for: duration, why: reason });
      showToast(`Muted ${mute.description} for ${duration}`);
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
 * Opens the dialog that mutes the selected alerts or creates a matcher-based mute. As in Alertmanager, editing a mute creates a
 * new one and expires the original.
 * @param {object} options
 * @param {Alert[]} options.active The active alerts, for the preview.
 * @param {boolean} [options.isTruncated] Whether `active` is incomplete.
 * @param {Alert[]} [options.selected]
 * @param {Mute} [options.mute] The mute to edit.
 */
export async function openMuteDialog({ active, isTruncated, mute, selected = [] }) {
  if (mute?.alert) {
    return openAlertMuteEditor(mute);
  }
  const { scoped } = await currentUser;
  const values = mute ?? getCommonMatchers(selected);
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
    return Object.values(current).some(Boolean) ? active.filter(alert => matchesMute(current, alert)) : null;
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
    const { for: duration, why: reason } = readFields(form);
    if (matchers.hidden) {
      showToast(`Muted ${describeAlerts(await sendCommand(selected, 'silence', { for: duration, why: reason }))} for ${duration}`);
    } else if (getMatches()?.length === 0 && !isTruncated && !isConfirmed) {
      isConfirmed = true;
      showFormNotice(form, 'warn', 'This mute matches no active alerts. Submit it again to create it anyway.');
      return false;
    } else {
      const { done } = await post('silences', { ...readMatchers(), for: duration, why: reason });
      showToast(localizeTimestamps(done), { tone: done.includes('Warning:') ? 'warn' : 'ok' });
    }
    if (mute) {
      await endMute(mute).catch(showErrorToast);
    }
    return true;
  }

  [scope, matchers].forEach(element => element.addEventListener('input', updatePreview));
  updatePreview();
  return openDialog({
    title: mute ? `Edit mute ${mute.id}` : selected.length ? `Mute ${describeAlerts(selected)}` : 'Mute matching alerts',
    content: [
      selected.length > 0 && !scoped && scope,
      matchers,
      renderDurationField(mute && formatRemainingTime(mute)),
      renderField({ path: 'why', label: 'Reason' }, mute),
      preview,
    ],
    submitLabel: mute ? 'Save' : 'Mute',
    submit,
  });
}
