import { Refusal } from "./solver.js";

/** What a call ends with when its worker was stopped: nobody waits for the answer. */
export class Stopped extends Error {}

/** A solver in a worker. Each call names its job, so a worker keeps nothing that a restart could lose. */
export class Hand {
  /** @param {string} url */
  constructor(url) {
    this.url = url;
    /** @type {Map<number, {resolve: Function, reject: Function}>} */
    this.waiting = new Map();
    this.calls = 0;
    /** @type {WebAssembly.Module | null} */
    this.module = null;
    this.worker = this.begin();
  }

  begin() {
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

  get isBusy() { return this.waiting.size > 0; }

  /** @param {Error} why */
  drop(why) {
    for (const call of this.waiting.values()) call.reject(why);
    this.waiting.clear();
  }

  /** Ends what it is at: a solver cannot be interrupted otherwise. */
  restart() {
    if (!this.isBusy || !this.module) return;
    this.worker.terminate();
    this.drop(new Stopped());
    this.worker = this.begin();
    this.start(this.module).catch(() => {}); // the calls after it fail, too
  }

  /** @param {string} name @param {any[]} args @returns {Promise<any>} */
  call(name, ...args) {
    return new Promise((resolve, reject) => {
      this.waiting.set(++this.calls, { resolve, reject });
      this.worker.postMessage({ id: this.calls, name, args });
    });
  }
}
