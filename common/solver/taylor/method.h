#ifndef COMMON_SOLVER_TAYLOR_METHOD_H
#define COMMON_SOLVER_TAYLOR_METHOD_H

#include "common/solver/method/method.h"

/* The Taylor series method (ode.h). It takes any equation; points share only its instructions. */
extern const struct method taylor_method;

/* The same integrator as a reducer: it solves Hill's form a second time, for the reductions alone.
 */
extern const struct reducer taylor_reducer;

#endif
