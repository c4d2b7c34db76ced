#ifndef COMMON_SOLVER_STEPPING_TIME_SWITCHES_H
#define COMMON_SOLVER_STEPPING_TIME_SWITCHES_H

#include "common/model/evaluator.h"
#include "common/solver/stepping/conditions.h"
#include "common/solver/stepping/node_list.h"

/* Discontinuities whose times do not depend on the states: jumps and kinks of functions of t, the
 * breakpoints of tables, and timed events. Between them, each is described by *discrete variables*,
 * such as a sign or the coefficients of a table's piece. With those held constant, an expression is
 * smooth, also beyond the next discontinuity. timeline.h finds their values. Immutable. */

struct time_switch {
    enum switch_kind { SWITCH_SIGN, SWITCH_FLOOR, SWITCH_TABLE } kind;
    node_id argument; /* of the time and of earlier discrete variables */
    size_t variable;  /* a table has several: the origin of its piece, and the coefficients */
    const struct model_table *table;
    bool is_kink; /* no value jumps where it changes */
};

/* Consecutive switches whose arguments are evaluated together. */
struct switch_group {
    size_t first, count;
    struct node_list parts;       /* the arguments and their subexpressions */
    struct evaluator *arguments;  /* each argument, followed by its derivative by the time */
    struct evaluator *curvatures; /* their second derivatives; NULL if all are 0 */
    uint64_t inputs;              /* bit k: an argument contains a variable of the group k */
};

enum { SWITCH_GROUPS_MAX = 64 }; /* compiling a group takes a pass over the whole graph */

struct time_switches {
    struct time_switch *list; /* the last ones are the signs of the timed thresholds */
    size_t count, variable_count;
    const struct model *model;
    size_t first_state; /* discrete variable j is NODE_STATE number first_state + j */
    bool are_nested;    /* an argument contains a discrete variable */
    struct switch_group all;
    /* A partition of `all`, so that a search need not evaluate the switches that are far from
     * their thresholds. It is `all` itself if there is one switch. */
    struct switch_group *group;
    size_t group_count;
};

/* Whether an operation has a jump or a kink. */
static inline bool time_switches_handle(enum node_op op)
{
    return node_op_jumps(op) || op == NODE_ABS || op == NODE_MIN || op == NODE_MAX ||
           op == NODE_TABLE;
}

/* Replaces the roots by nodes of discrete variables. Borrows the model, and adds nodes to its
 * graph.
 */
void time_switches_init(struct time_switches *s, struct model *m, const struct conditions *c,
                        size_t first_state, node_id *roots, size_t count);
void time_switches_fini(struct time_switches *s);

/* Returns atan2(y, x), continued smoothly across its branch cut from the upper side (where the node
 * `is_upper` is 1) or from the lower side (where it is 0). */
node_id time_switches_continue_angle(struct expr_graph *g, node_id y, node_id x, node_id is_upper);

#endif
