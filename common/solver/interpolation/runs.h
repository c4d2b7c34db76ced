#ifndef COMMON_SOLVER_INTERPOLATION_RUNS_H
#define COMMON_SOLVER_INTERPOLATION_RUNS_H

#include "common/solver/interpolation/plane.h"

/* The points of a table on the grid, grouped into runs. A *run* is RUN_LENGTH consecutive values of
 * the inner axis, from a multiple of RUN_LENGTH on. Transparent. */

enum { RUN_LENGTH = 32 };

#define NO_POINT UINT32_MAX

struct run {
    uint64_t grid_index;        /* of its first position */
    struct plane_place place;   /* of the same position */
    size_t length;              /* up to the last position that has a point */
    bool is_consecutive;        /* point[i] = point[0] + i, up to the length */
    uint32_t point[RUN_LENGTH]; /* in the table, or NO_POINT */
};

/* Returns the owned runs in the order of their first points, followed by one of length 0. The grid
 * indices of the table must increase. */
struct run *runs_find(const struct plane *plane, const struct point_table *t);
/* The same, but runs along the last axis may begin anywhere, so a narrow tile needs fewer. */
struct run *runs_find_unaligned(const struct plane *plane, const struct point_table *t);

#endif
