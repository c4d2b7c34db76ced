/** How numbers are written and rounded. A value has as many digits as are known, and a coordinate is exact. */

/** @param {Solver} solver @param {number} error */
export function errorText(solver, error) {
  if (!isFinite(error)) return "error unknown";
  return error > 0 ? `± ${solver.label(10 ** Math.ceil(Math.log10(error)))}` : "exact";
}

/** The shortest text that is read back as the same number.
 * @param {number} value */
export const exactText = value => String(value).replace(/^-/, "−");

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
