import { ApiError, getErrorMessage } from './api.js';
import { find, findAll, h, renderMessage } from './dom.js';
import { FieldError, NAME_FIELD } from './fields.js';
import { renderNoticeContent, renderSessionExpired } from './notices.js';

/** @typedef {import('./dom.js').Child} Child */

const UNSAVED_CHANGES_MESSAGE = 'You have unsaved changes. Select Cancel to discard them.';

let nextDialogId = 0;

addEventListener('beforeunload', event => {
  if (document.querySelector('form[data-dirty]')) {
    event.preventDefault();
  }
});

// Intercept Escape on keydown, because browsers ignore repeated attempts to prevent a dialog's `cancel` event.
addEventListener('keydown', event => {
  const dialog = event.key === 'Escape' && !event.isComposing ? findAll('dialog[open]').at(-1) : undefined;
  const form = dialog?.querySelector('form[data-dirty]');
  if (form instanceof HTMLFormElement && !form.querySelector(':popover-open')) {
    event.preventDefault();
    showFormNotice(form, 'warn', UNSAVED_CHANGES_MESSAGE);
  }
});

/** @param {HTMLFormElement} form */
export function clearFormErrors(form) {
  findAll('[aria-invalid]', form).forEach(control => control.removeAttribute('aria-invalid'));
  findAll('.field > .error', form).forEach(error => error.hidden = true);
  form.querySelector('.form-notice')?.remove();
}

/**
 * Shows a notice at the end of the form's body.
 * @param {HTMLFormElement} form
 * @param {string} tone
 * @param {...Child} content
 */
export function showFormNotice(form, tone, ...content) {
  form.querySelector('.form-notice')?.remove();
  const notice = h('div', { class: `form-notice notice ${tone}`, role: 'alert' }, content.map(renderNoticeContent));
  (findAll('.body', form).at(-1) ?? form).append(notice);
  notice.scrollIntoView({ block: 'nearest' });
}

/**
 * Shows a notice until the form is edited, because a result applies only to the values that were tested.
 * @type {typeof showFormNotice}
 */
export function showTestResult(form, tone, ...content) {
  showFormNotice(form, tone, ...content);
  const notice = form.querySelector('.form-notice');
  form.addEventListener('input', () => notice?.remove(), { once: true });
}

/**
 * Returns the label of a control. If the path refers to a key within its value, such as one header, the key is appended.
 * @param {HTMLInputElement} control
 * @param {string} path
 */
function getSubject(control, path) {
  const label = control.labels?.[0]?.textContent ?? control.name;
  const key = path.slice(control.name.length + 1);
  return /^\d*$/.test(key) ? label : `${label} (${key})`;
}

/**
 * Shows an error next to the invalid field, or as a notice if no field matches.
 * @param {HTMLFormElement} form
 * @param {unknown} error
 * @param {{ focus?: boolean }} [options] Set `focus` to false for errors that appear while the user is typing.
 */
export function showFormError(form, error, { focus = true } = {}) {
  const field = error instanceof ApiError || error instanceof FieldError ? error.field ?? '' : '';
  const path = field === NAME_FIELD && !form.elements.namedItem(NAME_FIELD) ? 'name' : field;
  const [control] = /** @type {HTMLInputElement[]} */ (findAll('.field > [name]:not([hidden] *)', form))
    .filter(({ name }) => path === name || path.startsWith(`${name}.`))
    .sort((first, second) => second.name.length - first.name.length);
  const message = control?.parentElement?.querySelector('.error');
  if (!(message instanceof HTMLElement)) {
    showFormNotice(form, 'crit', error instanceof ApiError && error.status === 401 ? renderSessionExpired() : getErrorMessage(error));
    return;
  }
  const detail = error instanceof ApiError ? error.detail : undefined;
  message.replaceChildren(...renderMessage(detail ? `${getSubject(control, path)}: ${detail}` : getErrorMessage(error)));
  message.hidden = false;
  control.setAttribute('aria-invalid', 'true');
  control.closest('details')?.setAttribute('open', '');
  if (focus) {
    control.focus();
  }
  if (error instanceof FieldError) {
    error.others.forEach(other => showFormError(form, other, { focus: false }));
  }
}

/**
 * Runs a form action, such as a test, and shows any error in the form. The user's input is preserved.
 * @param {HTMLFormElement} form
 * @param {() => Promise<unknown>} action
 */
export async function runFormAction(form, action) {
  if (form.hasAttribute('aria-busy')) {
    return;
  }
  clearFormErrors(form);
  form.setAttribute('aria-busy', 'true');
  try {
    await action();
  } catch (error) {
    showFormError(form, error);
  } finally {
    form.removeAttribute('aria-busy');
  }
}

/**
 * Handles form submission and asks for confirmation before the user leaves the page with unsaved changes.
 * @param {HTMLFormElement} form
 * @param {() => Promise<boolean | void>} submit Returns false if saving failed and the form already shows the reason.
 * @param {() => void} [onSaved]
 */
export function bindForm(form, submit, onSaved) {
  form.noValidate = true;
  form.addEventListener('input', () => form.toggleAttribute('data-dirty', true));
  form.addEventListener('submit', event => {
    event.preventDefault();
    runFormAction(form, async () => {
      if (await submit() !== false) {
        form.removeAttribute('data-dirty');
        onSaved?.();
      }
    });
  });
}

/**
 * @typedef {object} DialogOptions
 * @property {string} title
 * @property {Child[]} content
 * @property {(form: HTMLFormElement) => Promise<boolean | void>} [submit] See {@link bindForm}. If omitted, a Close button is shown
 *   instead.
 * @property {string} [submitLabel]
 * @property {(form: HTMLFormElement) => Child[]} [actions] Additional footer buttons.
 * @property {boolean} [wide]
 */

/**
 * Opens a modal form.
 * @param {DialogOptions} options
 * @returns {Promise<boolean>} Resolves when the dialog closes. The result is true if the form was submitted.
 */
export function openDialog({ title, content, submit, submitLabel = 'Save', actions, wide = false }) {
  const titleId = `dialog-title-${nextDialogId++}`;
  const form = h('form', { method: 'dialog' },
    h('header', {}, h('h2', { id: titleId }, renderMessage(title))),
    h('div', { class: 'body stack' }, content));
  const dialog = h('dialog', { class: wide && 'wide', 'aria-labelledby': titleId }, form);
  form.append(h('footer', {},
    actions?.(form),
    h('button', { type: 'button', class: 'btn end', onclick: () => dialog.close() }, submit ? 'Cancel' : 'Close'),
    submit && h('button', { class: 'btn primary' }, submitLabel)));
  if (submit) {
    bindForm(form, () => submit(form), () => dialog.close('saved'));
  }
  dialog.addEventListener('cancel', event => {
    if (form.hasAttribute('data-dirty')) {
      event.preventDefault();
      // Disable close requests, because Android's Back gesture fires no key event and a second `cancel` event cannot be prevented.
      dialog.setAttribute('closedby', 'none');
      showFormNotice(form, 'warn', UNSAVED_CHANGES_MESSAGE);
    }
  });
  find('body').append(dialog);
  dialog.showModal();
  return new Promise(resolve => dialog.addEventListener('close', () => {
    dialog.remove();
    resolve(dialog.returnValue === 'saved');
  }));
}
