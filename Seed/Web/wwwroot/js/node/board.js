// Shows the built-in board of an application or device on the node page.
import { createBoardView } from '../boards/view.js';
import { find, setText } from '../lib/dom.js';
import { getPageUrl } from '../lib/url.js';

/**
 * @param {string} nodeName
 * @param {boolean} isDevice
 * @param {() => string} getTab
 * @returns {(application: import('../workloads/tables.js').Workload | undefined) => void} A function that selects an application.
 */
export function initBoard(nodeName, isDevice, getTab) {
  const section = find('#board');
  const link = find('#board-link');
  /** @type {import('../boards/view.js').BoardSource | null} */
  let source = isDevice ? { name: 'devices', selections: [`node=${nodeName}`] } : null;
  let title = 'Overview';
  if (isDevice) {
    section.dataset.tab = 'metrics';
    find('#charts').after(section);
  }
  const reload = createBoardView(find('#panels'), {
    getSource: () => getTab() === section.dataset.tab ? source : null,
    onLoad({ board, panels }) {
      setText(find('#board-title'), title);

      // A generated board has no definition to copy.
      link.hidden = board.revision === '';
      link.setAttribute('href', getPageUrl('board', { name: board.name, var: source?.selections ?? [] }));
      find('#no-panels').hidden = panels.length > 0;
      find('#board-content').hidden = false;
    },
  });
  return application => {
    section.classList.toggle('stale', application?.state === 'stale');
    const next = application?.board
      ? { name: application.board, selections: [`node=${nodeName}`, `application=${application.name}`] }
      : null;
    if (JSON.stringify(next) !== JSON.stringify(source)) {
      source = next;
      title = application?.name ?? '';
      find('#board-content').hidden = true;
      reload();
    }
  };
}
