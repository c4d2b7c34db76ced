/** The chart by keyboard. */

/** @typedef {object} Steps
 * @property {(x: number, y: number) => void} step moves the point by parts of the chart
 * @property {(x: number, y: number) => void} shift moves the chart by parts of itself
 * @property {(factor: number) => void} zoom
 * @property {() => void} confirm pins or releases the point, or zooms to the box
 * @property {() => void} back
 * @property {() => void} home
 * @property {() => void} box begins a box at the point
 * @property {() => void} cancel */

/** @param {HTMLElement} chart @param {Steps} steps */
export function listenToKeys(chart, steps) {
  /** @type {Record<string, [number, number]>} */
  const ARROWS = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, 1], ArrowDown: [0, -1] };
  /** @type {Record<string, () => void>} */
  const others = {
    "+": () => steps.zoom(0.8), "=": () => steps.zoom(0.8), "-": () => steps.zoom(1.25),
    Enter: steps.confirm, " ": steps.confirm, Backspace: steps.back, Home: steps.home,
    b: steps.box, B: steps.box, Escape: steps.cancel,
  };
  chart.onkeydown = e => {
    const arrow = ARROWS[e.key], POINT = 0.01, CHART = 0.1;
    if (e.ctrlKey || e.altKey || e.metaKey || !arrow && !others[e.key]) return;
    e.preventDefault();
    if (!arrow) others[e.key]();
    else if (e.shiftKey) steps.shift(arrow[0] * CHART, arrow[1] * CHART);
    else steps.step(arrow[0] * POINT, arrow[1] * POINT);
  };
}
