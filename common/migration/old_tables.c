/* See old_tables.h. A table of two arguments is examined along its rows and its columns. */
#include "common/migration/old_tables.h"

#include "common/base/buf.h"
#include "common/job/data_grid.h"
#include "common/job/system.h"
#include "common/numeric/overshoot.h"
#include <math.h>
#include <string.h>

/* By these shares of the range of the whole table, a piece could pass ... */
#define EXCESS_MAX      0.01 /* the samples at its ends, */
#define PEAK_EXCESS_MAX 0.1  /* those around a peak, */
#define SIGN_EXCESS_MAX 1e-3 /* and 0, if no sample does */

static bool swings(const struct knots *p, struct extent table, double sign)
{
    const double *w = p->w, range = table.high - table.low;
    struct cubic *piece AUTO_FREE = spline_fit(SPLINE_NATURAL, p);
    bool occurs = false;
    for (size_t i = 0; i + 1 < p->n; i++) {
        const bool is_peak = (i == 0 || sign * w[i - 1] < sign * w[i]) &&
                             (i + 2 == p->n || sign * w[i + 2] < sign * w[i + 1]);
        const double top = sign * w[i] + overshoot_find_rise(piece[i], p->t[i + 1] - p->t[i], sign);
        occurs |= top - fmax(sign * w[i], sign * w[i + 1]) >
                  (is_peak ? PEAK_EXCESS_MAX : EXCESS_MAX) * range;
        occurs |= fmax(sign * table.low, sign * table.high) <= 0 && top > SIGN_EXCESS_MAX * range;
    }
    return occurs;
}

static enum interpolation choose(const struct data_grid *g)
{
    const size_t count[] = {g->count[0], g->axis[1] != NULL ? g->count[1] : 1};
    const size_t stride[] = {count[1], 1};
    const struct extent table = overshoot_find_extent(g->value, count[0] * count[1]);
    double *w AUTO_FREE = mem_alloc(count[0] + count[1], sizeof *w);
    for (int axis = 0; axis < 2; axis++)
        for (size_t line = 0; count[axis] > 2 && line < count[1 - axis]; line++) {
            for (size_t k = 0; k < count[axis]; k++)
                w[k] = g->value[line * stride[1 - axis] + k * stride[axis]];
            const struct knots p = {g->axis[axis], w, count[axis]};
            if (swings(&p, table, -1) || swings(&p, table, 1))
                return g->axis[1] != NULL ? INTERPOLATION_LINEAR : INTERPOLATION_STEFFEN;
        }
    return INTERPOLATION_CSPLINE;
}

/* Returns the name of the old choice if it differs from today's, and otherwise NULL. */
static const char *find_other_default(const struct job *old, const struct json *table)
{
    const struct job_data *f = old->system->data, *end = f + old->system->data_count;
    while (f < end && strcmp(f->name, json_key(table)) != 0)
        f++;
    if (f == end || (f->rows == NULL && f->grid == NULL) || json_get(table, "interpolation"))
        return NULL;
    const struct data_grid g = f->grid != NULL
                                   ? *f->grid
                                   : (struct data_grid){.axis = {f->rows->table_t},
                                                        .count = {f->rows->table_count},
                                                        .value = f->rows->table_w,
                                                        .interpolation = f->rows->interpolation};
    if (g.interpolation != INTERPOLATION_CSPLINE && g.interpolation != INTERPOLATION_BOUNDED)
        return NULL;
    const enum interpolation chosen = choose(&g);
    return chosen != g.interpolation ? job_interpolation_name(chosen) : NULL;
}

struct json_out *old_tables_state_default(const struct json *member, const struct job *old)
{
    if (strcmp(json_key(member), "data") != 0)
        return NULL;
    const struct json *first = json_first(member);
    while (first != NULL && find_other_default(old, first) == NULL)
        first = json_next(first);
    struct json_out *out = first != NULL ? json_object() : NULL;
    for (const struct json *m = json_first(member); m != NULL && out != NULL; m = json_next(m)) {
        struct json_out *copy = json_copy(m);
        const char *name = find_other_default(old, m);
        if (name != NULL)
            json_put_string(copy, "interpolation", name);
        json_put(out, json_key(m), copy);
    }
    return out;
}
