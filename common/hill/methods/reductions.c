/* Reductions over time, such as max(abs(z)). extrema/ finds the simple ones from the states at the
 * nodes. The integrator computes the others, and the points that extrema/ leaves undecided. */
#include "common/hill/methods/internal.h"

int hill_set_up_reductions(struct hill *h, struct err *err)
{
    if (h->ivp->outputs.reduction_count == 0 && h->levels != NULL)
        return 0;
    h->extrema = h->levels != NULL ? turns_create(h->ivp, &h->ivp->outputs) : NULL;
    h->integrator = slice_integrator_create(h->ivp, err);
    return h->integrator != NULL ? 0 : -1;
}

double hill_reduction_cost_ns(const struct hill *h)
{
    if (h->extrema != NULL)
        return turns_point_cost_ns(h->extrema);
    return h->integrator != NULL ? slice_integrator_point_cost_ns(h->integrator) : 0;
}

int hill_reduce(struct hill_workspace *w, const double *q_coefficient)
{
    if (w->integrator == NULL)
        return 0;
    struct strip_points left = {.strip = &w->strip, .q = w->q, .a = w->a, .fault = w->fault};
    for (size_t first = 0; first < w->strip.count; first += LANES) {
        const size_t count = w->strip.count - first < LANES ? w->strip.count - first : LANES;
        uint16_t group[LANES], *to = left.index + left.count;
        for (size_t i = 0; i < count; i++)
            to[i] = group[i] = (uint16_t)(first + i);
        left.count += w->extrema != NULL
                          ? turns_solve(w->extrema, &w->strip, q_coefficient, group, count, to)
                          : count;
    }
    return slice_integrator_solve(w->integrator, &left, w->progress);
}
