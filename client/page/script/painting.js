import { sheet } from "./frame.js";
import { MARK } from "./marks.js";
import { CRITERION } from "./mode.js";
import { isSame } from "./query.js";

/** The colours of a picture, which are chosen for the very values that it has. */

const SAMPLES = 3000; // values by which the scale is chosen, besides the least and the greatest one
const DISTINCT = 13; // so many distinct labels are added to them, so that no rare one is missed
const GOLDEN = (Math.sqrt(5) - 1) / 2; // its multiples scatter the samples over all rows and columns

/** The range of the values that get a colour, some of these values, and the marks that occur.
 * @param {Raster} raster @param {boolean} hasLabels */
function survey({ strips, w, h }, hasLabels) {
  const hasColour = (/** @type {number} */ mark) => mark === MARK.VALUE || mark === MARK.UNDECIDED;
  const samples = [], distinct = new Set(), occurs = new Uint8Array(Object.keys(MARK).length);
  let low = Infinity, high = -Infinity;
  for (const { values, marks } of strips) {
    for (let i = 0; i < values.length; i++) {
      occurs[marks[i]] = 1;
      if (!hasColour(marks[i]) || !isFinite(values[i])) continue;
      if (hasLabels && distinct.size < DISTINCT) distinct.add(values[i]);
      if (values[i] < low) low = values[i];
      if (values[i] > high) high = values[i];
    }
    for (let k = 0; k < SAMPLES * values.length / (w * h); k++) {
      const i = Math.floor(k * GOLDEN % 1 * values.length);
      if (hasColour(marks[i])) samples.push(values[i]);
    }
  }
  return { low, high, samples: Float64Array.of(low, high, ...distinct, ...samples), occurs };
}

/** A raster as pixels. Each strip is painted once for each shade. */
class Layer {
  constructor() {
    this.canvas = sheet(1, 1);
    /** @type {{raster: Raster | null, shade: Shade | null, strips: number}} */
    this.painted = { raster: null, shade: null, strips: 0 };
  }

  /** @param {Solver} solver @param {Raster} raster @param {Shade} shade the one that the solver has chosen last */
  paint(solver, raster, shade) {
    const { w, h, strips } = raster, pen = /** @type {Pen} */ (this.canvas.getContext("2d"));
    const isNew = raster !== this.painted.raster || shade !== this.painted.shade;
    if (w !== this.canvas.width || h !== this.canvas.height) Object.assign(this.canvas, { width: w, height: h });
    else if (isNew) pen.clearRect(0, 0, w, h);
    for (const strip of strips.slice(isNew ? 0 : this.painted.strips))
      pen.putImageData(new ImageData(solver.paint(strip, h), strip.to - strip.from, h), strip.from, 0);
    this.painted = { raster, shade, strips: strips.length };
    return this.canvas;
  }
}

export class Painting {
  /** @param {Solver} solver */
  constructor(solver) {
    this.solver = solver;
    this.layers = [new Layer(), new Layer()];
    /** @type {Raster | null} */
    this.raster = null;
    this.choice = {};
    /** @type {Shade | null} */
    this.shade = null;
    /** @type {HTMLCanvasElement[]} of the raster and of the finer one */
    this.canvases = [];
    /** @type {ReturnType<typeof survey> | null} */
    this.survey = null;
  }

  /** Follows a display. A preview has too few values to choose by, so it keeps the colours of the picture before it,
   * which also steadies them while one moves.
   * @param {Display} s */
  update({ raster, finer, output, state: { map, scale } }) {
    if (!raster) {
      Object.assign(this, { raster, shade: null, survey: null, canvases: [] });
      return;
    }
    const choice = { output, map, scale }, isNew = raster !== this.raster;
    if (isNew || !this.survey) this.survey = survey(raster, output.criterion === CRITERION.LABELS);
    if (!this.shade || !isSame(choice, this.choice) || isNew && !raster.isPreview)
      this.shade = this.solver.shade(this.survey.samples, map, scale, output);
    const { shade } = this;
    Object.assign(this, { raster, choice });
    this.canvases = [raster, ...finer ? [finer] : []].map((each, k) => this.layers[k].paint(this.solver, each, shade));
  }
}
