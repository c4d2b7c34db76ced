/* Chebyshev series on a piece of time: values, turns, crossings. */
#include "common/solver/course/internal.h"

#include "common/numeric/root.h"
#include <math.h>

#define SMALLEST    0x1p-20 /* half an interval whose turns differ by roundings alone */
#define SCALE       0x1p-64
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

/* The derivative of a piece and its own, with bounds of the next ones. */
struct slopes {
    double first[TERMS - 1], second[TERMS - 2], third[TERMS - 3], bend, twist;
    double noise; /* of the piece: what changes less does not turn */
};

static int add_turn(const struct piece *p, const struct slopes *s, double from, double to,
                    struct knot *knot, int count)
{
    double before = eval_series(s->first, TERMS - 1, from),
           after = eval_series(s->first, TERMS - 1, to);
    if ((before > 0) == (after > 0) || count >= TERMS)
        return count;
    double x = close_in(s->first, s->second, TERMS - 1, 0, from, to, after > 0);
    knot[count] = (struct knot){x, piece_value(p, x)};
    return count + 1;
}

static int find_turns(const struct piece *p, const struct slopes *s, double from, double to,
                      struct knot *knot, int count)
{
    double x = 0.5 * (from + to), r = 0.5 * (to - from);
    double slope = fabs(eval_series(s->first, TERMS - 1, x));
    bool is_flat = 2 * r * (slope + r * s->bend) <= s->noise;
    if (slope > r * s->bend || (is_flat && r == 1))
        return count;
    /* A flat part of a piece may still hold the turn between two long arcs. */
    if (is_flat || r < SMALLEST || fabs(eval_series(s->second, TERMS - 2, x)) > r * s->twist)
        return add_turn(p, s, from, to, knot, count);
    count = find_turns(p, s, from, x, knot, count);
    return find_turns(p, s, x, to, knot, count);
}

/* Returns whether their bounds are finite. */
static int derive_slopes(const double *c, struct slopes *s)
{
    derive_series(c, TERMS, s->first);
    s->bend = derive_series(s->first, TERMS - 1, s->second);
    s->twist = derive_series(s->second, TERMS - 2, s->third);
    return isfinite(s->bend + s->twist);
}

/* For coefficients whose derivatives overflow. Scaling by a power of two moves no turn. */
static int derive_scaled_slopes(const struct piece *p, struct slopes *s)
{
    double c[TERMS];
    for (int k = 0; k < TERMS; k++)
        c[k] = SCALE * p->c[k];
    s->noise *= SCALE;
    return derive_slopes(c, s);
}

int piece_turns(const struct piece *p, struct knot *knot)
{
    struct slopes s = {.noise = NOISE_SHARE * p->error};
    for (int k = 0; k < TERMS; k++)
        s.noise += ROUNDINGS * fabs(p->c[k]);
    /* Without finite bounds nothing would end the bisection early. */
    int is_finite = derive_slopes(p->c, &s) || derive_scaled_slopes(p, &s);
    knot[0] = (struct knot){-1, piece_value(p, -1)};
    int count = is_finite ? find_turns(p, &s, -1, 1, knot, 1) : 1;
    knot[count] = (struct knot){1, piece_value(p, 1)};
    return count + 1;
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
