import { placeOf, valueAt } from "./axis.js";
import { drawFrame, drawName, fit, FONT, inks, marginOf, NAMES, sheet, ticksAcross, wrap } from "./frame.js";
import { BAR_WIDTH, drawBar, drawLegend, LEGEND_ROW, legendOf, stipple, wrapLegend } from "./legend.js";
import { MARK } from "./marks.js";
import { CRITERION, namesOf } from "./mode.js";
import { Painting } from "./painting.js";
import { drawGaps, drawProfile } from "./profile.js";
import { rowsOf } from "./readout.js";

const NARROW = 720; // a narrower canvas has the values of the point on it
const AXIS_HEIGHT = 47; // pixels for the ticks and the name of the horizontal axis

/** The chart: picture, edges of stability, line, point, axes and colour bar. */
export class Chart {
  /** @param {HTMLCanvasElement} canvas @param {Solver} solver */
  constructor(canvas, solver) {
    this.canvas = canvas;
    this.solver = solver;
    this.painting = new Painting(solver);
    /** The frame as it was drawn last. */
    this.box = this.room;
  }

  /** The frame if all labels are short. Longer ones shrink it, but the picture is not solved again for that.
   * @returns {Box} */
  get room() {
    const w = this.canvas.clientWidth, h = this.canvas.clientHeight, narrow = w < 480;
    const x = narrow ? 44 : 58, right = narrow ? 68 : 92, y = 26, bottom = AXIS_HEIGHT + (narrow ? 2 : 1) * LEGEND_ROW;
    return { x, y, w: Math.max(40, Math.round(w - x - right)), h: Math.max(40, Math.round(h - y - bottom)) };
  }

  /** Pixels of the picture. */
  get size() {
    const ratio = Math.min(devicePixelRatio || 1, 2), { w, h } = this.room;
    return { w: Math.round(w * ratio), h: Math.round(h * ratio) };
  }

  /** Makes room for the labels of the vertical axis and of the colour bar, and for the legend. Returns their ticks,
   * the bar's place, and the legend's rows.
   * @param {Pen} pen @param {Display} s */
  layOut(pen, s) {
    const { room, solver, painting: { shade, survey } } = this, gap = room.w < 380 ? 8 : 18;
    const ys = solver.ticks({ kind: s.log.a ? 1 : 0, lo: s.view.a0, hi: s.view.a1 }, room.h / 65);
    const hasBar = shade && survey && survey.low <= survey.high && shade.criterion !== CRITERION.FLAG
      && !shade.labels.length;
    const levels = hasBar ? solver.ticks(shade, room.h / 55) : null, x = Math.max(room.x, marginOf(pen, ys) + 1);
    const right = Math.min(room.x + room.w, this.canvas.clientWidth - gap - BAR_WIDTH - marginOf(pen, levels || []));
    const legend = wrapLegend(pen, legendOf(s, this.painting, solver.palette), this.canvas.clientWidth - 2);
    const h = Math.min(room.h, this.canvas.clientHeight - room.y - AXIS_HEIGHT - legend.length * LEGEND_ROW);
    this.box = { ...room, x, w: Math.max(40, right - x), h: Math.max(40, h) };
    return { ys, levels, legend, bar: { ...this.box, x: x + this.box.w + gap, w: BAR_WIDTH } };
  }

  /** @param {Scene} s @param {number} q */
  x(s, q) { return this.box.x + placeOf(s.log.q, s.view.q0, s.view.q1, q) * this.box.w; }

  /** @param {Scene} s @param {number} a */
  y(s, a) { return this.box.y + (1 - placeOf(s.log.a, s.view.a0, s.view.a1, a)) * this.box.h; }

  /** Lines over the picture are light on the dark colours of viridis and cividis, else dark.
   * @param {number} opacity @param {boolean} [halo] the other one, to stand out from what is as dark or as light */
  over(opacity, halo = false) {
    const { shade } = this.painting;
    if (!shade && !halo) return `rgba(128,134,142,${Math.min(1, 2 * opacity)})`; // on light or dark paper
    const light = Boolean(shade && shade.map < 2) !== halo;
    return light ? `rgba(255,255,255,${opacity})` : `rgba(15,18,22,${opacity})`;
  }

