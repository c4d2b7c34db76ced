/* w, u, v and the damping on a stretch of time: values, derivatives and Taylor coefficients. On a
 * stretch of one atom they are what the curves say; over several, the polynomials of degree 15 that
 * are nearest in the mean square, with what they miss: a first-order phase is then as the curves
 * themselves give it, and knots cost nothing as long as their reflections are negligible. */
#include "common/hill/methods/phase/internal.h"

#include "common/base/arena.h"
#include "common/base/extremes.h"
#include "common/simd/elementary_sum.h"
#include "common/simd/exact.h"
#include <float.h>
#include <math.h>
#include <string.h>

#define USEFUL   1e-4   /* what a polynomial may miss of the largest value: else it is not tried */
#define SHORT    0.0625 /* of a span: an atom whose derivatives are compared with the span's */
#define COHERENT 64.0   /* reflections at so many joints may add up */

static const struct curve *curve_of(const struct phase *p, enum phase_curve c)
{
    const struct drive *d = p->drive;
    return c == PHASE_W ? &d->w : c == PHASE_U ? &d->u : &d->v;
}

/* The values of a piece, or of one of its derivatives, at the points of [t0, t1]. */
static void read_piece(const struct phase *p, const struct phase_piece *s, int order, double t0,
                       double t1, double *value)
{
    const double *coef = order == 0 ? s->coef : s->derivative[order - 1];
    double x[PHASE_POINTS], b1[PHASE_POINTS] = {0}, b2[PHASE_POINTS] = {0};
    for (int i = 0; i < PHASE_POINTS; i++) { /* as in curve_eval_after */
        double t = i < 17 ? t0 : t1, delay = i < PHASE_NODES ? p->gauss.x[i] * (t1 - t0) : 0;
        x[i] = ((t - s->t0) - (s->t1 - t) + 2 * delay) / (s->t1 - s->t0);
    }
    for (int k = s->n - 1 - order; k >= 0; k--) {
        for (int i = 0; i < PHASE_POINTS; i++) {
            double b0 = coef[k] + LEGENDRE_RISE[k] * x[i] * b1[i] - LEGENDRE_FALL[k] * b2[i];
            b2[i] = b1[i];
            b1[i] = b0;
        }
    }
    memcpy(value, b1, sizeof b1);
}

/* out[i] = sum_k series[k] P_k^(order)(x_i) scale */
static void expand(const struct phase *p, const double *series, int order, double scale,
                   double *out)
{
    double sum[PHASE_POINTS] = {0};
    for (int k = 0; k < GAUSS_MAX; k++)
        for (int i = 0; i < PHASE_POINTS; i++)
            sum[i] += p->legendre[order][k][i] * series[k];
    for (int i = 0; i < PHASE_POINTS; i++)
        out[i] = sum[i] * scale;
}

/* Powers of x of a Legendre series. */
static void to_powers(const struct phase *p, const double *series, double *power)
{
    double sum[GAUSS_MAX] = {0};
    for (int k = 0; k < GAUSS_MAX; k++)
        for (int i = 0; i < GAUSS_MAX; i++)
            sum[i] += p->powers[k][i] * series[k];
    memcpy(power, sum, sizeof sum);
}

/* Everything that follows from the values at the Gauss points and at the ends. */
static void complete(const struct phase *p, enum phase_curve c, const double *series, double h,
                     struct phase_coefficients *s)
{
    expand(p, series, 1, 2 / h, s->value[c][1]);
    expand(p, series, 2, 4 / (h * h), s->value[c][2]);
    to_powers(p, series, s->taylor[c]);
}

