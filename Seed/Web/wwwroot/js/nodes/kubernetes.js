// Creates a fleet token for a Kubernetes cluster, and shows the steps that install packaging/kubernetes.
import { post } from '../lib/api.js';
import { renderCopyable } from '../lib/copy.js';
import { h } from '../lib/dom.js';
import { readFields, renderField } from '../lib/fields.js';
import { openDialog, runFormAction } from '../lib/form.js';

const CLUSTER_NAME = /^[A-Za-z0-9][\w.-]{0,29}$/;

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
    const cluster = String(readFields(name).cluster ?? '');
    if (!CLUSTER_NAME.test(cluster)) {
      throw new Error('The cluster name must have 1 to 30 ASCII letters, digits, ".", "-" or "_", such as prod.');
    }
    const options = { names: `${cluster}-*`, fleet: true, ephemeral: ephemeral.querySelector(':checked') !== null };
    const { command, loopback } = await post('join-tokens', options);
    // The format is "NodeAgent join HOST:PORT --token TOKEN".
    const [, , address, , token] = (loopback?.command ?? command).split(' ');
    output.replaceChildren(
      h('p', {}, 'First set your agent image in packaging/kubernetes/kustomization.yaml of the source repository. See docs/kubernetes.md.'),
      h('p', {}, 'Then run these commands. The token is shown only once.'),
      renderCopyable('kubectl apply -k packaging/kubernetes\n'
        + `kubectl -n clustermonitor create secret generic clustermonitor --from-literal=cluster=${cluster} `
        + `--from-literal=seeds='${address}' --from-literal=token=${token} `
        + '--dry-run=client -o yaml | kubectl apply --server-side -f -'));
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
