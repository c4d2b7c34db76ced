#ifndef COMMON_SOLVER_RUNGE_KUTTA_BDF_CHOICE_H
#define COMMON_SOLVER_RUNGE_KUTTA_BDF_CHOICE_H

#include "common/solver/method/method.h"

/* Returns why BDF steps cannot take the model at any cost, or NULL; the text is static. */
const char *rk_bdf_find_obstacle(const struct model *m);

/* Whether these steps are the fastest for the stiff points of a problem. `is_alone` is as in
 * struct point_table: a single point leaves most lanes idle, and gains only if it has many seams.
 */
bool rk_bdf_suits(const struct model_problem *problem, bool is_alone);

/* Whether they should begin all its points, because it is stiff from the start in the middle of its
 * grid. They judge the stiffness of each point again. */
bool rk_bdf_begins(const struct model_problem *problem, bool is_alone);

#endif
