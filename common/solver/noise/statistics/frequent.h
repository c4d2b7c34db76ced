#ifndef COMMON_SOLVER_NOISE_STATISTICS_FREQUENT_H
#define COMMON_SOLVER_NOISE_STATISTICS_FREQUENT_H

#include <stddef.h>

/* The most frequent values of a quantity among the paths. If nearly all paths have settled on a few
 * values, a rare *straggler* may still be far away, and the spread of the sample does not show how
 * far. Transparent; zeros are an empty sample. */

enum { FREQUENT_VALUES = 4 };

struct frequent_values {
    double value[FREQUENT_VALUES], count[FREQUENT_VALUES];
    double paths;
};

/* The first call chooses the values. */
void frequent_add(struct frequent_values *f, const double *value, size_t paths);

/* Returns the distance up to which stragglers must be allowed for. It is infinite if the paths have
 * settled on one value, and 0 if they have not settled. */
double frequent_limit_reach(const struct frequent_values *f);

#endif
