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
 * @param {number} step @param {number} whole */
export function nextStep(step, whole) {
  if (whole <= PATIENCE) return 1;
  return step / 2;
}

/** Into how many strips a picture is cut, for each hand. Few serve equations that are solved for whole strips at once.
 * Where each point costs its own time, none is to take long: between two of them a hand can turn to another view.
 * @param {number} each ms that a point takes @param {number} points of a hand @param {boolean} coarse */
export function stripsOf(each, points, coarse) {
  const LONGEST = 12; // ms of a strip
  if (each > DEAR) return Math.max(1, Math.ceil(each * points / LONGEST));
  return coarse ? 1 : 4;
}
