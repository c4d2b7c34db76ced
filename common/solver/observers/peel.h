#ifndef COMMON_SOLVER_OBSERVERS_PEEL_H
#define COMMON_SOLVER_OBSERVERS_PEEL_H

#include "common/model/model.h"

/* Removes outer operations from a function of time, so that the integrator provides a simpler and
 * smoother signal: max(abs(x)) and first(2*abs(x) > 1) need only x. */

/* The function sign * core, or sign * |core|. */
struct peeled {
    node_id core;
    double sign;
    bool is_absolute;
};

/* Returns f and a point node *sign, which is added to the graph, such that the node is a
 * nondecreasing function of *sign f. *sign is NODE_NONE if it is 1 at all points. A jump along
 * which the solution may slide is not removed, because it then takes intermediate values. */
struct peeled peel_monotonic(struct model *m, node_id node, node_id *sign);

/* Returns f and a point node *level, which is added to the graph, such that the node has the sign
 * of f - sign * level. */
struct peeled peel_condition(struct expr_graph *g, node_id node, node_id *level);

#endif
