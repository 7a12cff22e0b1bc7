// Charts under one cursor: a pointer or the arrows move it.
import { pitch } from './columns.js';

// countOf: returns the number of columns; draw: shows the values at the cursor. Returns a function for the cursor's column, if any.
export function cursorOf(canvases, countOf, draw) {
  let cursor;

  function move(column) {
    cursor = column === undefined ? undefined : Math.max(0, Math.min(countOf() - 1, column));
    draw();
  }

  for (const canvas of canvases) {
    canvas.tabIndex = 0;
    canvas.role = 'img';
    canvas.ariaLabel = 'chart';
    canvas.onpointermove = event => move(countOf() - Math.ceil((canvas.clientWidth - event.offsetX) / pitch));
    canvas.onpointerleave = () => move();
    canvas.onblur = () => move();
    canvas.onkeydown = event => {
      const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
      if (step) {
        move((cursor ?? countOf() - 1) + step);
      }
    };
  }
  return () => cursor;
}
