/* See carried_noise.h. */
#include "common/model/builder/search/carried_noise.h"

#include "common/model/compact.h"
#include "common/model/noise.h"
#include "common/model/rewrite/whole_counts.h"

void carried_noise_clear_drift(const struct builder *b, struct model *stage)
{
    if (stage->noise == NULL)
        return;
    const size_t count = stage->noise->count;
    node_id *from AUTO_FREE = mem_alloc(2 * count, sizeof *from), *to = from + count;
    for (size_t j = 0; j < count; j++) {
        from[j] = node_variable(&stage->graph, NODE_PARAMETER, b->d->parameter_count + j);
        to[j] = node_constant(&stage->graph, 0);
    }
    model_substitute(stage, from, to, count);
}

/* Only the first point of a line draws its initial values. */
static void inherit_start(struct model *stage)
{
    struct model_noise *noise = stage->noise;
    for (size_t i = 0; noise->start != NULL && i < noise->variable_count; i++)
        noise->start[i] =
            node_where(&stage->graph, noise->position, stage->state[i].initial, noise->start[i]);
}

void carried_noise_finish(const struct builder *b, struct model *stage)
{
    if (stage->noise == NULL)
        return;
    for (size_t k = b->m->output_count; k < stage->output_count; k++) {
        struct observable o = observable_of(OBSERVE_SAMPLE);
        o.node = stage->output[k].node;
        o.length = 1;
        stage->output[k].node = model_add_observable(stage, &o);
    }
    stage->noise->position =
        node_variable(&stage->graph, NODE_PARAMETER, b->search->search->at.position);
    inherit_start(stage);
    whole_counts_round(stage);
}
