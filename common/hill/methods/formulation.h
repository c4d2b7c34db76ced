#ifndef COMMON_HILL_METHODS_FORMULATION_H
#define COMMON_HILL_METHODS_FORMULATION_H

#include "common/hill/methods/problem/ivp.h"

/* What is known of a slice before it is set up. */

/* Returns whether the reductions need no Taylor steps, given enough points. */
bool formulation_expects_extrema(const struct formulation *f);

/* Returns segments_max for a slice: more than a curve may always have if so many points
 * share the drive that the model plan would take longer, else 0. */
size_t formulation_limit_segments(const struct formulation *f);

/* The Hill methods keep polynomials for each output time. Beyond this number of times they take
 * tens of megabytes, and each time costs more. */
enum { HILL_SHORT_SERIES = 16384 };

#endif
