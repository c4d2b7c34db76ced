import { partOf } from "./axis.js";
import { listenToKeys } from "./keys.js";
import { CRITERION, namesOf } from "./mode.js";
import { listenToPointer } from "./pointer.js";
import { $, say, sentence, write } from "./readout.js";
import { placesOf, pointAt } from "./scene.js";
import { copyCommand, copyJob, copyPicture, savePicture } from "./share.js";

/** The menus and buttons: they show the state, and change it through the explorer. */

/** @param {string} id of a menu @param {string[]} names @param {string} chosen @param {boolean} applies */
function showMenu(id, names, chosen, applies) {
  const menu = $(id), offered = [...menu.options].map(option => option.value);
  if (offered.join() !== names.join()) menu.replaceChildren(...names.map(name => new Option(name, name)));
  if (menu.value !== chosen) menu.value = chosen;
  menu.parentElement.hidden = !applies || names.length < 2;
}

/** The same for a menu whose options are numbers in page.html.
 * @param {string} id @param {number} chosen @param {boolean} applies */
const showChoice = (id, chosen, applies) =>
  showMenu(id, [...$(id).options].map(option => option.value), String(chosen), applies);

/** Controls that do not apply are hidden.
 * @param {State} state @param {Scene} s @param {import("./trail.js").Trail} trail */
export function showControls(state, s, trail) {
  const { facts, output, mode, slope, projection: { variable, against, tail } } = s, [x, y] = namesOf(s);
  const hasColours = mode !== "curve", drawsSolution = facts.hasSpan && slope === null, { cases, row } = state.model;
  showMenu("case", cases, cases[row] ?? "", true);
  showMenu("output", facts.outputs.map(({ name }) => name), output.name, true);
  showChoice("map", state.map, hasColours);
  showChoice("scale", state.scale, hasColours && (output.criterion !== CRITERION.FLAG || state.map >= 0));
  $("look").hidden = !hasColours && facts.outputs.length < 2;
  showMenu("variable", facts.variables, variable, true);
  showMenu("against", ["t", ...facts.variables.filter(name => name !== variable)], against, true);
  showChoice("tail", tail, true);
  $("solution").hidden = !drawsSolution;
  $("below").hidden = !drawsSolution && slope === null;
  $("charts").className = $("below").hidden ? "single" : drawsSolution && against !== "t" ? "portrait" : "";
  $("back").disabled = trail.isEmpty;
  $("box").setAttribute("aria-pressed", String(state.drawsBox));
  $("line").hidden = mode !== "map";
  write($("left"), y);
  write($("right"), x);
  $("scan").checked = state.isScanning;
  if ($("slope").value !== state.slope) $("slope").value = state.slope;
  $("slope").setAttribute("aria-invalid", String(state.isScanning && slope === null));
}

/** Mouse and fingers.
 * @param {Explorer} page */
function listenToMoves(page) {
  const { chart } = page, NEAR = 10; // pixels within which a click releases the pinned point
  const inside = (/** @type {number} */ at) => Math.min(1, Math.max(0, at));
  /** @type {(x: number, y: number) => [number, number]} */
  const place = (x, y) => [inside((x - chart.box.x) / chart.box.w), inside(1 - (y - chart.box.y) / chart.box.h)];
  const viewOf = (/** @type {Box} */ b) => {
    const [x0, y1] = place(b.x, b.y), [x1, y0] = place(b.x + b.w, b.y + b.h);
    return partOf(page.scene.view, page.scene.log, x0, x1, y0, y1);
  };
  listenToPointer(chart.canvas, () => chart.box, {
    pan: (dx, dy) => page.pan(-dx / chart.box.w, dy / chart.box.h),
    zoom: (factor, x, y) => page.zoom(factor, ...place(x, y)),
    frame: box => page.change({ box: box && viewOf(box) }),
    zoomToFrame: () => page.zoomToBox(),
    point: (x, y) => { if (!page.state.isPinned) page.change({ point: pointAt(page.scene, ...place(x, y)) }); },
    click: (x, y) => {
      const { scene: s, state } = page, dy = s.mode === "curve" ? 0 : y - chart.y(s, s.point.a);
      if (state.isPinned && Math.hypot(x - chart.x(s, s.point.q), dy) < NEAR) page.change({ isPinned: false });
      else page.pin(pointAt(s, ...place(x, y)));
    },
    boxes: () => page.state.drawsBox,
  });
}

/** @param {Explorer} page */
function listenToChartKeys(page) {
  const REST = 500; // ms after the last key until the point is told to those who do not see it
  let telling = 0;
  const announce = () => {
    clearTimeout(telling);
    telling = window.setTimeout(async () => {
      await page.until(() => !page.answer.isBusy);
      say(sentence(page.state));
    }, REST);
  };
  listenToKeys(page.chart.canvas, {
    step: (x, y) => { page.step(x, y); announce(); },
    shift: (x, y) => page.pan(x, y),
    zoom: factor => page.zoom(factor, ...placesOf(page.scene, page.scene.point)),
    confirm: () => {
      if (page.state.box) page.zoomToBox();
      else if (page.state.isPinned) page.change({ isPinned: false });
      else page.pin(page.scene.point);
      announce();
    },
    back: () => page.back(),
    home: () => page.look(null, true),
    box: () => {
      const { q, a } = page.scene.point, drawsBox = !page.state.drawsBox;
      page.change({ drawsBox, box: drawsBox ? { q0: q, q1: q, a0: a, a1: a } : null });
    },
    cancel: () => page.change({ drawsBox: false, box: null }),
  });
}

/** @param {Explorer} page */
export function listen(page) {
  listenToMoves(page);
  listenToChartKeys(page);
  $("home").onclick = () => page.look(null, true);
  $("back").onclick = () => page.back();
  $("box").onclick = () => page.change({ drawsBox: !page.state.drawsBox, box: null });
  $("case").onchange = () => page.edit("points", $("case").value);
  $("equation").onchange = () => page.note(); // a slider has been released
  $("output").onchange = () => page.select($("output").value);
  $("map").onchange = () => page.change({ map: Number($("map").value) });
  $("scale").onchange = () => page.change({ scale: Number($("scale").value) });
  $("variable").onchange = $("against").onchange = $("tail").onchange = () => page.change({
    projection: { variable: $("variable").value, against: $("against").value, tail: Number($("tail").value) },
  });
  $("scan").onchange = () =>
    page.change({ isScanning: $("scan").checked, slope: page.state.slope || page.slopeThrough(page.scene.point) });
  $("slope").oninput = () => page.change({ isScanning: true, slope: $("slope").value });
  $("copy-command").onclick = () => copyCommand(page);
  $("copy-job").onclick = () => copyJob(page);
  $("copy-picture").onclick = () => copyPicture(page);
  $("save-picture").onclick = () => savePicture(page);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => page.update());
  new ResizeObserver(() => page.update()).observe(page.chart.canvas);
}