/* The damping within an atom, and what it makes of u. */
static void add_damping(const struct phase *p, const struct phase_atom *atom,
                        struct phase_coefficients *s)
{
    double d[4][PHASE_POINTS], series[GAUSS_MAX], unused, (*u)[PHASE_POINTS] = s->value[PHASE_U];
    for (int order = 0; order < (s->support > 0 ? 4 : 1); order++)
        read_piece(p, &atom->damping, order, s->t0, s->t1, d[order]);
    gauss_series(&p->gauss, d[0], series);
    if (s->support == 0)
        expand(p, series, 1, 2 / (s->t1 - s->t0), d[1]);
    for (int i = 0; i < PHASE_POINTS; i++)
        u[0][i] -= 0.25 * d[0][i] * d[0][i] + 0.5 * d[1][i];
    for (int i = 0; s->support > 0 && i < PHASE_POINTS; i++) {
        u[1][i] -= 0.5 * (d[0][i] * d[1][i] + d[2][i]);
        u[2][i] -= 0.5 * (d[1][i] * d[1][i] + d[0][i] * d[2][i] + d[3][i]);
    }
    s->d[0] = d[0][16];
    s->d[1] = d[0][17];
    s->d_mean = series[0];
    drive_bounds(&p->drive->damping, s->t0, s->t1, 0, &unused, &s->d_error);
}

/* How many Taylor coefficients matter anywhere on the grid. */
static void count_terms(const struct phase *p, struct phase_coefficients *s)
{
    double h = s->t1 - s->t0;
    for (s->terms = GAUSS_MAX; s->terms > 1; s->terms--) {
        int k = s->terms - 1;
        double size = fabs(s->taylor[PHASE_U][k]) + p->q_most * fabs(s->taylor[PHASE_W][k]) +
                      p->a_most * fabs(s->taylor[PHASE_V][k]);
        if (!(h * size < PHASE_LEAST * p->ivp->slowest))
            break;
    }
}

void phase_coefficients_read(const struct phase *p, double t0, double t1,
                             struct phase_coefficients *s)
{
    double series[GAUSS_MAX], unused;
    struct phase_atom atom;
    phase_coefficients_find_atom(p, t0, &atom);
    memset(s, 0, sizeof *s);
    s->t0 = t0;
    s->t1 = t1;
    s->whole = 1;
    s->support = atom.support;
    s->taylor[PHASE_V][0] = 1;
    for (int c = 0; c < PHASE_CURVES; c++) {
        if (!p->has[c])
            continue;
        for (int order = 0; order < (s->support > 0 ? 3 : 1) && order < atom.curve[c].n; order++)
            read_piece(p, &atom.curve[c], order, t0, t1, s->value[c][order]);
        if (c == PHASE_U && p->has_damping)
            add_damping(p, &atom, s);
        s->bound[c] = find_largest_size(s->value[c][0], (size_t)PHASE_POINTS);
        drive_bounds(curve_of(p, (enum phase_curve)c), t0, t1, 0, &unused, &s->error[c]);
        gauss_series(&p->gauss, s->value[c][0], series);
        if (s->support > 0)
            to_powers(p, series, s->taylor[c]);
        else
            complete(p, (enum phase_curve)c, series, t1 - t0, s);
    }
    count_terms(p, s);
}

/* P_k' = (2k - 1) P_{k-1} + (2k - 5) P_{k-3} + ... */
static void differentiate(struct phase_piece *s)
{
    const double *coef = s->coef, scale = 2 / (s->t1 - s->t0);
    for (int order = 0; order < 3; coef = s->derivative[order++]) {
        double sum[2] = {0, 0};
        for (int k = s->n - 2 - order; k >= 0; k--) {
            sum[k % 2] += coef[k + 1];
            s->derivative[order][k] = (2 * k + 1) * scale * sum[k % 2];
        }
    }
}

static void take_piece(const struct curve *c, double t, struct phase_atom *atom,
                       struct phase_piece *out)
{
    static const struct segment none = {.t1 = 1};
    const struct segment *s = c->count > 0 ? &c->segments[curve_find(c, t, 0)] : &none;
    out->coef = c->count > 0 ? c->coef + s->at : NULL;
    out->n = (int)s->n;
    out->t0 = s->t0;
    out->t1 = s->t1;
    if (c->count == 0 || atom->support == 0)
        return;
    atom->support = fmin(atom->support, s->t1 - s->t0);
    differentiate(out);
}

