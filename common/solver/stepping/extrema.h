#ifndef COMMON_SOLVER_STEPPING_EXTREMA_H
#define COMMON_SOLVER_STEPPING_EXTREMA_H

#include "common/model/model.h"

/* The greatest of many states has a kink whenever another state becomes the greatest, and each kink
 * costs a step. But max(a, b) > c is the same as "a > c or b > c", which has no kink. This rewrites
 * the conditions of the events in that way, if they have many operands of max, min or abs. */
void extrema_expand_conditions(struct model *m);

#endif
