#ifndef COMMON_SOLVER_SEARCH_LEVEL_SET_H
#define COMMON_SOLVER_SEARCH_LEVEL_SET_H

#include "common/solver/search/points.h"

/* Moves the state of each active point to where the conserved quantities have their values from
 * "start". A carried state needs this before its transient if those values are swept. */
void level_set_project(struct search_points *points);

#endif
