/* Points that lie on no grid. With the propagator, each lane may have its own q. */
#include "common/hill/methods/internal.h"

#include <string.h>

/* Loads as many of the points as fit a strip. The phase function needs one q for all of them. */
static void load_strip(struct hill_workspace *w, const double *q, const double *a, size_t count)
{
    count = hill_fit_strip(w, count);
    for (size_t i = 1; w->phase != NULL && i < count; i++)
        count = q[i] != q[0] ? i : count;
    memcpy(w->gathered_a, a, count * sizeof *a);
    if (w->phase != NULL)
        hill_load_row(w, q[0], w->gathered_a, count);
    else
        hill_load_points(w, q, w->gathered_a, count);
}

static int solve_by_propagator(struct hill_workspace *w)
{
    const double *q_coefficient =
        parameter_take(&w->ivp->q_parameter, w->q, w->strip.count, w->coefficient[0]);
    struct point_list points;
    hill_list_all(w, &points);
    for (enum level level = LEVEL_COARSE; level <= LEVEL_FINE && points.count > 0; level++)
        if (lanes_each(w->lanes, level, q_coefficient) && hill_solve_lanes(w, &points) != 0)
            return -1;
    return hill_reduce(w, q_coefficient);
}

int hill_solve_scattered(struct hill_workspace *w, const struct batch *batch)
{
    struct progress *progress = w->progress;
    w->may_have_gaps = w->ivp->q_parameter.of != NULL || w->ivp->a_parameter.of != NULL;
    while (progress->done < batch->count) {
        const size_t first = progress->done;
        load_strip(w, batch->q + first, batch->a + first, batch->count - first);
        if ((w->phase != NULL ? hill_solve_phase(w) : solve_by_propagator(w)) != 0)
            return -1;
        hill_store(w, NULL, &w->results->target, first);
        progress->done += w->strip.count;
    }
    return 0;
}
