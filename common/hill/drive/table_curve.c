/* See table_curve.h. */
#include "common/hill/drive/table_curve.h"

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

/* Returns false if the piece is not finite. */
static bool add_piece(struct curve *c, const struct model_table *t, size_t piece, double offset,
                      double error, const struct gauss rules[RULES])
{
    const double *power = &t->coefficient[piece * t->terms], *end = &t->breakpoint[piece];
    size_t terms = t->terms;
    while (terms > 1 && power[terms - 1] == 0)
        terms--;
    const struct gauss *g = &rules[(terms > 4) + (terms > 8)];
    const double length = end[1] - end[0];
    double value[GAUSS_MAX], series[GAUSS_MAX], size = 0;
    double bound =
        fmax(fabs(power[0] + offset), fabs(evaluate_powers(power, terms, length) + offset));
    for (size_t k = terms; k-- > 0;)
        size = size * length + fabs(power[k]);
    for (int i = 0; i < g->n; i++) {
        value[i] = evaluate_powers(power, terms, g->x[i] * length) + offset;
        bound = fmax(bound, fabs(value[i]));
    }
    gauss_series(g, value, series);
    curve_add(c, end[0], end[1], series, g->n, error + DBL_EPSILON * (size + bound), 1.05 * bound);
    return isfinite(size);
}

int table_curve_build(struct curve *c, const struct model_table *table, double offset,
                      double offset_error, struct err *err)
{
    struct gauss rules[RULES];
    for (int i = 0; i < RULES; i++)
        gauss_init(&rules[i], 4 << i);
    for (size_t i = 0; i < table->pieces; i++)
        if (!add_piece(c, table, i, offset,
                       offset_error + (table->error != NULL ? table->error[i] : 0), rules))
            return err_set(
                err, ERR_JOB_REFUSED,
                "the interpolation of the data gives an infinite or NaN value at t = %.9g",
                table->breakpoint[i]);
    return 0;
}
