/** How numbers are written and rounded. A value has as many digits as are known, and a coordinate is exact.
 * Both have the minus sign of ASCII, so that they can be pasted into a command or a job. */

/** The place of the first digit of a number, as a power of ten.
 * @param {number} size */
const unitOf = size => Number(`1e${size.toExponential().split("e")[1]}`);

/** An error, rounded up to one digit.
 * @param {Solver} solver @param {number} error */
export function errorText(solver, error) {
  if (!isFinite(error)) return isNaN(error) ? "error unknown" : "infinite error";
  return error > 0 ? `± ${solver.label(Math.ceil(error / unitOf(error)) * unitOf(error))}` : "exact";
}

/** The texts of a value and of its error, which end at the same digit. An infinite error hides no digits.
 * @param {Solver} solver @param {number} value @param {number} error */
export function valueTexts(solver, value, error) {
  const LEAST = 1e-12; // relative error that leaves the DIGITS_MAX of client/page/module/points.c
  if (!(error > 0 && isFinite(error + value))) return [solver.number(value, 0), errorText(solver, error)];
  const shown = Math.max(error, value && unitOf(LEAST * Math.abs(value)));
  return [solver.number(value, unitOf(shown) / 2), errorText(solver, shown)];
}

/** The nearest multiple of the largest power of ten that does not exceed `unit`.
 * @param {number} value @param {number} unit */
export function roundedTo(value, unit) {
  const digit = 10 ** Math.floor(Math.log10(unit));
  return Number((Math.round(value / digit) * digit).toPrecision(15));
}

/** A value without the digits that an axis of so many steps does not tell apart.
 * @param {number} value @param {number} lo @param {number} hi @param {boolean} log @param {number} steps */
export const rounded = (value, lo, hi, log, steps) =>
  roundedTo(value, Math.abs(log ? value * Math.log(hi / lo) : hi - lo) / steps);
