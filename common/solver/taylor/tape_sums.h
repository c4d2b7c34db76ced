#ifndef COMMON_SOLVER_TAYLOR_TAPE_SUMS_H
#define COMMON_SOLVER_TAYLOR_TAPE_SUMS_H

/* The instructions for sums and integrals: a part of tape_kernel.c, which inlines them. */

#include "common/simd/exact.h"
#include "common/simd/lanes_vector.h"
#include "common/solver/taylor/step_size.h"
#include "common/solver/taylor/tape_kernel.h"

/* On a narrow row, multiplying by a constant's row costs less than telling the kinds apart. */
static inline bool is_times_row(const struct tape_term *t)
{
    return ROW == TAPE_NARROW_LANES || t->kind == TERM_TIMES_ROW;
}

/* A sum works on MANY vectors at a time. They stay in registers only if its functions are inlined.
 * Clang's `flatten` does not ensure that, because it is not recursive. */
ALWAYS_INLINE void load_term(const struct tape_term *t, int at, vector *s)
{
    const double *row = FROM(t->row, at);
    if (is_times_row(t)) {
        const double *by = FROM(t->by, at);
        FOR_EACH (g, MANY)
            s[g] = get(row, g) * get(by, g);
    } else {
        FOR_EACH (g, MANY)
            s[g] = get(row, g) * *t->by;
    }
}

ALWAYS_INLINE void add_term(const struct tape_term *t, int at, vector *s)
{
    const double *row = FROM(t->row, at);
    if (is_times_row(t)) {
        const double *by = FROM(t->by, at);
        FOR_EACH (g, MANY)
            s[g] += get(row, g) * get(by, g);
    } else if (t->kind == TERM_TIMES_NUMBER) {
        FOR_EACH (g, MANY)
            s[g] += get(row, g) * *t->by;
    } else if (t->kind == TERM_PLUS) {
        FOR_EACH (g, MANY)
            s[g] += get(row, g);
    } else {
        FOR_EACH (g, MANY)
            s[g] -= get(row, g);
    }
}

/* Stores the sums times the time unit over an order. */
ALWAYS_INLINE void put_integral(double *to, const double *unit, int order, vector *s)
{
    const vector inverse = all(reciprocal[order]);
    FOR_EACH (g, MANY)
        put(to, g, s[g] *= inverse * get(unit, g));
}

/* Returns the end of its terms. The span starts at vector `offset` of their rows. */
ALWAYS_INLINE const struct tape_term *
run_sum(const struct tape_code *c, const struct tape_term *term, int offset, bool is_integral)
{
    const struct tape_term *t = term;
    for (int at = 0; at < VECTORS; at += MANY) {
        vector s[MANY];
        load_term(t = term, offset + at, s);
        while (!t++->is_last)
            add_term(t, offset + at, s);
        double *to = FROM(c->to, at);
        if (is_integral)
            put_integral(to, FROM(c->a, at), c->m, s);
        else
            FOR_EACH (g, MANY)
                put(to, g, s[g]);
        if (is_integral && c->to2 != NULL)
            put_integral(FROM(c->to2, at), FROM(c->a, at), c->m + 1, s);
    }
    return t;
}

ALWAYS_INLINE void add_size(const struct tape_term *t, int at, bool is_first, vector *s)
{
    const double *row = FROM(t->row, at), *by = FROM(t->by, at);
    if (t->kind == TERM_PLUS)
        FOR_EACH (g, MANY)
            s[g] = (is_first ? all(-0.0) : s[g]) + absolute(get(row, g));
    else
        FOR_EACH (g, MANY)
            s[g] = (is_first ? all(-0.0) : s[g]) + absolute(get(row, g) * get(by, g));
}

static const struct tape_term *add_sizes(const struct tape_code *c, const struct tape_term *term,
                                         int offset)
{
    const struct tape_term *t = term;
    for (int at = 0; at < VECTORS; at += MANY) {
        vector s[MANY];
        add_size(t = term, offset + at, true, s);
        while (!t++->is_last)
            add_size(t, offset + at, false, s);
        FOR_EACH (g, MANY)
            put(c->to, at + g, s[g]);
    }
    return t;
}

#endif
