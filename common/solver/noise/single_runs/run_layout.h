#ifndef COMMON_SOLVER_NOISE_SINGLE_RUNS_RUN_LAYOUT_H
#define COMMON_SOLVER_NOISE_SINGLE_RUNS_RUN_LAYOUT_H

#include "common/solver/interpreter/loops/loops.h"
#include "common/solver/noise/scheme/scheme.h"

/* Chooses the *width* of a block's rows. A few runs of a large, regular system are faster one after
 * the other, each on a single lane whose vectors run across the states. All widths give the same
 * bits. One thread's workspace; transparent. */

#define RUN_LAYOUT_NARROW 16 /* the largest width below PATH_LANES */

struct run_layout {
    const struct scheme *scheme; /* borrowed */
    struct loops *loops;         /* of the step; NULL until one lane may be the fastest layout */
};

void run_layout_fini(struct run_layout *l);

/* Returns the least width of at least 4 that holds so many runs. */
static inline size_t run_layout_fit_width(size_t runs)
{
    return runs <= 4 ? 4 : runs <= 8 ? 8 : runs <= RUN_LAYOUT_NARROW ? 16 : PATH_LANES;
}

/* Returns the fastest width for so many runs, at most PATH_LANES. If that is 1, `loops` exists. */
size_t run_layout_choose_width(struct run_layout *l, size_t runs);

/* Returns the approximate time of one step of a block, on a core with AVX2. */
double run_layout_estimate_step_ns(const struct run_layout *l, size_t width);

#endif
