#ifndef COMMON_SOLVER_CHEBYSHEV_RADIUS_H
#define COMMON_SOLVER_CHEBYSHEV_RADIUS_H

#include "common/solver/chebyshev/step.h"

/* Estimates the spectral radius of the Jacobian by the power iteration, with difference quotients
 * of the rates. An estimate that is too small makes a step unstable, which its error then shows. */

#define CHEBYSHEV_RADIUS_MARGIN 1.2 /* the iteration approaches the radius from below */

/* One thread's workspace. Transparent. */
struct chebyshev_radius {
    double value[CHEBYSHEV_LANES_MAX]; /* with the margin; NaN if the rates are not finite */
    /* The cosine of the angle between the mode and its image. It is -1 for a real decay. */
    double cosine[CHEBYSHEV_LANES_MAX];
    /* The geometric mean of the last two iterates, which alternate in a wave. It has no margin. */
    double mean[CHEBYSHEV_LANES_MAX];
    int iterations[CHEBYSHEV_LANES_MAX]; /* of the last estimate */
    int iterations_max;                  /* the caller may lower it */
    double *mode, *scale;                /* [state] rows; the mode is in units of the scale */
};

void chebyshev_radius_init(struct chebyshev_radius *r, size_t states, size_t lanes);
void chebyshev_radius_fini(struct chebyshev_radius *r);

/* Renews the estimates of a set of lanes. The iteration continues from the last mode, unless the
 * lane's value has been set to 0. rates->argument must have the times. Of `start`, it reads the
 * states, their rates, and the length of a typical step. */
void chebyshev_radius_estimate(struct chebyshev_radius *r, const struct chebyshev_rates *rates,
                               const struct chebyshev_start *start, uint32_t lanes);

#endif
