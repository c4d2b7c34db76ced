#ifndef COMMON_SOLVER_NOISE_SCHEME_VANISHING_H
#define COMMON_SOLVER_NOISE_SCHEME_VANISHING_H

#include "common/model/evaluator.h"

/* Returns an owned flag for each node: whether the parameters of a point make it 0 at all times and
 * states, as they do a noise term or a rate where its axis starts at 0. */
bool *vanishing_find(const struct model *m, const struct variable_values *parameter,
                     const node_id *nodes, size_t count);

/* Returns an owned flag for each event: whether it is a random one whose rate vanishes. */
bool *vanishing_find_events(const struct model *m, const struct variable_values *parameter);

#endif
