// Decompresses the solver. Browsers have a decoder for gzip, but LZMA makes the page a sixth smaller.
//
// The input is a raw LZMA1 stream with lc=3, lp=0 and pb=0, as `join` writes it: literals and matches, coded bit by
// bit with a binary range coder. Every bit has an adaptive probability, chosen by its context. The names follow the
// LZMA specification.

const STATES = 12, FIRST_STATE_AFTER_MATCH = 7, MIN_MATCH = 2;
const PROBABILITY_BITS = 11, ADAPTATION_SHIFT = 5;

/** @param {number} count */
const probabilities = count => new Uint16Array(count).fill(1 << PROBABILITY_BITS - 1);

/** The 32-bit registers are unsigned. They are stored as signed integers, which JavaScript engines keep unboxed. */
class RangeDecoder {
  /** @param {Uint8Array} input */
  constructor(input) {
    this.input = input;
    this.position = 5; // the first byte is always 0
    this.range = -1;
    this.code = input[1] << 24 | input[2] << 16 | input[3] << 8 | input[4];
  }

  normalise() {
    if (this.range >>> 24) return;
    this.range <<= 8;
    this.code = this.code << 8 | this.input[this.position++];
  }

  /** Decodes one bit, and adapts its probability.
   * @param {Uint16Array} model @param {number} context */
  bit(model, context) {
    const p = model[context], bound = Math.imul(this.range >>> PROBABILITY_BITS, p);
    const bit = this.code >>> 0 < bound >>> 0 ? 0 : 1;
    if (bit) {
      this.range = this.range - bound | 0;
      this.code = this.code - bound | 0;
      model[context] = p - (p >> ADAPTATION_SHIFT);
    } else {
      this.range = bound;
      model[context] = p + ((1 << PROBABILITY_BITS) - p >> ADAPTATION_SHIFT);
    }
    this.normalise();
    return bit;
  }

  /** Decodes bits with the fixed probability 1/2.
   * @param {number} count */
  direct(count) {
    let value = 0;
    while (count--) {
      this.range >>>= 1;
      const bit = this.code >>> 0 < this.range ? 0 : 1;
      if (bit) this.code = this.code - this.range | 0;
      value = value << 1 | bit;
      this.normalise();
    }
    return value;
  }

  /** Decodes a number, highest bit first. The context of each bit is the bits before it.
   * @param {Uint16Array} model @param {number} offset @param {number} count */
  tree(model, offset, count) {
    let node = 1;
    for (let i = 0; i < count; i++) node = node << 1 | this.bit(model, offset + node);
    return node - (1 << count);
  }

  /** Like `tree`, but lowest bit first.
   * @param {Uint16Array} model @param {number} offset @param {number} count */
  reverseTree(model, offset, count) {
    let node = 1, value = 0;
    for (let i = 0; i < count; i++) {
      const bit = this.bit(model, offset + node);
      node = node << 1 | bit;
      value |= bit << i;
    }
    return value;
  }
}

class LzmaDecoder {
  /** @param {Uint8Array} input */
  constructor(input) {
    this.coder = new RangeDecoder(input);
    this.state = 0; // the kinds of the last few symbols
    this.distances = new Int32Array(4); // of the last four matches, minus 1
    this.isMatch = probabilities(STATES);
    this.isRepeat = probabilities(STATES);
    this.repeatIndex = probabilities(3 * STATES);
    this.isLongRepeat = probabilities(STATES);
    this.literals = probabilities(0x300 << 3);
    this.matchLengths = probabilities(24 + 256);
    this.repeatLengths = probabilities(24 + 256);
    this.slots = probabilities(4 << 6);
    this.nearBits = probabilities(128);
    this.alignBits = probabilities(16);
  }

  /** After a match, the byte that would have continued it is part of the context, up to the first bit that differs.
   * @param {Uint8Array} out @param {number} at */
  literal(out, at) {
    const { coder, literals, state } = this, offset = at ? 0x300 * (out[at - 1] >> 5) : 0;
    let node = 1;
    if (state >= FIRST_STATE_AFTER_MATCH) {
      const predicted = out[at - this.distances[0] - 1];
      for (let i = 7; i >= 0; i--) {
        const expected = predicted >> i & 1, bit = coder.bit(literals, offset + (1 + expected << 8) + node);
        node = node << 1 | bit;
        if (bit !== expected) break;
      }
    }
    while (node < 0x100) node = node << 1 | coder.bit(literals, offset + node);
    this.state = state < 4 ? 0 : state < 10 ? state - 3 : state - 6;
    return node & 0xff;
  }

  /** @param {Uint16Array} model two choices, then the trees of short, medium and long lengths */
  length(model) {
    const { coder } = this;
    if (!coder.bit(model, 0)) return MIN_MATCH + coder.tree(model, 8, 3);
    if (!coder.bit(model, 1)) return MIN_MATCH + 8 + coder.tree(model, 16, 3);
    return MIN_MATCH + 16 + coder.tree(model, 24, 8);
  }

  /** A slot gives the two highest bits of a distance, and the number of bits that follow.
   * @param {number} length */
  distance(length) {
    const { coder } = this, slot = coder.tree(this.slots, Math.min(length - MIN_MATCH, 3) << 6, 6);
    if (slot < 4) return slot;
    const count = (slot >> 1) - 1, base = (2 | slot & 1) << count;
    if (slot < 14) return base + coder.reverseTree(this.nearBits, base - slot, count);
    return base + (coder.direct(count - 4) << 4) + coder.reverseTree(this.alignBits, 0, 4);
  }

  /** Decodes a match, and returns its length. Its distance moves to the front of `distances`. */
  match() {
    const { coder, distances, state } = this, afterLiteral = state < FIRST_STATE_AFTER_MATCH;
    let index = 0, distance, length;
    if (!coder.bit(this.isRepeat, state)) {
      index = 3;
      length = this.length(this.matchLengths);
      distance = this.distance(length);
      this.state = afterLiteral ? 7 : 10;
    } else {
      while (index < 3 && coder.bit(this.repeatIndex, index * STATES + state)) index++;
      const oneByte = index === 0 && !coder.bit(this.isLongRepeat, state);
      length = oneByte ? 1 : this.length(this.repeatLengths);
      distance = distances[index];
      this.state = !afterLiteral ? 11 : oneByte ? 9 : 8;
    }
    for (; index > 0; index--) distances[index] = distances[index - 1];
    distances[0] = distance;
    return length;
  }
}

/** @param {Uint8Array} input @param {number} size of the decompressed data */
export function decompress(input, size) {
  const decoder = new LzmaDecoder(input), out = new Uint8Array(size);
  for (let at = 0; at < size;) {
    if (!decoder.coder.bit(decoder.isMatch, decoder.state)) {
      out[at] = decoder.literal(out, at);
      at++;
      continue;
    }
    const end = at + decoder.match(), back = decoder.distances[0] + 1;
    for (; at < end; at++) out[at] = out[at - back];
  }
  return out;
}
