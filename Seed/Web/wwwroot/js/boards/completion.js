// A list below a text field with the completions that the seed suggests.
import { get, getErrorMessage } from '../lib/api.js';
import { h } from '../lib/dom.js';

/** @typedef {{ start: number, completions: { text: string, description: string }[] }} Completions */

/**
 * @typedef {object} CompletionOptions
 * @property {'metric' | 'nodes' | 'combine' | 'query'} field
 * @property {() => import('../lib/api.js').Query} [getContext] Returns additional parameters, such as the metric.
 * @property {() => void} [onCommit] Called when the user presses Enter, chooses a value or leaves the field.
 */

let nextId = 0;

/**
 * @param {HTMLInputElement | HTMLTextAreaElement} input
 * @param {CompletionOptions} options
 */
export function addCompletion(input, { field, getContext, onCommit }) {
  const isChoice = field === 'metric' || field === 'combine';
  const id = `completions-${nextId++}`;
  const list = h('div', { class: 'completions', id, role: 'listbox', 'aria-label': 'Suggestions', tabindex: -1 });
  /** @type {Completions} */
  let result = { start: 0, completions: [] };
  let replacedLength = 0;
  let selected = -1;
  let pending = new AbortController();

  /** @param {number} index */
  function select(index) {
    selected = Math.max(-1, Math.min(index, result.completions.length - 1));
    result.completions.forEach((_, position) => list.children[position].ariaSelected = String(position === selected));
    list.children[selected]?.scrollIntoView({ block: 'nearest' });
    input.setAttribute('aria-activedescendant', list.children[selected]?.id ?? '');
  }

  /** @param {Completions} completions */
  function show(completions) {
    result = completions;
    list.replaceChildren(...result.completions.map(({ text, description }, index) =>
      h('div', { class: 'item', id: `${list.id}-${index}`, role: 'option', onclick: () => accept(index, true) },
        h('span', {}, text), h('span', { class: 'quiet small' }, description))));
    list.hidden = result.completions.length === 0;
    if (input.role) {
      input.ariaExpanded = String(!list.hidden);
    }
    select(-1);
  }

  function close() {
    pending.abort();
    show({ start: 0, completions: [] });
  }

  /** @param {boolean} showAll Ignores the current value, so that the user can browse the alternatives. */
  async function load(showAll) {
    pending.abort();
    const { signal } = pending = new AbortController();
    const prefix = showAll ? '' : input.value.slice(0, input.selectionEnd ?? undefined);
    select(-1);
    try {
      show(await get('explorer/completions', { ...getContext?.(), field, prefix }, signal));
      replacedLength = showAll ? input.value.length : prefix.length;
      select(isChoice && prefix !== '' && result.start === 0 ? 0 : -1);
    } catch (error) {
      if (!signal.aborted) {
        close();
        list.append(h('p', { class: 'hint' }, getErrorMessage(error)));
        list.hidden = false;
      }
    }
  }

  /**
   * @param {number} index
   * @param {boolean} commit
   */
  function accept(index, commit) {
    input.setRangeText(result.completions[index].text, result.start, replacedLength, 'end');
    input.dispatchEvent(new Event('input', { bubbles: true }));

    // A query is rarely finished after a completion.
    if (commit && field !== 'query') {
      close();
      onCommit?.();
    }
  }

  /** @param {KeyboardEvent} event */
  function handleKey({ key, shiftKey }) {
    if (key === 'ArrowDown' && list.hidden && field !== 'query') {
      load(isChoice);
    } else if ((key === 'ArrowDown' || key === 'ArrowUp') && !list.hidden) {
      select(selected + (key === 'ArrowDown' ? 1 : -1));
    } else if ((key === 'Enter' || key === 'Tab') && selected >= 0 && !shiftKey) {
      accept(selected, key === 'Enter');
    } else if (key === 'Escape' && !list.hidden) {
      close();
    } else if (key === 'Enter' && onCommit && !shiftKey) {
      close();
      onCommit();
    } else {
      return false;
    }
    return true;
  }

  // ARIA does not allow the combobox role on a textarea.
  input.role = input instanceof HTMLInputElement ? 'combobox' : null;
  Object.assign(input, { autocomplete: 'off', autocapitalize: 'off', spellcheck: false, ariaAutoComplete: 'list' });
  input.setAttribute('aria-controls', list.id);
  input.after(h('div', { class: 'completion-anchor' }, list));
  close();
  input.addEventListener('keydown', event => {
    if (handleKey(/** @type {KeyboardEvent} */ (event))) {
      event.preventDefault();
      event.stopPropagation();
    }
  });
  input.addEventListener('input', () => load(false));
  input.addEventListener('click', () => list.hidden && load(isChoice));
  input.addEventListener('focus', () => {
    if (isChoice) {
      input.select();
      load(true);
    }
  });
  input.addEventListener('blur', () => {
    close();

    // Switching to another window leaves the field active.
    if (document.activeElement !== input) {
      onCommit?.();
    }
  });

  // Keeps the focus in the field.
  list.addEventListener('mousedown', event => event.preventDefault());
}
