#ifndef COMMON_SOLVER_NOISE_SCHEME_HAZARDS_H
#define COMMON_SOLVER_NOISE_SCHEME_HAZARDS_H

#include "common/solver/noise/scheme/scheme.h"

/* Where no noise blurs the motion, two step sizes can make the same mistake, so that their
 * difference does not show it. There are three such *hazards*:
 *
 *   - The solution sticks to a jump of the drift. Steps of any size chatter around it, which is
 *     harmless unless an event or an output depends on the side.
 *   - A transient that is a function of a timer is over within one step. A *timer* is a variable
 *     with a constant rate, such as the time since the last spike.
 *   - Two events reset one variable so soon after each other that a step may confuse their order.
 *
 * Returns a function of the states that is positive if the next step meets a hazard. For most
 * models, it is the constant 0. */
node_id hazards_write_test(const struct scheme *s);

#endif
