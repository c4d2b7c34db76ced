#ifndef COMMON_SOLVER_RUNGE_KUTTA_SEEDS_H
#define COMMON_SOLVER_RUNGE_KUTTA_SEEDS_H

#include "common/solver/chebyshev/radius.h"

/* Keeps the explicit pairs from stepping over the growth of a *seed*, a state that starts far
 * below the tolerance or is reset to such a value. Its error sets no limit on the steps, and both
 * solutions could miss its growth.
 *
 * The tail of a front grows just as fast, but larger neighbours feed it, and need no shorter steps.
 * So a step in which a state has grown much is rejected only if the Jacobian has an eigenvalue that
 * is too large for it. */

struct rk_integrator;

struct rk_seeds {
    uint32_t lanes, *of_state; /* the lanes on which any state, and each one, has been a seed */
    struct chebyshev_radius radius; /* zeros until it is needed */
};

void rk_seeds_init(struct rk_seeds *s, size_t states);
void rk_seeds_fini(struct rk_seeds *s);

/* The first is called when a lane has its initial states and its tolerance, and the second when its
 * state i has been reset. */
void rk_seeds_start(struct rk_integrator *w, size_t k);
void rk_seeds_examine(struct rk_integrator *w, size_t i, size_t k);

/* After the errors of the trial steps are measured: raises the excess of the guards on the lanes
 * whose steps are too long. */
void rk_seeds_check_growth(struct rk_integrator *w);

#endif
