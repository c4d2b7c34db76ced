#ifndef COMMON_SOLVER_NOISE_SCHEME_EMPTY_RATES_H
#define COMMON_SOLVER_NOISE_SCHEME_EMPTY_RATES_H

#include "common/solver/noise/scheme/sde.h"

/* The rate S I/(S + I) is 0/0 once a population is empty. This rewrites the rates of the random
 * events, so that a product with a quotient is 0 if one of its factors or numerators is. No finite
 * value changes. Removable singularities must have been replaced before, to keep their limits. */
void empty_rates_rewrite(struct expr_graph *g, node_id *rate, size_t count);

/* The same for the rates of all clocks (draws.h). */
void empty_rates_define(struct sde *e);

#endif
