#ifndef COMMON_HILL_METHODS_EXTREMA_TURNS_H
#define COMMON_HILL_METHODS_EXTREMA_TURNS_H

#include "common/hill/outputs/strip.h"
#include "common/hill/methods/propagator/kernel.h"

/* What happens on the way, for z'' + c z' + [a + q w(t)] z = 0 with a light and constant damping c,
 * and reductions of z, |z| or z^2 alone, such as
 * max(abs(z)), count(z = 0) or first(abs(z) > 2).
 *
 * The parts' matrices (propagator/) carry a point from node to node, so near each other that
 * between two of them z' and z change their signs once at most, but for what is looked at. Where
 * z' does, z turns; only turns that may matter are located, from the power series of z about the
 * nearer node. Whatever is not clear at once is left to the general solver. */

struct turns; /* what all points share; immutable once made */

/* NULL where some reduction, or the equation, is of another kind, or needs too many nodes. Borrows
 * both. */
struct turns *turns_create(const struct ivp *ivp, const struct outputs *o);
void turns_destroy(struct turns *t);

/* Whether all reductions of the outputs are of such a kind. */
bool turns_takes(const struct outputs *o);

/* Estimated time of a point in nanoseconds. */
double turns_point_cost_ns(const struct turns *t);

struct turns_work; /* one thread's */

struct turns_work *turns_work_create(const struct turns *t, enum isa isa);
void turns_work_destroy(struct turns_work *w);

/* The next rows; see workspace_make_rows. */
void turns_make_rows(struct turns_work *w, const double *q, size_t n);

/* Fills the reductions of the strip's points at[0..n), n <= 32; q[i] is that of point i of the
 * strip, NULL: all have strip->q. Lists points that it leaves in again[] and returns their number.
 */
size_t turns_solve(struct turns_work *w, struct strip *strip, const double *q, const uint16_t *at,
                   size_t n, uint16_t *again);

#endif
