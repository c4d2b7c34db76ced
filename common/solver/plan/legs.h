#ifndef COMMON_SOLVER_PLAN_LEGS_H
#define COMMON_SOLVER_PLAN_LEGS_H

#include "common/solver/method/reducer.h"

/* What happens on the way, for Hill's form with any coefficients and forces: z and z' at many times
 * are numbers like those of any job, solved by a plan of their own. Between two of them, a *leg*,
 * z is the power series that the equation makes of its start, and the course (course/) sees it. */

/* It applies where the coefficients depend on a nonlinear background, which the Taylor method does
 * not integrate. It refuses reductions that reach beyond w.t or have too many legs. */
extern const struct reducer legs_reducer;

#endif
