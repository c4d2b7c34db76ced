import { isFine, placeOf, valueAt } from "./axis.js";
import { numberOf } from "./formulas.js";
import { modeOf } from "./mode.js";
import { rounded } from "./numbers.js";
import { rangeOf } from "./profile.js";

/** Derives from the state what the page is to show. All functions are pure. */

/** The state of a page that has just been opened.
 * @param {Model} model @returns {State} */
export const initialState = model => ({
  edits: model.edits, model, view: {}, output: "", map: -1, scale: -1, point: null, isPinned: false, projection: {},
  isScanning: false, slope: "", drawsBox: false, box: null,
});

/** The view of the whole chart. The height of a curve is known only after it is solved.
 * @param {Facts} facts @param {Mode} mode @param {Profile | null} profile @returns {View} */
function homeOf(facts, mode, profile) {
  const other = mode === "series" ? { from: facts.from, to: facts.last } : rangeOf(profile);
  const [q, a] = [...facts.axes, other].map(({ from, to }) => {
    const half = from === to ? Math.abs(from) / 2 || 0.5 : 0;
    return [from - half, to + half];
  });
  return { q0: q[0], q1: q[1], a0: a[0], a1: a[1] };
}

/** The chosen view if the axes allow it. It is moved or reduced so that a series stays within the job's times.
 * @param {Partial<View>} chosen @param {View} home @param {Scene["log"]} log @param {Mode} mode @returns {View} */
function viewOf(chosen, home, log, mode) {
  const view = { ...home, ...chosen };
  if (!isFine(view) || log.q && view.q0 <= 0 || log.a && view.a0 <= 0) return home;
  if (mode !== "series" || home.a0 <= view.a0 && view.a1 <= home.a1) return view;
  const height = view.a1 - view.a0, a0 = Math.max(home.a0, Math.min(view.a0, home.a1 - height));
  return { ...view, a0, a1: Math.min(home.a1, a0 + height) };
}

/** The point at places of the axes. It is rounded before it is solved, so that its coordinates can be shown in full.
 * @param {Pick<Scene, "view" | "log" | "mode">} s @param {number} x @param {number} y @returns {Point} */
export function pointAt({ view: v, log, mode }, x, y) {
  const STEPS = 1000; // about as many as pixels
  return {
    q: rounded(valueAt(log.q, v.q0, v.q1, x), v.q0, v.q1, log.q, STEPS),
    a: mode === "curve" ? NaN : rounded(valueAt(log.a, v.a0, v.a1, y), v.a0, v.a1, log.a, STEPS),
  };
}

/** The places of a point on the axes. On a curve, the second one is the middle.
 * @param {Pick<Scene, "view" | "log">} s @param {Point} point @returns {[number, number]} */
export const placesOf = ({ view: v, log }, { q, a }) =>
  [placeOf(log.q, v.q0, v.q1, q), isNaN(a) ? 0.5 : placeOf(log.a, v.a0, v.a1, a)];

/** The chosen point, or a default one. A point that is not pinned stays in view.
 * @param {State} state @param {Pick<Scene, "facts" | "view" | "log" | "mode">} s @returns {Point} */
function pointOf({ point, isPinned }, s) {
  const usual = pointAt(s, 0.68, 0.42), ROUNDING = 0.01;
  if (!point) return usual;
  const a = s.mode === "curve" || isNaN(point.a) ? usual.a : point.a;
  const chosen = { q: point.q, a: s.mode === "series" ? Math.max(s.facts.from, Math.min(s.facts.last, a)) : a };
  return isPinned || placesOf(s, chosen).every(at => Math.abs(at - 0.5) <= 0.5 + ROUNDING) ? chosen : usual;
}

/** An edit may have removed a chosen variable. A section omits the transient, and so does its curve.
 * @param {Partial<Projection>} chosen @param {Facts} facts @returns {Projection} */
function projectionOf(chosen, { variables, variable: usual, outputs }) {
  const variable = variables.find(name => name === chosen.variable) || variables[usual];
  const against = variables.find(name => name === chosen.against && name !== variable) || "t";
  return { variable, against, tail: chosen.tail || (outputs[0].isSection ? 0.05 : 1) };
}

/** @param {State} state @param {Profile | null} profile the curve that was solved last @returns {Scene} */
export function sceneOf(state, profile) {
  const { job, facts } = state.model;
  const output = facts.outputs.find(({ name }) => name === state.output) || facts.outputs[0];
  const mode = modeOf(job, facts, output), [q, a = false] = facts.axes.map(axis => axis.isLog), log = { q, a };
  const home = homeOf(facts, mode, profile && profile.wish.output.name === output.name ? profile : null);
  const view = viewOf(state.view, home, log, mode), slope = numberOf(state.slope);
  return {
    job, facts, output, mode, log, home, view,
    point: pointOf(state, { facts, view, log, mode }),
    projection: projectionOf(state.projection, facts),
    slope: mode === "map" && state.isScanning && isFinite(slope) ? slope : null,
  };
}
