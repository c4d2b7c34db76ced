#ifndef COMMON_MODEL_ANALYSIS_STRUCTURE_H
#define COMMON_MODEL_ANALYSIS_STRUCTURE_H

#include "common/model/model.h"

/* The linear structure of a model: y' = g(t, y) for the background y, and x' = A(t, y) x + b(t, y)
 * for the other states. The background is a self-contained proper subset of the states that leaves
 * the rest linear, and no smaller subset of it does. It is empty if the whole system is linear.
 * Events are not considered. Transparent. */

struct structure {
    size_t count;        /* of the linear states x; 0 if the system is nonlinear */
    size_t *state;       /* [count] their indices in the model, ascending */
    bool *is_background; /* [state_count] all true if the system is nonlinear */
    node_id *matrix;     /* [count][count] A; a missing entry is the constant 0 */
    node_id *forcing;    /* [count] b */
    bool is_forced;
    /* x consists of (re, im) pairs and A is complex-linear, so there are count / 2 multipliers. */
    bool is_complex;
};

/* Adds the nodes of A and b to the model, all of whose states must have a right-hand side. */
void structure_init(struct structure *s, struct model *m);
void structure_fini(struct structure *s);

static inline size_t structure_count_multipliers(const struct structure *s)
{
    return s->is_complex ? s->count / 2 : s->count;
}

/* Returns owned [state_count] flags: the states on which the roots depend, directly or through the
 * right-hand sides of those states. */
bool *structure_find_dependencies(const struct model *m, const node_id *roots, size_t count);

/* Writes a state with a constant rate, such as the phase of a drive, as a function of the time in
 * the equations. A linear ramp remains a state, because it would have no period. The model must
 * have no events. */
void structure_substitute_phases(struct model *m);

#endif
