#ifndef COMMON_SOLVER_TAYLOR_PROGRAM_JUMP_POLICY_H
#define COMMON_SOLVER_TAYLOR_PROGRAM_JUMP_POLICY_H

#include "common/model/model.h"

/* What a program lets the solution do where a rate jumps with the states. Each policy costs more
 * than the previous one, and receives only the points that the previous one has deferred. */
enum jump_policy {
    JUMPS_PASS,  /* the solution passes each jump, or a state stops there (switches/cutoff.h) */
    JUMPS_SLIDE, /* it may also slide along a jump (sliding.c) */
    JUMPS_REST,  /* a jump may also hold a body at rest (rewrite/rest.h, rewrite/staircase.h) */
};

/* Returns the policy with which the points begin. `jump` lists the nodes at which the states make a
 * rate jump. */
enum jump_policy jump_policy_choose(const struct model *m, const node_id *jump, size_t count);

#endif
