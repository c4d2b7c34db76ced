#ifndef COMMON_MODEL_REWRITE_SCHEDULED_TIME_H
#define COMMON_MODEL_REWRITE_SCHEDULED_TIME_H

#include "common/expr/graph.h"

/* Replaces t in the roots by `time`, which was computed from `origin`. A comparison or a jump that
 * this time misses only by rounding is evaluated exactly on its threshold, so that t == 0.3 holds
 * for the time 3*0.1. Tables keep their arguments. Roots may be NODE_NONE. */
void scheduled_time_substitute(struct expr_graph *g, node_id *roots, size_t count, node_id time,
                               node_id origin);

#endif
