#ifndef COMMON_MODEL_ANALYSIS_JUMP_FINDER_H
#define COMMON_MODEL_ANALYSIS_JUMP_FINDER_H

#include "common/model/model.h"

/* Decides whether a point passes a jump of a function with a prime (primes.h). The time span tells
 * that if the argument is affine in t. Otherwise a point with such a jump is a *suspect*, and a
 * *probe* must find the extremes of the argument. A suspect that cannot be probed, as with noise,
 * counts as passing its jump. Immutable, so threads may share it. */

struct jump_finder;

enum jump_verdict { JUMP_AVOIDED, JUMP_SUSPECTED, JUMP_PASSED };

/* Why such a point fails. */
extern const char jump_finder_reason[];

/* The model must have primes. Returns owned. */
struct jump_finder *jump_finder_create(const struct model *m);
void jump_finder_destroy(struct jump_finder *f);

/* Makes all points suspects if a function jumps at generic values of the parameters and the start.
 * That spares a search at each point. Call it before threads share the finder. */
void jump_finder_presume_jumps(struct jump_finder *f);

/* Whether the verdict depends on any parameter. */
bool jump_finder_uses_parameters(const struct jump_finder *f);

/* Writes the verdicts of `count` points. parameter[j][i] is parameter j of point i. */
void jump_finder_screen(const struct jump_finder *f, double *const *parameter, size_t count,
                        enum jump_verdict *verdict);

/* Returns the owned model of the probe. Its outputs are observables: the arguments' extremes. */
struct model *jump_finder_derive_probe(const struct jump_finder *f);

/* Returns an owned copy of the job's model that also observes those extremes, and writes the number
 * of each one's observable. Returns nullptr if they concern another span, or an expression that the
 * equations do not evaluate anyway, and that might therefore fail a point. */
struct model *jump_finder_extend_model(const struct jump_finder *f, const struct model *job,
                                       size_t *observable);

/* The number of the extremes. */
size_t jump_finder_count_extremes(const struct jump_finder *f);

/* Whether point i passes a jump, if the outputs of its probe have these values. */
bool jump_finder_confirm(const struct jump_finder *f, double *const *parameter, size_t i,
                         const double *extreme);

#endif
