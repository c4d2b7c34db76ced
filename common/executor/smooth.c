/* See smooth.h. Time is cut into equal pieces. The nodes of each are the extremes of a Chebyshev
 * polynomial, so that neighbours share their ends. */
#include "common/executor/smooth.h"

#include <float.h>
#include <math.h>

enum {
    DEGREE = 32,
    FEW = 4, /* pieces that are tried first, */
    MANY = 8,
    NODES = MANY * DEGREE + 1,
    PAYS = 2, /* times a node */
    TAIL = 4, /* coefficients that tell how others fall off: more than one, as some are 0 */
};
#define GROWS 3.0  /* a polynomial through values that are off by 1 is off by less (Lebesgue) */
#define ALIKE 10.0 /* ratio of errors in one piece: they are stated as their largest */

/* One of z and z' in a piece: its Chebyshev coefficients, and what it is off by. */
struct series {
    double c[DEGREE + 1];
    double error;
};

/* Coefficients of the polynomial through the nodes, of which the last has x = 1. */
static void fit_series(const double *value, const double *cosine, double *c)
{
    for (int j = 0; j <= DEGREE; j++) {
        double sum = (value[DEGREE] + (j % 2 ? -value[0] : value[0])) / 2;
        for (int k = 1; k < DEGREE; k++)
            sum += value[DEGREE - k] * cosine[j * k % (2 * DEGREE)];
        c[j] = sum * (j % DEGREE ? 2 : 1) / DEGREE;
    }
}

/* Clenshaw's recurrence. */
static double evaluate_series(const double *c, double x)
{
    double b = 0, next = 0;
    for (int j = DEGREE; j > 0; j--) {
        double now = c[j] + 2 * x * b - next;
        next = b;
        b = now;
    }
    return c[0] + x * b - next;
}

/* The largest of TAIL coefficients up to the one of that index. */
static double find_largest(const double *c, int last)
{
    double most = 0;
    for (int j = last; j > last - TAIL; j--)
        most = fmax(most, fabs(c[j]));
    return most;
}

/* What the coefficients that are missing add up to, if they go on to fall off as the last ones do:
 * those of a kink as a power, those of anything smooth faster and faster. */
static double estimate_rest(const double *c)
{
    double tail = find_largest(c, DEGREE), ratio = tail / find_largest(c, DEGREE - TAIL);
    double sum = ratio < 1 ? 2 * TAIL * ratio / (1 - ratio) : DEGREE;
    return tail > 0 ? tail * fmin(fmax(sum, 1), DEGREE) : 0;
}

/* Returns whether what the polynomial is off by is small enough. */
static bool measure_series(struct series *s, const float *error, double allowed)
{
    double size = 0, most = 0, least = INFINITY;
    for (int j = 0; j <= DEGREE; j++) {
        size += fabs(s->c[j]);
        most = fmax(most, (double)error[j]);
        least = fmin(least, (double)error[j]);
    }
    double off = estimate_rest(s->c) + DEGREE * DBL_EPSILON * size;
    s->error = GROWS * most + off;
    return off <= fmax(allowed, most) && s->error <= fmax(allowed, ALIKE * least);
}

/* Both series of the piece between from and to, whose nodes begin at `in`. */
static bool fit_piece(const struct smooth_values *in, double length, const double *cosine,
                      double tolerance, struct series out[2])
{
    double least = INFINITY; /* how large the solution is, where it is smallest */
    for (int k = 0; k <= DEGREE; k++)
        least = fmin(least, fabs(in->z[k]) + fabs(in->dz[k]) * length / DEGREE);
    fit_series(in->z, cosine, out[0].c);
    fit_series(in->dz, cosine, out[1].c);
    return measure_series(&out[0], in->error, tolerance * (1 + least)) &&
           measure_series(&out[1], in->dz_error, tolerance * (1 + least));
}

static void put_values(const struct smooth_values *out, size_t i, const double value[2],
                       const double error[2])
{
    out->z[i] = value[0];
    if (out->dz)
        out->dz[i] = value[1];
    if (out->error)
        out->error[i] = nextafterf((float)error[0], INFINITY);
    if (out->dz_error)
        out->dz_error[i] = nextafterf((float)error[1], INFINITY);
}

static bool fill_times(size_t count, const double *t, const struct smooth_values *out,
                       double tolerance, size_t pieces, const double *node,
                       const struct smooth_values *in, const double *cosine)
{
    size_t i = 0;
    for (size_t p = 0; p < pieces; p++) {
        size_t first = p * DEGREE, last = first + DEGREE;
        double from = node[first], length = node[last] - from;
        const struct smooth_values at = {in->z + first, in->dz + first, in->error + first,
                                         in->dz_error + first};
        struct series s[2];
        if (!fit_piece(&at, length, cosine, tolerance, s))
            return false;
        for (; i < count && t[i] < node[last]; i++) {
            double x = 2 * ((t[i] - from) / length) - 1;
            put_values(out, i, (double[]){evaluate_series(s[0].c, x), evaluate_series(s[1].c, x)},
                       (double[]){s[0].error, s[1].error});
        }
    }
    return true;
}

/* The ends are nodes. */
static void keep_ends(size_t count, const struct smooth_values *out, size_t nodes,
                      const struct smooth_values *in)
{
    const size_t at[] = {0, nodes - 1}, to[] = {0, count - 1};
    for (int k = 0; k < 2; k++)
        put_values(out, to[k], (double[]){in->z[at[k]], in->dz[at[k]]},
                   (double[]){(double)in->error[at[k]], (double)in->dz_error[at[k]]});
}

static bool try_pieces(size_t count, const double *t, const struct smooth_values *out,
                       double tolerance, smooth_solve_fn *solve, void *arg, size_t pieces)
{
    double node[NODES], z[NODES], dz[NODES], cosine[2 * DEGREE];
    float error[NODES], dz_error[NODES];
    const struct smooth_values in = {z, dz, error, dz_error};
    size_t nodes = pieces * DEGREE + 1;
    double from = t[0], length = (t[count - 1] - from) / (double)pieces;
    for (int k = 0; k < 2 * DEGREE; k++)
        cosine[k] = cos(M_PI * k / DEGREE);
    for (size_t i = 0; i < nodes; i++)
        node[i] = from + length * ((double)(i / DEGREE) + (1 - cosine[i % DEGREE]) / 2);
    node[nodes - 1] = t[count - 1];
    if (!solve(arg, nodes, node, &in) ||
        !fill_times(count, t, out, tolerance, pieces, node, &in, cosine))
        return false;
    keep_ends(count, out, nodes, &in);
    return true;
}

bool smooth_fill(size_t count, const double *t, const struct smooth_values *out, double tolerance,
                 smooth_solve_fn *solve, void *arg)
{
    for (size_t pieces = FEW; pieces <= MANY; pieces += MANY - FEW)
        if (count >= PAYS * (pieces * DEGREE + 1) &&
            try_pieces(count, t, out, tolerance, solve, arg, pieces))
            return true;
    return false;
}
