// Runs one action on several nodes. The seed plans and runs the rollout.
import { get, getErrorMessage, post } from '../lib/api.js';
import { h, setText } from '../lib/dom.js';
import { FieldError, readFields, renderField } from '../lib/fields.js';
import { openDialog } from '../lib/form.js';
import { pluralize } from '../lib/format.js';

/** @typedef {{ name: string, state: string, text: string, lines: string[] }} RolloutNode */
/** @typedef {{ id: string, state: string, summary: string, parallel: number, nodes: RolloutNode[] }} Rollout */

const MAX_CONSECUTIVE_FAILURES = 3;
const MAX_PARALLEL = 100;
const RETRY_DELAY_MS = 5000;

/** @type {Record<string, string>} */
const TONES = { blocked: 'warn', stopped: 'warn', failed: 'crit', succeeded: 'ok', running: 'info', verifying: 'info' };

/** @param {Rollout} rollout */
function renderNodes({ nodes }) {
  return h('table', { class: 'rollout' },
    h('thead', {}, h('tr', {}, h('th', {}, 'Node'), h('th', {}, 'State'), h('th', {}, 'Detail'))),
    h('tbody', {}, nodes.flatMap(({ name, state, text, lines }) => [
      h('tr', {},
        h('td', { class: 'wrap' }, name),
        h('td', {}, h('span', { class: `status ${TONES[state] ?? 'off'}` }, state)),
        h('td', { class: 'wrap' }, text)),
      lines.length > 0 && h('tr', {}, h('td', { class: 'wrap', colspan: 3 }, h('pre', { class: 'output' }, lines.join('\n')))),
    ])));
}

/**
 * Polls until the rollout ends. Closing the dialog stops the rollout after its current batch.
 * @param {Rollout} rollout
 */
async function showProgress(rollout) {
  const path = `rollouts/${rollout.id}`;
  const status = h('p', { role: 'status' });
  const nodes = h('div');
  const stopError = h('p', { role: 'alert', class: 'notice crit', hidden: true });
  const requestStop = () => post(`${path}/stop`, {}).then(
    () => Object.assign(stopError, { hidden: true }),
    error => Object.assign(stopError, { hidden: false, textContent: `The rollout was not stopped: ${getErrorMessage(error)}` }));
  const stop = h('button', { type: 'button', class: 'btn', onclick: requestStop }, 'Stop after this batch');
  const hint = h('p', { class: 'hint' }, 'Keep this dialog open. Closing it stops the rollout after the current batch.');
  openDialog({ title: 'Rollout', content: [status, stopError, hint, nodes], wide: true, actions: () => [stop] });
  for (let failures = 0; status.isConnected && failures < MAX_CONSECUTIVE_FAILURES;) {
    setText(status, rollout.summary);
    status.className = `notice ${TONES[rollout.state]}`;
    nodes.replaceChildren(renderNodes(rollout));
    stop.hidden = rollout.state !== 'running';
    hint.hidden = stop.hidden;
    if (stop.hidden) {
      return;
    }
    try {
      rollout = await get(path);
      failures = 0;
    } catch (error) {
      Object.assign(status, { textContent: getErrorMessage(error), className: 'notice crit' });
      failures++;
      await new Promise(resolve => setTimeout(resolve, RETRY_DELAY_MS));
    }
  }
}

/** @param {Rollout} plan */
async function confirm(plan) {
  const blockedCount = plan.nodes.filter(node => node.state === 'blocked').length;
  /** @type {Rollout | undefined} */
  let started;
  await openDialog({
    title: 'Confirm the rollout',
    wide: true,
    content: [
      h('p', {}, `${plan.summary}. It stops at the first failure.`),
      h('div', { class: 'fields' },
        renderField({ path: 'parallel', label: 'Nodes at a time', type: 'number', placeholder: String(plan.parallel) }),
        renderField({ path: 'wait', label: 'Wait', placeholder: '5m', hint: 'For each node to come back.' }),
        renderField({ path: 'why', label: 'Reason' })),
      renderNodes(plan),
    ],
    submitLabel: blockedCount > 0 ? `Skip ${blockedCount} and run` : 'Run',
    submit: async form => {
      const options = readFields(form);
      const { parallel = plan.parallel } = options;
      if (!Number.isInteger(parallel) || parallel < 1 || parallel > MAX_PARALLEL) {
        throw new FieldError('parallel', `Enter a whole number from 1 to ${MAX_PARALLEL}.`);
      }
      started = await post(`rollouts/${plan.id}/start`, { ...options, skip_blocked: true });
    },
  });
  if (started) {
    await showProgress(started);
  }
}

/** @param {string[]} nodes */
export async function openRolloutDialog(nodes) {
  /** @type {{ actions: import('./dialog.js').AllowedAction[] }} */
  const { actions } = await post('rollouts', { nodes });
  /** @type {[string, string][]} */
  const options = actions.map(({ verb, target, state }, index) => [String(index), `${verb} ${target} (${state})`]);
  /** @type {Rollout | undefined} */
  let plan;
  await openDialog({
    title: `Run an action on ${pluralize(nodes.length, 'node')}`,
    content: [renderField({ path: 'action', label: 'Action', type: 'select', options })],
    submitLabel: 'Next',
    submit: async form => {
      const { verb, target } = actions[Number(readFields(form).action ?? 0)];
      plan = await post('rollouts', { nodes, verb, target });
    },
  });
  if (plan) {
    await confirm(plan);
  }
}
