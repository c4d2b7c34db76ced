import { FONT } from "./frame.js";
import { CRITERION } from "./mode.js";
import { sheet } from "./picture.js";

/** The legend below the chart. */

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
 * @param {State} s @param {Picture} picture @returns {LegendEntry[]} */
export function legendOf(s, { shade, unreliable }) {
  if (!shade) return [];
  const unstable = shade.criterion === CRITERION.TRACE
    ? [{ text: "unstable (−)", colour: shade.negative }, { text: "unstable (+)", colour: shade.unstable }]
    : [{ text: "unstable", colour: shade.unstable }];
  const stability = [{ text: "stable", colour: shade.stable }, ...unstable];
  return [
    ...shade.criterion ? stability : [],
    ...s.edges && s.edges.curves.length ? [{ text: "stability boundary" }] : [],
    ...unreliable ? [{ text: "infinite error", colour: "#e4e4e4", stippled: true }] : [],
  ];
}

/** @param {Pen} pen @param {LegendEntry} entry */
const widthOf = (pen, { text, colour }) => (colour ? SQUARE : LINE) + TEXT_GAP + pen.measureText(text).width;

/** @param {Pen} pen @param {LegendEntry} entry @param {number} x @param {number} y @param {string} ink */
function drawMark(pen, { colour, stippled }, x, y, ink) {
  const top = Math.round(y - SQUARE / 2);
  pen.fillStyle = pen.strokeStyle = ink;
  pen.lineWidth = 1;
  if (!colour) {
    pen.fillRect(x, Math.round(y), LINE, 1);
    return;
  }
  pen.fillStyle = stippled ? stipple(pen) : colour;
  pen.fillRect(x, top, SQUARE, SQUARE);
  pen.strokeRect(x + 0.5, top + 0.5, SQUARE - 1, SQUARE - 1);
}

/** Draws the entries in one row that ends at `right`, scaled down if it is wider than `room`.
 * @param {Pen} pen @param {LegendEntry[]} entries @param {number} right @param {number} y @param {number} room
 * @param {string} ink */
export function drawLegend(pen, entries, right, y, room, ink) {
  pen.font = FONT;
  pen.textAlign = "left";
  pen.textBaseline = "middle";
  const width = entries.reduce((sum, entry) => sum + ENTRY_GAP + widthOf(pen, entry), -ENTRY_GAP);
  const scale = width > room ? room / width : 1;
  let x = -width;
  pen.save();
  pen.translate(right, Math.round(y));
  pen.scale(scale, scale);
  for (const entry of entries) {
    drawMark(pen, entry, Math.round(x), 0, ink);
    pen.fillStyle = ink;
    pen.fillText(entry.text, x + (entry.colour ? SQUARE : LINE) + TEXT_GAP, 0);
    x += widthOf(pen, entry) + ENTRY_GAP;
  }
  pen.restore();
}
