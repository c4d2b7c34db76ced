import { Refusal } from "./solver.js";

/** What a call ends with when its worker was stopped: nobody waits for the answer. */
export class Stopped extends Error {}

/** A solver in a worker. */
export class Hand {
  /** @param {string} url */
  constructor(url) {
    this.url = url;
    /** @type {Map<number, {resolve: Function, reject: Function}>} */
    this.waiting = new Map();
    this.calls = 0;
    /** @type {WebAssembly.Module | null} */
    this.module = null;
    this.job = "";
    this.worker = this.begin();
  }

  begin() {
    this.tell("", null);
    const worker = new Worker(this.url);
    worker.onmessage = ({ data }) => {
      const call = this.waiting.get(data.id);
      this.waiting.delete(data.id);
      if (!call) return;
      if (data.error) call.reject(new Refusal(data.error));
      else call.resolve(data.value);
    };
    // A browser that refuses the worker says so here alone.
    const fault = "the browser cannot start the background threads (web workers) that run the solver";
    worker.onerror = e => this.drop(new Error(e.message || fault));
    return worker;
  }

  /** @param {WebAssembly.Module} module */
  start(module) {
    this.module = module;
    return this.call("start", module);
  }

  /** Makes a job the one that points and curves are of.
   * @param {string} job @returns {Promise<Facts>} */
  async take(job) {
    const facts = await this.call("job", job);
    this.job = job;
    return facts;
  }

  /** Notes what its solver knows of: the job of a picture, and its colours.
   * @param {string} view @param {Shade | null} shade */
  tell(view, shade) {
    this.view = view;
    this.shade = shade;
  }

  /** @param {Error} why */
  drop(why) {
    for (const call of this.waiting.values()) call.reject(why);
    this.waiting.clear();
  }

  /** Ends what it is at: a solver cannot be interrupted otherwise. */
  restart() {
    if (!this.waiting.size || !this.module) return;
    this.worker.terminate();
    this.drop(new Stopped());
    this.worker = this.begin();
    this.start(this.module);
    if (this.job) this.call("job", this.job);
  }

  /** @param {string} name @param {any[]} args @returns {Promise<any>} */
  call(name, ...args) {
    return new Promise((resolve, reject) => {
      this.waiting.set(++this.calls, { resolve, reject });
      this.worker.postMessage({ id: this.calls, name, args });
    });
  }
}

/** A function that answers the newest question only: while it is busy, later ones replace each other.
 * @param {(...args: any[]) => Promise<any>} ask @param {(e: any) => void} fail
 * @param {() => void} [late] called when a later one has to wait long */
export function newest(ask, fail, late) {
  const LATE = 1500; // ms: whoever is only slow is to answer, too
  let busy = false, since = 0;
  /** @type {any[] | null} */
  let next = null;
  return async function go(/** @type {any[]} */ ...args) {
    next = args;
    if (busy) {
      if (late && performance.now() - since > LATE) late();
      return;
    }
    busy = true;
    while (next) {
      const now = next;
      next = null;
      since = performance.now();
      try { await ask(...now); } catch (e) { fail(e); }
    }
    busy = false;
  };
}
