#ifndef COMMON_SOLVER_FLOQUET_LATE_VALUES_H
#define COMMON_SOLVER_FLOQUET_LATE_VALUES_H

#include "common/solver/method/shortcut.h"

/* The values of a linear periodic system after many periods, from the integration of one. By
 * Floquet's theorem, x(t0 + N P + r) = F(r) M^N x(t0), where F is the fundamental matrix and
 * M = F(P). On a grid, both come from a propagator or from interpolation where that is accurate
 * enough. A point takes the whole span if that is cheaper or much more accurate, or to find why it
 * fails. */

extern const struct shortcut late_values_shortcut;

#endif
