// A form that opens in place, for an operator's action with time and reason. Viewers don't see it.
import { make } from './elements.js';

// A line to write into.
function fieldOf(name, text) {
  return Object.assign(make('input'), { type: 'text', name, placeholder: text, ariaLabel: text, autocomplete: 'off' });
}

// One of the lengths of time to choose from.
function choiceOf(time, isChosen) {
  return make('label', '', Object.assign(make('input'), { type: 'radio', name: 'for', value: time, checked: isChosen }), time);
}

// times: choices of how long, none if that is no question; fields: { name: what it asks for }; act: takes the words.
export function ask(title, times, fields, act) {
  const choices = times.map((time, index) => choiceOf(time, index === 0));
  const choice = make('fieldset', 'choice', make('legend', 'unseen', 'Duration'), ...choices);
  choice.hidden = !times.length;
  const form = make('form', '', choice, ...Object.entries(fields).map(([name, text]) => fieldOf(name, text)), make('button', '', title));
  const whole = make('details', 'ask', make('summary', '', title), form);
  form.onsubmit = async event => {
    event.preventDefault();
    await act(Object.fromEntries(new FormData(form)));
    whole.open = false;
    form.reset();
  };
  return whole;
}
