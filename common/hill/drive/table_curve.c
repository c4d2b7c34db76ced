/* See table_curve.h. */
#include "common/hill/drive/table_curve.h"

#include "common/base/arena.h"
#include <float.h>
#include <math.h>

enum { RULES = 3 }; /* Gauss rules of 4, 8 and 16 points */

static double evaluate_powers(const double *c, size_t terms, double x)
{
    double value = 0;
    for (size_t k = terms; k-- > 0;)
        value = value * x + c[k];
    return value;
}

/* A table on its way to a curve. */
struct conversion {
    const struct model_table *table;
    double offset, offset_error;
    struct gauss rules[RULES];
};

/* Adds what a piece has between two times. Returns false if that is not finite. */
static bool add_piece(struct curve *c, const struct conversion *how, size_t piece, double from,
                      double to)
{
    const struct model_table *t = how->table;
    const double *power = &t->coefficient[piece * t->terms], offset = how->offset;
    const double error = how->offset_error + (t->error != NULL ? t->error[piece] : 0);
    size_t terms = t->terms;
    while (terms > 1 && power[terms - 1] == 0)
        terms--;
    const struct gauss *g = &how->rules[(terms > 4) + (terms > 8)];
    const double start = from - t->breakpoint[piece], end = to - t->breakpoint[piece];
    double value[GAUSS_MAX], series[GAUSS_MAX], size = 0;
    double bound = fmax(fabs(evaluate_powers(power, terms, start) + offset),
                        fabs(evaluate_powers(power, terms, end) + offset));
    for (size_t k = terms; k-- > 0;)
        size = size * end + fabs(power[k]);
    for (int i = 0; i < g->n; i++) {
        value[i] = evaluate_powers(power, terms, start + g->x[i] * (to - from)) + offset;
        bound = fmax(bound, fabs(value[i]));
    }
    gauss_series(g, value, series);
    curve_add(c, from, to, series, g->n, error + DBL_EPSILON * (size + bound), 1.05 * bound);
    return isfinite(size);
}

/* The last piece is extended to the time `to`, if it ends earlier. */
static int add_pieces(struct curve *c, struct conversion *how, double from, double to,
                      struct err *err)
{
    const struct model_table *t = how->table;
    for (int i = 0; i < RULES; i++)
        gauss_init(&how->rules[i], 4 << i);
    for (size_t i = 0; i < t->pieces; i++) {
        const double start = fmax(t->breakpoint[i], from);
        const double end = i + 1 < t->pieces ? fmin(t->breakpoint[i + 1], to) : to;
        if (start < end && !add_piece(c, how, i, start, end))
            return err_set(
                err, ERR_JOB_REFUSED,
                "the interpolation of the data gives an infinite or NaN value at t = %.9g", start);
    }
    return 0;
}

int table_curve_build(struct curve *c, const struct model_table *table, double offset,
                      double offset_error, struct err *err)
{
    struct conversion how = {table, offset, offset_error, {}};
    return add_pieces(c, &how, table->breakpoint[0], table->breakpoint[table->pieces], err);
}

/* ---- repetitions ---- */

/* Returns a bound on the variation of a periodic curve over segment k, with the jump at its start.
 * The variation of the Legendre polynomial P_j is at most 2j. */
static double bound_variation(const struct curve *c, size_t k)
{
    const struct segment *s = &c->segments[k];
    const size_t before = (k > 0 ? k : c->count) - 1;
    double sum = fabs(curve_eval(c, k, s->t0) - curve_eval(c, before, c->segments[before].t1));
    for (uint32_t j = 1; j < s->n; j++)
        sum += 2 * j * fabs(c->coef[s->at + j]);
    return sum;
}

/* Appends a copy of the curve `one`, so many periods later. The errors of the times displace each
 * segment, which changes its integral by the displacement times its variation. A segment that
 * rounding leaves no length passes its share on to the next one. */
static void add_period(struct curve *c, const struct curve *one, const double *variation,
                       const struct table_repetition *r, double periods, double *pending)
{
    const double delay = periods * r->period;
    const double displacement =
        (periods + 1) * r->period_error + DBL_EPSILON * (fabs(r->from) + delay + r->period);
    for (size_t k = 0; k < one->count; k++) {
        const struct segment *s = &one->segments[k];
        const double t0 = c->count > 0 ? c->segments[c->count - 1].t1 : r->from, t1 = s->t1 + delay;
        *pending += displacement * variation[k];
        if (!(t1 > t0) || t0 >= r->to)
            continue;
        curve_add(c, t0, t1, one->coef + s->at, (int)s->n, s->error + *pending / (t1 - t0),
                  s->bound);
        *pending = 0;
    }
}

static int repeat_curve(struct curve *c, const struct curve *one, const struct table_repetition *r,
                        struct err *err)
{
    const double periods = floor((r->to - r->from) / r->period) + 2; /* allows for rounding */
    if (one->count == 0 ||
        !(periods * (double)one->count <= fmax((double)r->segments_max, CURVE_SEGMENTS_MAX)))
        return err_set(err, ERR_JOB_REFUSED, "the table is repeated too often");
    double *variation AUTO_FREE = mem_alloc(one->count, sizeof *variation), pending = 0;
    for (size_t k = 0; k < one->count; k++)
        variation[k] = bound_variation(one, k);
    for (size_t i = 0; i < (size_t)periods; i++) {
        cancel_poll();
        add_period(c, one, variation, r, (double)i, &pending);
    }
    return 0;
}

int table_curve_repeat(struct curve *c, const struct model_table *table, double offset,
                       double offset_error, const struct table_repetition *r, struct err *err)
{
    struct conversion how = {table, offset, offset_error, {}};
    struct curve one = {};
    const int rc =
        add_pieces(&one, &how, r->from, r->from + r->period, err) || repeat_curve(c, &one, r, err);
    curve_fini(&one);
    return rc == 0 ? 0 : -1;
}
