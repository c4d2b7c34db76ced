/** What the chart shows. A job with two parameters is a "map". With one parameter, a time series is drawn over that
 * parameter and time ("series"), and any other output is a "curve" whose values are the vertical axis. */

/** The kinds of client/plot/criterion.h. */
export const CRITERION = { TRACE: 1, FLAG: 2, GROWTH: 3 };

/** Whether an output refers to a time by its index, so that the job's times must stay as they are.
 * @param {Job} job @param {string} output */
export const usesTimeIndex = (job, output) => /\bt\s*\[/.test(JSON.stringify([job.output[output], job.let]));

/** @param {Job} job @param {Facts} facts @param {number} output @returns {Mode} */
export function modeOf(job, facts, output) {
  if (facts.axes.length > 1) return "map";
  return facts.series[output] && !usesTimeIndex(job, facts.outputs[output]) ? "series" : "curve";
}

/** The names of the horizontal and the vertical axis.
 * @param {State} s */
export function namesOf({ facts, mode, output }) {
  const vertical = mode === "map" ? facts.axes[1].name : mode === "series" ? "t" : facts.outputs[output];
  return [facts.axes[0].name, vertical];
}

/** The view of the whole chart. The height of a curve is known only after it is solved.
 * @param {Facts} facts @param {Mode} mode @returns {View} */
export function homeOf(facts, mode) {
  const other = mode === "series" ? { from: facts.from, to: facts.last } : { from: 0, to: 1 };
  const [q, a] = [...facts.axes, other].map(({ from, to }) => {
    const half = from === to ? Math.abs(from) / 2 || 0.5 : 0; // one value is a chart, too
    return [from - half, to + half];
  });
  return { q0: q[0], q1: q[1], a0: a[0], a1: a[1] };
}

/** The view, moved or reduced so that a series stays within the job's times.
 * @param {State} s @param {View} view @returns {View} */
export function confine({ mode, facts }, view) {
  if (mode !== "series") return view;
  const height = view.a1 - view.a0, a0 = Math.max(facts.from, Math.min(view.a0, facts.last - height));
  return { ...view, a0, a1: Math.min(facts.last, a0 + height) };
}
