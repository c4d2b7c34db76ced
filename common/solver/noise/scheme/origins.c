/* See origins.h. */
#include "common/solver/noise/scheme/origins.h"

#include "common/model/averages.h"

struct origin *origins_create(struct model *m)
{
    struct origin *origin = mem_alloc(m->observable_count, sizeof *origin);
    for (size_t i = 0; i < m->observable_count; i++) {
        struct observable *o = &m->observable[i];
        if (o->moment == 0)
            continue;
        origin[i] = (struct origin){m->state_count, evaluator_create(m, &o->node, 1)};
        const node_id variable = model_add_state(m, "an origin");
        struct model_state *state = &m->state[origin[i].state];
        state->rhs = state->initial = node_constant(&m->graph, 0);
        o->node = averages_make_integrand(&m->graph, o, o->node, variable);
    }
    return origin;
}

void origins_destroy(struct origin *origin, size_t count)
{
    for (size_t i = 0; i < count; i++)
        evaluator_destroy(origin[i].signal);
    mem_free(origin);
}
