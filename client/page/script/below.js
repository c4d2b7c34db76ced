import { placeOn } from "./axis.js";
import { drawFrame, drawName, fit, FONT, inks, marginOf, measureName, ticksAcross, wrap } from "./frame.js";
import { errorText } from "./numbers.js";

const TEXT_LINE = 15; // pixels

/** Below the chart: the solution at the point, over time or as a phase portrait, or an output along the line. */
export class Below {
  /** @param {HTMLCanvasElement} canvas @param {Solver} solver @param {Chart} chart */
  constructor(canvas, solver, chart) {
    this.canvas = canvas;
    this.solver = solver;
    this.chart = chart;
    /** @type {any[]} what was drawn last */
    this.drawn = [];
  }

  /** @param {Display} s @param {Error | null} error why there is nothing to draw */
  draw(s, error) {
    const { box: above, painting: { shade } } = this.chart, h = this.canvas.clientHeight, { ink } = inks(true);
    const now = [s.curve, s.scan, s.scan && s.view, s.scan && shade, error, above.x, above.w, h, ink];
    if (!h || now.every((what, k) => what === this.drawn[k])) return;
    this.drawn = now;
    const pen = fit(this.canvas), box = { x: above.x, y: 24, w: above.w, h: Math.max(20, h - 54) };
    if (s.scan) this.drawScan(pen, s, s.scan, box);
    else if (s.curve) this.drawCurve(pen, s, s.curve, box);
    else if (error) this.drawCaption(pen, [error.message], box.x);
  }

  /** @param {Pen} pen @param {Display} s @param {Curve & Projection} curve @param {Box} box */
  drawCurve(pen, s, curve, box) {
    const { solver } = this, worst = curve.error.reduce((x, y, i) => isNaN(curve.z[i]) ? x : Math.max(x, y), 0);
    const [x, y] = s.facts.axes, { q, a } = curve;
    const error = worst > 0 && isFinite(worst) ? `error below ${errorText(solver, worst).slice(2)}` : "error unknown";
    const where = `at ${x.name} = ${q}${y ? `, ${y.name} = ${a}` : ""}`;
    const unknown = curve.z.every(z => isNaN(z)) ? "no solution" : error;
    const { variable, against, other } = curve, caption = [`${where}    `, unknown];
    if (other) {
      const portrait = this.drawHead(pen, { ...box, w: Math.min(box.w, 2 * box.h) }, variable, caption, against);
      this.drawLine(pen, portrait, curve.z, extentOf(other), extentOf(curve.z), other);
    } else {
      const times = { kind: 0, lo: Math.min(curve.from, curve.to), hi: Math.max(curve.from, curve.to) };
      const up = curve.tail < 1 ? extentOf(curve.z) : scaleOf(curve.z);
      const frame = this.drawHead(pen, box, `${variable}(t)`, caption, "t");
      this.drawLine(pen, frame, curve.to < curve.from ? curve.z.slice().reverse() : curve.z, times, up);
    }
    const [from, to] = [curve.from, curve.to].map(t => solver.label(t));
    const what = other ? `${variable} against ${against}` : `${variable} over time`;
    this.canvas.setAttribute("aria-label", `${what} ${where}, from ${from} to ${to}`);
  }

  /** @param {Pen} pen @param {Display} s @param {Scan} scan @param {Box} box */
  drawScan(pen, s, scan, box) {
    const [x, y] = s.facts.axes, where = `along ${y.name} = ${scan.slope} ${x.name}`;
    const frame = this.drawHead(pen, box, scan.output, [where], x.name);
    const across = { kind: s.log.q ? 1 : 0, lo: s.view.q0, hi: s.view.q1 };
    this.drawLine(pen, frame, scan.values, across, this.chart.painting.shade || scaleOf(scan.values), scan.q);
    this.canvas.setAttribute("aria-label", `${scan.output} ${where}`);
  }

