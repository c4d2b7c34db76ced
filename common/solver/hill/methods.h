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

/* Extrema and level crossings of z and |z|, located from the states between subintervals. */
extern const struct reducer extrema_reducer;
bool extrema_reducer_takes(const struct expr_reduction *reduction);

#endif
