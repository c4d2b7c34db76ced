#ifndef COMMON_NUMERIC_ROOT_H
#define COMMON_NUMERIC_ROOT_H

#include <float.h>
#include <math.h>
#include <stdbool.h>

/* The root of a scalar function within a bracket: by bisection, or by Newton's method with
 * bisection as its safeguard. The caller isolates the root. The code is inline, so that a call
 * through the function pointer costs nothing in inner loops.
 *
 * Kernels that refine a root on every lane at once cannot use it: they take a fixed number of
 * Newton steps without branches, and leave the lanes that have not converged to the scalar code. */

/* The function changes between > 0 and <= 0 from `low` to `high`, and low < high. */
struct root_bracket {
    double low, high;
    bool rises; /* it is > 0 at `high` */
};

static inline double root_middle(struct root_bracket b)
{
    return 0.5 * b.low + 0.5 * b.high;
}

/* Returns the bracket once it is at most `width` long, or its ends are adjacent doubles. */
static inline struct root_bracket root_bisect(double (*f)(const void *arg, double x),
                                              const void *arg, struct root_bracket b, double width)
{
    while (b.high - b.low > width) {
        const double x = root_middle(b);
        if (!(x > b.low && x < b.high))
            break;
        if ((f(arg, x) > 0) == b.rises)
            b.high = x;
        else
            b.low = x;
    }
    return b;
}

struct root_tangent {
    double value, slope;
};

/* Returns the root, starting from x. The bracket lies within [-1, 1]. The root is accurate to the
 * rounding of max(|root|, scale), or to the rounding error of f. */
static inline double root_refine(struct root_tangent (*f)(const void *arg, double x),
                                 const void *arg, struct root_bracket b, double x, double scale)
{
    enum { ITERATIONS_MAX = 200 };
    double last_move = b.high - b.low;
    bool was_newton = false;
    for (int i = 0; i < ITERATIONS_MAX; i++) {
        if (!(b.high - b.low > DBL_EPSILON * (b.high > scale ? b.high : scale)))
            break;
        const struct root_tangent p = f(arg, x);
        if (p.value == 0)
            break;
        if ((p.value > 0) == b.rises)
            b.high = x;
        else
            b.low = x;
        /* Bisection takes over if Newton's method leaves the bracket or converges slowly. */
        const double newton = x - p.value / p.slope, ratio = fabs(newton - x) / last_move;
        const bool is_newton =
            newton >= b.low && newton <= b.high && ratio <= 0.5 && !isinf(p.slope);
        const double next = is_newton ? newton : root_middle(b);
        last_move = fabs(next - x);
        x = next;
        /* Convergence is quadratic: the next correction would be about ratio^2 times this one. */
        const double expected =
            was_newton && last_move < 0x1p-20 ? last_move * ratio * ratio : last_move;
        if (is_newton && expected <= 0x1p-56 * (fabs(x) > scale ? fabs(x) : scale))
            break;
        was_newton = is_newton;
    }
    return x;
}

#endif
