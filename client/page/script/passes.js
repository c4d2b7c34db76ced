/** How a picture becomes finer. Steps are distances between solved points, in pixels. */

const DEAR = 0.002; // ms of a point: where it takes less, many are solved at once
const HURRY = 8; // ms until something is to be seen while one moves
const PATIENCE = 250; // ms for which a finer picture may be waited for in one go
const COARSEST = 64;

/** The first step of a picture.
 * @param {number} whole ms that the finest picture takes */
export function firstStep(whole) {
  let step = whole > HURRY ? 4 : 1;
  while (step < COARSEST && whole / step ** 2 > HURRY) step *= 2;
  return step;
}

/** The one after it, by what is known meanwhile.
 * For interpolated outputs, a coarse pass costs nearly as much as a fine one, so most are skipped.
 * @param {number} step @param {number} whole @param {boolean} isInterpolated */
export function nextStep(step, whole, isInterpolated) {
  if (whole <= PATIENCE) return 1;
  if (isInterpolated) return step > 8 ? 4 : 1;
  return step / 2;
}

/** Into how many strips a picture is cut, for each hand. Few serve equations that are solved for whole strips at once.
 * Where each point costs its own time, none is to take long: between two of them a hand can turn to another view.
 * Outputs are interpolated within a strip, so narrow strips would make each of their points more expensive.
 * @param {number} each ms that a point takes @param {number} points of a hand @param {boolean} coarse
 * @param {boolean} isInterpolated */
export function stripsOf(each, points, coarse, isInterpolated) {
  const LONGEST = 12; // ms of a strip
  if (each > DEAR && !isInterpolated) return Math.max(1, Math.ceil(each * points / LONGEST));
  return coarse ? 1 : 4;
}
