#ifndef COMMON_SOLVER_TAYLOR_STEP_VARIATIONAL_SERIES_H
#define COMMON_SOLVER_TAYLOR_STEP_VARIATIONAL_SERIES_H

/* The Taylor series of solutions of the variational equation v' = J(t) v, on packs. A part of
 * variational_kernel.c, which inlines it. */

#include "common/solver/taylor/step/pack.h"

#define BLOCKS_MAX 3                           /* two of errors, and the growth tangent */
#define PAIR_LANES ((size_t)2 * PARTS * WIDTH) /* of two packs */

/* Intel's processors take over 100 cycles for a product that is subnormal. In single precision,
 * adding and subtracting these offsets rounds all factors to multiples of 2^-33 and 2^-90, whose
 * products are normal. No processor's flush-to-zero mode would give the same bits everywhere. */
#define TANGENT_OFFSET  (PARTS > 1 ? (real)0x1p-4 : 0)
#define JACOBIAN_OFFSET 0x1p-66F

/* The lanes of one pack. Where a row has only one vector, both parts are that vector. */
struct pack_lanes {
    size_t at[PARTS];
    uint32_t lanes; /* those of both packs that are to be propagated */
};

#define FOR_PARTS(j) FOR_EACH (j, PARTS)

static inline pack load_pack(const double *row, const struct pack_lanes *s)
{
    vector part[PARTS];
    FOR_PARTS (j)
        part[j] = load(row, s->at[j]);
    return pack_from(part);
}

static inline pack load_scaled(const double *row, const struct pack_lanes *s,
                               const vector scale[PARTS])
{
    vector part[PARTS];
    FOR_PARTS (j)
        part[j] = load(row, s->at[j]) * scale[j];
    return pack_from(part);
}

/* Tangents whose series are computed together: series[((k * states + state) * count + m) * pair +
 * u] belongs to pack u. */
struct tangent_block {
    size_t first, count;
    pack *series;
};

/* The work on one or two packs. Two hide the latency of their sums. */
struct expansion {
    struct pack_lanes place[2];
    size_t pair, terms, block_count;
    struct tangent_block block[BLOCKS_MAX];
};

/* Places one or two packs from lane `at` on. Returns those of the lanes that they hold. */
static inline uint32_t place_packs(const struct system_work *w, size_t at, uint32_t lanes,
                                   struct expansion *x)
{
    const size_t end = at + PAIR_LANES < row_length(w) ? at + PAIR_LANES : row_length(w);
    const uint32_t own = lanes & (uint32_t)(((uint64_t)1 << end) - ((uint64_t)1 << at));
    const uint32_t second = (uint32_t)((uint64_t)own >> (at + PARTS * WIDTH));
    x->pair = second != 0 ? 2 : 1;
    for (size_t i = 0; i < (size_t)2 * PARTS; i++) {
        x->place[i / PARTS].at[i % PARTS] = at + i * WIDTH < end ? at + i * WIDTH : at;
        x->place[i / PARTS].lanes = own;
    }
    return own;
}

/* Terms that are not finite, as at the singularity of a root, count as zero. In single precision
 * they remain, because they may have overflowed. */
static inline pack round_entry(pack c)
{
    return PARTS > 1 ? c + JACOBIAN_OFFSET - JACOBIAN_OFFSET
                     : pack_keep(pack_absolute(c) < INFINITY, c);
}

/* Copies an entry of the Jacobian in the lanes' time unit. `to` is the place of its first term. */
SPECIALISED void copy_entry(const struct system_work *w, const struct partial *d,
                            const struct jacobian_row *r, const struct expansion *x, size_t pair,
                            pack *to)
{
    const struct pack_lanes place[2] = {x->place[0], x->place[1]};
    const size_t terms = (size_t)d->terms < x->terms ? (size_t)d->terms : x->terms - 1;
    vector scale[2][PARTS];
    FOR_EACH (u, pair) {
        FOR_PARTS (j)
            scale[u][j] = load(w->program.unit, place[u].at[j]);
        to[u] = round_entry(load_scaled(d->value, &place[u], scale[u]));
    }
    if (terms == 1)
        return;
    FOR_EACH (u, pair)
        FOR_PARTS (j)
            scale[u][j] *= load(d->factor, place[u].at[j]);
    const double *row = d->series;
    for (size_t k = 1, lanes = row_length(w); k < terms; k++) {
        pack *term = to + r->end[k - 1] * pair;
        row += lanes;
        FOR_EACH (u, pair)
            term[u] = round_entry(load_scaled(row, &place[u], scale[u]));
    }
}

