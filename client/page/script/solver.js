/** What the solver refuses, in the words of the command line. */
export class Refusal extends Error {
  /** @param {{message: string, hint?: string, path?: string, kind?: string, subject?: string}} why the last two are
   * those of common/base/err.h */
  constructor({ message, hint = "", path = "", kind = "", subject = "" }) {
    super(message);
    this.hint = hint;
    this.path = path;
    this.kind = kind;
    this.subject = subject;
  }
}

/** One instance of the solver: client/page/module has the functions that it calls. */
export class Solver {
  /** @param {Exports} exports */
  constructor(exports) {
    this.x = exports;
    this.x._initialize();
    this.page = this.x.page_create();
    this.job = this.view = ""; // the jobs that the module has prepared: for points, and for pictures
    /** @type {Output[]} of the first one */
    this.outputs = [];
    /** @type {Palette} */
    this.palette = JSON.parse(this.text(this.x.page_palette(this.page)));
  }

  /** @param {number} at @param {number} count */
  bytes(at, count) { return new Uint8Array(this.x.memory.buffer, at, count); }

  /** A copy, since memory that grows invalidates arrays.
   * @param {number} at @param {number} count */
  doubles(at, count) { return new Float64Array(this.x.memory.buffer, at, count).slice(); }

  /** @param {number} at */
  text(at) {
    const all = new Uint8Array(this.x.memory.buffer);
    return new TextDecoder().decode(all.subarray(at, all.indexOf(0, at)));
  }

  /** An address, or the reason why there is none.
   * @param {number} at */
  need(at) {
    if (at) return at;
    throw new Refusal(JSON.parse(this.text(this.x.page_error(this.page))));
  }

  /** Lends a text or an array to a function of the module.
   * @template T @param {string | ArrayBufferView} data @param {(at: number, bytes: number) => T} use */
  lend(data, use) {
    const { buffer, byteOffset, byteLength } = typeof data === "string" ? new TextEncoder().encode(data) : data;
    const at = this.x.page_alloc(byteLength);
    this.bytes(at, byteLength).set(new Uint8Array(buffer, byteOffset, byteLength));
    try { return use(at, byteLength); } finally { this.x.page_free(at); }
  }

  // ---- jobs

  /** Prepares a job for points and curves, unless it is the same as before.
   * @param {string} json */
  use(json) { if (json !== this.job) this.describe(json); }

  /** @param {string} json @returns {Facts} */
  describe(json) {
    this.lend(json, (at, length) => this.need(this.x.page_set_job(this.page, at, length)));
    const facts = JSON.parse(this.text(this.x.page_describe(this.page)));
    this.job = json;
    this.outputs = facts.outputs;
    return facts;
  }

  /** Calls a function of the module that answers one text with another.
   * @param {Function} answer @param {string} json */
  ask(answer, json) { return this.lend(json, (at, length) => this.text(this.need(answer(this.page, at, length)))); }

  /** A job as people write it, in short lines.
   * @param {string} json */
  format(json) { return this.ask(this.x.page_format, json); }

  /** A job of any notation in the plain one.
   * @param {string} json */
  read(json) { return this.ask(this.x.page_read, json); }

  /** @param {string} json */
  edges(json) { return JSON.parse(this.ask(this.x.page_edges, json)); }

  // ---- pictures

  /** @param {string} json @param {number} from @param {number} to @param {number} rows
   * @param {number} verdict as in page_solve @returns {Strip} */
  strip(json, from, to, rows, verdict) {
    const start = performance.now(), count = (to - from) * rows;
    if (json !== this.view) this.lend(json, (at, length) => this.need(this.x.page_set_view(this.page, at, length)));
    this.view = json;
    const { buffer } = this.bytes(this.need(this.x.page_solve(this.page, from, to, rows, verdict)), 9 * count).slice();
    const values = new Float64Array(buffer, 0, count), marks = new Uint8Array(buffer, 8 * count);
    return { from, to, values, marks, took: performance.now() - start };
  }

  /** Chooses the colours of the next two functions.
   * @param {Float64Array} samples @param {number} map @param {number} scale @param {Output} output @returns {Shade} */
  shade(samples, map, scale, { criterion, level }) {
    return JSON.parse(this.lend(samples, at =>
      this.text(this.x.page_choose_shade(this.page, at, samples.length, map, scale, criterion, level))));
  }

  /** @param {Strip} strip @param {number} rows */
  paint({ from, to, values, marks }, rows) {
    const pixels = this.lend(values, at => this.lend(marks, marksAt =>
      this.x.page_paint(this.page, at, marksAt, to - from, rows)));
    return new Uint8ClampedArray(this.bytes(pixels, 4 * values.length).slice().buffer);
  }

