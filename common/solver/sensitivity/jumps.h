#ifndef COMMON_SOLVER_SENSITIVITY_JUMPS_H
#define COMMON_SOLVER_SENSITIVITY_JUMPS_H

#include "common/model/evaluator.h"
#include "common/solver/method/track.h"
#include "common/solver/sensitivity/derivatives.h"
#include "common/solver/sensitivity/switches.h"

/* Carries the derivatives across the instants between two steps of a track. A discontinuity at the
 * zero of a margin g moves by the *shift* dt/dp = -(g_x S + g_p) / g'. Its reset x -> R(t, x, p),
 * which is the identity for a switch, changes the derivatives to
 *
 *     R_x (S + f- dt/dp) + R_t dt/dp + R_p - f+ dt/dp,
 *
 * where f- and f+ are the rates before and after it (S. Galán, W. F. Feehery, P. I. Barton, Appl.
 * Numer. Math. 31 (1999) 17). The discontinuities of an instant are crossed one by one. If one of
 * them changes the margin of another, it passes on its shift. The pass gives up where the solution
 * begins to slide along a jump, or where a margin itself jumps to or from 0. */

struct jumps;

/* Takes the list of struct moving_switch. Borrows the model, to whose graph it adds nodes, and the
 * derivatives that it changes. Returns owned. */
struct jumps *jumps_create(struct model *m, const node_id *rate, const struct variables *v,
                           struct buf switches, struct derivatives *d);
void jumps_destroy(struct jumps *j);

/* Starts a point from state[], and borrows its parameters until the next call. */
void jumps_start(struct jumps *j, const struct variable_values *parameter, double time,
                 const double *state);

/* Crosses the instant before a step; each step must have its turn. Returns false unless the events
 * and switches explain what the solution does there. */
bool jumps_cross(struct jumps *j, const struct track *track, size_t index);

#endif
