/* What happens on the way, beside the other outputs of a strip: by the turns of z where that is all
 * it takes, else by its whole course. */
#include "common/solver/internal.h"

#include "common/base/buf.h"

static void clear_faults(struct solver *s)
{
    if (s->fault == NULL && (s->may_lack_it || s->sweep->reducer != NULL))
        s->fault = mem_alloc(STRIP, sizeof *s->fault);
    for (size_t i = 0; s->fault != NULL && i < s->strip.count; i++)
        s->fault[i][0] = '\0';
}

int solver_reduce(struct solver *s, const double *q, const struct caller *c)
{
    uint16_t at[STRIP], again[STRIP];
    size_t left = 0, count = s->strip.count;
    clear_faults(s);
    if (s->sweep->reducer == NULL && s->sweep->legs == NULL)
        return 0;
    for (size_t i = 0; i < count; i++)
        at[i] = (uint16_t)i;
    for (size_t i = 0; s->turns != NULL && i < count; i += LANES)
        left += turns_solve(s->turns, &s->strip, q, at + i, count - i < LANES ? count - i : LANES,
                            again + left);
    if (s->turns != NULL && left == 0)
        return 0;
    const uint16_t *wanted = s->turns != NULL ? again : at;
    left = s->turns != NULL ? left : count;
    if (s->sweep->legs != NULL) {
        if (s->legs == NULL)
            s->legs = legs_work_create(s->sweep->legs, s->kernel->isa);
        return legs_reduce(s->legs, &s->strip, s->q, s->a, wanted, left, c->yield, c->arg, c->done);
    }
    if (s->reducer == NULL)
        s->reducer = general_work_create(s->sweep->reducer, s->sweep, s->kernel->isa);
    return general_reduce(s->reducer, &s->strip, s->q, s->a, wanted, left, &s->sweep->ivp.outputs,
                          s->fault, c->yield, c->arg, c->done);
}
