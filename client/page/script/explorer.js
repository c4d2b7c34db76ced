import { recall, remember } from "./address.js";
import { isFine, partOf } from "./axis.js";
import { Below } from "./below.js";
import { Chart } from "./chart.js";
import { showControls } from "./controls.js";
import { Equation } from "./equation.js";
import { withEdit } from "./formulas.js";
import { askModel } from "./model.js";
import { roundedTo } from "./numbers.js";
import { Picture } from "./picture.js";
import { isSame, Query } from "./query.js";
import { askAnswer, askCurve, askEdges, askScan, reaches } from "./questions.js";
import { $, tellName, tellPicture, tellPoint } from "./readout.js";
import { initialState, placesOf, pointAt, sceneOf } from "./scene.js";
import { Trail } from "./trail.js";

const PAUSE = 300; // ms without a change until typed text is checked; and at most until the address is written

/** Holds the state. Data flow one way: an action calls `change`, which derives the scene and the questions to the
 * solvers from the new state. `draw` then shows the scene with the answers, and never changes the state. */
export class Explorer {
  /** @param {Given} given @param {Model} model the job to begin with @param {Solver} solver
   * @param {Hand[]} workers one checks edits, one answers for single points, and the others solve pictures */
  constructor(given, model, solver, [checker, clerk, ...hands]) {
    const update = () => this.update();
    this.given = given;
    this.solver = solver;
    /** @type {State} */
    this.state = { ...initialState(model), ...recall() };
    this.scene = sceneOf(this.state, null);
    this.trail = new Trail();
    this.typing = this.noting = this.drawing = 0; // timers, or 0
    /** @type {Query<Edits, Model>} */
    this.check = new Query(checker, (hand, edits) => askModel(hand, given, edits), () => this.adopt(this.check.answer));
    this.answer = new Query(clerk, askAnswer, update);
    this.curve = new Query(clerk, askCurve, update);
    this.scan = new Query(clerk, askScan, update);
    this.edges = new Query(clerk, askEdges, update);
    this.picture = new Picture(hands, () => this.followCurve());
    /** The job of the last curve. The view that the address has restored belongs to the first job. */
    this.followed = model.job;
    this.chart = new Chart($("chart").firstElementChild, solver);
    this.below = new Below($("below").firstElementChild, solver, this.chart);
    this.equation = new Equation(this);
    this.update();
  }

  // ---- from the state to the screen

  /** The only function that changes the state.
   * @param {Partial<State>} part */
  change(part) {
    this.state = { ...this.state, ...part };
    this.noting = this.noting || window.setTimeout(() => this.note(), PAUSE); // browsers limit changes of addresses
    this.update();
  }

  note() {
    clearTimeout(this.noting);
    this.noting = 0;
    remember(this.state);
  }

  /** Derives everything from the state. A solver works only if its question has changed. */
  update() {
    const s = this.scene = sceneOf(this.state, this.picture.profile);
    const { job, facts, output, mode, log, view, point, projection, slope } = s;
    showControls(this.state, s, this.trail); // it may hide the panel below, and so change the chart's size
    this.equation.show();
    const solved = mode === "curve" ? { ...view, a0: 0, a1: 1 } : view; // a curve has no second axis to solve
    const wish = { job, facts, output, mode, log, view: solved, ...this.chart.size };
    if (!this.typing) this.check.want(this.state.edits);
    this.picture.want(wish);
    this.answer.want({ job, facts, mode, point });
    this.curve.want(facts.hasSpan && slope === null
      ? { job, facts, point: mode === "map" ? point : { q: point.q, a: NaN }, projection } : null);
    this.scan.want(slope === null ? null : { ...wish, slope });
    if (!reaches(this.edges.answer, s))
      this.edges.want(facts.edges && mode === "map" ? { job, facts, view, log, width: this.chart.room.w } : null);
    this.drawing = this.drawing || requestAnimationFrame(() => this.draw());
  }