SPECIALISED void copy_jacobian(const struct system_work *w, const struct expansion *x, size_t pair)
{
    const struct program *p = &w->program;
    pack *copy = (pack *)(void *)w->tangent_scratch;
    for (const struct jacobian_row *r = p->jacobian; r < p->jacobian + w->state_count; r++)
        for (size_t j = 0; j < r->partial_count; j++)
            copy_entry(w, &r->partial[j], r, x, pair, copy + (r->first + j) * pair);
}

/* What all rows need for order k + 1 of a block. */
struct recurrence {
    pack factor; /* 1 / (k + 1) */
    size_t k;
    const pack *jacobian, *newest; /* the latter is order k */
    const ptrdiff_t *offset;
};

/* Adds order k of the product of a row and the tangents to `sum`. The terms with the
 * newest coefficients come last, so that the others need not wait for them. */
SPECIALISED void multiply_terms(const struct recurrence *c, const struct jacobian_row *list,
                                size_t count, size_t pair, pack *sum)
{
    const size_t end = list->first + list->end[c->k];
    const pack *entry = c->jacobian + end * pair;
    for (const ptrdiff_t *o = c->offset + end; o != c->offset + list->first; o--, entry -= pair) {
        const pack *v = c->newest + o[-1] * (ptrdiff_t)(count * pair);
        KEEP_ADDRESS(v);
        FOR_EACH (u, pair) {
            pack factor = (entry - pair)[u];
            KEEP_IN_REGISTER(factor);
            FOR_EACH (m, count)
                sum[m * pair + u] += factor * v[m * pair + u];
        }
    }
}

SPECIALISED void expand_row(const struct recurrence *c, const struct jacobian_row *r, size_t count,
                            size_t pair, pack *to)
{
    if (r->is_integral) {
        const pack *rate = c->newest + c->offset[r->first] * (ptrdiff_t)(count * pair);
        KEEP_ADDRESS(rate);
        FOR_EACH (u, pair) {
            const pack scale = c->jacobian[r->first * pair + u] * c->factor;
            FOR_EACH (m, count)
                to[m * pair + u] = scale * rate[m * pair + u];
        }
        return;
    }
    pack sum[2 * TANGENT_BLOCK];
    FOR_EACH (j, count * pair)
        sum[j] = TANGENT_OFFSET - (pack){0};
    multiply_terms(c, r, count, pair, sum);
    FOR_EACH (j, count * pair)
        to[j] = (sum[j] - TANGENT_OFFSET) * c->factor;
}

/* Computes the terms of order 1 and more of a block, after copy_jacobian. */
SPECIALISED void expand_series(const struct system_work *w, pack *series, size_t terms,
                               size_t count, size_t pair)
{
    const struct jacobian_row *first = w->program.jacobian, *end = first + w->state_count;
    const size_t last = terms - 2, size = count * pair, stride = w->state_count * size;
    struct recurrence c = {.jacobian = (const pack *)(const void *)w->tangent_scratch,
                           .offset = w->program.term_offset};
    pack *to = series + stride;
    for (c.k = 0; c.k <= last; c.k++) {
        c.newest = to - stride;
        KEEP_ADDRESS(c.newest);
        c.factor = pack_all(reciprocal[c.k + 1]);
        for (const struct jacobian_row *r = first; r < end; r++, to += size)
            expand_row(&c, r, count, pair, to);
    }
}

#endif