  /** Pixels of the colour bar, from its lower end on.
   * @param {number} count */
  bar(count) { return this.bytes(this.x.page_bar(this.page, count), 4 * count).slice(); }

  // ---- points

  /** @param {string} json @param {Float64Array} q @param {Float64Array} a @param {boolean} hasErrors
   * @returns {Points} */
  points(json, q, a, hasErrors) {
    this.use(json);
    const n = q.length, status = this.lend(q, qAt => this.lend(a, aAt =>
      this.bytes(this.need(this.x.page_points(this.page, n, qAt, aAt, hasErrors)), n).slice()));
    const values = this.outputs.map(({ length }, k) => this.doubles(this.x.page_values(this.page, k), n * length));
    const errors = values.map(({ length }, k) => Float64Array.from(
      new Float32Array(this.x.memory.buffer, this.x.page_errors(this.page, k), hasErrors ? length : 0)));
    return { values, errors, status };
  }

  /** The outputs at one point, by their names.
   * @param {string} json @param {Point} p @param {number} index of the value of a series; -1: the last one
   * @returns {Record<string, Value>} */
  point(json, { q, a }, index) {
    const { values, errors, status } = this.points(json, Float64Array.of(q), Float64Array.of(a), true);
    return Object.fromEntries(this.outputs.map(({ name, length }, k) => {
      const at = index < 0 ? length - 1 : Math.min(index, length - 1), value = values[k][at];
      const cause = this.text(this.x.page_cause(this.page, q, a, k, at));
      return [name, { value, error: errors[k][at], status: status[0], cause }];
    }));
  }

  /** @param {string} json @param {Point} p @param {number} from @param {number} to @param {number} count
   * @param {number} variable @param {number} second the same index if only one variable is wanted
   * @returns {Curve} */
  curve(json, p, from, to, count, variable, second) {
    this.use(json);
    const at = this.need(this.x.page_curve(this.page, p.q, p.a, from, to, count, variable, second));
    const [z, error, other] = [0, 1, 2].map(k => this.doubles(at + 8 * k * count, count));
    return { ...p, from, to, z, error, other: second === variable ? null : other };
  }

  /** The first and the last time of a curve.
   * @param {string} json @param {Point} p @returns {number[]} */
  span(json, p) {
    this.use(json);
    return [...this.doubles(this.need(this.x.page_span(this.page, p.q, p.a)), 2)];
  }

  // ---- ticks and numbers

  /** @param {Scale} s @param {number} most @returns {Tick[]} */
  ticks(s, most) {
    const answer = this.text(this.x.page_ticks(this.page, s.kind, s.lo, s.hi, s.linear || 0, Math.floor(most)));
    return JSON.parse(answer).map((/** @type {[number, string]} */ [at, label]) => ({ at, label }));
  }

  /** A name as runs of text, each with its level: -1 is a subscript.
   * @param {string} name @returns {[string, number][]} */
  typeset(name) {
    return JSON.parse(this.lend(`${name}\0`, at => this.text(this.x.page_typeset(this.page, at))));
  }

  /** A value with the digits that its error leaves.
   * @param {number} value @param {number} error */
  number(value, error) { return this.text(this.x.page_number(this.page, value, error)); }

  /** Three digits at most.
   * @param {number} value */
  label(value) { return this.text(this.x.page_label(this.page, value)); }
}

/** What the C library asks of its system: there are no files and no environment.
 * @param {() => WebAssembly.Memory} memory */
function wasi(memory) {
  const BAD_DESCRIPTOR = 8;
  /** @type {Record<string, Function>} */
  const known = {
    environ_get: () => 0,
    environ_sizes_get: (/** @type {number} */ count, /** @type {number} */ size) => {
      const view = new DataView(memory().buffer);
      view.setUint32(count, 0, true);
      view.setUint32(size, 0, true);
      return 0;
    },
    proc_exit: () => { throw new Error("the solver has crashed; reload the page"); },
  };
  return new Proxy(known, { get: (_, name) => known[String(name)] || (() => BAD_DESCRIPTOR) });
}

/** @param {WebAssembly.Module} module */
export async function startSolver(module) {
  /** @type {any} */
  const imports = { wasi_snapshot_preview1: wasi(() => exports.memory) };
  const { exports } = /** @type {{exports: Exports}} */ (await WebAssembly.instantiate(module, imports));
  return new Solver(exports);
}
