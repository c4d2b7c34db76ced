/* Chebyshev series on a piece of time: values, turns, crossings. */
#include "common/solver/course/internal.h"

#include "common/numeric/polynomial.h"
#include "common/numeric/root.h"
#include <math.h>

#define SCALE       0x1p-64 /* keeps the derivatives of a series of huge terms finite */
#define HUGE_SIZE   0x1p900
#define ROUNDINGS   0x1p-50 /* of the terms */
#define NOISE_SHARE 0.01    /* of the error */

static double eval_series(const double *c, int n, double x)
{
    double b = 0, b1 = 0;
    for (int k = n - 1; k > 0; k--) {
        double next = 2 * x * b - b1 + c[k];
        b1 = b;
        b = next;
    }
    return x * b - b1 + c[0];
}

double piece_value(const struct piece *p, double x)
{
    return eval_series(p->c, TERMS, x);
}

double piece_integral(const struct piece *p)
{
    double sum = 0;
    for (int k = TERMS - 2; k >= 0; k -= 2)
        sum += p->c[k] / (1.0 - k * k);
    return sum * (p->to - p->from);
}

/* The derivative's series: d_(k-1) = d_(k+1) + 2 k c_k. Returns a bound of it. */
static double derive_series(const double *c, int n, double *d)
{
    double after[2] = {0, 0}, bound = 0;
    for (int k = n - 1; k > 0; k--) {
        double next = after[1] + 2 * k * c[k];
        d[k - 1] = k == 1 ? 0.5 * next : next;
        after[1] = after[0];
        after[0] = next;
        bound += fabs(d[k - 1]);
    }
    return bound;
}

/* A series of n terms less a level, and the series of its derivative. */
struct difference {
    const double *c, *slope;
    int n;
    double level;
};

static struct root_tangent evaluate_tangent(const void *difference, double x)
{
    const struct difference *d = difference;
    return (struct root_tangent){eval_series(d->c, d->n, x) - d->level,
                                 eval_series(d->slope, d->n - 1, x)};
}

/* Returns where the series crosses the level between two places. */
static double close_in(const double *c, const double *slope, int n, double level, double from,
                       double to, int rises)
{
    const struct root_bracket b = {from, to, rises};
    return root_refine(evaluate_tangent, &(struct difference){c, slope, n, level}, b,
                       root_middle(b), 1);
}

/* Clenshaw's recurrence on polynomials: the series of n < TERMS terms in powers of x. */
static void convert_to_powers(const double *c, int n, double power[TERMS])
{
    double later[TERMS] = {0};
    for (int j = 0; j < TERMS; j++)
        power[j] = 0;
    for (int k = n - 1; k >= 0; k--)
        for (int j = n - 1 - k; j >= 0; j--) {
            const double next = (j == 0 ? c[k] : k == 0 ? power[j - 1] : 2 * power[j - 1]) - later[j];
            later[j] = power[j];
            power[j] = next;
        }
}

/* Writes the zeros of the derivative in increasing order, and returns their number. Each half of
 * the piece is searched from the middle, where the powers are well conditioned. */
static int find_turns(const double slope[TERMS - 1], double x[2 * TERMS])
{
    double power[TERMS], mirrored[TERMS], left[TERMS];
    convert_to_powers(slope, TERMS - 1, power);
    for (int k = 0; k < TERMS; k++)
        mirrored[k] = k % 2 == 0 ? power[k] : -power[k];
    const int count = polynomial_roots(mirrored, TERMS - 2, left);
    for (int i = 0; i < count; i++)
        x[i] = -left[count - 1 - i];
    return count + polynomial_roots(power, TERMS - 2, x + count);
}

int piece_turns(const struct piece *p, struct knot *knot)
{
    double c[TERMS], slope[TERMS - 1], x[2 * TERMS], size = 0;
    for (int k = 0; k < TERMS; k++)
        size += fabs(p->c[k]);
    const double scale = size > HUGE_SIZE ? SCALE : 1;
    for (int k = 0; k < TERMS; k++)
        c[k] = scale * p->c[k];
    const double steepest = derive_series(c, TERMS, slope);
    const bool is_flat = !(2 * steepest > scale * (NOISE_SHARE * p->error + ROUNDINGS * size));
    const int turns = is_flat || 2 * fabs(slope[0]) > steepest ? 0 : find_turns(slope, x);
    int count = 0;
    knot[count++] = (struct knot){-1, piece_value(p, -1)};
    for (int i = 0; i < turns && count < TERMS; i++)
        knot[count++] = (struct knot){x[i], piece_value(p, x[i])};
    knot[count++] = (struct knot){1, piece_value(p, 1)};
    return count;
}

double piece_cross(const struct piece *p, const struct knot *a, const struct knot *b, double value)
{
    double slope[TERMS - 1];
    if ((a->value >= value) == (b->value >= value)) /* but for a rounding */
        return fabs(a->value - value) < fabs(b->value - value) ? a->x : b->x;
    derive_series(p->c, TERMS, slope);
    return close_in(p->c, slope, TERMS, value, a->x, b->x, b->value > a->value);
}

double piece_crossing_error(const struct piece *p, double x)
{
    double slope[TERMS - 1];
    derive_series(p->c, TERMS, slope);
    return p->error > 0 ? fmin(2 * p->error / fabs(eval_series(slope, TERMS - 1, x)), 2) : 0;
}
