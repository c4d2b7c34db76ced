#ifndef COMMON_SOLVER_REFERENCE_MODEL_HYBRID_H
#define COMMON_SOLVER_REFERENCE_MODEL_HYBRID_H

#include "common/model/model.h"

/* A model as a hybrid system, by discontinuity locking: each sign, step, abs, min, max, floor and
 * the like reads a discrete *mode*, which is constant during a step. All functions are then smooth
 * within a step. A *guard* is a function whose value determines a mode. A step ends wherever a mode
 * changes or a guard has an extremum. Transparent and immutable. */

#define NO_GUARD SIZE_MAX

struct guard {
    node_id node, rate;
    /* The mode is this function of the node: NODE_SIGN, NODE_FLOOR, NODE_CEIL or NODE_ROUND. It is
     * NODE_CONSTANT if only the extrema matter. */
    enum node_op op;
    bool is_timed; /* it does not depend on the solution */
    bool is_jump;  /* a function is discontinuous where the mode changes */
    /* The guards of its rate in the modes -1 and 1; NO_GUARD if it cannot be a sliding surface. */
    size_t rate_below, rate_above;
};

/* A function that equals `sign` times a guard. */
struct signed_guard {
    size_t index;
    double sign;
};

struct hybrid {
    struct model *model; /* with locked right-hand sides */
    struct guard *guard;
    size_t guard_count;
    node_id *rate; /* [dimension] of the states, then of the integrals for means */
    size_t dimension;
    struct signed_guard *event;    /* [event_count] the conditions */
    node_id *occurs_at_start;      /* [event_count] see start_rule_find_occurrence */
    struct signed_guard *observed; /* [observable_count] the trigger, or the node of an extremum */
    size_t *integral;              /* [observable_count] the component of a mean */
    size_t *table;                 /* [lookup_count] the table of each lookup, and ... */
    node_id *argument;             /* ... [lookup_count][2] its argument and the rate of that */
    size_t lookup_count;
    bool *is_scaled; /* [state_count] the states that share flow.exponent; NULL: none */
};

/* Returns the index of the state variable that stands for a mode. Jumps and kinks have separate
 * variables, because sliding motion combines the two sides of a jump but stays on a kink. */
static inline size_t hybrid_mode_variable(const struct hybrid *h, size_t guard, bool is_jump)
{
    return h->model->state_count + 1 + h->model->observable_count + 2 * guard + is_jump;
}

/* The same for a tiny shift of the time at which tables are read, which locks their pieces. */
static inline size_t hybrid_shift_variable(const struct hybrid *h)
{
    return h->model->state_count;
}

/* The same for the origin of an observable that is a moment. */
static inline size_t hybrid_origin_variable(const struct hybrid *h, size_t observable)
{
    return h->model->state_count + 1 + observable;
}

/* Copies the model; returns owned. */
struct hybrid *hybrid_create(const struct model *model);
void hybrid_destroy(struct hybrid *h);

#endif
