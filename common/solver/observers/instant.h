#ifndef COMMON_SOLVER_OBSERVERS_INSTANT_H
#define COMMON_SOLVER_OBSERVERS_INSTANT_H

#include <math.h>

/* Times that agree within their rounding errors, such as 3*0.1 and 0.3, are one *instant*. Whatever
 * happens at an instant has a fixed order, which does not depend on the rounding:
 *
 *   1. Samples are read, and windows close.
 *   2. Events fire in the order of the model, and switches change their sides.
 *   3. Windows open. */

/* Returns the distance within which another time belongs to the same instant. A time may have been
 * computed from the initial time, and then has its rounding error. */
static inline double instant_radius(double time, double initial_time)
{
    return 0x1p-49 * (fabs(time) + fabs(initial_time));
}

/* A longer span stands for an endless one, which a stop will end. */
#define INSTANT_ENDLESS_SPAN 1e30

/* Returns the length to which an integrator relates its steps and its resolution. That is the time
 * span, or for an endless one a multiple of the elapsed time. */
static inline double instant_find_scale(double span, double elapsed)
{
    return span > INSTANT_ENDLESS_SPAN ? fmin(span, fmax(1, 0x1p10 * fabs(elapsed))) : span;
}

/* The time 0 has no rounding error, but an integrator resolves only a fraction of the span. Returns
 * what that adds to the radius of an instant. */
static inline double instant_find_floor(double time, double span)
{
    return time == 0 ? 0x1p-90 * instant_find_scale(span, 0) : 0;
}

#endif