  /** The scene with the answers that belong to it. The picture and the point's answers may be those of the moment
   * before, and the page then says that it is solving.
   * @returns {Display} */
  get display() {
    const { scene: s, picture: { raster, finer, profile }, edges: { answer: edges }, answer: { answer } } = this;
    const fits = (/** @type {{wish: Wish} | null} */ part) =>
      part !== null && part.wish.mode === s.mode && part.wish.output.name === s.output.name;
    const hasOutputs = (/** @type {Answer} */ { values }) => s.facts.outputs.every(({ name }) => name in values);
    return {
      ...s, state: this.state,
      raster: fits(raster) ? raster : null, finer: fits(finer) ? finer : null, profile: fits(profile) ? profile : null,
      edges: edges && isSame(edges.job, s.job) ? edges : null,
      answer: answer && answer.mode === s.mode && hasOutputs(answer) ? answer : null,
      curve: this.curve.wanted && this.curve.answer, scan: this.scan.wanted && this.scan.answer,
    };
  }

  draw() {
    const { display, picture, answer, curve, scan } = this, lower = scan.wanted ? scan : curve;
    this.drawing = 0;
    this.chart.draw(display);
    this.below.draw(display, lower.wanted && lower.error);
    tellName(display.job);
    tellPoint(display, this.solver, answer.error);
    tellPicture(display, picture, this.chart.painting.shade, this.mistake !== null);
    $("point").setAttribute("aria-busy", String(answer.isBusy));
    $("below").setAttribute("aria-busy", String(lower.isBusy));
  }

  /** Resolves when a condition holds, and the state is drawn and in the address.
   * @param {() => boolean} condition */
  async until(condition) {
    while (!condition() || this.drawing) await new Promise(requestAnimationFrame);
    this.note();
  }

  /** Resolves when everything is solved. */
  settled() {
    const workers = [this.picture, this.check, this.answer, this.curve, this.scan, this.edges];
    return this.until(() => !this.typing && !this.check.hand.isBusy && !workers.some(({ isBusy }) => isBusy));
  }

  /** Resolves when the chart shows the current job and view, if coarsely. */
  seen() { return this.until(() => this.picture.seen === this.picture.wanted); }

  // ---- editing

  /** Takes the job that the solver has accepted, if any. Other axes start with the whole chart.
   * @param {Model | null} model */
  adopt(model) {
    if (!model) return this.update();
    const old = this.state.model, [before, after] = [old, model].map(({ facts }) => facts.axes.map(({ name }) => name));
    const job = isSame(model.job, old.job) ? old.job : model.job; // the same object is quick to compare
    if (isSame(before, after)) return this.change({ model: { ...model, job } });
    this.trail.clear();
    return this.change({ model, view: {}, point: null, isPinned: false });
  }

  /** Shows a new picture. If an edit has moved a curve out of view, the vertical axis starts anew.
   * @returns {void} */
  followCurve() {
    const { profile } = this.picture, { q0, q1, a0 = NaN, a1 = NaN } = this.state.view;
    if (!profile || profile.wish.job === this.followed) return this.update();
    this.followed = profile.wish.job;
    const isOut = !profile.values.some(value => value >= a0) || !profile.values.some(value => value <= a1);
    return isOut && !isNaN(a0) ? this.change({ view: q0 === undefined ? {} : { q0, q1 } }) : this.update();
  }

  /** Why the solver has refused the text of the fields, or null. */
  get mistake() { return this.check.error; }

  /** Whether the job has all that has been typed. */
  get isAccepted() { return isSame(this.state.edits, this.state.model.edits); }

  /** @param {string} path of a formula @param {string} text */
  editsWith(path, text) { return withEdit(this.state.edits, path, text, this.state.model.fixed); }

  /** @param {string} path @param {string} text */
  edit(path, text) {
    clearTimeout(this.typing);
    this.typing = 0;
    this.change({ edits: this.editsWith(path, text) });
  }

