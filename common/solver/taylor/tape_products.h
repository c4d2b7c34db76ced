#ifndef COMMON_SOLVER_TAYLOR_TAPE_PRODUCTS_H
#define COMMON_SOLVER_TAYLOR_TAPE_PRODUCTS_H

/* The instructions for products of series: a part of tape_kernel.c, which inlines them. */

#include "common/simd/exact.h"
#include "common/simd/lanes_vector.h"
#include "common/solver/taylor/tape_kernel.h"

/* The loops of a whole wide row need all registers, and take far longer than a call. */
#if SPAN == LANES
#define CONVOLUTION static __attribute__((noinline, flatten))
#else
#define CONVOLUTION static
#endif

static inline void add_products(const double *a, const double *b, int n, int at, vector *s)
{
    for (int j = 0; j < n; j++, a += ROW, b -= ROW)
        EACH s[g] += get(a, at + g) * get(b, at + g);
}

static void run_product(const struct tape_code *c)
{
    GROUPS
    {
        vector s[FLIGHT];
        EACH s[g] = all(0);
        add_products(c->a, c->b, c->n, at, s);
        EACH put(c->to, at + g, s[g] * c->scale);
    }
}

/* s = the sum of a[j] a[n - 1 - j] for j < n, whose terms are equal in pairs. */
static inline void sum_symmetric(const double *a, int n, int at, vector *s)
{
    const double *middle = a + n / 2 * ROW;
    EACH s[g] = all(0);
    add_products(a, a + (n - 1) * ROW, n / 2, at, s);
    EACH s[g] += s[g];
    if (n % 2 != 0)
        EACH s[g] += get(middle, at + g) * get(middle, at + g);
}

static void run_square(const struct tape_code *c)
{
    GROUPS
    {
        vector s[FLIGHT];
        sum_symmetric(c->a, c->n, at, s);
        EACH put(c->to, at + g, s[g]);
    }
}

/* Sets x to the sum of the products a[j] b[-j] for 0 <= j <= n, and y to those of the next order,
 * a[j] b[1 - j] for 1 <= j <= n. Each row is loaded once for both. `stride` divides n. */
ALWAYS_INLINE void sum_two_orders(const double *a, const double *b, ptrdiff_t n, int stride,
                                  vector *x, vector *y)
{
    vector last[FLIGHT];
    EACH last[g] = get_once(b, g);
    EACH x[g] = get(a, g) * last[g];
    EACH y[g] = all(0);
    for (const double *end = a + n * ROW; a != end;) {
        for (int j = 1; j <= stride; j++)
            for (int g = 0; g < FLIGHT; g++) {
                vector u = get_once(a + j * ROW, g);
                y[g] += u * last[g];
                last[g] = get_once(b - j * ROW, g);
                x[g] += u * last[g];
            }
        a += stride * ROW;
        b -= stride * ROW;
    }
}

/* The newest coefficients come last, so that the other terms need not wait for them. */
CONVOLUTION void product_pair(const struct tape_code *c)
{
    const double scale = c->scale;
    GROUPS
    {
        const double *a = FROM(c->a, at), *new_a = FROM(a + c->n * ROW, 0);
        const double *b = FROM(c->b, at), *new_b = FROM(b + c->n * ROW, 0);
        vector x[FLIGHT], y[FLIGHT];
        sum_two_orders(FROM(a + ROW, 0), new_b - ROW, c->n - 2, 2, x, y);
        double *to = FROM(c->to, at);
        EACH
        {
            const vector u = get_once(new_a, g), v = get_once(new_b, g);
            x[g] += get(a, g) * v + u * get(b, g);
            y[g] += get(a + ROW, g) * v + u * get(b + ROW, g);
            put(to, g, x[g] * scale);
            put(to + ROW, g, y[g]);
        }
    }
}

CONVOLUTION void square_pair(const struct tape_code *c)
{
    const ptrdiff_t half = c->n >> 1;
    GROUPS
    {
        const double *a = FROM(c->a, at), *middle = FROM(a + half * ROW, 0);
        const double *newest = FROM(middle + half * ROW, 0);
        vector x[FLIGHT] = {0}, y[FLIGHT] = {0};
        if (half > 1) {
            sum_two_orders(FROM(a + ROW, 0), newest - ROW, half - 2, 1, x, y);
            EACH y[g] += get(middle, g) * get(middle + ROW, g);
        }
        double *to = FROM(c->to, at);
        EACH
        {
            vector u = get_once(newest, g);
            x[g] += get(a, g) * u;
            y[g] += get(a + ROW, g) * u;
            put(to, g, x[g] + (x[g] + get(middle, g) * get(middle, g)));
        }
        EACH put(to + ROW, g, y[g] + y[g]);
    }
}

static void product_rest(const struct tape_code *c)
{
    const double *a = FROM(c->a, 0), *new_a = FROM(a + c->n * ROW, 0);
    const double *b = FROM(c->b, 0), *new_b = FROM(b + c->n * ROW, 0);
    double *to = c->to, scale = c->scale;
    for (int g = 0; g < VECTORS; g++)
        put(to, g, (get(to, g) + (get(a, g) * get(new_b, g) + get(new_a, g) * get(b, g))) * scale);
}

#endif
