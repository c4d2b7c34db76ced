#ifndef COMMON_MODEL_ANALYSIS_PROPORTION_H
#define COMMON_MODEL_ANALYSIS_PROPORTION_H

#include "common/expr/graph.h"

/* A quick test of whether two nodes may differ by a factor that does not vary. Each node is
 * evaluated at two generic points with the same parameters, and the ratios of its values are
 * compared. Every operation other than arithmetic counts as an independent variable. */

struct proportion {
    double value[2];
    double error; /* relative, of either value; infinite if they say nothing */
};

/* Returns an owned array with an element for each node. */
struct proportion *proportion_evaluate(const struct expr_graph *g);

/* Returns false only if the nodes are not multiples of each other as rational functions. */
bool proportion_may_hold(const struct proportion *a, const struct proportion *b);

#endif
