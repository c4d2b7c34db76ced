#ifndef COMMON_SOLVER_FLOQUET_RUNS_H
#define COMMON_SOLVER_FLOQUET_RUNS_H

#include "common/solver/floquet/chart_plan.h"
#include "common/solver/floquet/kernel.h"

/* The points of a table on the grid, grouped into runs (kernel.h). Transparent. */

#define NO_POINT UINT32_MAX

struct run {
    uint64_t grid_index;        /* of its first position */
    size_t index[2];            /* the same, on the interpolated axes */
    size_t length;              /* up to the last position that has a point */
    bool is_consecutive;        /* point[i] = point[0] + i, up to the length */
    uint32_t point[RUN_LENGTH]; /* in the table, or NO_POINT */
};

struct runs {
    struct run *run; /* in the order of their first points */
    size_t count, capacity;
};

/* The grid indices of the table must increase. runs_fini must follow. */
void runs_init(struct runs *r, const struct chart_plan *plan, const struct point_table *t);
void runs_fini(struct runs *r);

#endif
