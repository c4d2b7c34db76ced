import { followAddress, recallValid } from "./address.js";
import { listen } from "./controls.js";
import { Hand } from "./crew.js";
import { Explorer } from "./explorer.js";
import { withEdit } from "./formulas.js";
import { Given } from "./given.js";
import { commandOf } from "./job.js";
import { askModel } from "./model.js";
import { askAnswer } from "./questions.js";
import { $, tellName } from "./readout.js";
import { jobToShare } from "./share.js";
import { startSolver } from "./solver.js";
import { unpack } from "./unpack.js";
import { serve } from "./worker.js";

const HANDS = 8; // workers for pictures, at most

/** Starts the page's own solver, which draws, and the workers. */
async function startAll() {
  const url = URL.createObjectURL(new Blob([$("program").textContent], { type: "text/javascript" }));
  const count = 2 + Math.min(HANDS, navigator.hardwareConcurrency || 2);
  const workers = Array.from({ length: count }, () => new Hand(url)); // they start meanwhile
  const module = await WebAssembly.compile(await unpack($("module")));
  const [solver] = await Promise.all([startSolver(module), ...workers.map(hand => hand.start(module))]);
  return { solver, workers };
}

async function open() {
  followAddress();
  /** @type {Job} */
  const job = JSON.parse($("job").textContent);
  tellName(job);
  const { solver, workers } = await startAll(), given = new Given(job, solver);
  const model = await askModel(workers[0], given, recallValid()).catch(() => askModel(workers[0], given, {}));
  const page = new Explorer(given, model, solver, workers);
  listen(page);
  await page.until(() => !page.answer.isBusy);
  return page;
}

/** The job for a point. An axis that is not drawn has the value of its slider, unless the point has another.
 * @param {Explorer} page @param {Record<string, number>} coordinates */
async function modelAt(page, coordinates) {
  await page.checked();
  const { edits, facts, fixed } = page.state.model, axes = [...facts.axes, ...fixed].map(({ name }) => name);
  const names = [...Object.keys(coordinates), ...facts.axes.map(({ name }) => name)];
  const wrong = names.find(name => !axes.includes(name) || !Number.isFinite(coordinates[name]));
  if (wrong && axes.includes(wrong)) throw new Error(`the axis ${wrong} needs a number`);
  if (wrong) throw new Error(`unknown axis ${wrong}; available: ${axes.join(", ")}`);
  const moved = fixed.filter(({ name }) => name in coordinates)
    .reduce((all, { path, name }) => withEdit(all, path, `${coordinates[name]}`, fixed), edits);
  return askModel(page.check.hand, page.given, moved);
}

/** What scripts and tests call: `await hillsweep.at({q: 1.5, a: 0.5})`, with the job's names for its axes. */
function offer() {
  const ready = open();
  ready.catch(e => {
    $("busy").hidden = true;
    $("notice").textContent = `The solver cannot start: ${e.message}`;
  });
  window.hillsweep = {
    ready: ready.then(() => undefined),
    /** All outputs at a point: {trace: {value, error}, ...}. */
    async at(/** @type {Record<string, number>} */ coordinates) {
      const page = await ready, { job, facts } = await modelAt(page, coordinates);
      const [q, a] = facts.axes.map(axis => coordinates[axis.name]);
      const { values } = await askAnswer(page.answer.hand, { job, facts, mode: "map", point: { q, a } });
      return Object.fromEntries(facts.outputs.map(({ name }) =>
        [name, { value: values[name].value, error: values[name].error }]));
    },
    /** Shows a part of the chart, {q0, q1, a0, a1}; resolves when it is to be seen, if coarsely. */
    async show(/** @type {Partial<View>} */ view) {
      const page = await ready;
      page.look({ ...page.scene.view, ...view }, true);
      await page.seen();
    },
    /** Resolves once all is solved: with what is in view, the ends of the colour bar, and how long it took in ms. */
    async solved() {
      const page = await ready;
      await page.settled();
      const { shade } = page.chart.painting;
      return { ...page.scene.view, bar: shade && [shade.lo, shade.hi], ...page.picture.clock };
    },
    /** The times of the last pictures: see picture.js. */
    async clock() { return { ...(await ready).picture.clock }; },
    /** The job of what is in view. */
    async job() { return JSON.parse((await jobToShare(await ready)).text); },
    /** The command line that solves it. */
    async command() {
      const { job, text } = await jobToShare(await ready);
      return commandOf(job, text);
    },
  };
}

if (typeof document === "undefined") serve();
else offer();
