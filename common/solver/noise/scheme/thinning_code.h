#ifndef COMMON_SOLVER_NOISE_SCHEME_THINNING_CODE_H
#define COMMON_SOLVER_NOISE_SCHEME_THINNING_CODE_H

#include "common/model/evaluator.h"
#include "common/solver/interpreter/code.h"
#include "common/solver/stepping/node_list.h"

/* The formulas for thinning (thinning.h). A rate that changes between events must consist of sums
 * and products of functions of the states and of *factors*, which are functions of the time alone.
 * Interval arithmetic turns the ranges of the factors into an upper bound of the rate. Transparent,
 * and immutable once it has been written. */

/* The rows of each factor: its range over a window, and its value at the time of a candidate. */
enum { FACTOR_LOW, FACTOR_HIGH, FACTOR_VALUE, FACTOR_ROWS };

struct thinning_code {
    size_t rate_count; /* of the thinned channels; the other members are zeros if there are none */
    struct code *rates;
    struct node_list factors; /* with discrete variables instead of the jumps in t */
    struct node_list parts;   /* the factors and their subexpressions */
    struct evaluator *values; /* of the factors */
    size_t first_row;         /* of [factor][FACTOR_ROWS] */
};

struct scheme;

/* Whether the roots change with the time only by jumps, at times that no state affects. */
bool thinning_code_is_needless(struct expr_graph *g, const struct node_list *roots);

/* Whether the rate of an event has the required form. */
bool thinning_code_accepts(const struct expr_graph *g, node_id rate);

/* Replaces those rates of the channels that change between events by their upper bounds. */
void thinning_code_write(struct scheme *s, node_id *rates);
void thinning_code_fini(struct thinning_code *t);

#endif
