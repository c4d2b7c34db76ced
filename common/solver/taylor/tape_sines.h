#ifndef COMMON_SOLVER_TAYLOR_TAPE_SINES_H
#define COMMON_SOLVER_TAYLOR_TAPE_SINES_H

/* The instructions for the series of sines and cosines: a part of tape_kernel.c, which inlines
 * them. */

#include "common/solver/taylor/step_size.h"
#include "common/solver/taylor/tape_products.h"

/* Stores an order of the sine and of the cosine, given their sums of products. */
static inline void put_turn(double *s, double *o, int g, vector scale, vector sine, vector cosine)
{
    put(s, g, sine * scale);
    put(o, g, cosine * -scale);
}

static inline vector find_turn_scale(const struct tape_code *c, int g)
{
    return c->a != NULL ? get(c->a, g) * reciprocal[c->n] : all(reciprocal[c->n]);
}

static void run_turn(const struct tape_code *c)
{
    double *s = c->to + c->n * ROW, *o = c->to2 + c->n * ROW;
    GROUPS
    {
        vector x[FLIGHT], y[FLIGHT];
        EACH x[g] = y[g] = all(0);
        for (int j = 0; j < c->m; j++)
            EACH
            {
                vector d = get_once(c->b + j * ROW, at + g);
                x[g] += d * get(o - (j + 1) * ROW, at + g);
                y[g] += d * get(s - (j + 1) * ROW, at + g);
            }
        EACH put_turn(s, o, at + g, find_turn_scale(c, at + g), x[g], y[g]);
    }
}

/* The sums for orders k and k + 1 of a sine and its cosine, and the last term of their rate. */
struct turn_sums {
    vector sine[2], cosine[2], rate;
};

/* As sum_two_orders for both, over the orders from 1 to k - 1. `d` points to order k - 2 of the
 * rate, and s and o to order 1 of the sine and the cosine. */
ALWAYS_INLINE void sum_turns(const double *d, const double *s, const double *o, ptrdiff_t k,
                             struct turn_sums *sum)
{
    FOR_EACH (g, FEW) {
        const vector rate = get_once(d, g);
        sum[g] = (struct turn_sums){{rate * get(o, g)}, {rate * get(s, g)}, rate};
    }
    for (const double *end = d - (k - 2) * ROW; d != end;) {
        for (int j = 1; j <= 2; j++)
            for (int g = 0; g < FEW; g++) {
                /* Loading one of them twice saves an instruction, and the loads keep up. */
                const vector cosine = get_once(o + j * ROW, g), sine = get(s + j * ROW, g);
                sum[g].sine[1] += sum[g].rate * cosine;
                sum[g].cosine[1] += sum[g].rate * sine;
                sum[g].rate = get_once(d - j * ROW, g);
                sum[g].sine[0] += sum[g].rate * cosine;
                sum[g].cosine[0] += sum[g].rate * sine;
            }
        d -= 2 * ROW;
        s += 2 * ROW;
        o += 2 * ROW;
    }
}

/* Orders k = n and k + 1 of sin x and cos x from d = x'. The terms of k + 1 with d[0] and
 * d[k] are added at its turn. The newest coefficients come last. */
ALWAYS_INLINE void turn_two_orders(const struct tape_code *c, bool has_unit)
{
    const ptrdiff_t k = c->n;
    const double *unit = c->a, *newest = c->b + (k - 1) * ROW;
    double *s0 = c->to, *o0 = c->to2;
    for (const double *end = s0 + SPAN; s0 != end;) {
        struct turn_sums sum[FEW];
        sum_turns(newest - ROW, FROM(s0 + ROW, 0), FROM(o0 + ROW, 0), k, sum);
        double *s = FROM(s0 + k * ROW, 0), *o = FROM(o0 + k * ROW, 0);
        FOR_EACH (g, FEW) {
            const vector u = get_once(newest, g);
            FOR_EACH (r, 2) {
                sum[g].sine[r] += u * get(o0 + r * ROW, g);
                sum[g].cosine[r] += u * get(s0 + r * ROW, g);
            }
        }
        const vector inverse = all(reciprocal[k]);
        FOR_EACH (g, FEW) {
            put_turn(s, o, g, has_unit ? get(unit, g) * inverse : inverse, sum[g].sine[0],
                     sum[g].cosine[0]);
            put(s + ROW, g, sum[g].sine[1]);
            put(o + ROW, g, sum[g].cosine[1]);
        }
        if (FEW == VECTORS)
            break;
        s0 = FROM(s0, FEW);
        o0 = FROM(o0, FEW);
        newest = FROM(newest, FEW);
        unit = has_unit ? FROM(unit, FEW) : NULL;
    }
}

CONVOLUTION void turn_pair(const struct tape_code *c)
{
    if (c->a != NULL)
        turn_two_orders(c, true);
    else
        turn_two_orders(c, false);
}

static void turn_rest(const struct tape_code *code)
{
    const struct tape_code copy = *code, *c = &copy;
    ptrdiff_t k = c->n;
    double *s = c->to + k * ROW, *o = c->to2 + k * ROW;
    for (int g = 0; g < VECTORS; g++) {
        vector d0 = get_once(c->b, g), last = get_once(c->b + (k - 1) * ROW, g);
        vector x = get(s, g) + last * get(c->to2, g) + d0 * get(o - ROW, g);
        vector y = get(o, g) + last * get(c->to, g) + d0 * get(s - ROW, g);
        put_turn(s, o, g, find_turn_scale(c, g), x, y);
    }
}

#endif
