/* The effect of the propagators' own errors on the error estimate of a long nonlinear run.
 *
 * If the period of an oscillation depends on its amplitude, perturbations grow linearly: the
 * monodromy matrix is a Jordan block with a shear s per step. A relative error e of each propagator
 * splits its double eigenvalue by sqrt(s e). Computed perturbations then oscillate, or grow
 * exponentially, at that rate. The *drift* of a lane is a bound on the integral of that rate.
 *
 * Perturbations that oscillate have stopped growing, so the errors are multiplied in proportion.
 * Those that grow exponentially make the errors needlessly infinite, and the point is referred to
 * another method. */
#include "common/solver/taylor/internal.h"

#include "common/simd/scalar.h"
#include <math.h>

#define DRIFT_INTERVAL 128  /* steps between two updates */
#define SHEAR_MAX      16.0 /* per step; a stronger shear shortens the steps */
#define DAMPING_MEMORY 8    /* intervals over which the damping is averaged */

/* The drift is a coarse bound. Without the factor, true errors reach 1/5,000 of the stated ones
 * times the drift. Chaos takes a drift of 10 to 100 to amplify rounding errors to the size of z,
 * and the propagators take 170 or more. */
#define DRIFT_HARMLESS 200.0
#define DRIFT_REFERRED 128.0

/* Where the flow expands areas by more, the tangents of the method for systems may not follow the
 * shear either. */
#define EXPANSION_MAX 1e5

void drift_start(struct ode_work *w, size_t k)
{
    w->errors[w->o->first].area[k] = w->errors[w->o->first].expansion[k] = 1;
}

/* The shear makes the ellipse of the rounding errors eccentric, by the factor sqrt(s / e) in the
 * end. Returns the rate per step for propagators with that error. */
static double find_rate(const struct ode_work *w, size_t k, double doubt)
{
    const struct taylor_errors *e = &w->errors[w->o->first];
    const double h = w->h[k], trace = e->rounding[0][k] + h * h * e->rounding[2][k];
    const double zz = e->rounding[0][k] / trace, zd = h * e->rounding[1][k] / trace;
    const double determinant = zz * (1 - zz) - zd * zd;
    return sqrt(doubt * (doubt < SHEAR_MAX * determinant ? doubt / determinant : SHEAR_MAX));
}

/* Whether the rounding errors have grown so far that no further attempt would be made. */
static bool is_hopeless(const struct ode_work *w, size_t k)
{
    const struct taylor_errors *e = &w->errors[w->o->first];
    const double limit = DOUBTFUL * e->size[k];
    return !(w->steps[k] * e->rounding[0][k] <= limit * limit);
}

void drift_update(struct ode_work *w, size_t k)
{
    struct taylor_errors *e = &w->errors[w->o->first];
    struct lane *l = &w->lane[k];
    const double steps = w->steps[k] - l->drift_steps;
    const bool is_last = is_hopeless(w, k);
    if (steps < (is_last ? 1 : DRIFT_INTERVAL))
        return;
    /* Damping separates the eigenvalues, and a perturbation then moves them only to first order. */
    const double damping = -scalar_log(e->area[k]) / steps;
    const double rate = find_rate(w, k, e->doubts[k] / steps);
    if (isfinite(damping + rate) && rate > 0) {
        l->damping +=
            (damping - l->damping) * find_greater(steps / w->steps[k], 1.0 / DAMPING_MEMORY);
        l->drift += steps * rate * rate / (rate + find_greater(l->damping, 0));
    }
    l->drift_steps = is_last ? INFINITY : w->steps[k];
    l->expansion = e->largest_expansion[k];
    e->doubts[k] = 0;
    e->area[k] = 1;
}

/* The propagators of an autonomous equation are aligned with the flow (taylor.c). */
double drift_find_factor(const struct ode_work *w, size_t k)
{
    const double drift = w->lane[k].drift;
    if (drift <= DRIFT_HARMLESS || w->equation.component[w->o->first].is_autonomous)
        return 1;
    return drift / DRIFT_HARMLESS;
}

bool drift_explains_loss(const struct ode_work *w, size_t k)
{
    const struct lane *l = &w->lane[k];
    return l->is_lost && l->drift > DRIFT_REFERRED && l->expansion < EXPANSION_MAX;
}
