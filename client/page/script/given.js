import { WHOLE } from "./formulas.js";

/** The job as its author wrote it. Long lists of numbers are replaced by short placeholders, so that its text can be
 * edited, and fits into the page's address. */
export class Given {
  /** @param {Job} job @param {Solver} solver */
  constructor(job, solver) {
    const LONG = 64; // numbers
    this.solver = solver;
    /** @type {Map<string, any[]>} by their placeholders */
    this.lists = new Map();
    /** @type {Job} */
    this.job = JSON.parse(JSON.stringify(job, (_, value) => {
      const numbers = Array.isArray(value) ? value.flat() : [];
      if (numbers.length <= LONG || !numbers.every(Number.isFinite)) return value;
      const placeholder = `<list ${this.lists.size + 1}: ${numbers.length} numbers>`;
      this.lists.set(placeholder, value);
      return placeholder;
    }));
  }

  /** The job to which the fields apply: the edit WHOLE replaces the given one. Throws if that is not JSON.
   * @param {Edits} edits @returns {Job} */
  baseOf({ [WHOLE]: text }) { return text === undefined ? this.job : { ...JSON.parse(this.solver.format(text)) }; }

  /** The text of a job, with the lists in place of their placeholders.
   * @param {Job} job */
  expand(job) { return JSON.stringify(job, (_, value) => this.lists.get(value) ?? value); }
}
