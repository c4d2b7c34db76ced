#ifndef COMMON_SOLVER_NOISE_SCHEME_PULSE_PROFILE_H
#define COMMON_SOLVER_NOISE_SCHEME_PULSE_PROFILE_H

#include "common/solver/noise/scheme/algebra.h"

/* Tells from the values of a formula whether it has a pulse; see narrow_pulses.h.
 * The work depends on the size of the formula, and not on that of the graph. */

/* The values of `node` within `radius` of `centre`, modulo the point node `period` unless that is
 * 0. Several ranges are the axes of an ellipsoid. */
struct node_range {
    node_id node, centre, radius, period;
};

/* Borrows the graph. */
struct pulse_profile *pulse_profile_create(struct expr_graph *g);
void pulse_profile_destroy(struct pulse_profile *p);

/* Whether the node is a long sum or a supplied term, which the next two functions do not enter. */
bool pulse_profile_is_opaque(const struct pulse_profile *p, node_id n);

/* Returns the root with the node of each range replaced by its centre. */
node_id pulse_profile_find_centre(struct pulse_profile *p, node_id root,
                                  const struct node_range *range, size_t count);

/* Returns a point node that is 0 if the root has a pulse in the ellipsoid: its values there differ
 * from those on both sides by more than the slopes on the sides explain. */
node_id pulse_profile_test_smoothness(struct pulse_profile *p, node_id root,
                                      const struct node_range *range, size_t count);

#endif
