import { h } from '../lib/dom.js';
import { showErrorToast } from '../lib/notices.js';

/**
 * Returns the button that opens the file system of an alert, or nothing if the alert is not about a full one.
 * @param {import('../alerts/model.js').Alert} alert
 */
export function renderDiskUsageButton({ metric, node_id: nodeId, attributes: { mountpoint }, resolved }) {
  const onclick = () => import('./dialog.js')
    .then(dialog => dialog.openDiskUsageDialog(nodeId, mountpoint, metric.includes('.inodes.') ? 'files' : 'bytes'))
    .catch(showErrorToast);
  const isFull = mountpoint && /^system\.filesystem\.(inodes\.)?(usage|utilization)$/.test(metric);
  const label = resolved ? 'What fills it now' : 'What fills it';
  return isFull ? [' ', h('button', { type: 'button', 'data-path': true, 'data-needs': 'operate', onclick }, label)] : [];
}
