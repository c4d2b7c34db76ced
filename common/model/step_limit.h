#ifndef COMMON_MODEL_STEP_LIMIT_H
#define COMMON_MODEL_STEP_LIMIT_H

#include <stddef.h>
#include <stdint.h>

/* The number of steps after which a deterministic integration fails. The functions take the job's
 * "max_steps", which is 0 if the key is absent. The methods for noise have their own defaults. */

#define STEP_LIMIT_DEFAULT 20000000
#define STEP_LIMIT_MAX     INT32_MAX

static inline int step_limit_find(size_t max_steps)
{
    if (max_steps == 0)
        return STEP_LIMIT_DEFAULT;
    return max_steps < STEP_LIMIT_MAX ? (int)max_steps : STEP_LIMIT_MAX;
}

/* The limit for decisions that rest on an estimate of the steps. It is never below the default, so
 * that a low "max_steps" affects only the points that really reach it. */
static inline int step_limit_for_estimates(size_t max_steps)
{
    return max_steps > STEP_LIMIT_DEFAULT ? step_limit_find(max_steps) : STEP_LIMIT_DEFAULT;
}

/* Returns a round limit for a point that is expected to need so many steps. The margin allows for
 * slower points, and for a repetition at a smaller tolerance. */
static inline int step_limit_suggest(double steps)
{
    double limit = 10;
    while (limit < 8 * steps && limit < STEP_LIMIT_MAX)
        limit *= 10;
    return limit < STEP_LIMIT_MAX ? (int)limit : STEP_LIMIT_MAX;
}

#endif
