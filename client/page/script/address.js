import { isSame } from "./query.js";

/** The address of the page keeps the state, so that a reload and a bookmark show the same. It has the edits as they
 * were typed, and also the last valid ones if these differ. Of the point it keeps only a pinned one. */

/** @param {string} text */
const parseQuery = text => Object.fromEntries(new URLSearchParams(text));

/** @param {State} state */
export function remember(state) {
  const { edits, model, view: v, output, map, scale, point, isPinned, projection, isScanning, slope } = state;
  const choices = {
    q: "q0" in v && `${v.q0}:${v.q1}`, a: "a0" in v && `${v.a0}:${v.a1}`, output,
    map: map >= 0 && `${map}`, scale: scale >= 0 && `${scale}`, point: isPinned && point && `${point.q}:${point.a}`,
    ...projection, slope: isScanning && slope,
    valid: !isSame(edits, model.edits) && `?${new URLSearchParams(model.edits)}`,
  };
  const chosen = Object.entries(choices).filter(([, value]) => value).map(([key, value]) => [key, String(value)]);
  const hash = `#${new URLSearchParams([...chosen, ...Object.entries(edits)])}`;
  if (hash === (location.hash || "#")) return;
  try { history.replaceState(null, "", hash); } catch { /* a frame in a notebook has no address */ }
}

/** The last valid edits. */
export function recallValid() {
  const { valid } = parseQuery(location.hash.slice(1));
  return valid ? parseQuery(valid) : recall().edits;
}

/** @returns {Omit<State, "model" | "drawsBox" | "box">} */
export function recall() {
  const { q, a, output = "", map, scale, point, variable, against, tail, slope = "", ...edits } =
    parseQuery(location.hash.slice(1));
  delete edits.valid;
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
  try { return decodeURIComponent(name); } catch { return name; } // a bare % is no valid escape
}
