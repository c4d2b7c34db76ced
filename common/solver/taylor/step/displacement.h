#ifndef COMMON_SOLVER_TAYLOR_STEP_DISPLACEMENT_H
#define COMMON_SOLVER_TAYLOR_STEP_DISPLACEMENT_H

#include "common/solver/taylor/step/work.h"

/* A displacement moves one state of a lane for a moment, to evaluate the rates near the level of a
 * switching function. All switches keep their sides. */
struct displacement {
    double *state;
    double original;
};

/* The error of a function at the start of the step, including the rounding of its states. */
double displacement_find_error(const struct system_work *w, const struct function *g, size_t k);

/* A small distance from the level of a function that its states still resolve well. */
double displacement_find_resolution(const struct system_work *w, const struct function *g,
                                    size_t k);

/* Moves the least accurate state of g, so that g has the target value to first order. g must depend
 * on a state. Both functions evaluate the tape. */
struct displacement displacement_apply(const struct system_work *w, const struct function *g,
                                       double target, size_t k);
void displacement_undo(const struct system_work *w, struct displacement d);

#endif