  /** Draws the names of the axes, and the caption between them, or above them if it is too long. Returns the frame
   * that is left for the curve.
   * @param {Pen} pen @param {Box} box @param {string} name @param {string[]} caption @param {string} axis */
  drawHead(pen, box, name, caption, axis) {
    const GAP = 10, [left, right] = [name, axis].map(text => this.solver.typeset(text));
    const from = box.x + measureName(pen, left) + GAP, to = box.x + box.w - measureName(pen, right) - GAP;
    pen.font = FONT;
    const fits = pen.measureText(caption.join("")).width <= to - from;
    const height = this.drawCaption(pen, caption, fits ? from : box.x), shift = fits ? 0 : height;
    pen.fillStyle = inks(true).ink;
    drawName(pen, left, box.x, TEXT_LINE + shift, 0);
    drawName(pen, right, box.x + box.w, TEXT_LINE + shift, 1);
    return { ...box, y: box.y + shift, h: Math.max(20, box.h - shift) };
  }

  /** Draws a text at the top, from x on, in as many lines as it needs. Returns their height.
   * @param {Pen} pen @param {string[]} parts @param {number} x */
  drawCaption(pen, parts, x) {
    Object.assign(pen, { font: FONT, fillStyle: inks(true).soft, textAlign: "left", textBaseline: "alphabetic" });
    const lines = wrap(pen, parts, this.canvas.clientWidth - x);
    lines.forEach((line, k) => pen.fillText(line, x, (k + 1) * TEXT_LINE));
    return lines.length * TEXT_LINE;
  }

  /** Values over equidistant places, or over xs.
   * @param {Pen} pen @param {Box} room @param {Float64Array} values @param {Scale} across @param {Scale} up
   * @param {Float64Array} [xs] */
  drawLine(pen, room, values, across, up, xs) {
    const { solver } = this, { ink, soft, mark } = inks(true), ticks = solver.ticks(up, room.h / 18);
    const left = Math.max(room.x, marginOf(pen, ticks)), box = { ...room, x: left, w: room.x + room.w - left };
    const y = (/** @type {number} */ v) => box.y + box.h * (1 - placeOn(up, v));
    drawFrame(pen, box, ticksAcross(pen, solver, across, box.w), ticks, ink);
    pen.save();
    pen.beginPath();
    pen.rect(box.x, box.y, box.w, box.h);
    pen.clip();
    pen.strokeStyle = soft;
    pen.globalAlpha = 0.35;
    pen.beginPath();
    pen.moveTo(box.x, y(0));
    pen.lineTo(box.x + box.w, y(0));
    pen.stroke();
    pen.globalAlpha = 1;
    pen.strokeStyle = mark;
    pen.lineWidth = 1.6;
    pen.lineJoin = "round";
    pen.beginPath();
    let on = false;
    values.forEach((v, i) => {
      const x = box.x + box.w * (xs ? placeOn(across, xs[i]) : i / (values.length - 1)), is = isFinite(x + y(v));
      if (on && is) pen.lineTo(x, y(v));
      else if (is) pen.moveTo(x, y(v));
      on = is;
    });
    pen.stroke();
    pen.restore();
  }
}

/** A linear scale that just covers the values. Rounding errors of a constant are not magnified.
 * @param {Float64Array} values @returns {Scale} */
function extentOf(values) {
  const known = values.filter(v => isFinite(v));
  const [lo, hi] = known.length ? [Math.min(...known), Math.max(...known)] : [0, 0];
  const pad = Math.max(0.06 * (hi - lo), 1e-6 * Math.abs(hi)) || 1;
  return { kind: 0, lo: lo - pad, hi: hi + pad };
}

/** A scale on which all values are to be seen, and 0.
 * @param {Float64Array} values @returns {Scale} */
function scaleOf(values) {
  const MANY = 1e4; // largest over median: beyond it a linear scale shows little
  const known = values.filter(v => isFinite(v)), size = known.map(Math.abs).sort();
  const lo = known.reduce((x, y) => Math.min(x, y), 0), hi = known.reduce((x, y) => Math.max(x, y), 0);
  const top = size[size.length - 1] || 1, median = size[size.length >> 1] || top, pad = 0.06 * (hi - lo || 2);
  if (top / median > MANY) return { kind: 2, lo, hi: hi || top, linear: median };
  return { kind: 0, lo: lo < 0 || hi === 0 ? lo - pad : 0, hi: hi + pad };
}
