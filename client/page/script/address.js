import { isSame } from "./query.js";

/** The address of the page keeps the state, so that a reload and a bookmark show the same. It has the edits as they
 * were typed, and also the last valid ones if these differ. Of the point it keeps only a pinned one. */

/** Precedes the path of an edit, since a constant may have the name of any other key of the address. */
const EDIT = "edit.";

/** The address as the page has read or written it last. Any other one has come from the reader. */
let ownHash = location.hash;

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
  const typed = Object.entries(edits).map(([path, text]) => [EDIT + path, text]);
  const hash = `#${new URLSearchParams([...chosen, ...typed])}`;
  if (location.hash !== ownHash || hash === (ownHash || "#")) return;
  try { history.replaceState(null, "", hash); } catch { /* a frame in a notebook has no address */ }
  ownHash = location.hash;
}

/** An address that is pasted into the open page loads it anew, so there is only one way to restore a state. */
export function followAddress() {
  window.onhashchange = () => location.reload();
}

/** The last valid edits. */
export function recallValid() {
  const { valid } = parseQuery(location.hash.slice(1));
  return valid ? parseQuery(valid) : recall().edits;
}

/** @returns {Omit<State, "model" | "drawsBox" | "box">} */
export function recall() {
  const query = parseQuery(location.hash.slice(1));
  const { q, a, output = "", map, scale, point, variable, against, tail, slope = "" } = query;
  const edits = Object.fromEntries(Object.entries(query)
    .filter(([key]) => key.startsWith(EDIT)).map(([key, text]) => [key.slice(EDIT.length), text]));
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
