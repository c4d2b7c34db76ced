#ifndef COMMON_SOLVER_REFERENCE_MODEL_MODES_H
#define COMMON_SOLVER_REFERENCE_MODEL_MODES_H

#include "common/solver/reference/model/flow.h"

/* Chooses the modes between two steps, and tells where the errors leave that choice open. A *level*
 * is a value of a guard at which its mode changes. */

/* A guard relative to its nearest level. */
struct proximity {
    bool is_near; /* within its error of the level, but not at rest exactly on it */
    double rate;
    double time_error; /* of a crossing at the current time */
};

/* Makes the modes and the rates agree with the state. The guards must have been evaluated there.
 * Returns NULL, or why the integration cannot go on. */
const char *modes_update(struct flow *f);

/* Returns 1 or -1 if `value` lies above or below the range of the guard's mode, else 0. *level is
 * the bound that it has passed. */
int modes_find_exit(const struct flow *f, size_t guard, double value, double *level);

struct proximity modes_proximity(const struct flow *f, size_t guard);

/* Whether the guard is near a level without clearly crossing it. */
bool modes_is_grazing(const struct flow *f, size_t guard);

/* Whether the guard was near a level, and a discontinuity has turned it back or moved it away. */
bool modes_is_deflected(struct proximity before, struct proximity after);

#endif
