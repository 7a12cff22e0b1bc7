// The switch works by CSS alone; this only remembers it.
const kept = document.getElementById(localStorage.getItem('theme') ?? 'auto');
if (kept) {
  kept.checked = true;
}
document.addEventListener('change', event => {
  if (event.target.name === 'theme') {
    localStorage.setItem('theme', event.target.id);
  }
});
