#ifndef COMMON_SOLVER_INTERPOLATION_PLANE_H
#define COMMON_SOLVER_INTERPOLATION_PLANE_H

#include "common/solver/method/method.h"

/* The one or two axes of a grid over which some functions, the *fields*, are interpolated. The
 * points that share their values of all other axes form a *plane*. Immutable; transparent. */

enum { OUTER, INNER };

enum { PLANE_SIDE_MIN = 24 }; /* about the number of nodes that an axis needs */

struct plane {
    const struct model_problem *problem;
    size_t axis[2], count[2];    /* a single axis appears twice, and its outer count is 1 */
    const double *coordinate[2]; /* [count] in which the fields are polynomials */
    uint64_t ignored;            /* a bit for each axis on which no field depends */
    uint64_t stride[MODEL_PARAMETERS_MAX]; /* of the grid's index */
    size_t plane_count;                    /* 0 if nothing is interpolated */
    size_t interleaved; /* planes whose points alternate in the order of the grid */
    size_t fields;
};

/* The place of a point of the grid. */
struct plane_place {
    uint64_t origin; /* the grid index of its plane's first point */
    size_t number;   /* of its plane */
    size_t index[2];
};

/* Borrows the problem. The coordinates are the values of the axes, and there are no fields yet.
 * plane_count is 0 if there would be too many planes. */
void plane_init(struct plane *p, const struct model_problem *problem, const size_t axis[2],
                uint64_t ignored);

/* Takes the largest plane in which the observables are analytic, with their values as its fields.
 * Returns false if there is none that could save time. */
bool plane_choose(struct plane *p, const struct model_problem *problem);

struct plane_place plane_locate(const struct plane *p, uint64_t grid_index);

/* Returns the place of the point in the middle of the grid. */
struct plane_place plane_locate_middle(const struct plane *p);

/* Writes point[parameter_count], for the values at[2] of the axes in the plane with that origin. */
void plane_write_point(const struct plane *p, uint64_t origin, const double at[2], double *point);

#endif