  /** @param {Display} s */
  draw(s) {
    const pen = fit(this.canvas);
    this.drawAll(pen, s, true);
    if (s.state.point && this.canvas.clientWidth < NARROW) this.drawTag(pen, s);
    const { view: v, mode, output } = s, [x, y] = namesOf(s);
    const [q0, q1, a0, a1] = [v.q0, v.q1, v.a0, v.a1].map(end => this.solver.label(end));
    this.canvas.setAttribute("aria-label",
      `${output.name} over ${x} from ${q0} to ${q1}${mode === "curve" ? "" : ` and ${y} from ${a0} to ${a1}`}`);
  }

  /** The chart for a paper or a talk: with its title, on white, twice as fine.
   * @param {Display} s @param {string[]} formulas */
  print(s, formulas) {
    const LINE = 17, MOST = 30, MARGIN = 10; // pixels, lines, pixels
    const w = this.canvas.clientWidth, h = this.canvas.clientHeight, out = sheet(1, 1), { x } = this.box;
    const pen = /** @type {Pen} */ (out.getContext("2d")), { paper, ink, soft } = inks(false);
    /** @param {string[]} parts @param {string} font @param {string} fillStyle */
    const typeset = (parts, font, fillStyle) =>
      wrap(Object.assign(pen, { font }), parts, w - x - MARGIN).map(text => ({ text, font, fillStyle }));
    const lines = [
      ...typeset([s.job.name || ""], FONT.replace("12px", "bold 15px"), ink),
      ...typeset(formulas.map((text, k) => k + 1 < formulas.length ? `${text},  ` : text), FONT, soft),
    ];
    if (lines.length > MOST) lines.splice(MOST - 1, Infinity, ...typeset(["…"], FONT, soft));
    const head = MARGIN + LINE * lines.length;
    Object.assign(out, { width: 2 * w, height: 2 * (h + head) });
    pen.setTransform(2, 0, 0, 2, 0, 2 * head);
    pen.fillStyle = paper;
    pen.fillRect(0, -head, w, h + head);
    pen.textAlign = "left";
    lines.forEach(({ text, ...style }, k) =>
      Object.assign(pen, style).fillText(text, x, LINE * (k + 1 - lines.length)));
    this.drawAll(pen, s, false);
    return out;
  }

  /** @param {Pen} pen @param {Display} s @param {boolean} screen */
  drawAll(pen, s, screen) {
    this.painting.update(s);
    const { ys, levels, legend, bar } = this.layOut(pen, s), { box, solver, painting: { shade, survey } } = this;
    const { ink } = inks(screen), across = { kind: s.log.q ? 1 : 0, lo: s.view.q0, hi: s.view.q1 };
    this.drawInside(pen, s, screen);
    drawFrame(pen, box, ticksAcross(pen, solver, across, box.w), ys, ink);
    this.drawLabels(pen, s, legend, screen);
    if (levels && shade && survey)
      drawBar(pen, solver, bar, levels,
        { name: s.output.name, hasLower: survey.low < shade.lo, hasHigher: survey.high > shade.hi, ink });
  }

  /** All that lies within the frame.
   * @param {Pen} pen @param {Display} s @param {boolean} screen */
  drawInside(pen, s, screen) {
    const { box } = this, x = (/** @type {number} */ q) => this.x(s, q);
    pen.save();
    pen.beginPath();
    pen.rect(box.x, box.y, box.w, box.h);
    pen.clip();
    if (s.raster) this.drawPicture(pen, s, s.raster.wish.view);
    if (s.profile) {
      drawGaps(pen, s.profile, this.solver.palette, x, box);
      drawProfile(pen, s.profile, inks(screen).mark, x, a => this.y(s, a));
    }
    if (s.edges) this.drawEdges(pen, s, s.edges);
    if (s.slope !== null) this.drawLine(pen, s, s.slope);
    if (s.state.isPinned || screen) this.drawPoint(pen, s);
    if (s.state.box && screen) this.drawBox(pen, s, s.state.box);
    pen.restore();
  }

