import { remember } from "./address.js";
import { isFine, partOf, placeOf } from "./axis.js";
import { Below } from "./below.js";
import { Chart } from "./chart.js";
import { newest, Stopped } from "./crew.js";
import { Equation } from "./equation.js";
import { equationOf, formulasOf, isLog, jobOfView } from "./job.js";
import { confine, homeOf, modeOf, namesOf } from "./mode.js";
import { rounded } from "./numbers.js";
import { Picture } from "./picture.js";
import { rangeOf } from "./profile.js";
import { askCurve, askEdges, askOutputs, askScan, reaches } from "./questions.js";
import { $, say, sentence, tellPicture, tellPoint } from "./readout.js";
import { Trail } from "./trail.js";

const REST = 500; // ms after the last move until it is noted and told

/** @param {Job} job @param {Facts} facts @returns {State} */
function begin(job, facts) {
  const mode = modeOf(job, facts, 0), home = homeOf(facts, mode), log = { q: isLog(job, 0), a: isLog(job, 1) };
  const { q0: q, a0: a } = partOf(home, log, 0.68, 1, 0.42, 1); // a point to begin with
  return {
    job, facts, mode, fitted: true, home, view: { ...home }, log, output: 0, map: -1, scale: -1, point: { q, a },
    kept: false, picked: false, answer: null, curve: null, slope: null, scan: null, edges: null, frame: null,
    projection: { variable: "", against: "t", tail: facts.sections[0] ? 0.05 : 1 }, // a section omits the transient
  };
}

/** Changes the state as its reader wishes, and has it solved and drawn. */
export class Explorer {
  /** @param {Job} job @param {Facts} facts @param {Solver} solver @param {Hand} clerk @param {Hand[]} hands */
  constructor(job, facts, solver, clerk, hands) {
    const fail = (/** @type {Error} */ e) => { if (!(e instanceof Stopped)) say(e.message); };
    this.state = begin(job, facts);
    this.given = job;
    this.solver = solver;
    this.clerk = clerk;
    this.trail = new Trail();
    this.boxes = false; // a drag draws a box
    this.drawing = false;
    this.noting = this.telling = 0; // timers
    this.picture = new Picture(hands, () => { this.fitCurve(); this.draw(); }, fail);
    this.chart = new Chart($("chart").firstElementChild, solver, this.picture);
    this.below = new Below($("below").firstElementChild, solver, this.chart);
    this.change = newest(next => this.take(next), fail);
    this.equation = new Equation(this.change, job);
    this.askPoint = newest(() => this.answerPoint(), fail, () => this.clerk.restart());
    this.askEdges = newest(() => this.answerEdges(), fail);
    this.askScan = newest(() => this.answerScan(), fail);
    this.project(this.state.projection);
  }

  // ---- solving

  /** The view, the output or the size has changed. */
  solve() {
    const { job, view, facts, mode, log, output, map, scale } = this.state;
    this.picture.show({ job, facts, mode, log, view, output: facts.outputs[output], map, scale, ...this.chart.size });
    if (!reaches(this.state.edges, this.state)) this.askEdges();
    if (this.state.slope !== null) this.askScan();
    this.draw();
    clearTimeout(this.noting);
    this.noting = window.setTimeout(() => this.note(), REST);
  }

  /** Selects the output to show. With one parameter, the vertical axis depends on the output.
   * @param {number} output */
  select(output) {
    const s = this.state;
    s.output = output;
    if (s.mode === "map") return;
    s.mode = modeOf(s.job, s.facts, output);
    s.home = homeOf(s.facts, s.mode);
    s.view = { ...s.view, a0: s.home.a0, a1: s.home.a1 };
    s.point = { ...s.point, a: (s.home.a0 + s.home.a1) / 2 };
    s.fitted = true;
    this.trail.views = [];
  }

