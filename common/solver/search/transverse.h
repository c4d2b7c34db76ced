#ifndef COMMON_SOLVER_SEARCH_TRANSVERSE_H
#define COMMON_SOLVER_SEARCH_TRANSVERSE_H

#include "common/solver/search/shooting.h"

/* The multipliers of a very stable limit cycle are lost in the errors of its monodromy matrix. This
 * computes them again by SEARCH_TRANSVERSE, for the active points whose mu misses the tolerance.
 * The shots must have found their orbits. */
void transverse_refine(struct shooting *shooting);

#endif
