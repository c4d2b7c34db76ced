/* See curve_table.h. */
#include "common/hill/drive/curve_table.h"

#include <math.h>
#include <string.h>

#define COEFFICIENT_MAX 0x1p900 /* leaves room for the binomial factors of a shift */

/* Clenshaw's recurrence for polynomials in s, where the variable of the series is x + slope s. */
void curve_table_expand(const struct curve *c, size_t segment, double origin, double unit,
                        double *power)
{
    const struct segment *s = &c->segments[segment];
    const double length = s->t1 - s->t0, slope = 2 * unit / length;
    const double x = ((origin - s->t0) - (s->t1 - origin)) / length;
    const int n = (int)s->n;
    double rows[2][GAUSS_MAX + 1] = {{0}}, *last = rows[0] + 1, *next = rows[1] + 1;
    for (int k = n - 1; k >= 0; k--) {
        for (int j = 0; j < n - k; j++)
            next[j] =
                LEGENDRE_RISE[k] * (x * last[j] + slope * last[j - 1]) - LEGENDRE_FALL[k] * next[j];
        next[0] += c->coef[s->at + k];
        double *swapped = last;
        last = next;
        next = swapped;
    }
    memcpy(power, last, (size_t)n * sizeof *power);
}

/* Writes a segment in powers of t - origin. On a very short or very long segment, some of those are
 * out of range. They are omitted, and their sum is returned. */
static double write_piece(const struct curve *c, size_t segment, double origin, double *power)
{
    const double length = c->segments[segment].t1 - origin;
    double scale = 1, omitted = 0;
    curve_table_expand(c, segment, origin, length, power);
    for (size_t j = 1; j < c->segments[segment].n; j++) {
        scale *= length;
        const bool fits = fabs(power[j] / scale) < COEFFICIENT_MAX && scale < COEFFICIENT_MAX;
        omitted += fits ? 0 : fabs(power[j]);
        power[j] = fits ? power[j] / scale : 0;
    }
    return omitted;
}

node_id curve_table_add(struct model *m, const struct curve *c, struct table_span span)
{
    const size_t first = curve_find(c, span.from, 0);
    const struct segment *s = &c->segments[first];
    struct model_table t = {.name = "w", .outside = TABLE_EXTRAPOLATE};
    do {
        t.terms = s[t.pieces].n > t.terms ? s[t.pieces].n : t.terms;
        t.pieces++;
    } while (first + t.pieces < c->count && s[t.pieces].t0 < span.to);
    t.breakpoint = mem_alloc(t.pieces * (t.terms + 2) + 1, sizeof *t.breakpoint);
    t.error = t.breakpoint + t.pieces + 1;
    t.coefficient = t.error + t.pieces;
    for (size_t i = 0; i < t.pieces; i++) {
        t.breakpoint[i] = s[i].t0;
        t.error[i] = write_piece(c, first + i, t.breakpoint[i], &t.coefficient[i * t.terms]);
        t.error[i] += span.is_exact ? 0 : s[i].error;
    }
    t.breakpoint[t.pieces] = s[t.pieces - 1].t1;
    model_add_table(m, &t);
    mem_free(t.breakpoint);
    return node_table(&m->graph, m->table_count - 1, 0, node_variable(&m->graph, NODE_TIME, 0));
}
