import { roundedTo } from "./numbers.js";

/** A slider moves a number through a list of values, its stops. */

/** Round numbers from 0 to twice the value, in 100 to 1,000 steps unless they are whole.
 * @param {number} value @param {boolean} isWhole */
function stopsAround(value, isWhole) {
  const size = Math.abs(value) || (isWhole ? 5 : 0.5);
  const step = Math.max(10 ** Math.floor(Math.log10(size / 50)), isWhole ? 1 : 0);
  const stops = Array.from({ length: Math.round(2 * size / step) + 1 }, (_, k) => roundedTo(k * step, step));
  return value < 0 ? stops.map(stop => -stop).reverse() : stops;
}

/** The number without the rounding error that the values of a range have, as in 0.30000000000000004.
 * @param {number} value */
export function tidy(value) {
  const short = Number(value.toPrecision(12));
  return Math.abs(short - value) <= 4 * Number.EPSILON * Math.abs(value) ? short : value;
}

export class Slider {
  /** @param {HTMLInputElement} input @param {number[] | null} axis its values; without one, the stops follow the number
   * @param {(value: number) => void} move */
  constructor(input, axis, move) {
    this.input = input;
    this.isAxis = axis !== null;
    this.stops = axis || [];
    this.value = NaN;
    input.oninput = () => {
      this.value = this.stops[Number(input.value)];
      input.setAttribute("aria-valuetext", String(this.value));
      move(this.value);
    };
  }

  /** Prepares for another number. */
  forget() {
    this.stops = [];
    this.value = NaN;
  }

  /** Whether the stops are wide and fine enough for a value.
   * @param {number} value */
  suits(value) {
    const { stops } = this, step = stops[1] - stops[0], FEWEST = 5; // steps between 0 and the value
    if (!(stops[0] <= value && value <= stops[stops.length - 1])) return false;
    return stops.includes(value) || Math.abs(value) >= FEWEST * step && step !== 1;
  }

  /** Moves to the stop nearest to a value. A whole number stays whole if it has two digits, or if it must.
   * @param {number} value NaN disables the slider @param {() => Promise<boolean>} mustBeWhole */
  async show(value, mustBeWhole) {
    this.input.disabled = !isFinite(value);
    if (this.input.disabled || value === this.value) return;
    this.value = value;
    if (!this.isAxis && !this.suits(value)) {
      const isWhole = Number.isInteger(value) && (Math.abs(value) >= 10 || await mustBeWhole());
      if (value !== this.value) return;
      this.stops = stopsAround(value, isWhole);
    }
    const distances = this.stops.map(stop => Math.abs(stop - value));
    const nearest = distances.reduce((best, distance, k) => distance < distances[best] ? k : best, 0);
    Object.assign(this.input, { max: this.stops.length - 1, value: nearest });
    this.input.setAttribute("aria-valuetext", String(value));
  }
}
