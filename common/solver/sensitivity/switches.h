#ifndef COMMON_SOLVER_SENSITIVITY_SWITCHES_H
#define COMMON_SOLVER_SENSITIVITY_SWITCHES_H

#include "common/base/buf.h"
#include "common/model/model.h"
#include "common/solver/sensitivity/partials.h"

/* Finds the switches of the rates that *move*: those whose times may depend on a varied parameter,
 * directly or through the states. The derivatives may jump there. Other switches, and kinks that
 * are written with abs, min or max, only end the steps. A switch that only resets can change is
 * part of their jumps. */

struct moving_switch {
    node_id node;  /* a step or a sign; its argument is its *margin* */
    bool is_kink;  /* no rate jumps where the margin passes through 0 */
    bool may_rest; /* it is a jump whose margin follows the states, which might be held there */
    /* The rate of the margin on its negative and on its positive side. Both are NODE_NONE unless
     * they differ, so that the solution might slide along the jump. */
    node_id speed[2];
};

/* Appends them to `list`, inner ones first. The `seams` are those of rewrite/removable.h. Returns
 * false if the model has another moving discontinuity. */
bool switches_list_moving(struct model *m, const node_id *rate, const struct variables *v,
                          const struct buf *seams, struct buf *list);

/* Whether the roots contain a discontinuity that depends on the time, but on no state. */
bool switches_jump_in_time(const struct model *m, const node_id *roots, size_t count);

#endif