  /** Selects what is drawn of the solution, and updates the menus. An edit may have removed a variable.
   * @param {Projection} wanted */
  project(wanted) {
    const { variables, variable: usual } = this.state.facts, { tail } = wanted;
    const variable = variables.includes(wanted.variable) ? wanted.variable : variables[usual];
    const others = ["t", ...variables.filter(name => name !== variable)];
    const against = others.includes(wanted.against) ? wanted.against : "t";
    this.state.projection = { variable, against, tail };
    $("variable").replaceChildren(...variables.map(name => new Option(name, name, false, name === variable)));
    $("against").replaceChildren(...others.map(name => new Option(name, name, false, name === against)));
    $("tail").value = String(tail);
    $("charts").classList.toggle("portrait", against !== "t");
  }

  /** Fits the vertical axis to a curve, unless the reader has moved the view. */
  fitCurve() {
    const s = this.state, { profile } = this.picture;
    if (s.mode !== "curve" || !s.fitted || !profile || profile.output !== s.facts.outputs[s.output]) return;
    s.home = { ...s.home, ...rangeOf(profile) };
    s.view = { ...s.view, a0: s.home.a0, a1: s.home.a1 };
  }

  /** The address and the name of the chart say what is in view. */
  note() {
    const { view: v, facts, output, mode, fitted } = this.state, [x, y] = namesOf(this.state);
    const name = facts.outputs[output];
    const [q0, q1, a0, a1] = [v.q0, v.q1, v.a0, v.a1].map(end => this.solver.label(end));
    remember(mode === "curve" && fitted ? null : v, name, this.changedFormulas());
    this.chart.canvas.setAttribute("aria-label",
      `${name} over ${x} from ${q0} to ${q1}${mode === "curve" ? "" : ` and ${y} from ${a0} to ${a1}`}`);
  }

  /** By their paths. */
  changedFormulas() {
    const { job } = this.state;
    const given = Object.fromEntries(formulasOf(this.given).map(({ path, text }) => [path, text]));
    return Object.fromEntries(formulasOf(job).filter(({ path, text }) => text !== given[path])
      .map(({ path, text }) => [path, text]));
  }

  /** Takes a job with another formula, if the solver does: then it returns true.
   * @param {Job} job */
  async take(job) {
    try {
      this.state.facts = await this.clerk.take(JSON.stringify(job));
    } catch (e) {
      if (!(e instanceof Stopped)) this.equation.mark(/** @type {any} */ (e));
      return false;
    }
    this.equation.mark(null);
    this.state.job = job;
    this.state.edges = null;
    this.project(this.state.projection);
    if (this.state.mode !== modeOf(job, this.state.facts, this.state.output)) this.select(this.state.output);
    this.state.view = confine(this.state, this.state.view);
    this.solve();
    this.askPoint();
    return true;
  }

  async answerPoint() {
    const s = this.state;
    s.answer = await askOutputs(this.clerk, s);
    tellPoint(s, this.solver, this.chart.box);
    s.curve = await askCurve(this.clerk, s);
    this.draw();
  }

  async answerEdges() {
    const edges = await askEdges(this.clerk, this.state, this.chart.box.w).catch(() => null); // some have none
    this.state.edges = edges;
    this.draw();
  }

  async answerScan() {
    const s = this.state, width = Math.round(this.chart.box.w);
    const scan = s.slope === null ? null : await askScan(this.clerk, s, s.slope, width);
    s.scan = scan;
    this.draw();
  }

  /** Draws once before the screen is next refreshed. */
  draw() {
    if (this.drawing) return;
    this.drawing = true;
    requestAnimationFrame(() => {
      this.drawing = false;
      this.chart.draw(this.state);
      this.below.draw(this.state);
      tellPicture(this.state, this.picture);
      $("back").disabled = !this.trail.views.length;
    });
  }

  // ---- moving

  /** @param {View} view @param {boolean} whole a step by itself, not part of a longer move */
  look(view, whole) {
    if (!isFine(view)) return;
    this.trail.leave(this.state.view, performance.now(), whole);
    this.state.view = confine(this.state, view);
    this.state.fitted = false;
    this.solve();
  }

