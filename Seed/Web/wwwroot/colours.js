// The colours of the style sheet, for canvases.
const names = ['fill-low', 'fill-high', 'fill-warm', 'fill-hot', 'rule', 'quiet', 'text', 'unreachable', 'warning', 'critical'];
export const colours = {};

// A variable with light-dark() is only resolved where it is used as a colour.
function readColours() {
  const probe = document.body.appendChild(document.createElement('i'));
  for (const name of names) {
    probe.style.color = `var(--${name})`;
    colours[name] = getComputedStyle(probe).color;
  }
  probe.remove();
}

readColours();
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', readColours);
document.addEventListener('change', event => {
  if (event.target.name === 'theme') {
    readColours();
  }
});
