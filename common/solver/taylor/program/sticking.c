/* Static friction (model/rewrite/static_friction.h) replaces the limits from which sliding.c builds
 * a sliding motion. The rates beside the surface stay as they are. */
#include "common/solver/taylor/program/builder.h"

#include "common/base/buf.h"
#include "common/model/rewrite/static_friction.h"

_Static_assert(STATIC_FRICTION_MAX <= SURFACES_MAX, "each contact needs a surface");

const struct static_friction *sticking_find(struct translation *t, int surface)
{
    const struct system *s = t->system;
    for (size_t i = 0; i < s->friction_count && t->graph->node[surface].op == GRAPH_SIGN; i++)
        if (graph_switches_with(t->graph, surface, translate(t, s->friction[i].margin)))
            return &s->friction[i];
    return NULL;
}

/* Translates the limits in which the equalities keep their values on the surface. */
static void translate_with_equalities(struct translation *t, int surface, int side,
                                      const node_id *equality, const node_id *node, size_t count,
                                      int *image)
{
    bool *is_used AUTO_FREE = node_reachable(&t->system->model->graph, node, count);
    node_id *used AUTO_FREE = mem_alloc(t->system->model->graph.count, sizeof *used);
    size_t n = 0;
    for (; *equality != NODE_NONE; equality++)
        if (is_used[*equality])
            used[n++] = *equality;
    int *on_surface AUTO_FREE = allocate_nodes(n);
    translate_on_surface(t, surface, 0, used, n, on_surface);
    for (size_t i = 0; i < n; i++)
        t->limit_image[used[i]] = on_surface[i];
    translate_on_surface(t, surface, side, node, count, image);
    for (size_t i = 0; i < n; i++)
        t->limit_image[used[i]] = GRAPH_NONE;
}

void sticking_translate(struct translation *t, int surface, int side, const node_id *node,
                        size_t count, int *image)
{
    translate_on_surface(t, surface, side, node, count, image);
    const struct static_friction *f = sticking_find(t, surface);
    if (f == NULL)
        return;
    int *at_rest AUTO_FREE = allocate_nodes(count), applies;
    translate_on_surface(t, surface, side, &f->applies, 1, &applies);
    if (f->kind == STATIC_FRICTION_COEFFICIENT)
        translate_with_equalities(t, surface, side, f->equality, node, count, at_rest);
    else
        translate_on_surface(t, surface, 0, node, count, at_rest);
    for (size_t i = 0; i < count; i++)
        image[i] = graph_hold(t->graph, applies, image[i], at_rest[i]);
}
