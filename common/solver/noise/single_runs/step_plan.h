#ifndef COMMON_SOLVER_NOISE_SINGLE_RUNS_STEP_PLAN_H
#define COMMON_SOLVER_NOISE_SINGLE_RUNS_STEP_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The step sizes of one run, as far as they have been decided. Transparent.
 *
 * A run consists of *stretches*, each with its own step and its own Brownian increments. The steps
 * lie on a ladder whose *rungs* differ by the factor sqrt(2), so that similar points have the same
 * steps, and thus the same noise.
 *
 * No decision may discard random numbers that the run has seen. If a rare spike needs shorter
 * steps, and the run then started again with new numbers, the spike would be lost, and its rate
 * biased. There are therefore only two decisions. A new stretch may begin where the run has not yet
 * been. Or the run is repeated with halved steps, along the same Brownian path
 * (brownian.h). */

enum { STRETCHES_MAX = 48 };

struct stretch {
    int rung;
    int depth; /* its steps have been halved so often */
    /* In steps of depth 0. For the last stretch, it is the part that the run has seen. */
    uint64_t length;
};

struct step_plan {
    double span;
    struct stretch stretch[STRETCHES_MAX];
    size_t count;
    int repetitions;
    double least_excess; /* of the steps that were too long, and ... */
    int least_rung;      /* ... the rung at which it was reached */
};

/* Begins with one stretch of the longest steps. */
void step_plan_init(struct step_plan *p, double span);

/* The step of a stretch, before it is halved. */
double step_plan_find_step(const struct step_plan *p, size_t stretch);

/* The number of steps in the whole span, if all were those of this stretch. */
double step_plan_count_steps(const struct step_plan *p, size_t stretch);

/* In the following, the present step of the run is `step`. It is too long by the factor `excess`,
 * or too short if that is less than 1. */

/* Records that the steps of a stretch are too long. Returns false if the last few reductions have
 * not helped, as happens next to a singularity. Steps that are far too long do not improve at
 * first either, so with `may_saturate`, a large excess always returns true. */
bool step_plan_note_excess(struct step_plan *p, size_t stretch, double excess, bool may_saturate);

/* Shortens the steps of a run that has not started. Returns false if they are the shortest. */
bool step_plan_shorten(struct step_plan *p, double step, double excess);

/* Replaces all stretches by one, whose steps may not grow. This discards random numbers, so it is
 * only for a run that has lost its errors. */
void step_plan_restart(struct step_plan *p, double step);

/* Halves the steps of all stretches before this one. */
void step_plan_refine_earlier(struct step_plan *p, size_t stretch);

/* The next two follow `taken` steps of a stretch. */

/* Halves its steps at least once, and drops any later stretch. */
void step_plan_refine(struct step_plan *p, size_t stretch, uint64_t taken, double excess);

/* Adds a stretch with a better step, if there is one, and if this stretch is the last. */
void step_plan_adapt(struct step_plan *p, size_t stretch, uint64_t taken, double step,
                     double excess);

#endif
