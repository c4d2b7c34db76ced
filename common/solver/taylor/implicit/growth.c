/* Follows a state that grows below its floor, at a rate that varies within the step. See
 * implicit.h.
 *
 * The error of such a state sets no limit on the step, and modes.c sees only the last node, where
 * the growth may have faded. The modes at earlier nodes must therefore be harmless too. They are
 * when larger states feed it, as in the tail of a front. */
#include "common/solver/taylor/implicit/implicit.h"

#include "common/base/extremes.h"
#include "common/solver/radau/winding.h"
#include <math.h>

#define REACH      3    /* the largest |h lambda| of a growing mode */
#define FACTOR_MAX 5    /* e^z / (1 + z) at that z */
#define CHANGE_MIN 0.25 /* relative: an entry that changes less counts as constant */
#define MIDDLE     (STAGES / 2)

static bool rises_below_floor(const struct implicit *shared, size_t state)
{
    const double start = fabs(shared->start[state]);
    return start < shared->floor[state] && start < fabs(shared->increment[state].at[STAGES - 1]);
}

/* Whether an entry of the Jacobian couples two such states, and has changed since a node. */
static bool is_varying_rate(const struct implicit *shared, size_t entry, size_t node)
{
    const struct jacobian_entry e = shared->sparsity.entry[entry];
    const double *value = shared->jacobian[entry].at;
    return rises_below_floor(shared, e.row) && rises_below_floor(shared, e.column) &&
           fabs(value[node] - value[STAGES - 1]) > CHANGE_MIN * fabs(value[node]);
}

/* Below an automatic floor, step_errors.c already enlarges the errors. */
void growth_add_errors(const struct system_work *w, size_t k)
{
    const struct implicit *shared = w->stiff;
    for (size_t e = 0; e < shared->sparsity.count; e++) {
        const size_t i = shared->sparsity.entry[e].row;
        if (w->floor[i] > 0 && is_varying_rate(shared, e, 0))
            shared->lane[k]->local[i] = shared->correction[i];
    }
}

/* Returns the largest factor by which such a state exceeds its linear extrapolation. */
static double measure_growth(const struct implicit *shared, size_t node)
{
    double factor = 1;
    for (size_t e = 0; e < shared->sparsity.count; e++) {
        const size_t i = shared->sparsity.entry[e].row;
        const double end = fabs(shared->start[i] + shared->increment[i].at[STAGES - 1]);
        const double linear = fabs(shared->start[i]) + fabs(shared->start_slope[i]);
        if (end > factor * linear && linear > 0 && is_varying_rate(shared, e, node))
            factor = end / linear;
    }
    return factor;
}

double growth_limit_step(struct implicit *shared)
{
    for (size_t node = 0; node <= MIDDLE; node += MIDDLE) {
        const double factor = measure_growth(shared, node);
        if (factor > FACTOR_MAX && !winding_excludes_modes(&shared->matrix, shared->jacobian, node,
                                                           REACH, shared->scratch))
            return find_greater(log(FACTOR_MAX) / log(factor), 0.25);
    }
    return INFINITY;
}
