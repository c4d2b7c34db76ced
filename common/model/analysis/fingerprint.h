#ifndef COMMON_MODEL_ANALYSIS_FINGERPRINT_H
#define COMMON_MODEL_ANALYSIS_FINGERPRINT_H

#include "common/expr/graph.h"

/* Identity testing for nodes, by evaluation at pseudo-random values modulo a prime (the
 * Schwartz-Zippel lemma). The arithmetic is exact, so a term counts however small it is. Nodes that
 * are equal as rational functions have equal fingerprints; different nodes agree with a probability
 * of about their degree divided by 2^32.
 *
 * A constant counts as the fraction of small integers that it is the rounded value of, if there is
 * one. Other functions than + - * / count as arbitrary functions, of which only the parity and
 * sin^2 + cos^2 = 1 are known. */

#define FINGERPRINT_PRIME UINT64_C(4294967291)

/* Chooses the values of the variables. */
struct fingerprint_sample {
    uint64_t point;   /* seed of the parameters and observables */
    uint64_t instant; /* seed of the time and the states */
    bool is_reversed; /* the time is negated, and the states are unrelated */
    uint64_t zeros;   /* bit j: parameter j is 0 */
};

/* Writes the fingerprints of the roots to out[count]. */
void fingerprint_evaluate(const struct expr_graph *g, const node_id *roots, size_t count,
                          struct fingerprint_sample sample, uint64_t *out);

/* Whether the node is identically zero. */
bool fingerprint_vanishes(const struct expr_graph *g, node_id node);

/* Returns 64 pseudo-random bits that depend on both arguments. */
uint64_t fingerprint_mix(uint64_t a, uint64_t b);

/* Finds the first convergent of |x| that is within `tolerance` of it and whose denominator is at
 * most `limit`. Returns false if there is none. */
bool fingerprint_find_fraction(double x, double tolerance, double limit, double *numerator,
                               double *denominator);

#endif
