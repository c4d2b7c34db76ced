import { commandOf, fileName } from "./job.js";
import { say } from "./readout.js";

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
  } catch (e) {
    save(new Blob([text], { type: "text/plain" }), name);
  }
}

/** @param {Job} job @param {string} text the same */
export const copyJob = (job, text) => copyText(text, "job", `${fileName(job)}.json`);

/** @param {Job} job @param {string} text the same */
export const copyCommand = (job, text) => copyText(commandOf(job, text), "command", `${fileName(job)}.sh`);

/** @param {HTMLCanvasElement} canvas @param {Job} job */
export const savePicture = async (canvas, job) => save(await pngOf(canvas), `${fileName(job)}.png`);

/** @param {HTMLCanvasElement} canvas @param {Job} job */
export async function copyPicture(canvas, job) {
  try {
    await navigator.clipboard.write([new ClipboardItem({ "image/png": pngOf(canvas) })]);
    say("picture copied");
  } catch (e) {
    await savePicture(canvas, job);
  }
}