  /** The box to zoom to. Without a height, it has that of the chart.
   * @param {Pen} pen @param {Display} s @param {View} v */
  drawBox(pen, s, v) {
    const { a0, a1 } = isNaN(v.a0) ? s.view : v, x = this.x(s, v.q0), y = this.y(s, a0);
    pen.beginPath();
    pen.rect(x, y, this.x(s, v.q1) - x, this.y(s, a1) - y);
    this.strokeOver(pen, 1);
  }

  /** The names of the axes, and the legend.
   * @param {Pen} pen @param {Display} s @param {LegendEntry[][]} legend @param {boolean} screen */
  drawLabels(pen, s, legend, screen) {
    const { box, solver } = this, { ink, soft } = inks(screen), [x, y] = namesOf(s);
    const middle = box.x + box.w / 2, bottom = box.y + box.h;
    pen.fillStyle = ink;
    drawName(pen, solver.typeset(x), middle, bottom + 39, 0.5);
    drawName(pen, solver.typeset(y), box.x - 9, box.y - 11, 1);
    drawLegend(pen, legend, Math.min(middle, this.canvas.clientWidth / 2), bottom + AXIS_HEIGHT + LEGEND_ROW / 2, soft);
  }

  /** The point's coordinates and value, beside the point: on a phone the table of values is off screen.
   * @param {Pen} pen @param {Display} s */
  drawTag(pen, s) {
    const { box } = this, { ink, paper } = inks(true), LINE = 15, GAP = 12, PADDING = 5;
    const shown = [...namesOf(s), s.output.name];
    const lines = rowsOf(s, this.solver).filter(([name]) => shown.includes(name))
      .map(([name, value, error]) => `${name} = ${value} ${error}`);
    if (!lines.length) return;
    pen.font = FONT;
    const w = Math.max(...lines.map(line => pen.measureText(line).width)) + 2 * PADDING;
    const h = lines.length * LINE + 2 * PADDING, [x, at] = this.placeOfPoint(s);
    const y = Math.max(box.y, Math.min(box.y + box.h, at));
    const left = Math.max(0, Math.min(x - w / 2, this.canvas.clientWidth - w));
    const top = y - GAP - h < box.y ? y + GAP : y - GAP - h;
    pen.fillStyle = paper;
    pen.fillRect(left, top, w, h);
    pen.strokeStyle = pen.fillStyle = ink;
    pen.lineWidth = 1;
    pen.strokeRect(left, top, w, h);
    pen.textAlign = "left";
    pen.textBaseline = "middle";
    lines.forEach((line, k) => pen.fillText(line, left + PADDING, top + PADDING + (k + 0.5) * LINE));
  }

  /** The last picture, wherever it now belongs.
   * @param {Pen} pen @param {Display} s @param {View} v where it was solved */
  drawPicture(pen, s, v) {
    const { canvases, survey } = this.painting;
    const PART = 16; // of a pixel: a picture in its place is copied, not interpolated
    const [x0, x1, y0, y1] = [this.x(s, v.q0), this.x(s, v.q1), this.y(s, v.a1), this.y(s, v.a0)]
      .map(at => Math.round(at * PART) / PART);
    if (survey && survey.occurs[MARK.UNRELIABLE]) { // these values are transparent
      pen.fillStyle = stipple(pen);
      pen.fillRect(x0, y0, x1 - x0, y1 - y0);
    }
    for (const canvas of canvases) pen.drawImage(canvas, x0, y0, x1 - x0, y1 - y0);
  }

  /** @param {Pen} pen @param {Display} s @param {Edges} edges */
  drawEdges(pen, s, edges) {
    pen.lineJoin = "round";
    pen.beginPath();
    for (const curve of edges.curves)
      for (const piece of curve.pieces)
        piece.a.forEach((a, i) => {
          const x = this.x(s, edges.q[piece.first + i]), y = this.y(s, a);
          if (i) pen.lineTo(x, y);
          else pen.moveTo(x, y);
        });
    this.strokeOver(pen, 1.1);
    this.nameEdges(pen, s, edges);
  }

