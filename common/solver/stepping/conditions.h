#ifndef COMMON_SOLVER_STEPPING_CONDITIONS_H
#define COMMON_SOLVER_STEPPING_CONDITIONS_H

#include "common/model/model.h"

/* The conditions of a model's events, in the form that events.h evaluates. A condition joins
 * comparisons with "and" and "or". Each comparison has a *threshold*, which several conditions may
 * share. Its *margin* is positive where the comparison holds. Transparent and immutable. */

#define NO_CONDITION SIZE_MAX

struct threshold {
    node_id margin;
    bool includes_zero;
    bool is_scheduled; /* it belongs to an event with "at" or "every" */
};

/* The states that an event changes, and their new values. */
struct reset {
    size_t *state;
    node_id *value;
    size_t count;
};

/* A comparison within a condition. */
struct clause {
    size_t threshold;
    size_t next[2];     /* as in struct truth_comparison, but numbered through all clauses */
    struct reset reset; /* empty unless its condition has resets_by_clause */
};

/* An event with a list of times has a condition for each time. */
struct condition {
    const struct model_event *event; /* NULL for the condition of first(...) ... */
    size_t observable;               /* ... in this observable */
    size_t first_clause, end_clause;
    size_t next_together; /* the same condition or time in a later event, or NO_CONDITION */
    struct reset reset;
    /* The sensitivities of `diff` change by the reset of the comparison that makes the condition
     * true. The resets of the clauses then replace `reset`, and agree in all other states. */
    bool resets_by_clause;
};

struct conditions {
    struct condition *condition; /* those of observables, and then the events in their order */
    struct clause *clause;
    /* The first `moving_count` depend on the states. The others are *timed*, and are not shared. */
    struct threshold *threshold;
    size_t count, clause_count, threshold_count, moving_count;
};

/* Borrows the model, and adds nodes to its graph. A method that has no observers (observers.h) can
 * ask for the conditions of the observables too. */
void conditions_init(struct conditions *c, struct model *m, bool includes_observables);
void conditions_fini(struct conditions *c);

/* Whether the parts of a compound event have different resets. */
bool conditions_have_several_resets(const struct model *m, const struct model_event *e);

/* Whether a comparison holds where its margin has this value. */
static inline bool threshold_is_reached(const struct threshold *t, double margin)
{
    return margin > 0 || (margin == 0 && t->includes_zero);
}

#endif
