#ifndef COMMON_MODEL_ANALYSIS_SHIFT_H
#define COMMON_MODEL_ANALYSIS_SHIFT_H

#include "common/model/model.h"

/* Decides whether nodes are invariant under a shift of time, by abstract interpretation: each node
 * gains a constant, changes its sign, or changes in an unknown way. Values of time are never
 * sampled, so a term counts however small or brief it is. States count as invariant. A tabulated
 * function is compared with itself at its breakpoints, as far as the table has both arguments. */

#define SHIFT_DENOMINATOR_MAX 10000

struct shift_query {
    const node_id *root;
    size_t root_count;
    node_id shift; /* a point node without observables ... */
    double factor; /* ... times this number */
    /* [parameter_count], or NULL for the generic values of `seed`: what holds for those is an
     * identity in the parameters. */
    const double *parameter;
    uint64_t seed;
};

struct shift_result {
    bool is_invariant;
    double shift;    /* its value */
    double mismatch; /* the largest relative one that was put down to rounding */
    /* Of the terms that are shifted by a fraction of their cycle (half a cycle, for a sine): */
    double denominator; /* the least common one: 1 if there are none, 0 if it is too large */
    double fraction;    /* the largest one */
};

struct shift_result shift_analyse(const struct model *m, const struct shift_query *q);

#endif
