/** What the chart shows. A job with two parameters is a "map". With one parameter, a time series is drawn over that
 * parameter and time ("series"), and any other output is a "curve" whose values are the vertical axis. */

/** The kinds of client/plot/criterion.h, and PAGE_LABELS of page.h. */
export const CRITERION = { TRACE: 1, FLAG: 2, GROWTH: 3, LABELS: -2 };

/** Whether an output refers to a time by its index, so that the job's times must stay as they are.
 * @param {Job} job @param {Output} output */
export const usesTimeIndex = (job, output) => /\bt\s*\[/.test(JSON.stringify([output.text, job.let]));

/** @param {Job} job @param {Facts} facts @param {Output} output @returns {Mode} */
export function modeOf(job, facts, output) {
  if (facts.axes.length > 1) return "map";
  return output.isSeries && !usesTimeIndex(job, output) ? "series" : "curve";
}

/** The names of the horizontal and the vertical axis.
 * @param {Pick<Scene, "facts" | "mode" | "output">} s */
export function namesOf({ facts, mode, output }) {
  const vertical = mode === "map" ? facts.axes[1].name : mode === "series" ? "t" : output.name;
  return [facts.axes[0].name, vertical];
}
