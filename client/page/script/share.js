import { formulasOf } from "./formulas.js";
import { changesOfView, commandOf, fileName, withChanges } from "./job.js";
import { say, sayUntilReplaced } from "./readout.js";

/** What leaves the page: the picture, the job of what is in view, the command line that solves it. */

/** @param {HTMLCanvasElement} canvas @returns {Promise<Blob>} */
const pngOf = canvas => new Promise((resolve, reject) => canvas.toBlob(blob => {
  if (blob) resolve(blob);
  else reject(new Error("the browser cannot export the chart as an image"));
}, "image/png"));

/** @param {Blob} blob @param {string} name */
function save(blob, name) {
  const link = document.createElement("a"), KEPT = 60000; // ms until a slow browser has read it
  link.href = URL.createObjectURL(blob);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), KEPT);
  say(`saved as ${name}`);
}

/** A browser may keep its clipboard to itself: then it is a file.
 * @param {string} text @param {string} what
 * @param {string} name */
async function copyText(text, what, name) {
  try {
    await navigator.clipboard.writeText(text);
    say(`${what} copied`);
  } catch {
    save(new Blob([text], { type: "text/plain" }), name);
  }
}

/** The job of what is in view, and its text. It keeps the author's notation, unless that defines an axis or the times
 * in another place than the changes do. Nothing leaves the page while a field has a mistake.
 * @param {Explorer} page */
export async function jobToShare(page) {
  await page.checked();
  if (page.mistake) throw new Error("a field has a mistake; correct it first");
  const { given, scene, state: { model } } = page, view = changesOfView(scene);
  const written = [...model.changes, view].reduce(withChanges, model.written);
  const job = await page.check.hand.call("read", given.expand(written))
    .then(() => written, () => withChanges(model.job, view));
  return { job, text: page.solver.format(given.expand(job)) };
}

/** The chart once it is solved, with its formulas in the title. The reader may edit the job meanwhile.
 * @param {Explorer} page @returns {Promise<Blob>} */
async function pictureOf(page) {
  if (page.picture.isBusy) sayUntilReplaced("waiting until the chart is solved…");
  await page.settled();
  const { wanted } = page.picture, { job } = await jobToShare(page);
  if (page.picture.wanted !== wanted) return pictureOf(page);
  const formulas = formulasOf(job).map(({ label, text }) => `${label} ${text}`.trim());
  return pngOf(page.chart.print(page.display, formulas));
}

/** The action of a button, which says so if it fails.
 * @param {(page: Explorer, job: Job, text: string) => Promise<void>} action */
const sharing = action => (/** @type {Explorer} */ page) =>
  jobToShare(page).then(({ job, text }) => action(page, job, text)).catch(e => say(e.message));

export const copyJob = sharing((_, job, text) => copyText(text, "job", `${fileName(job)}.json`));

export const copyCommand = sharing((_, job, text) => copyText(commandOf(job, text), "command", `${fileName(job)}.sh`));

export const savePicture = sharing(async page => save(await pictureOf(page), `${fileName(page.scene.job)}.png`));

export const copyPicture = sharing(async page => {
  const picture = pictureOf(page);
  try {
    await navigator.clipboard.write([new ClipboardItem({ "image/png": picture })]);
    say("picture copied");
  } catch {
    save(await picture, `${fileName(page.scene.job)}.png`);
  }
});
