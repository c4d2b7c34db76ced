import { formulasOf, numberOf } from "./formulas.js";

/** Makes the job that the page was given into one with one or two axes, which are those of the chart. */

/** A job in which the first two constants that the solver accepts as axes run from 0 to twice their value.
 * @param {Job} job without axes @param {(job: Job) => Promise<Facts>} describe */
async function withConstantsAsAxes(job, describe) {
  for (const { keys, label: name, text } of formulasOf(job)) {
    if (keys[0] !== "let" || isNaN(numberOf(text)) || Object.keys(job.grid).length === 2) continue;
    const [from, to] = [0, 2 * Number(text) || 1].sort((x, y) => x - y), was = job;
    const grid = { ...job.grid, [name]: { from, to, count: 100 } };
    const next = { ...job, let: { ...job.let, [name]: undefined }, grid };
    job = await describe(next).then(() => next, () => was);
  }
  if (!Object.keys(job.grid).length) throw new Error("the page needs a parameter to vary: add a grid axis");
  return job;
}

/** The two longest axes. A short list of whole numbers, such as exponents or levels, may have no meaning between
 * them, so it is drawn only if no other axis can be.
 * @param {Job} job @param {Axis[]} axes */
function axesToDraw(job, axes) {
  const FEWEST = 3, MOST = 9; // two values may just be the ends of a range
  const varying = axes.filter(({ count }) => count > 1).sort((x, y) => y.count - x.count);
  const continuous = varying.filter(({ name, count, values }) =>
    !(Array.isArray(job.grid[name]) && FEWEST <= count && count <= MOST && values.every(Number.isInteger)));
  return (continuous.length ? continuous : varying).slice(0, 2);
}

/** The axes that are drawn stay. The others become constants of `let`, whose sliders have their values.
 * @param {Job} original @param {Hand} checker @returns {Promise<Given>} */
export async function prepare(original, checker) {
  const describe = (/** @type {Job} */ job) => checker.call("describe", JSON.stringify(job));
  /** @type {Facts} */
  const { axes, outputs } = await describe(original);
  const chosen = axesToDraw(original, axes);
  const drawn = axes.filter(axis => chosen.includes(axis)), others = axes.filter(axis => !chosen.includes(axis));
  const constants = others.map(({ name, count, from, values }) => [name, count > 1 ? values[0] : from]);
  const reduced = {
    format: 2,
    ...original,
    equations: [original.equations].flat(),
    ...others.length && { let: { ...original.let, ...Object.fromEntries(constants) } },
    grid: Object.fromEntries(drawn.map(({ name }) => [name, original.grid[name]])),
    output: Object.fromEntries(outputs.map(({ name, text }) => [name, text])),
    tiles: undefined, // they may not fit another grid
  };
  const job = drawn.length ? reduced : await withConstantsAsAxes(reduced, describe);
  const stops = new Map(others.filter(({ count }) => count > 1).map(({ name, values }) => [name, values]));
  return { edits: {}, job, facts: await describe(job), stops };
}
