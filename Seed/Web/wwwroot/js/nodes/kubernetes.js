// Creates a fleet token for a Kubernetes cluster, and shows the steps that install packaging/kubernetes.
import { post } from '../lib/api.js';
import { renderCopyable } from '../lib/copy.js';
import { h } from '../lib/dom.js';
import { readFields, renderField } from '../lib/fields.js';
import { openDialog, runFormAction } from '../lib/form.js';

export function openKubernetesDialog() {
  const name = renderField(
    { path: 'cluster', label: 'Cluster', required: true, hint: 'A name such as prod, which becomes the prefix of its node names.' }, {});
  const ephemeral = renderField(
    { path: 'ephemeral', type: 'checkbox', label: 'Ephemeral nodes', hint: 'For autoscaling. Retire nodes that go offline.' }, {});
  const output = h('div', { class: 'stack tight' });
  const createButton = h('button', { type: 'button', class: 'btn primary' }, 'Create install commands');
  createButton.addEventListener('click', () => runFormAction(/** @type {HTMLFormElement} */ (output.closest('form')), create));
  name.addEventListener('keydown', event => {
    if (event.key === 'Enter') {
      event.preventDefault();
      createButton.click();
    }
  });

  async function create() {
    const options = { kubernetes: String(readFields(name).cluster ?? ''), ephemeral: ephemeral.querySelector(':checked') !== null };
    const { kubernetes, loopback } = await post('join-tokens', options);
    output.replaceChildren(
      h('p', {}, kubernetes.prerequisite),
      h('p', {}, 'Then run these commands. The token is shown only once.'),
      renderCopyable(kubernetes.commands.join('\n')));
    if (loopback) {
      output.append(h('p', { class: 'notice warn' }, 'This address works only on the seed host. Allow remote agents first.'));
    }
  }

  return openDialog({
    title: 'Add a Kubernetes cluster',
    content: [
      h('p', {}, 'Install an agent on every node, and one that reads the state of workloads.'),
      name, ephemeral, h('div', {}, createButton), output],
    wide: true,
  });
}
