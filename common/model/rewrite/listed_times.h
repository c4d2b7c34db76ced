#ifndef COMMON_MODEL_REWRITE_LISTED_TIMES_H
#define COMMON_MODEL_REWRITE_LISTED_TIMES_H

#include "common/model/model.h"

/* Replaces many consecutive parts of a timed event by one, if their times are increasing or
 * decreasing constants and their resets are equal. Its condition is the time since the nearest of
 * these times, which a table gives. The Taylor method would examine every part in every step.
 *
 * Returns an owned array with the old number of each part, which is the first one that it replaces.
 */
size_t *listed_times_rewrite(struct model *m);

#endif