/* The pieces are large, so *out is not cleared. */
void phase_coefficients_find_atom(const struct phase *p, double t, struct phase_atom *out)
{
    out->support = p->has_short_atoms ? (double)INFINITY : 0;
    for (int c = 0; c < PHASE_CURVES; c++)
        take_piece(curve_of(p, (enum phase_curve)c), t, out, &out->curve[c]);
    take_piece(&p->drive->damping, t, out, &out->damping);
}

/* ---- several atoms ---- */

/* A curve on an atom: its values at the Gauss points, and derivatives 0 to 3 at its ends. */
struct piece {
    double value[PHASE_NODES], end[2][4];
};

/* P_k'''(1) = (k - 2) (k - 1) k (k + 1) (k + 2) (k + 3) / 48; at -1 the sign is that of an odd or
 * even k. */
static void third_derivative(const double *series, double h, double end[2][4])
{
    end[0][3] = end[1][3] = 0;
    for (int k = 3; k < GAUSS_MAX; k++) {
        double size = 1;
        for (int i = 0; i < 3; i++)
            size *= (k - i) * (k + 1.0 + i) / (2.0 * (i + 1));
        end[0][3] += (k % 2 == 0 ? -1 : 1) * size * series[k];
        end[1][3] += size * series[k];
    }
    for (int side = 0; side < 2; side++)
        end[side][3] *= 8 / (h * h * h);
}

static void piece_of(const struct phase *p, const struct phase_coefficients *s, enum phase_curve c,
                     struct piece *out)
{
    double series[GAUSS_MAX];
    memcpy(out->value, s->value[c][0], sizeof out->value);
    for (int side = 0; side < 2; side++)
        for (int d = 0; d < 3; d++)
            out->end[side][d] = s->value[c][d][16 + side];
    gauss_series(&p->gauss, s->value[c][0], series);
    third_derivative(series, s->t1 - s->t0, out->end);
}

/* P_k of the span at the Gauss points of an atom. */
static void legendre_at(const struct phase *p, const struct phase_coefficients *s,
                        const double *atom, double table[GAUSS_MAX][PHASE_NODES])
{
    const double *x = table[1];
    for (int i = 0; i < PHASE_NODES; i++) {
        double t = atom[0], delay = p->gauss.x[i] * (atom[1] - t);
        table[0][i] = 1;
        table[1][i] = ((t - s->t0) - (s->t1 - t) + 2 * delay) / (s->t1 - s->t0);
    }
    for (int k = 1; k + 1 < GAUSS_MAX; k++)
        for (int i = 0; i < PHASE_NODES; i++)
            table[k + 1][i] = ((2 * k + 1) * x[i] * table[k][i] - k * table[k - 1][i]) / (k + 1);
}

/* Adds up what a span has of its atoms. */
struct gathering {
    double series[PHASE_CURVES][GAUSS_MAX], off[PHASE_CURVES], sharp[PHASE_CURVES];
    double end[PHASE_CURVES][2][3];  /* of the span */
    double last[PHASE_CURVES][4];    /* of the atom before */
    double squares[PHASE_CURVES][4]; /* of jumps */
};

static void project(const struct phase *p, const struct phase_coefficients *s, size_t n,
                    size_t first, size_t last, struct gathering *g)
{
    double table[GAUSS_MAX][PHASE_NODES], share = (p->atom[n + 1] - p->atom[n]) / (s->t1 - s->t0);
    struct phase_coefficients atom;
    struct piece piece;
    cancel_poll();
    phase_coefficients_read(p, p->atom[n], p->atom[n + 1], &atom);
    legendre_at(p, s, p->atom + n, table);
    for (int c = 0; c < PHASE_CURVES; c++) {
        if (!p->has[c])
            continue;
        piece_of(p, &atom, (enum phase_curve)c, &piece);
        for (int i = 0; i < PHASE_NODES; i++)
            for (int k = 0; k < GAUSS_MAX; k++)
                g->series[c][k] +=
                    (2 * k + 1) * share * p->gauss.b[i] * piece.value[i] * table[k][i];
        for (int d = 0; d < 4; d++) {
            double jump = n > first ? piece.end[0][d] - g->last[c][d] : 0;
            g->squares[c][d] += jump * jump;
            g->last[c][d] = piece.end[1][d];
        }
        if (n == first)
            memcpy(g->end[c][0], piece.end[0], sizeof g->end[c][0]);
        if (n + 1 == last)
            memcpy(g->end[c][1], piece.end[1], sizeof g->end[c][1]);
    }
}

