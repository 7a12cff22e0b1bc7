// Acts on a machine from where the fault is seen: a dialog offers what its owner allows, and shows what is printed as it comes.
import { get, send } from './api.js';
import { make, write } from './elements.js';

// Shows what is printed until the end, which it gives. An action goes on when the dialog is closed; the reading of a log ends.
async function print(dialog, path, begun) {
  const lines = dialog.querySelector('pre');
  let output = begun;
  while (dialog.open) {
    lines.append(...output.lines.map(line => `${line}\n`));
    lines.scrollTop = lines.scrollHeight;
    if (output.end) {
      return output.end;
    }
    output = await get(`${path}/${output.id}?after=${output.next}`);
  }
  return null;
}

// Does one thing, with a fresh ticket, and says how it ended.
async function run(dialog, path, words) {
  const state = dialog.querySelector('p');
  const isLog = words.verb === 'log';
  dialog.querySelector('pre').replaceChildren();
  write(state, isLog ? 'live' : `${words.verb} in progress`, '');
  try {
    const { ticket } = await get(path);
    const end = await print(dialog, path, await send(path, { ...words, ticket, follow: isLog }));
    if (end) {
      const outcome = end.exit_code ? `failed with exit code ${end.exit_code}` : 'succeeded';
      write(state, `${outcome}: ${end.text}`, end.exit_code ? 'down' : 'up');
    }
  } catch (error) {
    write(state, error.message, 'problem');
  }
}

// Opens the dialog. target: a unit or container; empty: all that the machine allows. alert: the id of the one that it is done for.
async function open(title, node, target, alert) {
  const path = `nodes/${encodeURIComponent(node)}/actions`;
  const state = make('p', 'quiet', 'loading allowed actions');
  state.role = 'status';
  const choices = make('div', 'choices');
  const close = make('button', '', 'Close');
  const dialog = make('dialog', '', make('h2', '', title), state, choices, make('pre'), close);
  dialog.ariaLabel = title;
  dialog.querySelector('pre').tabIndex = 0;
  close.onclick = () => dialog.close();
  dialog.onclose = () => dialog.remove();
  document.body.append(dialog);
  dialog.showModal();
  try {
    const { actions, problem } = await get(path);
    const found = actions.filter(({ verb, target: on }) => verb !== 'end' && (!target || on === target));
    choices.append(...found.map(action => {
      const button = make('button', '', target ? action.verb : `${action.verb} ${action.target}`);
      button.title = action.state;
      button.onclick = () => run(dialog, path, { verb: action.verb, target: action.target, alert });
      return button;
    }));
    const none = problem ?? 'No actions are allowed. To allow actions, edit monitor.agent.actions in the node\'s agent.conf.';
    write(state, found.length ? target && found[0].state : none, found.length ? '' : 'problem');
  } catch (error) {
    write(state, error.message, 'problem');
  }
}

// A button that opens the dialog.
export function actButton(text, look, title, { node, target = '', alert = '' }) {
  const button = make('button', look, text);
  button.onclick = () => open(title, node, target, alert);
  return button;
}
