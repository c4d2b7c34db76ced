#ifndef COMMON_MODEL_REWRITE_SAFE_DIVISORS_H
#define COMMON_MODEL_REWRITE_SAFE_DIVISORS_H

#include "common/expr/graph.h"

/* Code that was written for other solvers often protects a quotient such as u/(1 - exp(-u)) from
 * being 0/0. That hides its removable singularity (removable.h), which these functions expose. */

/* Rewrites u/where(c, 1, d) as where(c, u/1, u/d), and likewise u*where(c, 1, 1/d). This changes no
 * value. */
void safe_divisors_lift_conditions(struct expr_graph *g, node_id *roots, size_t count);

/* Rewrites u/(d + epsilon) in the rates of the states, and returns whether there was any such term.
 * The epsilon makes a weak pole, which no solution can pass. The term becomes (u/d)(1 + z/(d +
 * epsilon)), where the constant z is negligible, but has a rounding error that exceeds epsilon. The
 * result is thus valid only for a method that propagates the rounding errors of constants. */
bool safe_divisors_remove_epsilons(struct expr_graph *g, node_id *rates, size_t count);

/* Whether the node is such a constant z, and whether the graph has one. */
bool safe_divisors_is_error(const struct expr_node *x);
bool safe_divisors_has_errors(const struct expr_graph *g);

#endif
