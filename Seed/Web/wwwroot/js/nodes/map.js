// The fleet as a heat map with one tile per node.
import { h, setText } from '../lib/dom.js';
import { formatPercent } from '../lib/format.js';
import { SEVERITIES, STATES, getUsageTone, isReporting } from '../lib/states.js';
import { getPageUrl, getPinnedTime } from '../lib/url.js';
import { getDiskResource, hasCurrentValues } from './fleet.js';

const MAX_NAMED_TILES = 300;

/** Tiles are created and updated in chunks, and only near the viewport. */
const CHUNK_SIZE = 500;

/** @param {number} percent */
function getHeatLevel(percent) {
  const tone = getUsageTone(percent);
  return tone === 'crit' ? 5 : tone === 'warn' ? 4 : Math.floor(percent / 25) + 1;
}

/** @param {string} name */
function createTile(name) {
  const value = h('b');
  const link = h('a', { class: 'tile', href: getPageUrl('node', { name }), title: name }, h('span', {}, name), value);
  return { name, link, value };
}

/**
 * @param {HTMLElement} container
 * @param {import('./fleet.js').Fleet} fleet
 */
export function createNodeMap(container, fleet) {
  /** @type {Map<Element, { names: string[], tiles?: ReturnType<typeof createTile>[], isVisible: boolean }>} */
  const chunks = new Map();
  /** @type {'cpu' | 'mem' | 'disk'} */
  let metric = 'cpu';
  let layout = '';
  let isDense = false;
  const observer = new IntersectionObserver(entries => {
    for (const { target, isIntersecting } of entries) {
      Object.assign(chunks.get(target) ?? {}, { isVisible: isIntersecting });
    }
    render();
  }, { rootMargin: '200px' });

  /** @param {ReturnType<typeof createTile>} tile */
  function updateTile({ name, link, value }) {
    const index = fleet.indexByName.get(name);
    if (index === undefined) {
      return;
    }
    const state = fleet.state[index];
    const { label, tone } = STATES[state];
    const percent = hasCurrentValues(fleet, index) ? fleet[metric][index] : null;
    const alert = fleet.alert[index]?.status === 'firing' ? fleet.alert[index] : null;
    const isInMaintenance = state === 'up' && fleet.maintenance_until[index] > fleet.time;
    const resource = metric === 'disk' ? getDiskResource(fleet, index) : null;
    const unit = resource ? `% ${resource.name}` : '%';
    setText(value, isReporting(state) ? formatPercent(percent).replace('%', isDense ? '' : unit) : label);
    const markerTone = state !== 'up' ? tone : alert ? SEVERITIES[alert.severity].tone : isInMaintenance ? 'maint' : '';
    value.className = markerTone && `status ${markerTone}`;
    link.title = alert ? `${name}: ${alert.rule}` : isInMaintenance ? `${name}: in maintenance` : name;
    if (resource) {
      link.title += ` (${resource.description})`;
    }
    link.className = `tile ${percent === null ? tone : `heat-${getHeatLevel(percent)}`}`;
  }

  function render() {
    for (const [list, chunk] of chunks) {
      if (chunk.isVisible) {
        if (!chunk.tiles) {
          chunk.tiles = chunk.names.map(createTile);
          list.append(...chunk.tiles.map(tile => h('li', {}, tile.link)));
        }
        chunk.tiles.forEach(updateTile);
      }
    }
  }

  /** @param {string[]} names */
  function renderChunks(names) {
    return Array.from({ length: Math.ceil(names.length / CHUNK_SIZE) }, (_, index) => {
      const list = h('ul');
      chunks.set(list, { names: names.slice(index * CHUNK_SIZE, (index + 1) * CHUNK_SIZE), isVisible: !isDense });
      observer.observe(list);
      return list;
    });
  }

  return {
    /** @param {import('./order.js').NodeGroup[]} groups */
    setGroups(groups) {
      const newLayout = JSON.stringify([getPinnedTime(), groups]);
      if (layout === newLayout) {
        return;
      }
      layout = newLayout;
      isDense = groups.reduce((sum, group) => sum + group.names.length, 0) > MAX_NAMED_TILES;
      observer.disconnect();
      chunks.clear();
      container.classList.toggle('dense', isDense);
      container.replaceChildren(...groups.map(({ title, names }) => h('section', {},
        title && h('h2', {}, title, h('span', { class: 'quiet' }, ` · ${names.length}`)), renderChunks(names))));
    },

    /** @param {typeof metric} newMetric */
    update(newMetric) {
      metric = newMetric;
      render();
    },

    isInUse: () => container.matches(':has(:focus-visible)'),
  };
}
