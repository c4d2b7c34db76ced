#ifndef COMMON_SOLVER_HILL_METHODS_H
#define COMMON_SOLVER_HILL_METHODS_H

#include "common/solver/method/method.h"

/* The methods for Hill's form, z'' + damping(t) z' + [u(t) + a v(t) + q w(t)] z = force(t). They
 * rest on one fact: its state transition matrix over any interval is an entire function of (a, q).
 */

/* Multiplies, for each point, the matrices of subintervals, which are polynomials in (a, q). */
extern const struct method propagator_method;

/* Writes the solution with a nonoscillatory phase function; the cost does not grow with frequency.
 */
extern const struct method phase_method;

/* Interpolates the outputs, or matrices of long intervals, over tiles of the grid. Points whose fit
 * fails its check go to the better of the two methods above. */
extern const struct method tile_method;

/* Whether they find a reduction from the extrema and level crossings between their nodes. They
 * leave all others to the integrator. */
bool hill_takes_reduction(const struct expr_reduction *reduction);

/* Whether a method that has been set up finds the reductions of most points that way. */
bool hill_finds_extrema(const void *shared);

#endif