  /** The same, but the solver waits for a pause: on the way to a formula there are others.
   * @param {string} path @param {string} text */
  type(path, text) {
    clearTimeout(this.typing);
    this.typing = window.setTimeout(() => this.edit(path, text), PAUSE);
    this.change({ edits: this.editsWith(path, text) });
    this.note();
  }

  /** Resolves when the solver has accepted or refused all that has been typed. */
  async checked() {
    clearTimeout(this.typing);
    this.typing = 0;
    this.update();
    if (this.check.isBusy) await this.until(() => !this.check.isBusy);
  }

  /** Whether the solver would accept another text for a formula.
   * @param {string} path @param {string} text */
  accepts(path, text) {
    return askModel(this.check.hand, this.given, this.editsWith(path, text)).then(() => true, () => false);
  }

  /** With one parameter, the vertical axis depends on the output, and starts anew.
   * @param {string} output */
  select(output) {
    const { view: { q0, q1 }, point } = this.state;
    if (this.scene.mode === "map") return this.change({ output });
    this.trail.clear();
    return this.change({ output, view: q0 === undefined ? {} : { q0, q1 }, point: point && { q: point.q, a: NaN } });
  }

  // ---- moving

  /** @param {View | null} view null: the whole chart
   * @param {boolean} whole a step by itself, not part of a longer move */
  look(view, whole) {
    if (view && !isFine(view)) return;
    this.trail.leave(this.state.view, performance.now(), whole);
    this.change({ view: view || {} });
  }

  /** To a part of the view, in places of its axes.
   * @param {number} x0 @param {number} x1 @param {number} y0 @param {number} y1 */
  lookAt(x0, x1, y0, y1) { this.look(partOf(this.scene.view, this.scene.log, x0, x1, y0, y1), false); }

  /** @param {number} x @param {number} y parts of the chart by which it moves */
  pan(x, y) { this.lookAt(x, 1 + x, y, 1 + y); }

  /** @param {number} factor @param {number} x @param {number} y the place that stays */
  zoom(factor, x, y) { this.lookAt(x - x * factor, x + (1 - x) * factor, y - y * factor, y + (1 - y) * factor); }

  /** Zooms to the box that has been drawn. On a curve, keys draw no height, and the vertical axis then stays. */
  zoomToBox() {
    const { box } = this.state, { view } = this.scene;
    this.change({ box: null, drawsBox: false });
    if (!box) return;
    const [q0, q1] = [box.q0, box.q1].sort((x, y) => x - y);
    const [a0, a1] = (isNaN(box.a0) ? [view.a0, view.a1] : [box.a0, box.a1]).sort((x, y) => x - y);
    this.look({ q0, q1, a0, a1 }, true);
  }

  back() {
    const view = this.trail.back();
    if (view) this.change({ view });
  }

  // ---- the point

  /** The slope of the line through a point, as text for its field.
   * @param {Point} point */
  slopeThrough({ q, a }) {
    const DIGITS = 1e-4;
    return q ? String(a && roundedTo(a / q, Math.abs(a / q) * DIGITS)) : this.state.slope || "1";
  }

  /** Pins a point, and lays the line through it.
   * @param {Point} point */
  pin(point) {
    this.change({ point, isPinned: true, ...this.state.isScanning && { slope: this.slopeThrough(point) } });
  }

  /** Moves the point by parts of the chart, which follows where the point leaves it. A box grows with the point.
   * @param {number} dx @param {number} dy */
  step(dx, dy) {
    const [x, y] = placesOf(this.scene, this.scene.point).map(at => Math.min(1, Math.max(0, at)));
    const point = pointAt(this.scene, x + dx, y + dy), { box } = this.state;
    const isOut = (/** @type {number} */ at) => at > 1 || at < 0;
    if (isOut(x + dx) || isOut(y + dy)) this.pan(isOut(x + dx) ? dx : 0, isOut(y + dy) ? dy : 0);
    this.change({ point, isPinned: false, box: box && { ...box, q1: point.q, a1: point.a } });
  }
}
