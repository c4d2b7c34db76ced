import { chosenText, formulasOf, numberOf, valueOf, withEdits } from "./formulas.js";
import { hashOf, withChanges } from "./job.js";
import { tidy } from "./slider.js";

/** Turns the edited job into one that the page can draw: it has the plain notation, and one or two axes. */

/** One row of "points" becomes constants. The rows are named by their labels if these differ, or else by number.
 * @param {Record<string, any[]>} points @param {string} chosen a name */
function chooseCase(points, chosen) {
  const first = Object.values(points)[0] || [], isLabelled = typeof first[0] === "string";
  const isNamed = isLabelled && new Set(first).size === first.length;
  const cases = first.map((label, row) => isNamed ? label : `${row}${isLabelled ? `: ${label}` : ""}`);
  const row = Math.max(0, cases.indexOf(chosen)), columns = Object.entries(points).slice(isLabelled ? 1 : 0);
  return { cases, row, constants: Object.fromEntries(columns.map(([name, values]) => [name, values[row]])) };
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

/** The changes by which the first two constants that the solver accepts as axes run from 0 to twice their value.
 * @param {Job} job without axes @param {string[]} kept the constants that have been edited
 * @param {(job: Job) => Promise<Facts>} describe */
async function makeAxes(job, kept, describe) {
  /** @type {Job} */
  let changes = { grid: {} };
  for (const [name, constant] of Object.entries(job.let || {})) {
    const value = numberOf(String(constant)), was = changes;
    if (isNaN(value) || kept.includes(name) || Object.keys(changes.grid).length === 2) continue;
    const [from, to] = [0, 2 * value || 1].sort((x, y) => x - y);
    const next = { let: { ...was.let, [name]: undefined }, grid: { ...was.grid, [name]: { from, to, count: 100 } } };
    changes = await describe(withChanges(job, next)).then(() => next, () => was);
  }
  if (!changes.let) throw new Error("the page needs a parameter to vary: add a grid axis");
  return changes;
}

/** A value of the chosen case.
 * @param {string} label of the case @param {string} name @param {number} value @returns {Fixed} */
const fixCell = (label, name, value) =>
  ({ path: `points.${label}.${name}`, name, value, stops: null, source: hashOf(`${value}`) });

/** An axis that is not drawn.
 * @param {Axis} axis @returns {Fixed} */
const fixAxis = ({ name, count, from, values }) => ({
  path: `grid.${name}`, name, value: values[0] ?? from, stops: count > 1 ? values.map(tidy) : null,
  source: hashOf(`${from} ${values}`),
});

/** The job after edits, if the solver accepts it. The edit "points" chooses a case, and "points.CASE.NAME" changes one
 * of its values. The edit "grid.NAME" is the value of an axis that is not drawn.
 * @param {Hand} checker @param {Given} given @param {Edits} edits @returns {Promise<Model>} */
export async function askModel(checker, given, edits) {
  /** @type {(job: Job) => Promise<Facts>} */
  const describe = job => checker.call("describe", JSON.stringify(job));
  const written = withEdits(given.baseOf(edits), edits);
  const plain = JSON.parse(await checker.call("read", given.expand(written)));
  const { cases, row, constants } = chooseCase(plain.points || {}, edits.points);
  /** @type {Job[]} */
  const changes = [{ let: constants, points: undefined, tiles: undefined }]; // tiles may not fit another grid
  const changed = () => changes.reduce(withChanges, plain), whole = await describe(changed());
  const drawn = axesToDraw(plain, whole.axes);
  const fixed = [
    ...Object.entries(constants).map(([name, value]) => fixCell(cases[row], name, value)),
    ...whole.axes.filter(axis => !drawn.includes(axis)).map(fixAxis),
  ];
  for (const parameter of fixed) {
    const { name, value } = parameter, text = chosenText(edits, parameter);
    changes.push({ let: { [name]: text === undefined ? value : valueOf(text) }, grid: { [name]: undefined } });
  }
  if (!drawn.length) {
    const edited = [
      ...fixed.filter(parameter => chosenText(edits, parameter)),
      ...formulasOf(written).filter(({ path }) => path in edits),
    ];
    changes.push(await makeAxes(changed(), edited.map(({ name }) => name), describe));
  }
  const job = changed(), facts = changes.length > 1 ? await describe(job) : whole;
  return { edits, written, changes, job, facts, fixed: fixed.filter(({ name }) => !(name in job.grid)), cases, row };
}
