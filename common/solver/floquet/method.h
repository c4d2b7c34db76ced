#ifndef COMMON_SOLVER_FLOQUET_METHOD_H
#define COMMON_SOLVER_FLOQUET_METHOD_H

#include "common/solver/method/method.h"

/* Floquet theory for linear periodic systems: computes the observables from OBSERVE_PERIOD on.
 * It integrates derived models with the problem's integrator. On a grid it
 * interpolates the monodromy matrix over fixed cells, so a point's last digits depend on the grid.
 */
extern const struct method floquet_method;

struct transition_method;

/* Offers the shared data of that method a source of monodromy matrices for its grid, before it has
 * any workspace. */
void floquet_borrow_propagator(void *shared, const struct transition_method *propagator);

#endif
