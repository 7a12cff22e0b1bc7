// The first-run steps: add a node, a check and a receiver.
import { listEntries } from '../lib/config.js';
import { h, setText } from '../lib/dom.js';
import { showErrorToast, showToast } from '../lib/notices.js';
import { poll } from '../lib/poll.js';
import { createJoinPanel } from './join.js';

/** Polling detects checks and receivers that are added in a config file or in another tab. */
const POLL_INTERVAL_MS = 10_000;

/**
 * @param {number} number
 * @param {string} title
 * @param {string} description
 * @param {...Node} content
 */
function createStep(number, title, description, ...content) {
  const badge = h('span', { class: 'badge ok', hidden: true }, 'Done');
  const element = h('section', { class: 'card step', 'data-step': number },
    h('div', { class: 'stack tight' }, h('div', {}, h('h2', {}, `${title} `, badge), h('p', { class: 'quiet' }, description)), content));
  return { element, badge };
}

/**
 * Shows the steps until all are done or the user skips them.
 * @param {HTMLElement} container
 * @param {import('./fleet.js').Fleet} fleet
 * @param {() => void} onFinished
 * @returns {() => void} A function to call when nodes are added or removed.
 */
export function showSetup(container, fleet, onFinished) {
  let hasCheck = false;
  let hasReceiver = false;
  const renderEditorButton = (/** @type {string} */ label, /** @type {() => Promise<unknown>} */ openEditor) =>
    h('div', {}, h('button', { class: 'btn', onclick: () => openEditor().then(reload, showErrorToast) }, label));
  const joinPanel = createJoinPanel(fleet);
  const receiverNotice = h('p', { class: 'notice warn' },
    h('span', { class: 'status warn' }, 'No receivers configured'), 'Alerts will appear here, but nobody will be notified.');
  const steps = [
    createStep(1, 'Add a node', 'Run one command on a Linux host to install the agent from this seed and join.',
      h('form', { onsubmit: (/** @type {Event} */ event) => event.preventDefault() }, joinPanel.element)),
    createStep(2, 'Add a check', 'Monitor a website, port, certificate or DNS record from up to three of your nodes.',
      renderEditorButton('Add check', async () => (await import('../checks/editor.js')).openCheckEditor())),
    createStep(3, 'Add a notification receiver', 'Choose where to send alerts, such as email or chat. You can send a test before you save.',
      renderEditorButton('Add receiver', async () => (await import('../receivers/editor.js')).openReceiverEditor()), receiverNotice),
  ];
  const progress = h('span', { role: 'status' });

  function finish() {
    container.hidden = true;
    container.replaceChildren();
    onFinished();
  }

  function update() {
    if (container.hidden) {
      return;
    }
    const done = [fleet.name.some(name => name !== fleet.seed), hasCheck, hasReceiver];
    const remaining = done.filter(isDone => !isDone).length;
    steps.forEach(({ element, badge }, index) => {
      element.classList.toggle('done', done[index]);
      element.ariaCurrent = index === done.indexOf(false) ? 'step' : null;
      badge.hidden = !done[index];
    });
    receiverNotice.hidden = hasReceiver;
    setText(progress, ['', '1 step remaining.', '2 steps remaining.', '3 steps remaining.'][remaining]);
    if (remaining === 0) {
      showToast('Setup is complete.');
      finish();
    }
  }

  container.replaceChildren(
    h('div', { class: 'head' },
      h('div', {}, h('h1', {}, 'Set up monitoring'), h('p', {}, 'The default alert rules are already enabled. ', progress)),
      h('button', { class: 'btn ghost', onclick: finish }, 'Skip')),
    ...steps.map(step => step.element));
  container.hidden = false;
  joinPanel.load(false);
  const reload = poll(POLL_INTERVAL_MS, async () => {
    if (!container.hidden) {
      [hasCheck, hasReceiver] = (await Promise.all([listEntries('checks'), listEntries('receivers')])).map(entries => entries.length > 0);
      update();
    }
  });
  update();
  return update;
}
