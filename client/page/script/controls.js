import { listenToKeys } from "./keys.js";
import { rounded } from "./numbers.js";
import { listenToPointer } from "./pointer.js";
import { $ } from "./readout.js";
import { copyCommand, copyJob, copyPicture, savePicture } from "./share.js";

/** Mouse and fingers.
 * @param {Explorer} page */
function listenToMoves(page) {
  const { state: s, chart } = page;
  const place = (/** @type {number} */ x, /** @type {number} */ y) =>
    /** @type {[number, number]} */ ([(x - chart.box.x) / chart.box.w, 1 - (y - chart.box.y) / chart.box.h]);
  const inside = (/** @type {number} */ at) => Math.min(1, Math.max(0, at));
  listenToPointer(chart.canvas, () => chart.box, {
    pan: (dx, dy) => page.pan(-dx / chart.box.w, dy / chart.box.h),
    zoom: (factor, x, y) => page.zoom(factor, ...place(x, y)),
    frame: box => { s.frame = box; page.draw(); },
    zoomTo: b => {
      const [x0, y1] = place(b.x, b.y).map(inside), [x1, y0] = place(b.x + b.w, b.y + b.h).map(inside);
      page.drawBoxes(false);
      page.lookAt(x0, x1, y0, y1, true);
    },
    point: (x, y) => { if (!s.kept) page.go(chart.pointAt(s, x, y)); },
    click: (x, y) => page.keep(chart.pointAt(s, x, y)),
    boxes: () => page.boxes,
  });
}

/** The line a = c q: through the point, unless somebody has typed another c.
 * @param {Explorer} page */
function listenToLine(page) {
  const { state: s } = page, slope = $("slope");
  const show = () => {
    const { view: v, point } = s, [width, height] = [v.q1 - v.q0, v.a1 - v.a0];
    if (slope.value === "") slope.value = String(rounded(point.a / (point.q || 1), 0, height / width, false));
    page.scan(Number(slope.value));
  };
  $("scan").onchange = () => { if ($("scan").checked) show(); else page.scan(null); };
  slope.oninput = () => {
    const wrong = slope.value.trim() === "" || !isFinite(Number(slope.value));
    slope.setAttribute("aria-invalid", String(wrong));
    if (wrong) return;
    $("scan").checked = true;
    page.scan(Number(slope.value));
  };
}

/** @param {Explorer} page */
export function listen(page) {
  const { state: s, chart } = page;
  listenToMoves(page);
  listenToLine(page);
  listenToKeys(chart.canvas, {
    step: (x, y) => page.step(x, y),
    shift: (x, y) => page.pan(x, y),
    zoom: factor => page.zoom(factor, ...page.place),
    keep: () => { page.keep(s.point); page.announce(); },
    back: () => page.back(),
    home: () => page.home(),
    box: () => page.drawBoxes(!page.boxes),
  });
  $("home").onclick = () => page.home();
  $("back").onclick = () => page.back();
  $("box").onclick = () => page.drawBoxes(!page.boxes);
  $("output").onchange = () => {
    page.select(Number($("output").value));
    page.solve();
    page.askPoint();
  };
  $("variable").onchange = $("against").onchange = $("tail").onchange = () => {
    page.project({ variable: $("variable").value, against: $("against").value, tail: Number($("tail").value) });
    page.askPoint();
  };
  $("map").onchange = () => { s.map = Number($("map").value); page.solve(); };
  $("scale").onchange = () => { s.scale = Number($("scale").value); page.solve(); };
  $("copy-command").onclick = () => copyCommand(page.job(), page.text());
  $("copy-job").onclick = () => copyJob(page.job(), page.text());
  $("copy-picture").onclick = () => copyPicture(page.print(), s.job);
  $("save-picture").onclick = () => savePicture(page.print(), s.job);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => page.draw());
  new ResizeObserver(() => {
    const { w, h } = chart.box;
    chart.measure();
    if (w !== chart.box.w || h !== chart.box.h) page.solve();
  }).observe(chart.canvas);
}
