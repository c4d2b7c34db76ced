import { nameOfFile } from "./address.js";
import { markOf, MISSING } from "./marks.js";
import { CRITERION, modeOf, namesOf } from "./mode.js";
import { valueTexts } from "./numbers.js";

/** The texts beside the chart. */

/** @param {string} id @returns {any} */
export const $ = id => document.getElementById(id);

/** Sets a text only if it differs: a change would close an open menu, and repeat an alert.
 * @param {HTMLElement} element @param {string} text */
export function write(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** The heading of the page, and the title of its tab.
 * @param {Job} job */
export function tellName({ name }) {
  for (const element of [$("name"), $("title")]) write(element, name || nameOfFile());
}

/** The values -1, 0 and 1 of the output `stable`. */
const VERDICTS = ["unstable", "undecided", "stable"];

/** The solver's verdict on stability in words; "" if it gives none.
 * @param {Facts} facts @param {Answer} answer @param {Solver} solver */
function verdictText(facts, { verdict, values }, solver) {
  const growth = facts.outputs.find(({ criterion }) => criterion === CRITERION.GROWTH);
  const mu = growth && values[growth.name];
  if (verdict === 0) return "undecided: the error allows both stability and instability";
  if (verdict < 0 && mu && mu.value > mu.error)
    return `unstable: e-folding time ${solver.number(1 / mu.value, Math.max(0.005, mu.error / mu.value) / mu.value)}`;
  return VERDICTS[verdict + 1] || "";
}

/** Name, value and error of the point's coordinates and outputs. The output `stable` has its meaning, not an error.
 * @param {Display} s @param {Solver} solver @returns {string[][]} */
export function rowsOf(s, solver) {
  const { answer, job, facts, mode } = s, [x, y] = namesOf(s);
  if (!answer) return [];
  return [
    [x, `${answer.q}`, ""],
    ...mode === "curve" ? [] : [[y, `${answer.a}`, ""]],
    ...facts.outputs.map(output => {
      const { value, error, status } = answer.values[output.name];
      if (isNaN(value)) return [output.name, MISSING[markOf(value, status)], ""];
      const isLast = output.length > 1 && !(mode === "series" && modeOf(job, facts, output) === "series");
      const [digits, bound] = valueTexts(solver, value, error);
      const note = output.criterion === CRITERION.FLAG ? `(${VERDICTS[value + 1]})` : bound;
      return [output.name, digits, isLast ? `${note}, last value` : note];
    }),
  ];
}

/** Each cause once, after the names of the outputs that have it.
 * @param {Display} s */
function causesOf({ answer, facts }) {
  const causes = facts.outputs.map(({ name }) => answer ? answer.values[name].cause : "");
  return [...new Set(causes)].filter(Boolean).map(cause =>
    `${facts.outputs.filter((_, k) => causes[k] === cause).map(({ name }) => name).join(", ")}: ${cause}`);
}

/** The point with its outputs, as a table.
 * @param {Display} s @param {Solver} solver @param {Error | null} error why there is no answer */
export function tellPoint(s, solver, error) {
  const table = $("values"), rows = rowsOf(s, solver);
  while (table.rows.length > rows.length) table.deleteRow(-1);
  while (table.rows.length < rows.length) {
    const row = table.insertRow();
    row.insertCell();
    row.insertCell().append(document.createElement("span"), " ", document.createElement("small"));
  }
  rows.forEach((texts, k) => {
    const [name, cell] = table.rows[k].cells;
    [name, ...cell.children].forEach((element, i) => write(element, texts[i]));
  });
  write($("cause"), error ? error.message : causesOf(s).join("\n"));
  const words = s.answer ? verdictText(s.facts, s.answer, solver) : "";
  write($("verdict"), words);
  $("verdict").className = words.split(":")[0];
}

/** The same in a sentence, for those who hear it.
 * @param {State} state */
export function sentence({ isPinned }) {
  const cells = [...$("values").rows].map(row => `${row.cells[0].textContent} ${row.cells[1].firstChild.textContent}`);
  return `${isPinned ? "pinned: " : ""}${[...cells, $("verdict").className].filter(Boolean).join(", ")}`;
}

/** Shows whether the chart is the one that the fields describe, and what the automatic choices of the menus are.
 * @param {Display} s @param {import("./picture.js").Picture} picture @param {Shade | null} shade
 * @param {boolean} hasMistake */
export function tellPicture({ state }, { isBusy, failure, clock: { fine, w, h } }, shade, hasMistake) {
  const notice = hasMistake ? "showing the last valid job" : failure;
  write($("notice"), notice);
  $("busy").hidden = !isBusy || notice !== "";
  $("chart").setAttribute("aria-busy", String(isBusy));
  write($("cost"), fine ? `${h > 1 ? `${w} × ${h}` : w} points in ${Math.round(fine)} ms` : "");
  if (!shade) return;
  const map = ["viridis", "cividis", "blues-reds", "stability", "chaos"][shade.map];
  const scale = shade.kind ? "log" : "linear";
  write($("map").options[0], state.map < 0 ? `automatic (${map})` : "automatic");
  write($("scale").options[0], state.scale < 0 ? `automatic (${scale})` : "automatic");
}

let hush = 0;
/** Says something under the buttons.
 * @param {string} text */
export function sayUntilReplaced(text) {
  $("say").textContent = text;
  clearTimeout(hush);
}

/** The same for a while.
 * @param {string} text */
export function say(text) {
  const WHILE = 6000;
  sayUntilReplaced(text);
  hush = window.setTimeout(() => { $("say").textContent = ""; }, WHILE);
}
