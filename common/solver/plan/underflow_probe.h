#ifndef COMMON_SOLVER_PLAN_UNDERFLOW_PROBE_H
#define COMMON_SOLVER_PLAN_UNDERFLOW_PROBE_H

#include "common/solver/method/method.h"

/* Solves the points at which a state has underflowed once more, as probes (method/underflow.h). The
 * results of a probe are discarded. If its state grows back, the point becomes limited, and all
 * its errors infinite.
 *
 * The solver must be the one that has just solved the table. Returns -1 if it was cancelled. */
int underflow_probe_points(struct point_solver solver, struct point_table *points,
                           const struct progress *progress);

#endif
