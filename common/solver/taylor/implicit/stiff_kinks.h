#ifndef COMMON_SOLVER_TAYLOR_IMPLICIT_STIFF_KINKS_H
#define COMMON_SOLVER_TAYLOR_IMPLICIT_STIFF_KINKS_H

#include "common/solver/taylor/implicit/stiffness.h"
#include "common/solver/taylor/margin.h"

/* A stiff branch, such as that of K max(s - x, 0), holds the margin of its kink at a force divided
 * by K. That may be far below the errors of the states within an implicit step, yet its sign
 * decides when the branch ends. The margin is accurate at the nodes. At the start of the step it
 * may have a transient that the step passes over, which distorts its polynomial between the nodes.
 *
 * A force below about 1e-13 K times the states is lost in the rounding errors of the margin. Only
 * the rates of the other branch can then tell a missed exit from a rest on the kink. That test
 * may come a step late once K times the span exceeds 1e15. */

/* Returns the rate at which a perturbation of g decays, or 0 unless the lane takes an implicit step
 * that is far longer than this decay. */
double stiff_kinks_find_decay(const struct system_work *w, const struct function *g, size_t k);

/* If a margin is below -depth at a node, returns the time of the previous node, or 0 for the
 * first one. Otherwise returns -1. */
double stiff_kinks_bracket_exit(const struct margin *m, double depth, double step);

/* The lane's crossing cuts its implicit step at so many time units. Returns false if the time of
 * that crossing is too inaccurate. Otherwise adds its effect to the local errors. */
bool stiff_kinks_accept_exit(const struct system_work *w, size_t k, double at);

/* After a crossing, once the new rates are known. A stiff branch turns the residual of the crossing
 * into a rate, but only for its decay time. That becomes a local error instead of a jump. */
void stiff_kinks_absorb_residual(struct system_work *w, size_t k);

/* Whether a stiff branch damps the errors so much that the side of a switch is certain at the end
 * of the chosen step, where its argument has the value `end`. */
bool stiff_kinks_hold_side(const struct system_work *w, const struct monitor *m, double end,
                           size_t k);

/* After an accepted implicit step: widens its errors if the exact solution may be on another
 * branch, and puts it in doubt if it has missed such an exit. */
void stiff_kinks_check_branches(struct system_work *w, size_t k);

#endif