  /** @param {Pen} pen @param {number} width */
  strokeOver(pen, width) {
    pen.strokeStyle = this.over(0.4, true);
    pen.lineWidth = width + 1.6;
    pen.stroke();
    pen.strokeStyle = this.over(0.9);
    pen.lineWidth = width;
    pen.stroke();
  }

  /** a_3, b_3 where the lines leave the chart on the right, as far as there is room.
   * @param {Pen} pen
   * @param {Display} s @param {Edges} edges */
  nameEdges(pen, s, edges) {
    const { box } = this, last = edges.q.length - 1 - edges.q.slice().reverse().findIndex(q => q <= s.view.q1);
    /** @type {number[]} */
    const placed = [];
    pen.font = NAMES;
    pen.textAlign = "right";
    pen.textBaseline = "alphabetic";
    pen.fillStyle = this.over(0.9);
    pen.strokeStyle = this.over(0.85, true);
    pen.lineWidth = 3;
    for (const { name, pieces } of edges.curves) {
      const [, letter, m] = /^([ab])_(\d+)$/.exec(name) || [];
      const piece = pieces.find(p => p.first <= last - 4 && last < p.first + p.a.length);
      if (!letter || !piece) continue;
      const highest = Math.max(...piece.a.slice(last - 4 - piece.first, last + 1 - piece.first));
      const y = this.y(s, highest) - 5; // clear of the line below the letters
      if (y < box.y + 12 || y > box.y + box.h - 4 || placed.some(p => Math.abs(p - y) < 17)) continue;
      placed.push(y);
      const index = [...m].map(digit => String.fromCharCode(0x2080 + Number(digit))).join("");
      pen.strokeText(letter + index, box.x + box.w - 7, y);
      pen.fillText(letter + index, box.x + box.w - 7, y);
    }
  }

  /** @param {Pen} pen @param {Display} s @param {number} slope */
  drawLine(pen, s, slope) {
    pen.setLineDash([7, 5]);
    pen.beginPath();
    const COUNT = 64; // a straight line is a curve on a logarithmic axis
    for (let i = 0; i <= COUNT; i++) {
      const q = valueAt(s.log.q, s.view.q0, s.view.q1, i / COUNT), y = this.y(s, slope * q);
      if (isFinite(y)) pen.lineTo(this.x(s, q), y);
    }
    this.strokeOver(pen, 1.4);
    pen.setLineDash([]);
  }

  /** The point in pixels. On a curve it has the height of its value, if it has one.
   * @param {Display} s */
  placeOfPoint(s) {
    const height = s.mode === "curve" && s.answer ? s.answer.values[s.output.name].value : s.point.a;
    return [this.x(s, s.point.q), isNaN(height) ? this.box.y + this.box.h / 2 : this.y(s, height)];
  }

  /** @param {Pen} pen @param {Display} s */
  drawPoint(pen, s) {
    const { box } = this, [x, y] = this.placeOfPoint(s);
    if (s.state.isPinned) {
      for (const [colour, width] of /** @type {[string, number][]} */ ([["#fff", 4], ["#14171b", 1.8]])) {
        pen.strokeStyle = colour;
        pen.lineWidth = width;
        pen.beginPath();
        pen.arc(x, y, 6, 0, 7);
        pen.stroke();
      }
      return;
    }
    pen.strokeStyle = this.over(0.35);
    pen.lineWidth = 1;
    pen.beginPath();
    pen.moveTo(box.x, Math.round(y) + 0.5);
    pen.lineTo(box.x + box.w, Math.round(y) + 0.5);
    pen.moveTo(Math.round(x) + 0.5, box.y);
    pen.lineTo(Math.round(x) + 0.5, box.y + box.h);
    pen.stroke();
  }
}
