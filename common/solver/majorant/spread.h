#ifndef COMMON_SOLVER_MAJORANT_SPREAD_H
#define COMMON_SOLVER_MAJORANT_SPREAD_H

#include "common/expr/graph.h"
#include <math.h>

/* Interval arithmetic for the effect of complex parameters on the nodes of a model. */

/* A node on each piece of time (centre.h). At the centre, it lies within `width` of `value`.
 * Complex parameters move it by at most `radius` from its value at the centre at the same time, and
 * give it an imaginary part of at most `height`. Both are infinite unless the node is analytic
 * there. */
struct enclosure {
    double *value, *width, *radius, *height; /* [pieces] */
};

/* Returns the lesser of two upper bounds, of which NaN counts as infinite. */
static inline double spread_limit(double x, double limit)
{
    return x < limit ? x : limit < INFINITY ? limit : INFINITY;
}

/* Writes the radii and heights of the listed nodes that are operations and have their flag in
 * `depends`. The list ends with NODE_NONE, and `row` has an enclosure for each node. */
void spread_propagate(const struct expr_graph *g, const node_id *list, const bool *depends,
                      const struct enclosure *row, size_t pieces);

#endif
