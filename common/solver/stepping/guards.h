#ifndef COMMON_SOLVER_STEPPING_GUARDS_H
#define COMMON_SOLVER_STEPPING_GUARDS_H

#include "common/expr/graph.h"

/* No error estimate sees a pulse or a pole that lies between two stages. The argument of the
 * function that causes it does change across the step, however. A *guard* limits the range that
 * such an argument may cover in one step. The Runge-Kutta method measures that range at its stages,
 * and the noise method bounds it in advance by interval arithmetic. */

enum guard_kind {
    GUARD_EXPONENT, /* exp, which is negligible far below 0 */
    GUARD_SIGMOID,  /* functions that are flat far from 0 on both sides */
    GUARD_LOGISTIC, /* the same, but twice as wide */
    GUARD_DIVISOR,
    GUARD_ROOT,        /* branch points, at which a solution may start */
    GUARD_WEAK_POLE,   /* a divisor that may pass through 0, but must not turn near it unseen */
    GUARD_PHASE,       /* an oscillation */
    GUARD_PULSE_PHASE, /* an oscillation within the argument of another guard */
    GUARD_KINDS,
};

/* The allowed range is `width`, plus a multiple of its distance from 0 if it lies on one side. */
struct guard_rule {
    double width, below, above;
};

extern const struct guard_rule guard_rules[GUARD_KINDS];

/* Zeros are an empty list. A guard that applies in only one branch of `where` is NaN elsewhere. */
struct guards {
    node_id *node;
    enum guard_kind *kind;
    size_t count;
    /* A divisor such as 2 exp(u) + exp(v) then counts as logistic, and needs no guard of its own.
     */
    bool knows_positive_sums;
};

/* Appends the guards that the roots need. It adds nodes to the graph. If the signs of the roots
 * decide conditions, any oscillation in them may cause a pulse. */
void guards_add(struct guards *list, struct expr_graph *g, const node_id *roots, size_t count,
                bool decide_conditions);
void guards_fini(struct guards *list);

/* Sets radian[i] for the `count` states whose rates are given: the change of state i that turns the
 * argument of a sine or cosine by 1, or infinity if the state is no angle. */
void guards_find_angles(const struct expr_graph *g, const node_id *rates, size_t count,
                        double *radian);

/* Returns the range of a guard's value[count] in one step, over the range that is allowed. */
double guard_measure(enum guard_kind kind, const double *value, size_t count);

#endif
