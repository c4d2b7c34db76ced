/** The frame of a plot: its box, ticks and labels. Sizes are CSS pixels. */

export const FONT = '12px system-ui, "Segoe UI", "Helvetica Neue", "DejaVu Sans", sans-serif';
export const NAMES = 'italic 14px "STIX Two Text", "Times New Roman", "DejaVu Serif", serif';

/** The colours of the style sheet; of a picture that leaves the page always those of paper.
 * @param {boolean} screen */
export function inks(screen) {
  if (!screen) return { ink: "#1f2328", paper: "#fff", soft: "#636a73", mark: "#0b57a4" };
  const style = getComputedStyle(document.documentElement);
  const [ink, paper, soft, mark] = ["--ink", "--paper", "--soft", "--mark"].map(name =>
    style.getPropertyValue(name).trim());
  return { ink, paper, soft, mark };
}

/** A canvas that is not in the document.
 * @param {number} w @param {number} h */
export const sheet = (w, h) => Object.assign(document.createElement("canvas"), { width: w, height: h });

/** Makes a canvas as fine as its screen, and empty. Returns its pen, in CSS pixels.
 * @param {HTMLCanvasElement} canvas */
export function fit(canvas) {
  const ratio = Math.min(devicePixelRatio || 1, 2);
  const w = Math.round(canvas.clientWidth * ratio), h = Math.round(canvas.clientHeight * ratio);
  if (canvas.width !== w || canvas.height !== h) { // either one clears the canvas
    canvas.width = w;
    canvas.height = h;
  }
  const pen = /** @type {Pen} */ (canvas.getContext("2d", { alpha: false })); // nothing to blend
  pen.setTransform(ratio, 0, 0, ratio, 0, 0);
  pen.fillStyle = inks(true).paper;
  pen.fillRect(0, 0, canvas.clientWidth, canvas.clientHeight);
  return pen;
}

/** @param {number} level 0, or that of a subscript or a superscript */
const fontOf = level => level ? NAMES.replace("14px", "10px") : NAMES;

/** @param {Pen} pen @param {[string, number][]} runs from Solver.typeset */
export const measureName = (pen, runs) =>
  runs.reduce((sum, [text, level]) => sum + Object.assign(pen, { font: fontOf(level) }).measureText(text).width, 0);

/** Draws the name of a parameter or an output with Greek letters and subscripts. `align` is the part of its width
 * left of x; the name is moved if it would leave the canvas.
 * @param {Pen} pen @param {[string, number][]} runs from Solver.typeset @param {number} x @param {number} y
 * @param {number} align */
export function drawName(pen, runs, x, y, align) {
  const width = measureName(pen, runs), right = pen.canvas.width / pen.getTransform().a;
  let left = Math.max(2, Math.min(x - align * width, right - width - 2));
  pen.textAlign = "left";
  pen.textBaseline = "alphabetic";
  for (const [text, level] of runs) {
    pen.font = fontOf(level);
    pen.fillText(text, left, y - 3 * level);
    left += pen.measureText(text).width;
  }
}

/** Breaks a text into lines. It breaks between its parts if possible, else at spaces, and else anywhere.
 * @param {Pen} pen @param {string[]} parts each with its following space @param {number} width */
export function wrap(pen, parts, width) {
  const fits = (/** @type {string} */ text) => pen.measureText(text.trimEnd()).width <= width, lines = [""];
  const words = parts.flatMap(part => fits(part) ? [part] : part.split(/(?<= )/));
  for (const piece of words.flatMap(word => fits(word) ? [word] : [...word]))
    if (fits(lines[lines.length - 1] + piece)) lines[lines.length - 1] += piece;
    else lines.push(piece);
  return lines.map(line => line.trim()).filter(Boolean);
}

/** The width that the labels of a vertical axis need beside the frame.
 * @param {Pen} pen @param {Tick[]} ticks */
export function marginOf(pen, ticks) {
  pen.font = FONT;
  return Math.ceil(Math.max(0, ...ticks.map(tick => pen.measureText(tick.label).width))) + 10;
}

/** The ticks of a horizontal axis: fewer if their labels are long, and more if one label would stand alone.
 * @param {Pen} pen @param {Solver} solver @param {Scale} scale @param {number} width */
export function ticksAcross(pen, solver, scale, width) {
  const SPACING = 90, ticks = solver.ticks(scale, width / SPACING), needed = 1.2 * marginOf(pen, ticks);
  const isAlone = ticks.filter(tick => tick.label).length < 2, MORE = 5;
  return solver.ticks(scale, Math.min(width / needed, isAlone ? MORE : width / SPACING));
}

/** @param {Pen} pen @param {Box} box @param {Tick[]} xs @param {Tick[]} ys @param {string} ink */
export function drawFrame(pen, box, xs, ys, ink) {
  const bottom = box.y + box.h;
  pen.strokeStyle = pen.fillStyle = ink;
  pen.lineWidth = 1;
  pen.font = FONT;
  pen.strokeRect(box.x - 0.5, box.y - 0.5, box.w + 1, box.h + 1);
  pen.beginPath();
  pen.textAlign = "center";
  pen.textBaseline = "top";
  for (const tick of xs) {
    const x = Math.round(box.x + tick.at * box.w) - 0.5;
    pen.moveTo(x, bottom + 1);
    pen.lineTo(x, bottom + (tick.label ? 6 : 4));
    pen.fillText(tick.label, x, bottom + 9);
  }
  pen.textAlign = "right";
  pen.textBaseline = "middle";
  for (const tick of ys) {
    const y = Math.round(box.y + (1 - tick.at) * box.h) - 0.5;
    pen.moveTo(box.x - 1, y);
    pen.lineTo(box.x - (tick.label ? 6 : 4), y);
    pen.fillText(tick.label, box.x - 9, y, box.x - 10);
  }
  pen.stroke();
}
