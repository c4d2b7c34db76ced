/** The views that one came through. Moves that follow each other at once are one step. */
export class Trail {
  constructor() {
    /** @type {Partial<View>[]} */
    this.views = [];
    this.last = -Infinity;
  }

  get isEmpty() { return !this.views.length; }

  clear() { this.views = []; }

  /** Notes the view that is about to be left.
   * @param {Partial<View>} view @param {number} now in ms @param {boolean} whole
   * whether the move is a step by itself */
  leave(view, now, whole) {
    const PAUSE = 800;
    if (whole || now - this.last > PAUSE) this.views.push(view);
    this.last = whole ? -Infinity : now;
  }

  /** The view before, or undefined. */
  back() {
    this.last = -Infinity;
    return this.views.pop();
  }
}
