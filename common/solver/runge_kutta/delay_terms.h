#ifndef COMMON_SOLVER_RUNGE_KUTTA_DELAY_TERMS_H
#define COMMON_SOLVER_RUNGE_KUTTA_DELAY_TERMS_H

#include "common/solver/stepping/guards.h"
#include "common/solver/stepping/time_switches.h"

/* The delayed terms of a program. Each is a row that the code reads like a state. A *source* is a
 * state that has such terms. Transparent and immutable; zeros describe a model without delays. */

struct delay_source {
    size_t state, first_term, end_term;
    /* Its function before the initial time, and then the guards of that. NULL if it is constant. */
    struct evaluator *history;
    struct guards guards;
};

struct delay_terms {
    size_t count, source_count;
    size_t own_count, own_sources; /* the others belong to the tangent, in the same order */
    size_t first_row;
    struct delay_source *source;
    size_t *source_of;             /* [term] */
    struct evaluator *start;       /* [own_count] lags, and [own_sources] initial values */
    struct time_switches switches; /* of the functions before the initial time */
    size_t guards_max;             /* of one source */
    bool are_observed;             /* a signal uses a term */
};

/* Replaces the delayed terms in the model and in the signals by the states from `first_row` on. A
 * tangent must not have been added yet. Borrows the model. */
void delay_terms_init(struct delay_terms *d, struct model *m, size_t first_row, bool has_tangent,
                      node_id *signal, size_t signal_count);
void delay_terms_fini(struct delay_terms *d);

/* Returns the source of the term in a row, or NULL if the row has no term. */
static inline const struct delay_source *delay_terms_find_source(const struct delay_terms *d,
                                                                 size_t row)
{
    const bool is_term = row >= d->first_row && row < d->first_row + d->count;
    return is_term ? &d->source[d->source_of[row - d->first_row]] : NULL;
}

#endif
