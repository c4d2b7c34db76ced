#ifndef COMMON_SOLVER_NOISE_GILLESPIE_THINNING_H
#define COMMON_SOLVER_NOISE_GILLESPIE_THINNING_H

#include "common/solver/noise/paths/level.h"

/* Exact paths for rates that change with the time, by thinning (Lewis and Shedler 1979). The direct
 * method draws *candidates* at an upper bound of each rate, and a candidate becomes an event with
 * the probability rate/bound.
 *
 * Each lane has a *window* of time, in which its bounds hold. They come from interval arithmetic,
 * so no pulse is missed. A window shrinks if its bounds prove far too large, and is followed by a
 * longer one if the path reaches its end. It thus depends on its own path alone. One thread's
 * workspace. */

struct thinning;

/* Borrows both; returns owned, or NULL if no rate is thinned. */
struct thinning *thinning_create(struct level *l, struct jump_round *round);
void thinning_destroy(struct thinning *t);

/* Prepares the epoch from `begin` to the end of the round. */
void thinning_begin_epoch(struct thinning *t, double begin);

/* Gives the first window of the epoch to a lane. */
void thinning_start_lane(struct thinning *t, size_t lane);

/* Tests the candidates that the round has chosen in these lanes, and moves their windows. Returns
 * those that go on without an event, and clears their choices. It may add to the round's invalid
 * lanes. */
path_set thinning_reject(struct thinning *t, path_set lanes);

#endif
