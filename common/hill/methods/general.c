/* Points of a slice that the integrator solves, with the drive as tables. */
#include "common/hill/methods/internal.h"

/* Loads as many points of the batch from `first` on as fit a strip. */
static void load_points(struct hill_workspace *w, const struct batch *batch, size_t first)
{
    const struct block *b = batch->block;
    const size_t count = hill_fit_strip(w, batch->count - first);
    double q[STRIP];
    for (size_t i = 0, at = first; i < count; i++, at++) {
        q[i] = b != NULL ? w->ivp->q_parameter.axis[b->q0 + at / (b->a1 - b->a0)] : batch->q[at];
        w->gathered_a[i] =
            b != NULL ? w->ivp->a_parameter.axis[b->a0 + at % (b->a1 - b->a0)] : batch->a[at];
        w->strip.limited[i] = false;
    }
    hill_load_points(w, q, w->gathered_a, count);
    w->strip.each_q = parameter_take(&w->ivp->q_parameter, w->q, count, w->coefficient[0]);
}

int hill_solve_general(struct hill_workspace *w, const struct batch *batch)
{
    struct progress *progress = w->progress;
    w->may_have_gaps = w->ivp->q_parameter.of != NULL || w->ivp->a_parameter.of != NULL;
    for (; progress->done < batch->count; progress->done += w->strip.count) {
        load_points(w, batch, progress->done);
        if (progress_repeat(progress, 0) || hill_reduce(w, NULL) != 0)
            return -1;
        hill_store(w, NULL, &w->results->target, progress->done);
    }
    return 0;
}
