// A long list. Only what changed is made again, and what is far below the window is not made until somebody scrolls there.
const step = 100;

// Puts these elements into a parent, in this order, and moves none that is in its place.
function arrange(parent, elements) {
  const wanted = new Set(elements);
  for (const element of [...parent.children]) {
    if (!wanted.has(element)) {
      element.remove();
    }
  }
  elements.forEach((element, index) => {
    if (parent.children[index] !== element) {
      parent.insertBefore(element, parent.children[index] ?? null);
    }
  });
}

// make: gives the element of an item; keyOf: names the item, for as long as it is the same one. Gives the function that shows items.
export function listIn(parent, keyOf, make) {
  const made = new Map(); // key -> { text: the item as JSON, element }
  let items = [];
  let most = step;
  const end = new IntersectionObserver(seen => {
    if (seen.some(({ isIntersecting }) => isIntersecting) && most < items.length) {
      most += step;
      draw();
    }
  }, { rootMargin: '800px' });

  function elementOf(item) {
    const key = keyOf(item);
    const text = JSON.stringify(item);
    const before = made.get(key);
    // A form that somebody fills in stays.
    if (before && (before.text === text || before.element.querySelector('.ask[open]'))) {
      return before.element;
    }
    const element = make(item);
    made.set(key, { text, element });
    return element;
  }

  function draw() {
    const elements = items.slice(0, most).map(elementOf);
    const wanted = new Set(elements);
    for (const [key, { element }] of made) {
      if (!wanted.has(element)) {
        made.delete(key);
      }
    }
    arrange(parent, elements);
    end.disconnect();
    if (most < items.length) {
      end.observe(parent.lastElementChild);
    }
  }

  // On paper nobody scrolls.
  addEventListener('beforeprint', () => {
    most = Infinity;
    draw();
  });
  return wanted => {
    items = wanted;
    draw();
  };
}
