/** What a point has instead of an ordinary value: enum page_mark of client/page/module/page.h. */
export const MARK = { VALUE: 0, UNRELIABLE: 1, FAILED: 2, NO_VALUE: 3, UNDECIDED: 4 };

/** The words of the table and the legend for a missing value, which are those of `hillsweep plot`. */
export const MISSING = { [MARK.FAILED]: "failed", [MARK.NO_VALUE]: "no value" };

/** Tells missing values from others.
 * @param {number} value @param {number} status of its point */
export function markOf(value, status) {
  const POINT_FAILED = 2; // client/library/hillsweep.h
  if (!isNaN(value)) return MARK.VALUE;
  return status === POINT_FAILED ? MARK.FAILED : MARK.NO_VALUE;
}
