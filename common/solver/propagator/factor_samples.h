#ifndef COMMON_SOLVER_PROPAGATOR_FACTOR_SAMPLES_H
#define COMMON_SOLVER_PROPAGATOR_FACTOR_SAMPLES_H

#include "common/solver/propagator/expansion.h"

/* Evaluates the factors of a linear system at the Chebyshev points of a step, none of which lies on
 * a jump at its ends. One thread's workspace; the first group of members is public. */

struct sampled_factor {
    size_t width;         /* 1, or the stride of the nodes if it is mixed */
    double *value, *room; /* [STEP_SAMPLES][width] the owner may overwrite both */
    /* The largest errors of any sample. The first comes from the background and from rounded
     * constants, and the second from the rounding of the time and of each operation. */
    double systematic_error, random_error;
};

struct factor_samples {
    struct sampled_factor *factor;
    struct chebyshev time;

    const struct course *course;
    struct model view; /* with its own graph, in which each rounded constant is a parameter */
    struct evaluator *shared, *mixed;
    struct variable_values *constant; /* [2][constant_count] the second have magnified errors */
    size_t constant_count;
    bool has_inexact_inputs, has_inexact_tables;
    double *numbers, *constants, **out;
};

/* Borrows the course and the grid. */
void factor_samples_init(struct factor_samples *s, const struct course *c,
                         const struct node_grid *g);
void factor_samples_fini(struct factor_samples *s);

void factor_samples_take(struct factor_samples *s, const struct course_step *step);

#endif