/* How far the projection is from an atom, in the mean. */
static void measure(const struct phase *p, const struct phase_coefficients *s, size_t n,
                    struct gathering *g)
{
    double table[GAUSS_MAX][PHASE_NODES], share = (p->atom[n + 1] - p->atom[n]) / (s->t1 - s->t0);
    double sharpness = 1;
    struct phase_coefficients atom;
    cancel_poll();
    phase_coefficients_read(p, p->atom[n], p->atom[n + 1], &atom);
    legendre_at(p, s, p->atom + n, table);
    for (int i = 0; i < PHASE_FADES; i++)
        sharpness = fmin(sharpness / share, 1e200);
    for (int c = 0; c < PHASE_CURVES; c++) {
        for (int i = 0; p->has[c] && i < PHASE_NODES; i++) {
            double sum = 0;
            for (int k = 0; k < GAUSS_MAX; k++)
                sum += g->series[c][k] * table[k][i];
            double off = share * p->gauss.b[i] * fabs(atom.value[c][0][i] - sum);
            g->off[c] += off;
            g->sharp[c] += off * sharpness;
        }
    }
}

/* The values at an end of a span are those of atom n, which is there. Of a short atom the
 * derivatives may be roundings: then those of the span's polynomial are better. */
static void take_end(const struct phase *p, size_t n, const struct gathering *g, enum phase_curve c,
                     int side, struct phase_coefficients *s)
{
    static const double amplified[3] = {0, 5e3, 3e5}; /* roundings, by derivatives of 16 terms */
    const double *end = g->end[c][side];
    double h = p->atom[n + 1] - p->atom[n], size = fabs(end[0]), scale = 1;
    if (c == PHASE_U && p->has_damping) /* its slope is in u */
        size += amplified[1] * fabs(s->d[side]) / h;
    int is_short = h < SHORT * (s->t1 - s->t0);
    s->bend[c] += fabs(s->value[c][1][16 + side] - end[1]);
    for (int d = 0; d < 3; d++, scale *= 2 / h) {
        double noise = amplified[d] * 0.5 * DBL_EPSILON * size * scale;
        if (!is_short || fabs(s->value[c][d][16 + side] - end[d]) > noise)
            s->value[c][d][16 + side] = end[d];
    }
}

static void join_damping(const struct phase *p, size_t first, size_t last,
                         struct phase_coefficients *s)
{
    double unused;
    for (size_t n = first; n < last; n++) {
        struct phase_coefficients atom;
        phase_coefficients_read(p, p->atom[n], p->atom[n + 1], &atom);
        s->d_mean += atom.d_mean * (atom.t1 - atom.t0) / (s->t1 - s->t0);
        if (n == first)
            s->d[0] = atom.d[0];
        s->d[1] = atom.d[1];
    }
    drive_bounds(&p->drive->damping, s->t0, s->t1, 0, &unused, &s->d_error);
}

