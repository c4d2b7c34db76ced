/** The address of the page keeps the state, so that a reload and a bookmark show the same. Of the edits it keeps
 * those that the solver has accepted, and of the point only a pinned one. */

/** @param {State} state */
export function remember({ model, view: v, output, map, scale, point, isPinned, projection, isScanning, slope }) {
  const choices = {
    q: "q0" in v && `${v.q0}:${v.q1}`, a: "a0" in v && `${v.a0}:${v.a1}`, output,
    map: map >= 0 && `${map}`, scale: scale >= 0 && `${scale}`, point: isPinned && point && `${point.q}:${point.a}`,
    ...projection, slope: isScanning && slope,
  };
  const chosen = Object.entries(choices).filter(([, value]) => value).map(([key, value]) => [key, String(value)]);
  const all = new URLSearchParams([...chosen, ...Object.entries(model.edits)]);
  try { history.replaceState(null, "", `#${all}`); } catch (e) { /* a frame in a notebook has no address */ }
}

/** @returns {Omit<State, "model" | "drawsBox" | "box">} */
export function recall() {
  const all = Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
  const { q, a, output = "", map, scale, point, variable, against, tail, slope = "", ...edits } = all;
  const [[q0, q1], [a0, a1], [x, y = NaN]] = [q, a, point].map((pair = "") => pair.split(":").map(parseFloat));
  const oneOf = (/** @type {number[]} */ offered, /** @type {string} */ text) => offered.find(n => `${n}` === text);
  return {
    edits, output, slope, isScanning: slope !== "",
    view: { ...q0 < q1 && { q0, q1 }, ...a0 < a1 && { a0, a1 } },
    map: oneOf([0, 1, 2], map) ?? -1, scale: oneOf([0, 1], scale) ?? -1,
    point: isFinite(x) ? { q: x, a: y } : null, isPinned: isFinite(x),
    projection: { variable, against, tail: oneOf([1, 0.5, 0.05], tail) },
  };
}

/** The name of the page's file without its ending, or "hillsweep". */
export function nameOfFile() {
  const [, name = "hillsweep"] = /([^/]+)\.html$/.exec(location.pathname) || [];
  try { return decodeURIComponent(name); } catch (e) { return name; } // a bare % is no valid escape
}
