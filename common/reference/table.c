#include "common/reference/table.h"

#include <gsl/gsl_errno.h>
#include <gsl/gsl_poly.h>
#include <math.h>

enum { PIECE_ROWS_MAX = 16 };

static const gsl_interp_type *find_type(const struct sweep_spec *spec)
{
    switch (spec->interpolation) {
    case SWEEP_LINEAR:
        return gsl_interp_linear;
    case SWEEP_AKIMA:
        return gsl_interp_akima;
    case SWEEP_STEFFEN:
        return gsl_interp_steffen;
    case SWEEP_PERIODIC:
        return gsl_interp_cspline_periodic;
    default:
        return gsl_interp_cspline;
    }
}

int reference_table_open(struct reference_table *table, const struct sweep_spec *spec)
{
    *table = (struct reference_table){.spec = spec};
    if (spec->table_count == 0 || spec->interpolation == SWEEP_PIECEWISE)
        return 0;
    table->spline = gsl_spline_alloc(find_type(spec), spec->table_count);
    if (table->spline == NULL)
        return -1;
    int status = gsl_spline_init(table->spline, spec->table_t, spec->table_w, spec->table_count);
    return status == GSL_SUCCESS ? 0 : -1;
}

void reference_table_close(struct reference_table *table)
{
    gsl_spline_free(table->spline);
    table->spline = NULL;
}

/* Returns how many of the increasing times are below t, or not above it if `inclusive`. */
static size_t count_before(const double *times, size_t count, double t, bool inclusive)
{
    size_t low = 0, high = count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (times[middle] < t || (inclusive && times[middle] == t))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Newton's form of the polynomial through the rows between the two breaks around t. */
static double evaluate_piece(const struct sweep_spec *s, double t)
{
    double differences[PIECE_ROWS_MAX], x[PIECE_ROWS_MAX], last = s->table_t[s->table_count - 1];
    size_t inner_breaks = count_before(s->breaks, s->break_count, last, false);
    size_t piece = count_before(s->breaks, inner_breaks, t, true);
    size_t first =
        piece > 0 ? count_before(s->table_t, s->table_count, s->breaks[piece - 1], false) : 0;
    size_t end = piece < inner_breaks
                     ? count_before(s->table_t, s->table_count, s->breaks[piece], false)
                     : s->table_count;
    if (end <= first || end - first > PIECE_ROWS_MAX)
        return (double)NAN;
    double origin = s->table_t[first], length = s->table_t[end - 1] - origin;
    length = length > 0 ? length : 1;
    for (size_t i = first; i < end; i++)
        x[i - first] = (s->table_t[i] - origin) / length;
    gsl_poly_dd_init(differences, x, s->table_w + first, end - first);
    return gsl_poly_dd_eval(differences, x, end - first, (t - origin) / length);
}

double reference_table_value(struct reference_table *table, double t)
{
    const struct sweep_spec *s = table->spec;
    if (s->table_count == 0)
        return 0;
    t = fmin(fmax(t, s->table_t[0]), s->table_t[s->table_count - 1]);
    return table->spline != NULL ? gsl_spline_eval(table->spline, t, &table->accelerator)
                                 : evaluate_piece(s, t);
}

static double find_next(const double *times, size_t count, double t)
{
    size_t next = count_before(times, count, t, true);
    return next < count ? times[next] : (double)INFINITY;
}

double reference_table_next_break(const struct reference_table *table, double t)
{
    const struct sweep_spec *s = table->spec;
    return fmin(find_next(s->breaks, s->break_count, t),
                find_next(s->table_t, table->spline != NULL ? s->table_count : 0, t));
}
