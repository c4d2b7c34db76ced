import { drawName, FONT, sheet } from "./frame.js";
import { MARK, MISSING } from "./marks.js";
import { CRITERION } from "./mode.js";
import { DASHES } from "./profile.js";

/** The legend below the chart, and the colour bar beside it. */

export const BAR_WIDTH = 13, LEGEND_ROW = 17; // pixels
const SQUARE = 11, LINE = 20, TEXT_GAP = 6, ENTRY_GAP = 14; // pixels

/** The pattern that marks values with an infinite error.
 * @param {Pen} pen */
export function stipple(pen) {
  const tile = sheet(5, 5), dots = /** @type {Pen} */ (tile.getContext("2d"));
  dots.fillStyle = "#e4e4e4";
  dots.fillRect(0, 0, 5, 5);
  dots.fillStyle = "#555";
  dots.fillRect(0, 0, 2, 2);
  return /** @type {CanvasPattern} */ (pen.createPattern(tile, "repeat"));
}

/** The entries for what the chart shows.
 * @param {Display} s @param {import("./painting.js").Painting} painting @param {Palette} palette
 * @returns {LegendEntry[]} */
export function legendOf({ job, profile, edges, output }, { shade, survey }, palette) {
  const has = (/** @type {number} */ mark) => survey ? survey.occurs[mark] : profile && profile.marks.includes(mark);
  const criterion = shade ? shade.criterion : 0, isTrace = criterion === CRITERION.TRACE;
  const isUndecided = criterion === CRITERION.FLAG || criterion === CRITERION.GROWTH && has(MARK.UNDECIDED);
  const unreliable = (job.errors ?? job.error_control !== "local") ? "infinite error" : "limited";
  /** @type {[any, LegendEntry][]} each after its condition */
  const entries = [
    [criterion, { text: "stable", colour: palette.stable }],
    [isUndecided, { text: "undecided", colour: palette.undecided }],
    [isTrace, { text: "unstable (−)", colour: palette.negative }],
    [criterion, { text: isTrace ? "unstable (+)" : "unstable", colour: palette.unstable }],
    [profile && profile.unstable.includes(1), { text: "unstable", isDashed: true }],
    [edges && edges.curves.length, { text: "stability boundary" }],
    [has(MARK.UNRELIABLE), { text: unreliable, colour: palette.noValue, isStippled: true }],
    [has(MARK.NO_VALUE), { text: MISSING[MARK.NO_VALUE], colour: palette.noValue }],
    [has(MARK.FAILED), { text: MISSING[MARK.FAILED], colour: palette.failed }],
  ];
  const labels = (shade ? shade.labels : []).map(
    ({ value, colour }) => ({ text: `${output.name} = ${value}`, colour }));
  return [...labels, ...entries.filter(([applies]) => applies).map(([, entry]) => entry)];
}

/** @param {Pen} pen @param {LegendEntry} entry */
const widthOf = (pen, { text, colour }) => (colour ? SQUARE : LINE) + TEXT_GAP + pen.measureText(text).width;

/** @param {Pen} pen @param {LegendEntry} entry @param {number} x @param {number} y @param {string} ink */
function drawMark(pen, { colour, isStippled, isDashed }, x, y, ink) {
  const top = Math.round(y - SQUARE / 2);
  pen.fillStyle = pen.strokeStyle = ink;
  pen.lineWidth = 1;
  if (!colour) {
    const [dash, gap] = isDashed ? DASHES : [LINE, 0];
    for (let at = 0; at < LINE; at += dash + gap) pen.fillRect(x + at, Math.round(y), dash, 1);
    return;
  }
  pen.fillStyle = isStippled ? stipple(pen) : colour;
  pen.fillRect(x, top, SQUARE, SQUARE);
  pen.strokeRect(x + 0.5, top + 0.5, SQUARE - 1, SQUARE - 1);
}

/** @param {Pen} pen @param {LegendEntry[]} row */
const widthOfRow = (pen, row) => row.reduce((sum, entry) => sum + ENTRY_GAP + widthOf(pen, entry), -ENTRY_GAP);

/** Breaks the entries into rows that are at most `width` wide.
 * @param {Pen} pen @param {LegendEntry[]} entries @param {number} width */
export function wrapLegend(pen, entries, width) {
  /** @type {LegendEntry[][]} */
  const rows = [[]];
  pen.font = FONT;
  for (const entry of entries)
    if (widthOfRow(pen, [...rows[rows.length - 1], entry]) <= width) rows[rows.length - 1].push(entry);
    else rows.push([entry]);
  return rows;
}

/** Draws the rows, the first one at the height y. They are centred on `middle` as far as the canvas allows.
 * @param {Pen} pen @param {LegendEntry[][]} rows @param {number} middle @param {number} y @param {string} ink */
export function drawLegend(pen, rows, middle, y, ink) {
  Object.assign(pen, { font: FONT, textAlign: "left", textBaseline: "middle" });
  rows.forEach((row, k) => {
    const height = Math.round(y) + k * LEGEND_ROW;
    let x = Math.max(1, middle - widthOfRow(pen, row) / 2);
    for (const entry of row) {
      drawMark(pen, entry, Math.round(x), height, ink);
      pen.fillStyle = ink;
      pen.fillText(entry.text, x + (entry.colour ? SQUARE : LINE) + TEXT_GAP, height);
      x += widthOf(pen, entry) + ENTRY_GAP;
    }
  });
}

/** Draws the colours that the solver has chosen last. A triangle at an end says that there are values beyond it.
 * @param {Pen} pen @param {Solver} solver @param {Box} bar @param {Tick[]} ticks
 * @param {{name: string, hasLower: boolean, hasHigher: boolean, ink: string}} look */
export function drawBar(pen, solver, { x, y, w, h }, ticks, { name, hasLower, hasHigher, ink }) {
  const TIP = 7, strip = sheet(1, h), pixels = new Uint32Array(solver.bar(h).buffer).reverse();
  const bytes = new Uint8ClampedArray(pixels.buffer);
  /** @type {Pen} */ (strip.getContext("2d")).putImageData(new ImageData(bytes, 1, h), 0, 0);
  pen.drawImage(strip, x, y, w, h);
  pen.strokeStyle = ink;
  pen.lineWidth = 1;
  pen.strokeRect(x - 0.5, y - 0.5, w + 1, h + 1);
  for (const [row, tip] of [...hasHigher ? [[0, -TIP]] : [], ...hasLower ? [[h - 1, TIP]] : []]) {
    const base = y + row + 0.5 + Math.sign(tip), triangle = new Path2D(`M${x} ${base} h${w} l${-w / 2} ${tip} z`);
    pen.fillStyle = `rgb(${bytes.slice(4 * row, 4 * row + 3).join()})`;
    pen.fill(triangle);
    pen.stroke(triangle);
  }
  pen.fillStyle = ink;
  drawName(pen, solver.typeset(name), x, y - 11, 0);
  pen.font = FONT;
  pen.textAlign = "left";
  pen.textBaseline = "middle";
  pen.beginPath();
  for (const tick of ticks) {
    const height = Math.round(y + (1 - tick.at) * h) - 0.5;
    pen.moveTo(x + w + 1, height);
    pen.lineTo(x + w + (tick.label ? 6 : 4), height);
    pen.fillText(tick.label, x + w + 9, height);
  }
  pen.stroke();
}
