/* See singular_parameters.h. */
#include "common/model/builder/singular_parameters.h"

#include "common/model/rewrite/removable.h"

static void add_place(struct buf *places, node_id *place)
{
    if (*place != NODE_NONE)
        buf_add(places, &place, sizeof place);
}

/* Takes the list. */
static void rewrite_places(struct model *m, struct buf *places, struct buf *seams)
{
    node_id **place = (node_id **)(void *)places->data;
    const size_t count = places->len / sizeof *place;
    node_id *root = mem_alloc(count + 1, sizeof *root);
    for (size_t i = 0; i < count; i++)
        root[i] = *place[i];
    removable_rewrite_parameters(&m->graph, root, count, seams);
    for (size_t i = 0; i < count; i++)
        *place[i] = root[i];
    mem_free(root);
    buf_fini(places);
}

void singular_parameters_rewrite_system(struct model *m, struct buf *seams)
{
    struct buf places = {0};
    for (size_t i = 0; i < m->state_count; i++) {
        add_place(&places, &m->state[i].rhs);
        add_place(&places, &m->state[i].initial);
        for (size_t e = 0; e < m->event_count; e++)
            if (m->event[e].reset != NULL)
                add_place(&places, &m->event[e].reset[i]);
    }
    rewrite_places(m, &places, seams);
}

void singular_parameters_rewrite_outputs(struct model *m, struct buf *seams)
{
    struct buf places = {0};
    for (size_t i = 0; i < m->observable_count; i++)
        add_place(&places, &m->observable[i].node);
    for (size_t i = 0; i < m->output_count; i++)
        add_place(&places, &m->output[i].node);
    rewrite_places(m, &places, seams);
}
