/* Points that lie on no grid. Each lane may have its own q. */
#include "common/hill/methods/internal.h"

#include <string.h>

static int solve_strip(struct hill_workspace *w, const double *q_coefficient)
{
    struct point_list points;
    hill_list_all(w, &points);
    for (enum level level = LEVEL_COARSE; level <= LEVEL_FINE && points.count > 0; level++)
        if (lanes_each(w->lanes, level, q_coefficient) && hill_solve_lanes(w, &points) != 0)
            return -1;
    return hill_reduce(w, q_coefficient);
}

int hill_solve_scattered(struct hill_workspace *w, const struct batch *batch)
{
    const struct parameter *q = &w->ivp->q_parameter;
    struct progress *progress = w->progress;
    w->may_have_gaps = q->of != NULL || w->ivp->a_parameter.of != NULL;
    while (progress->done < batch->count) {
        const size_t first = progress->done, count = hill_fit_strip(w, batch->count - first);
        memcpy(w->gathered_a, batch->a + first, count * sizeof *batch->a);
        hill_load_points(w, batch->q + first, w->gathered_a, count);
        if (solve_strip(w, parameter_take(q, w->q, count, w->coefficient[0])) != 0)
            return -1;
        hill_store(w, NULL, &w->results->target, first);
        progress->done += w->strip.count;
    }
    return 0;
}
