#ifndef COMMON_MODEL_AVERAGES_H
#define COMMON_MODEL_AVERAGES_H

#include "common/model/model.h"

/* Decides which results have an error under statistical control. A *time average* has one: a mean,
 * a count, a frequency or a Lyapunov exponent. So has a formula of time averages and parameters.
 * Any other observable has none, and neither has a formula or a nested result that uses it. */

enum average_error {
    AVERAGE_ERROR_ROUNDING,    /* the node does not depend on the trajectory */
    AVERAGE_ERROR_STATISTICAL, /* it depends only on time averages */
    AVERAGE_ERROR_NONE,        /* its error is not estimated */
};

/* Both return an owned array: for each node of the graph, and for each output of the model. */
enum average_error *averages_classify_nodes(const struct model *m);
enum average_error *averages_classify_outputs(const struct model *m);

/* Returns how many outputs of the model have this kind of error. */
size_t averages_count_outputs(const struct model *m, enum average_error kind);

/* Under statistical control, the errors of the time averages in one formula are estimated together.
 * Without noise, each such formula in an output becomes an OBSERVE_FORMULA. With noise, a formula
 * of several samples becomes one sample. The model must be compacted afterwards. */
void averages_join_formulas(struct model *m);

/* Whether the model has the moments of a standard deviation. */
bool averages_have_moments(const struct model *m);

/* Returns what a mean integrates: its signal, or for a moment, a power of signal - origin. */
node_id averages_make_integrand(struct expr_graph *g, const struct observable *o, node_id signal,
                                node_id origin);

/* Whether the statistical error comes from a record of blocks (solver/observers/time_average.h).
 * A Lyapunov exponent has an estimate of its own. */
static inline bool averages_use_blocks(const struct observable *o)
{
    return o->kind == OBSERVE_MEAN || o->kind == OBSERVE_COUNT || o->kind == OBSERVE_FREQUENCY;
}

#endif
