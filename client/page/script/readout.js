import { CRITERION, namesOf } from "./mode.js";
import { errorText, placeText } from "./numbers.js";

/** @param {string} id @returns {any} */
export const $ = id => document.getElementById(id);

/** What the outputs say of stability; "" when none does.
 * @param {State} s @param {Answer} answer
 * @param {Solver} solver */
function verdict(s, answer, solver) {
  const [mu, trace, stable] = [CRITERION.GROWTH, CRITERION.TRACE, CRITERION.FLAG].map(kind => {
    const k = s.facts.criteria.findIndex(criterion => criterion.kind === kind);
    return k < 0 ? null : { ...answer.values[k], ...s.facts.criteria[k] };
  });
  if (mu && mu.value > 0) return `unstable: e-folding time ${solver.number(1 / mu.value, 0.005 / mu.value)}`;
  if (trace && Math.abs(trace.value) > trace.level + trace.error || stable && stable.value < 0) return "unstable";
  const inside = trace && Math.abs(trace.value) < trace.level - trace.error;
  return mu && mu.value <= 0 || inside || stable && stable.value > 0 ? "stable: bounded for all time" : "";
}

/** Name, value and error of the point's coordinates and outputs. The output `stable` has its meaning, not an error.
 * @param {State} s @param {Solver} solver @param {Box} box @returns {string[][]} */
export function rowsOf(s, solver, box) {
  const { answer, view: v } = s, [x, y] = namesOf(s), FLAGS = ["(unstable)", "(undecided)", "(stable)"];
  if (!answer) return [];
  return [
    [x, placeText(solver, answer.q, v.q0, v.q1, s.log.q, box.w), ""],
    ...s.mode === "curve" ? [] : [[y, placeText(solver, answer.a, v.a0, v.a1, s.log.a, box.h), ""]],
    ...s.facts.outputs.map((name, k) => {
      const { value, error } = answer.values[k], isFlag = s.facts.criteria[k].kind === CRITERION.FLAG;
      if (answer.failed) return [name, "no solution", ""];
      return [name, solver.number(value, error), isFlag ? FLAGS[value + 1] : errorText(solver, error)];
    }),
  ];
}

/** The point with its outputs, as a table.
 * @param {State} s @param {Solver} solver @param {Box} box */
export function tellPoint(s, solver, box) {
  const { answer } = s, rows = rowsOf(s, solver, box);
  if (!answer) return;
  $("values").replaceChildren(...rows.map(([name, value, error]) => {
    const row = document.createElement("tr"), cells = [name, value].map(text => {
      const cell = document.createElement("td");
      cell.textContent = text;
      return cell;
    });
    const small = document.createElement("small");
    small.textContent = error;
    cells[1].append(" ", small);
    row.append(...cells);
    return row;
  }));
  const words = verdict(s, answer, solver);
  $("verdict").hidden = !words;
  $("verdict").textContent = words;
  $("verdict").classList.toggle("unstable", words.startsWith("unstable"));
}

/** The same in a sentence, for those who hear it.
 * @param {State} s */
export function sentence(s) {
  const cells = [...$("values").rows].map(row => `${row.cells[0].textContent} ${row.cells[1].firstChild.textContent}`);
  const words = $("verdict").hidden ? "" : `, ${$("verdict").textContent.split(":")[0]}`;
  return `${s.kept ? "kept: " : ""}${cells.join(", ")}${words}`;
}

/** Shows whether the solver is working, and what the automatic choices of the menus are.
 * @param {State} s @param {Picture} picture */
export function tellPicture(s, { busy, shade, clock: { fine, w, h } }) {
  const write = (/** @type {HTMLElement} */ element, /** @type {string} */ text) => {
    if (element.textContent !== text) element.textContent = text; // a change would close an open menu
  };
  $("busy").hidden = !busy;
  $("chart").setAttribute("aria-busy", String(busy));
  write($("cost"), fine ? `${h > 1 ? `${w} × ${h}` : w} points in ${Math.round(fine)} ms` : "");
  for (const id of ["map", "scale"]) $(id).parentElement.hidden = s.mode === "curve";
  $("line").hidden = s.mode !== "map";
  if (!shade) return;
  const map = ["viridis", "cividis", "blues-reds", "stability", "chaos"][shade.map];
  const scale = shade.kind ? "log" : "linear";
  write($("map").options[0], s.map < 0 ? `automatic (${map})` : "automatic");
  write($("scale").options[0], s.scale < 0 ? `automatic (${scale})` : "automatic");
}

let hush = 0;
/** Says something under the buttons, for a while.
 * @param {string} text */
export function say(text) {
  const WHILE = 6000;
  $("say").textContent = text;
  clearTimeout(hush);
  hush = window.setTimeout(() => { $("say").textContent = ""; }, WHILE);
}
