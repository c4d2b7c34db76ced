import { Stopped } from "./crew.js";
import { hasVerdict, jobOfPicture } from "./job.js";
import { firstStep, nextStep, stripsOf } from "./passes.js";
import { countsOf, solveProfile } from "./profile.js";
import { isSame } from "./query.js";

const TILE = 262144, TILE_COLUMNS = 512; // what a job may have in one tile: client/docs/limits.md

/** The values of the chart. All hands solve the newest wish, coarsely at first; while one moves, the values that are
 * there stay to be drawn where they now belong. */
export class Picture {
  /** @param {Hand[]} hands @param {() => void} shown called when there is something new to draw */
  constructor(hands, shown) {
    this.hands = hands;
    this.shown = shown;
    /** @type {Wish | null} */
    this.wanted = null;
    /** @type {Wish | null} the last one whose first pass has ended */
    this.seen = null;
    /** @type {Raster | null} the last complete pass */
    this.raster = null;
    /** @type {Raster | null} a slow pass while it is solved */
    this.finer = null;
    /** @type {Profile | null} takes the place of the raster for a curve */
    this.profile = null;
    this.failure = ""; // why there is neither
    this.isBusy = false;
    this.each = 0; // ms that a point takes a hand; 0: unknown
    this.clock = { first: 0, coarse: 0, fine: 0, w: 0, h: 0 }; // ms: since the page was opened, since a move
  }

  /** @param {Wish} wish */
  want(wish) {
    if (isSame(wish, this.wanted)) return;
    this.wanted = wish;
    if (!this.isBusy) this.run();
  }

  async run() {
    const LATE = 500; // ms for which an outdated wish may hold up the next one: a restart takes a while, too
    this.isBusy = true;
    for (let wish = null; this.wanted && this.wanted !== wish;) {
      const now = wish = this.wanted, isOutdated = () => this.wanted !== now;
      let latest = now;
      const watch = setInterval(() => { // a reader who keeps moving is to see the first passes
        if (isOutdated() && this.wanted === latest) for (const hand of this.hands) hand.restart();
        latest = this.wanted || now;
      }, LATE);
      try {
        await (now.mode === "curve" ? this.solveCurve(now, isOutdated) : this.solveMap(now, isOutdated));
      } catch (e) {
        if (!(e instanceof Stopped)) this.present(now, { failure: /** @type {Error} */ (e).message });
      }
      clearInterval(watch);
      this.finer = null;
    }
    this.isBusy = false;
    this.shown();
  }

  /** @param {Wish} wish @param {{raster?: Raster, profile?: Profile, failure?: string}} outcome */
  present(wish, outcome) {
    Object.assign(this, { seen: wish, raster: null, finer: null, profile: null, failure: "" }, outcome);
    this.shown();
  }

  /** Records that the first pass is done.
   * @param {number} start */
  noteCoarse(start) {
    this.clock.coarse = performance.now() - start;
    this.clock.first = this.clock.first || performance.now();
  }

  /** @param {Wish} wish @param {() => boolean} isOutdated */
  async solveCurve(wish, isOutdated) {
    const start = performance.now(), counts = countsOf(wish.w);
    for (const count of counts) {
      const profile = await solveProfile(this.hands, wish, count, () => count > counts[0] && isOutdated());
      if (!profile) return;
      this.present(wish, { profile });
      if (count === counts[0]) this.noteCoarse(start);
    }
    this.clock = { ...this.clock, fine: performance.now() - start, w: counts[counts.length - 1], h: 1 };
  }

  /** @param {Wish} wish @param {() => boolean} isOutdated */
  async solveMap(wish, isOutdated) {
    const start = performance.now(), whole = () => this.each * wish.w * wish.h / this.hands.length;
    let step = firstStep(this.each ? whole() : Infinity);
    await this.pass(wish, step, null);
    this.noteCoarse(start);
    while (step > 1) {
      step = nextStep(step, whole());
      if (!await this.pass(wish, step, isOutdated)) return;
    }
    this.clock = { ...this.clock, fine: performance.now() - start, w: wish.w, h: wish.h };
  }

  /** Solves every step-th point. What takes long is shown strip by strip, but for the first pass.
   * Returns false if it has given up because the wish is outdated.
   * @param {Wish} wish @param {number} step @param {(() => boolean) | null} isOutdated null for the first pass */
  async pass(wish, step, isOutdated) {
    const SHORT = 200; // ms
    const w = Math.max(2, Math.round(wish.w / step)), h = Math.max(2, Math.round(wish.h / step));
    const hands = this.hands.length, least = Math.max(Math.ceil(w * h / TILE), Math.ceil(w / TILE_COLUMNS));
    /** @type {Raster} */
    const raster = { wish, w, h, strips: [], isPreview: !isOutdated && step > 1 };
    const strips = stripsOf(this.each, w * h / hands, raster.isPreview);
    const parts = Math.min(w, Math.max(least, hands * strips)), job = jobOfPicture(wish, w, h, parts);
    const verdict = hasVerdict(wish) ? 1 : 0;
    if (isOutdated && this.each * w * h / hands > SHORT) this.finer = raster;
    const order = Array.from({ length: parts }, (_, k) => k); // the middle first: that is where one looks
    order.sort((x, y) => Math.abs(x + 0.5 - parts / 2) - Math.abs(y + 0.5 - parts / 2));
    await Promise.all(this.hands.map(async hand => {
      while (order.length && !(isOutdated && isOutdated())) {
        const k = /** @type {number} */ (order.shift()), [from, to] = [k, k + 1].map(i => Math.floor(w * i / parts));
        raster.strips.push(await hand.call("strip", job, from, to, h, verdict));
        if (this.finer) this.shown();
      }
    }));
    if (raster.strips.length < parts) return false;
    this.each = raster.strips.reduce((sum, { took }) => sum + took, 0) / (w * h) || Number.MIN_VALUE;
    this.present(wish, { raster });
    return true;
  }
}
