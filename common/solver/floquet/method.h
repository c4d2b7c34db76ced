#ifndef COMMON_SOLVER_FLOQUET_METHOD_H
#define COMMON_SOLVER_FLOQUET_METHOD_H

#include "common/solver/method/method.h"

/* Floquet theory for linear periodic systems: computes the observables from OBSERVE_PERIOD on.
 * It integrates derived models with the problem's integrator. On a grid it
 * interpolates the monodromy matrix over fixed cells, so a point's last digits depend on the grid.
 */
extern const struct method floquet_method;

#endif
