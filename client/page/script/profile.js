import { valueAt } from "./axis.js";
import { withOutputs } from "./job.js";
import { MARK, markOf } from "./marks.js";
import { CRITERION } from "./mode.js";

/** An output as a curve over the only parameter of a job, or a section as a bifurcation diagram. */

const COUNTS = [24, 120]; // points of the coarse passes
const CHUNK = 24; // points that a worker solves before it can turn to another view
export const DASHES = [6, 5]; // pixels of an unstable branch

/** The numbers of points of successive passes.
 * @param {number} width of the chart, in pixels */
export const countsOf = width => [...COUNTS.filter(count => 2 * count < width), Math.max(2, Math.min(width, 1000))];

/** Solves equidistant points of the view. Resolves with null if `isStale` becomes true first.
 * @param {Hand[]} hands @param {Wish} wish @param {number} count @param {() => boolean} isStale
 * @returns {Promise<Profile | null>} */
export async function solveProfile(hands, wish, count, isStale) {
  const { job, facts, view, log, output } = wish, { length, isSection } = output, each = isSection ? length : 1;
  const flag = !isSection && facts.outputs.find(({ criterion }) => criterion === CRITERION.FLAG);
  const isDashed = flag && flag.name !== output.name;
  const json = JSON.stringify(withOutputs(job, facts, isDashed ? [output, flag] : [output]));
  const q = Float64Array.from({ length: count }, (_, i) => valueAt(log.q, view.q0, view.q1, i / (count - 1)));
  const values = new Float64Array(count * each), errors = new Float64Array(count);
  const marks = new Uint8Array(count), unstable = new Uint8Array(count);
  let next = 0;
  await Promise.all(hands.map(async hand => {
    while (next < count && !isStale()) {
      const from = next, part = q.slice(from, next += CHUNK);
      /** @type {Points} */
      const solved = await hand.call("points", json, part, part, !isSection);
      solved.status.forEach((status, i) => {
        const end = (i + 1) * length; // a series has its last value
        values.set(solved.values[0].subarray(end - each, end), (from + i) * each);
        errors[from + i] = solved.errors[0][end - 1];
        marks[from + i] = markOf(solved.values[0][end - 1], status);
        unstable[from + i] = Number(isDashed && solved.values[1][i] < 0);
      });
    }
  }));
  return next < count ? null : { wish, q, values, errors, marks, unstable };
}

/** The range of the vertical axis that shows all finite values.
 * @param {Profile | null} profile */
export function rangeOf(profile) {
  const finite = profile && profile.values.filter(isFinite);
  if (!finite || !finite.length) return { from: 0, to: 1 };
  const low = finite.reduce((x, y) => Math.min(x, y)), high = finite.reduce((x, y) => Math.max(x, y));
  const size = Math.max(-low, high);
  const margin = high - low > 1e-9 * size ? 0.04 * (high - low) : size / 2 || 1;
  return { from: low - margin, to: high + margin };
}

/** Fills the columns of the missing values.
 * @param {Pen} pen @param {Profile} profile @param {Palette} palette
 * @param {(q: number) => number} x @param {Box} box */
export function drawGaps(pen, { q, marks }, palette, x, box) {
  const half = (x(q[1]) - x(q[0])) / 2;
  marks.forEach((mark, i) => {
    if (mark === MARK.VALUE) return;
    const left = Math.floor(x(q[i]) - half);
    pen.fillStyle = mark === MARK.FAILED ? palette.failed : palette.noValue;
    pen.fillRect(left, box.y, Math.ceil(x(q[i]) + half) - left, box.h);
  });
}

/** Draws the dots of a section, or the curve on top of its error bars. It is dashed where it is unstable.
 * @param {Pen} pen @param {Profile} profile @param {string} colour
 * @param {(q: number) => number} x @param {(value: number) => number} y */
export function drawProfile(pen, { wish, q, values, errors, unstable }, colour, x, y) {
  const { isSection, length } = wish.output;
  if (isSection) {
    const DOT = 1.5; // pixels
    pen.fillStyle = colour;
    q.forEach((at, i) => { // a periodic orbit has many values in one dot
      const rows = new Set(values.subarray(i * length, (i + 1) * length).map(value => Math.round(2 * y(value)) / 2));
      for (const row of rows) pen.fillRect(x(at) - DOT / 2, row - DOT / 2, DOT, DOT);
    });
    return;
  }
  const FAR = 1e5; // pixels: a canvas ignores infinite coordinates
  const clamped = (/** @type {number} */ value) => Math.max(-FAR, Math.min(FAR, y(value)));
  pen.strokeStyle = colour;
  pen.lineWidth = 1.6;
  pen.lineJoin = "round";
  pen.globalAlpha = 0.3;
  pen.beginPath();
  values.forEach((value, i) => {
    pen.moveTo(x(q[i]), clamped(value - errors[i]));
    pen.lineTo(x(q[i]), clamped(value + errors[i]));
  });
  pen.stroke();
  pen.globalAlpha = 1;
  for (const isDashed of [0, 1]) {
    let isDown = false;
    pen.setLineDash(isDashed ? DASHES : []);
    pen.beginPath();
    for (let i = 1; i < q.length; i++) {
      const isDrawn = isFinite(values[i - 1] + values[i]) && unstable[i] === isDashed;
      if (isDrawn && !isDown) pen.moveTo(x(q[i - 1]), clamped(values[i - 1]));
      if (isDrawn) pen.lineTo(x(q[i]), clamped(values[i]));
      isDown = isDrawn;
    }
    pen.stroke();
  }
  pen.setLineDash([]);
}
