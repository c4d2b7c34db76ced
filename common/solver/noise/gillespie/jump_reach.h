#ifndef COMMON_SOLVER_NOISE_GILLESPIE_JUMP_REACH_H
#define COMMON_SOLVER_NOISE_GILLESPIE_JUMP_REACH_H

#include "common/solver/noise/paths/group.h"

/* The reach of a rare path (group.h), for the direct method. A variable that has changed may differ
 * as much as it did. For one that never has, the resets say what a rare event would do to it. That
 * is unknown if the event could start a chain reaction: if it could enable another event, whose
 * rate has always been 0. One thread's workspace. */

struct jump_reach;

/* Borrows both; returns owned. `m` is the model of the job. */
struct jump_reach *jump_reach_create(const struct model *m, const struct mesh *mesh);
void jump_reach_destroy(struct jump_reach *r);

void jump_reach_reset(struct jump_reach *r);

/* Notes the states of the live lanes, and their rates, which are in l->results. */
void jump_reach_observe(struct jump_reach *r, const struct level *l);

/* `change` is the table of resets, [channel_count][width]. */
void jump_reach_find(const struct jump_reach *r, const struct jump_change *change,
                     struct reach *out);

#endif
