import { nameOfFile, recall } from "./address.js";
import { listen } from "./controls.js";
import { Hand } from "./crew.js";
import { Explorer } from "./explorer.js";
import { commandOf, formulasOf, rangesOf, spellOut, withFormula } from "./job.js";
import { confine, namesOf } from "./mode.js";
import { askPoint } from "./questions.js";
import { $ } from "./readout.js";
import { startSolver } from "./solver.js";
import { unpack } from "./unpack.js";
import { serve } from "./worker.js";

const HANDS = 8; // workers at most

/** Solvers for the page itself, for points and for pictures, and what they say of the job.
 * @param {Job} job */
async function startAll(job) {
  const url = URL.createObjectURL(new Blob([$("program").textContent], { type: "text/javascript" }));
  const count = Math.max(1, Math.min(HANDS, navigator.hardwareConcurrency || 2));
  const clerk = new Hand(url), hands = Array.from({ length: count }, () => new Hand(url)); // they start meanwhile
  const module = await WebAssembly.compile(await unpack($("module")));
  const [solver] = await Promise.all([startSolver(module), ...[clerk, ...hands].map(hand => hand.start(module))]);
  return new Explorer(job, await clerk.take(JSON.stringify(job)), solver, clerk, hands);
}

async function open() {
  /** @type {Job} */
  const given = JSON.parse($("job").textContent), job = spellOut(given), { view, output, formulas } = recall();
  $("name").textContent = document.title = job.name || nameOfFile();
  const page = await startAll(job), s = page.state;
  const paths = formulasOf(job).map(formula => formula.path);
  const changed = formulas.filter(([path]) => paths.includes(path) || /^let\.[^.]+$/.test(path));
  const edited = changed.reduce((all, [path, text]) => withFormula(all, path, text), job);
  page.select(Math.max(0, s.facts.outputs.indexOf(output || "")));
  if (view) Object.assign(s, { view: confine(s, view), fitted: false });
  $("output").replaceChildren(...s.facts.outputs.map((name, k) => new Option(name, String(k))));
  $("output").value = String(s.output);
  [$("right").textContent, $("left").textContent] = namesOf(s);
  page.equation.ranges = rangesOf(given);
  page.equation.show(edited);
  listen(page);
  if (!changed.length || !await page.take(edited)) page.solve();
  await page.askPoint();
  return page;
}

/** What scripts and tests call: `await hillsweep.at({q: 1.5, a: 0.5})`, with the job's names for its axes. */
function offer() {
  const ready = open();
  ready.catch(e => { $("busy").textContent = `The solver cannot start: ${e.message}`; });
  window.hillsweep = {
    ready: ready.then(() => undefined),
    /** All outputs at a point: {trace: {value, error}, ...}. */
    async at(/** @type {Record<string, number>} */ point) {
      const page = await ready, [q, a] = page.state.facts.axes.map(axis => point[axis.name]);
      const { values } = await askPoint(page.clerk, { q, a });
      return Object.fromEntries(page.state.facts.outputs.map((name, k) => [name, values[k]]));
    },
    /** Shows a part of the chart, {q0, q1, a0, a1}; resolves when it is to be seen, if coarsely. */
    async show(/** @type {Partial<View>} */ view) {
      const page = await ready;
      const seen = page.picture.seen();
      page.look({ ...page.state.view, ...view }, true);
      await seen;
    },
    /** Resolves with what is in view once all of it is solved, and how long that took in ms. */
    async solved() {
      const { picture, state } = await ready;
      await picture.settled();
      return { ...state.view, ...picture.clock };
    },
    /** The times of the last pictures: see picture.js. */
    async clock() { return { ...(await ready).picture.clock }; },
    /** The job of what is in view. */
    async job() { return (await ready).job(); },
    /** The command line that solves it. */
    async command() {
      const page = await ready;
      return commandOf(page.job(), page.text());
    },
  };
}

if (typeof document === "undefined") serve();
else offer();
