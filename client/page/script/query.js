import { Stopped } from "./crew.js";

/** Whether two values have equal contents. Parts that they share are not looked into, so large jobs cost little.
 * @param {any} x @param {any} y @returns {boolean} */
export function isSame(x, y) {
  if (Object.is(x, y)) return true;
  if (!x || !y || typeof x !== "object" || typeof y !== "object") return false;
  return Object.keys({ ...x, ...y }).every(key => isSame(x[key], y[key]));
}

/** A question to a solver that follows the state. While one is being answered, later ones replace each other.
 * @template Q, A */
export class Query {
  /** @param {Hand} hand @param {(hand: Hand, question: Q) => Promise<A>} ask
   * @param {() => void} answered called when there is a new answer or error */
  constructor(hand, ask, answered) {
    this.hand = hand;
    this.ask = ask;
    this.answered = answered;
    /** @type {Q | null} */
    this.wanted = null;
    /** @type {Q | null} the question to which the answer or the error belongs */
    this.asked = null;
    /** @type {A | null} */
    this.answer = null;
    /** @type {Refusal | null} */
    this.error = null;
    this.isBusy = false;
  }

  /** @param {Q | null} question null: none */
  want(question) {
    if (isSame(question, this.wanted)) return;
    this.wanted = question;
    if (!this.isBusy) this.run();
  }

  async run() {
    const LATE = 1000; // ms for which an outdated question may hold up the next one
    this.isBusy = true;
    while (this.wanted && this.wanted !== this.asked) {
      const question = this.wanted;
      const watch = setInterval(() => { if (this.wanted !== question) this.hand.restart(); }, LATE);
      const outcome = await this.ask(this.hand, question)
        .then(answer => ({ answer, error: null }), error => ({ answer: null, error }));
      clearInterval(watch);
      if (outcome.error instanceof Stopped) continue;
      Object.assign(this, outcome, { asked: question });
      this.answered();
    }
    this.isBusy = false;
  }
}