int phase_coefficients_fit(const struct phase *p, size_t first, size_t last,
                           struct phase_coefficients *s)
{
    struct gathering g = {0};
    double bound, count = fmin((double)(last - first - 1), COHERENT);
    int useful = 1;
    memset(s, 0, sizeof *s);
    s->t0 = p->atom[first];
    s->t1 = p->atom[last];
    s->taylor[PHASE_V][0] = 1;
    for (size_t n = first; n < last; n++)
        project(p, s, n, first, last, &g);
    for (size_t n = first; n < last; n++)
        measure(p, s, n, &g);
    if (p->has_damping)
        join_damping(p, first, last, s);
    for (int c = 0; c < PHASE_CURVES; c++) {
        if (!p->has[c])
            continue;
        expand(p, g.series[c], 0, 1, s->value[c][0]);
        complete(p, (enum phase_curve)c, g.series[c], s->t1 - s->t0, s);
        for (int side = 0; side < 2; side++)
            take_end(p, side == 0 ? first : last - 1, &g, (enum phase_curve)c, side, s);
        for (int d = 0; d < 4; d++)
            s->jump[c][d] = sqrt(count * g.squares[c][d]);
        s->off[c] = g.off[c];
        s->sharp[c] = g.sharp[c];
        s->bound[c] = find_largest_size(s->value[c][0], (size_t)PHASE_POINTS);
        drive_bounds(curve_of(p, (enum phase_curve)c), s->t0, s->t1, 0, &bound, &s->error[c]);
        useful &= g.off[c] <= USEFUL * s->bound[c];
    }
    count_terms(p, s);
    return useful;
}

/* ---- a row ---- */

void phase_coefficients_combine(const struct phase *p, const struct phase_coefficients *s, double q,
                                struct phase_stretch *out)
{
    double size = fabs(q), h = s->t1 - s->t0;
    memset(out, 0, sizeof *out);
    out->h = h;
    out->slowest = p->ivp->slowest;
    out->support = s->support;
    out->h_low = add_exactly(s->t1, -s->t0).low;
    out->has_v = p->has[PHASE_V];
    out->terms = s->terms;
    out->whole = s->whole;
    for (int i = 0; i < PHASE_POINTS; i++) {
        struct sum product = multiply_exactly(q, s->value[PHASE_W][0][i]);
        struct sum k = add_exactly(s->value[PHASE_U][0][i], product.high);
        out->k[i] = k.high;
        out->k_low[i] = k.low + product.low;
        out->k1[i] = s->value[PHASE_U][1][i] + q * s->value[PHASE_W][1][i];
        out->k2[i] = s->value[PHASE_U][2][i] + q * s->value[PHASE_W][2][i];
    }
    memcpy(out->v, s->value[PHASE_V][0], sizeof out->v);
    memcpy(out->v1, s->value[PHASE_V][1], sizeof out->v1);
    memcpy(out->v2, s->value[PHASE_V][2], sizeof out->v2);
    for (int k = 0; k < s->terms; k++) {
        out->taylor[k][0] = -0.25 * h * h * (s->taylor[PHASE_U][k] + q * s->taylor[PHASE_W][k]);
        out->taylor[k][1] = -0.25 * h * h * s->taylor[PHASE_V][k];
    }
    out->off[0] = s->off[PHASE_U] + size * s->off[PHASE_W];
    out->off[1] = s->off[PHASE_V];
    out->sharp[0] = s->sharp[PHASE_U] + size * s->sharp[PHASE_W];
    out->sharp[1] = s->sharp[PHASE_V];
    out->bend[0] = s->bend[PHASE_U] + size * s->bend[PHASE_W];
    out->bend[1] = s->bend[PHASE_V];
    for (int d = 0; d < 4; d++) {
        out->jump[d][0] = s->jump[PHASE_U][d] + size * s->jump[PHASE_W][d];
        out->jump[d][1] = s->jump[PHASE_V][d];
    }
    out->noise[0] = s->bound[PHASE_U] + size * s->bound[PHASE_W];
    out->noise[1] = s->bound[PHASE_V];
    double v = p->has[PHASE_V] ? s->bound[PHASE_V] : 1;
    double w_error = s->error[PHASE_W] + p->drive->q_error * s->bound[PHASE_W];
    out->drive[0] = h * (s->error[PHASE_U] + size * w_error);
    out->drive[1] = h * (s->error[PHASE_V] + p->drive->a_error * v);
    out->has_damping = p->has_damping;
    if (p->has_damping) {
        const double x = -0.5 * h * s->d_mean, zero = 0;
        elementary_split_exp(1, &x, &zero, &out->drag, &out->drag_exponent);
        out->drag_noise = 0.5 * h * fabs(s->d_mean);
        out->d[0] = s->d[0];
        out->d[1] = s->d[1];
        out->damping_error = h * s->d_error;
    }
}
