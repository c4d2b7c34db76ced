#ifndef COMMON_SOLVER_STEPPING_STATE_SWITCHES_H
#define COMMON_SOLVER_STEPPING_STATE_SWITCHES_H

#include "common/solver/stepping/node_list.h"

/* Kinks and jumps whose times depend on the states. Each *switch* has a *margin*, the function that
 * changes its sign there, and two further variables that a method controls:
 *
 *   - The branch is selected by the sign of the margin plus the *selector*. The selector 0 gives
 * the true function. A huge one *freezes* a branch, so that the function is smooth in a whole step.
 *   - The *offset* moves the value of a kink toward its other branch. It is 0, except to measure
 * the effect of having frozen the wrong branch.
 *
 * Transparent, and immutable after the last replacement. */

#define SWITCH_FROZEN 1e300

struct state_switches {
    struct node_list margins;
    bool *jumps;        /* [margins.count] otherwise the switch has only kinks */
    size_t first_state; /* the selector of switch j is NODE_STATE number first_state + 2 j */
    /* A rounding function has one switch for all its jumps. It can be frozen only while the node in
     * this list changes by less than 3. */
    struct node_list stairs;
    struct buf switch_of; /* [node] 1 + the number of the switch with that margin, or 0 */
};

/* Zeros and `first_state` are an empty list. This replaces the kinks and jumps in the roots, and
 * appends the switches that are new. It adds nodes to the graph. */
void state_switches_replace(struct state_switches *s, struct expr_graph *g, node_id *roots,
                            size_t count);
void state_switches_fini(struct state_switches *s);

/* Returns the node that is 1 while a switch takes its positive branch, and otherwise 0. */
node_id state_switches_find_truth(const struct state_switches *s, struct expr_graph *g,
                                  size_t number);

/* The offset follows it. */
static inline size_t state_switches_find_selector(const struct state_switches *s, size_t number)
{
    return s->first_state + 2 * number;
}

#endif