  /** To a part of the view, in places of its axes.
   * @param {number} x0 @param {number} x1 @param {number} y0 @param {number} y1 @param {boolean} whole */
  lookAt(x0, x1, y0, y1, whole) { this.look(partOf(this.state.view, this.state.log, x0, x1, y0, y1), whole); }

  /** @param {number} x @param {number} y parts of the chart by which it moves */
  pan(x, y) { this.lookAt(x, 1 + x, y, 1 + y, false); }

  /** @param {number} factor @param {number} x @param {number} y the place that stays */
  zoom(factor, x, y) { this.lookAt(x - x * factor, x + (1 - x) * factor, y - y * factor, y + (1 - y) * factor, false); }

  back() {
    const view = this.trail.back();
    if (!view) return;
    this.state.view = view;
    this.state.fitted = false;
    this.solve();
  }

  home() {
    this.look({ ...this.state.home }, true);
    this.state.fitted = true;
  }

  /** Whether a drag draws a box to zoom to.
   * @param {boolean} on */
  drawBoxes(on) {
    this.boxes = on;
    $("box").setAttribute("aria-pressed", String(on));
  }

  // ---- the point

  /** Its places on the axes of the view.
   * @returns {[number, number]} */
  get place() {
    const { view: v, log, point } = this.state;
    return [placeOf(log.q, v.q0, v.q1, point.q), placeOf(log.a, v.a0, v.a1, point.a)];
  }

  /** @param {Point} point */
  go(point) {
    this.state.point = point;
    this.state.picked = true;
    this.askPoint();
    this.draw();
  }

  /** Keeps a point, or lets the kept one go.
   * @param {Point} point */
  keep(point) {
    this.state.kept = !this.state.kept;
    this.go(point);
    if (this.state.slope !== null && this.state.kept && point.q) this.scan(point.a / point.q);
  }

  /** Moves the point by parts of the chart, which follows where it leaves it.
   * @param {number} dx @param {number} dy */
  step(dx, dy) {
    const [x, y] = this.place.map(at => Math.min(1, Math.max(0, at))), { view, log } = this.state;
    const { q0: q, a0: a } = partOf(view, log, x + dx, 2, y + dy, 2);
    const isOut = (/** @type {number} */ at) => at > 1 || at < 0;
    if (isOut(x + dx) || isOut(y + dy)) this.pan(isOut(x + dx) ? dx : 0, isOut(y + dy) ? dy : 0);
    this.state.kept = false;
    this.go({ q, a });
    this.announce();
  }

  /** Tells the point to those who do not see it, once the keys rest. */
  announce() {
    clearTimeout(this.telling);
    this.telling = window.setTimeout(() => say(sentence(this.state)), REST);
  }

  /** Draws the line a = slope q and the output along it; null: none.
   * @param {number | null} slope */
  scan(slope) {
    this.state.slope = slope;
    this.askScan();
    this.draw();
  }

  // ---- leaving the page

  /** The job of what is in view, in numbers that people would write. */
  job() {
    const { job, view: v, facts, home, log } = this.state;
    if (v.q0 === home.q0 && v.q1 === home.q1 && v.a0 === home.a0 && v.a1 === home.a1) return job;
    const [q0, q1] = [v.q0, v.q1].map(q => rounded(q, v.q0, v.q1, log.q));
    const [a0, a1] = [v.a0, v.a1].map(a => rounded(a, v.a0, v.a1, log.a));
    return jobOfView(job, { q0, q1, a0, a1 }, facts);
  }

  /** The same as people write it. */
  text() { return this.solver.format(JSON.stringify(this.job())); }

  /** The chart as a picture of its own. */
  print() {
    const { job } = this.state;
    const formulas = formulasOf(job).map(({ label, text }) => label ? `${label} = ${text}` : text);
    return this.chart.print(this.state, [equationOf(job), ...formulas].join(",  "));
  }
}
