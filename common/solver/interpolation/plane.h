#ifndef COMMON_SOLVER_INTERPOLATION_PLANE_H
#define COMMON_SOLVER_INTERPOLATION_PLANE_H

#include "common/solver/method/method.h"

/* The one or two axes of a grid over which a linear system is interpolated. The points that share
 * their values of all other axes form a *plane*. A *field* is one value of an observable.
 * Immutable; transparent. */

struct plane {
    const struct model_problem *problem;
    size_t axis[2], count[2]; /* a single axis appears twice, and its first count is 1 */
    uint64_t stride[MODEL_PARAMETERS_MAX]; /* of the grid's index */
    size_t fields, plane_count;
    size_t interleaved; /* planes whose points alternate in the order of the grid */
};

/* The place of a point of the grid. */
struct plane_place {
    uint64_t origin; /* the grid index of its plane's first point */
    size_t number;   /* of its plane */
    size_t index[2];
};

/* Borrows the problem, and takes the largest plane in which the observables are analytic. Returns
 * false if there is none that could save time. */
bool plane_choose(struct plane *p, const struct model_problem *problem);

struct plane_place plane_locate(const struct plane *p, uint64_t grid_index);

/* Writes point[parameter_count], for the coordinates at[2] in the plane with that origin. */
void plane_write_point(const struct plane *p, uint64_t origin, const double at[2], double *point);

static inline const double *plane_get_values(const struct plane *p, size_t d)
{
    return p->problem->axis[p->axis[d]].value;
}

#endif
