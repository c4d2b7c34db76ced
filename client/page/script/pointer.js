/** Mouse, pen and fingers on the chart. */

const STILL = 4; // pixels that a click may wander

/** @typedef {{x: number, y: number}} Place */

/** @typedef {object} Moves
 * @property {(dx: number, dy: number) => void} pan
 * @property {(factor: number, x: number, y: number) => void} zoom
 * @property {(box: Box | null) => void} frame while a box is drawn
 * @property {() => void} zoomToFrame
 * @property {(x: number, y: number) => void} point
 * @property {(x: number, y: number) => void} click
 * @property {() => boolean} boxes whether a drag draws a box */

/** @param {HTMLCanvasElement} canvas @param {() => Box} inside @param {Moves} moves */
export function listenToPointer(canvas, inside, moves) {
  /** @type {Map<number, Place>} */
  const fingers = new Map();
  /** @type {Place | null} */
  let corner = null;
  let way = 0;
  const isInside = (/** @type {MouseEvent} */ e) => {
    const b = inside();
    return e.offsetX >= b.x && e.offsetX <= b.x + b.w && e.offsetY >= b.y && e.offsetY <= b.y + b.h;
  };
  const boxTo = (/** @type {Place} */ { x, y }, /** @type {MouseEvent} */ { offsetX: right, offsetY: down }) =>
    ({ x: Math.min(x, right), y: Math.min(y, down), w: Math.abs(right - x), h: Math.abs(down - y) });

  canvas.onpointerdown = e => {
    if (!isInside(e) || e.button > 0) return;
    canvas.setPointerCapture(e.pointerId);
    fingers.set(e.pointerId, { x: e.offsetX, y: e.offsetY });
    way = fingers.size > 1 ? Infinity : 0;
    corner = fingers.size === 1 && (e.shiftKey || moves.boxes()) ? { x: e.offsetX, y: e.offsetY } : null;
  };
  canvas.onpointermove = e => {
    const was = fingers.get(e.pointerId), now = { x: e.offsetX, y: e.offsetY };
    if (!was) {
      if (isInside(e)) moves.point(now.x, now.y);
      return;
    }
    way += Math.hypot(now.x - was.x, now.y - was.y);
    if (way < STILL) return;
    fingers.set(e.pointerId, now);
    if (corner) moves.frame(boxTo(corner, e));
    else if (fingers.size === 2) pinch(e.pointerId, was, now);
    else moves.pan(now.x - was.x, now.y - was.y);
    if (!corner && canvas.parentElement) canvas.parentElement.classList.add("drag");
  };
  /** The point between two fingers stays between them. */
  const pinch = (/** @type {number} */ id, /** @type {Place} */ was, /** @type {Place} */ now) => {
    const other = [...fingers].filter(([key]) => key !== id).map(([, at]) => at)[0], LEAST = 10;
    const before = Math.hypot(was.x - other.x, was.y - other.y), after = Math.hypot(now.x - other.x, now.y - other.y);
    moves.pan((now.x - was.x) / 2, (now.y - was.y) / 2);
    moves.zoom(Math.max(LEAST, before) / Math.max(LEAST, after), (now.x + other.x) / 2, (now.y + other.y) / 2);
  };
  canvas.onpointerup = canvas.onpointercancel = e => {
    if (!fingers.delete(e.pointerId)) return;
    if (canvas.parentElement) canvas.parentElement.classList.remove("drag");
    const box = corner && boxTo(corner, e);
    corner = null;
    const isDone = e.type === "pointerup";
    if (isDone && box && box.w > STILL && box.h > STILL) moves.zoomToFrame();
    else moves.frame(null);
    if (isDone && way < STILL) moves.click(e.offsetX, e.offsetY);
  };
  canvas.addEventListener("wheel", e => {
    if (!isInside(e)) return;
    const LINE = 30; // pixels, where a wheel counts lines
    e.preventDefault();
    moves.zoom(Math.exp(Math.max(-1, Math.min(1, e.deltaY * (e.deltaMode ? LINE : 1) / 500))), e.offsetX, e.offsetY);
  }, { passive: false });
}
