#ifndef COMMON_SOLVER_NOISE_SCHEME_ORIGINS_H
#define COMMON_SOLVER_NOISE_SCHEME_ORIGINS_H

#include "common/model/evaluator.h"

/* The moments of a standard deviation are taken about an *origin* (struct observable). On a random
 * path, it is a hidden constant state, which takes the value of the signal when the window opens.
 */

struct origin {
    size_t state;
    struct evaluator *signal; /* NULL if the observable is not a moment */
};

/* Adds the states to the model, and replaces the signal of each moment by its integrand. Returns an
 * owned entry for each observable. */
struct origin *origins_create(struct model *m);
void origins_destroy(struct origin *origin, size_t count);

#endif
