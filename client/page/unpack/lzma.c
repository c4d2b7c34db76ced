/* Decompresses the solver. Browsers have a decoder for gzip, but LZMA makes the page much smaller.
 *
 * The input is a raw LZMA1 stream with lc=3, lp=0 and pb=0, as `join` writes it: literals and
 * matches, coded bit by bit with a binary range coder. Every bit has an adaptive probability,
 * chosen by its context. The names follow the LZMA specification. */
#include "client/page/unpack/unpack.h"

#include <stdbool.h>

enum { STATES = 12, FIRST_STATE_AFTER_MATCH = 7, MIN_MATCH = 2 };
enum { PROBABILITY_BITS = 11, HALF = 1 << (PROBABILITY_BITS - 1), ADAPTATION_SHIFT = 5 };
enum { CHUNK_BYTES = 1024 };

typedef int16_t probability; /* of a zero bit, minus HALF: a zeroed model is in its initial state */

struct coder {
    const uint8_t *input;
    uint32_t range, code;
};

struct length_model {
    probability choice[2], low[8], middle[8], high[256];
};

struct decoder {
    struct coder coder;
    uint32_t state;        /* the kinds of the last few symbols */
    uint32_t distances[4]; /* of the last four matches, minus 1 */
    probability is_match[STATES], is_repeat[STATES], is_long_repeat[STATES];
    probability repeat_index[3][STATES];
    probability literals[8][0x300];
    probability slots[4][64], near_bits[128], align_bits[16];
    struct length_model match_length, repeat_length;
};

/* ---- the range coder ---- */

static void normalise(struct coder *c)
{
    if (c->range >> 24)
        return;
    c->range <<= 8;
    c->code = c->code << 8 | *c->input++;
}

/* Decodes one bit, and adapts its probability. */
static inline __attribute__((always_inline)) uint32_t decode_bit(struct coder *c, probability *p)
{
    uint32_t zero = (uint32_t)(HALF + *p), bound = (c->range >> PROBABILITY_BITS) * zero;
    uint32_t bit = c->code >= bound, mask = -bit; /* a branch would often be mispredicted */
    uint32_t up = (2 * HALF - zero) >> ADAPTATION_SHIFT, down = zero >> ADAPTATION_SHIFT;
    c->range = bound + ((c->range - 2 * bound) & mask);
    c->code -= bound & mask;
    *p = (probability)(*p + (int)(up & ~mask) - (int)(down & mask));
    normalise(c);
    return bit;
}

/* Decodes bits with the fixed probability 1/2. */
static uint32_t decode_direct(struct coder *c, uint32_t count)
{
    uint32_t value = 0;
    while (count--) {
        c->range >>= 1;
        uint32_t bit = c->code >= c->range;
        c->code -= c->range & -bit;
        value = value << 1 | bit;
        normalise(c);
    }
    return value;
}

/* Decodes a number, highest bit first. The context of each bit is the bits before it. */
static uint32_t decode_tree(struct coder *c, probability *model, uint32_t count)
{
    uint32_t node = 1;
    while (!(node >> count))
        node = node << 1 | decode_bit(c, &model[node]);
    return node - (1U << count);
}

/* Like decode_tree, but lowest bit first. */
static uint32_t decode_reverse_tree(struct coder *c, probability *model, uint32_t count)
{
    uint32_t node = 1, value = 0;
    for (uint32_t i = 0; i < count; i++) {
        node = node << 1 | decode_bit(c, &model[node]);
        value |= (node & 1) << i;
    }
    return value;
}

/* ---- symbols ---- */

/* After a match, the byte that would have continued it is part of the context, up to the first bit
 * that differs. */
static uint8_t decode_literal(struct decoder *d, struct coder *c, const uint8_t *out, size_t at)
{
    probability *model = d->literals[at ? out[at - 1] >> 5 : 0];
    uint32_t matching = d->state >= FIRST_STATE_AFTER_MATCH ? 0x100 : 0;
    uint32_t predicted = matching ? out[at - d->distances[0] - 1] : 0, node = 1;
    while (node < 0x100) {
        predicted <<= 1;
        uint32_t bit = decode_bit(c, &model[matching + (predicted & matching) + node]);
        node = node << 1 | bit;
        matching &= ~(predicted ^ bit << 8);
    }
    d->state = d->state < 4 ? 0 : d->state < 10 ? d->state - 3 : d->state - 6;
    return (uint8_t)node;
}

static uint32_t decode_length(struct coder *c, struct length_model *model)
{
    if (!decode_bit(c, &model->choice[0]))
        return MIN_MATCH + decode_tree(c, model->low, 3);
    if (!decode_bit(c, &model->choice[1]))
        return MIN_MATCH + 8 + decode_tree(c, model->middle, 3);
    return MIN_MATCH + 16 + decode_tree(c, model->high, 8);
}

/* A slot gives the two highest bits of a distance, and the number of bits that follow. */
static uint32_t decode_distance(struct decoder *d, struct coder *c, uint32_t length)
{
    uint32_t slot = decode_tree(c, d->slots[length - MIN_MATCH < 3 ? length - MIN_MATCH : 3], 6);
    if (slot < 4)
        return slot;
    uint32_t count = (slot >> 1) - 1, base = (2 | (slot & 1)) << count;
    if (slot < 14)
        return base + decode_reverse_tree(c, &d->near_bits[base - slot], count);
    base += decode_direct(c, count - 4) << 4;
    return base + decode_reverse_tree(c, d->align_bits, 4);
}

/* Decodes a match, and returns its length. Its distance moves to the front of `distances`. */
static uint32_t decode_match(struct decoder *d, struct coder *c)
{
    bool after_literal = d->state < FIRST_STATE_AFTER_MATCH;
    uint32_t index = 0, distance, length;
    if (!decode_bit(c, &d->is_repeat[d->state])) {
        index = 3;
        length = decode_length(c, &d->match_length);
        distance = decode_distance(d, c, length);
        d->state = after_literal ? 7 : 10;
    } else {
        while (index < 3 && decode_bit(c, &d->repeat_index[index][d->state]))
            index++;
        bool one_byte = index == 0 && !decode_bit(c, &d->is_long_repeat[d->state]);
        length = one_byte ? 1 : decode_length(c, &d->repeat_length);
        distance = d->distances[index];
        d->state = !after_literal ? 11 : one_byte ? 9 : 8;
    }
    for (; index > 0; index--)
        d->distances[index] = d->distances[index - 1];
    d->distances[0] = distance;
    return length;
}

/* Decodes the symbols that start in out[at .. end), and returns the position after them. */
UNPACK_HOT static size_t decode_chunk(struct decoder *d, uint8_t *out, size_t at, size_t end)
{
    struct coder c = d->coder; /* a copy stays in registers */
    while (at < end) {
        if (decode_bit(&c, &d->is_match[d->state])) {
            size_t length = decode_match(d, &c), back = d->distances[0] + 1;
            for (; length > 0; length--, at++)
                out[at] = out[at - back];
        } else {
            out[at] = decode_literal(d, &c, out, at);
            at++;
        }
    }
    d->coder = c;
    return at;
}

void lzma_decode(const uint8_t *input, uint8_t *out, size_t size)
{
    struct decoder d = {.coder = {.input = input + 5, .range = UINT32_MAX}};
    for (int i = 1; i < 5; i++) /* the first byte is always 0 */
        d.coder.code = d.coder.code << 8 | input[i];
    for (size_t at = 0; at < size;)
        at = decode_chunk(&d, out, at, at + CHUNK_BYTES < size ? at + CHUNK_BYTES : size);
}
