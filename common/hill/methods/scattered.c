/* Points that lie on no grid. Each lane may have its own q. */
#include "common/hill/methods/internal.h"

#include <string.h>

/* The phase function needs one q for the whole strip. */
static bool needs_rows(const struct hill_workspace *w)
{
    return w->phase != NULL;
}

/* Loads as many of the points as fit a strip. */
static void load_strip(struct hill_workspace *w, const double *q, const double *a, size_t count)
{
    size_t n = hill_fit_strip(count);
    for (size_t i = 1; needs_rows(w) && i < n; i++)
        if (q[i] != q[0])
            n = i;
    memcpy(w->gathered_a, a, n * sizeof *a);
    if (needs_rows(w))
        hill_load_row(w, q[0], w->gathered_a, n);
    else
        hill_load_points(w, q, w->gathered_a, n);
}

/* q_coefficient is NULL for a strip of one row. */
static int solve_strip(struct hill_workspace *w, const double *q_coefficient)
{
    struct point_list points;
    if (w->phase != NULL)
        return hill_solve_phase(w);
    hill_list_all(w, &points);
    for (enum level level = LEVEL_COARSE; level <= LEVEL_FINE && points.count > 0; level++) {
        bool has_level = q_coefficient != NULL ? lanes_each(w->lanes, level, q_coefficient)
                                               : lanes_row(w->lanes, level, w->strip.q);
        if (has_level && hill_solve_lanes(w, &points) != 0)
            return -1;
    }
    return 0;
}

int hill_solve_scattered(struct hill_workspace *w, const struct batch *batch)
{
    const struct parameter *q = &w->ivp->q_parameter;
    struct progress *progress = w->progress;
    w->may_have_gaps = q->of != NULL || w->ivp->a_parameter.of != NULL;
    while (progress->done < batch->count) {
        size_t first = progress->done;
        load_strip(w, batch->q + first, batch->a + first, batch->count - first);
        const double *q_coefficient =
            needs_rows(w) ? NULL : parameter_take(q, w->q, w->strip.count, w->coefficient[0]);
        if (solve_strip(w, q_coefficient) != 0)
            return -1;
        hill_store(w, NULL, &w->results->target, first);
        progress->done += w->strip.count;
    }
    return 0;
}
