#include "common/hill/methods/tile/tile.h"

#include "common/hill/methods/tile/plan.h"

struct tile {
    const struct ivp *ivp;
    const struct cost_model *cost_model;
    struct tile_nodes nodes;
    struct node_values node_values; /* of the leaf that was fitted last, too */
    struct surface *surface;
    double *work;  /* TILE_NODES_WORK */
    size_t q0, a0; /* where the tile at hand begins */
    struct buf leaves;         /* struct leaf */
    size_t leaf_count;         /* 0 before the first tile */
    const struct leaf *fitted; /* NULL: none of them yet */
    struct leaf leaf;          /* as it was fitted */
};

struct tile *tile_create(const struct ivp *ivp, const struct cost_model *cost_model,
                         const struct parts *fine, const struct kernel *kernel)
{
    struct tile *t = mem_alloc(1, sizeof *t);
    t->ivp = ivp;
    t->cost_model = cost_model;
    tile_nodes_init(&t->nodes, fine, kernel);
    node_values_init(&t->node_values, ivp, fine, kernel);
    t->surface =
        surface_create(&ivp->outputs, kernel->leaf, &t->node_values.margin, ivp->tolerance);
    t->work = lanes_array(TILE_NODES_WORK);
    return t;
}

void tile_destroy(struct tile *t)
{
    if (t == NULL)
        return;
    surface_destroy(t->surface);
    node_values_fini(&t->node_values);
    tile_nodes_fini(&t->nodes);
    mem_free(t->work);
    buf_fini(&t->leaves);
    mem_free(t);
}

const struct leaf *tile_at(struct tile *t, const struct leaf *root, size_t *count)
{
    if (t->leaf_count == 0 || t->q0 != root->q0 || t->a0 != root->a0) {
        t->q0 = root->q0;
        t->a0 = root->a0;
        t->leaf_count = plan_root(t->cost_model, root, t->ivp->q, t->ivp->a, &t->leaves);
        t->fitted = NULL;
    }
    *count = t->leaf_count;
    return (const void *)t->leaves.data;
}

static int fit(struct tile *t)
{
    tile_nodes_lay(&t->nodes, &t->leaf);
    return surface_fit(t->surface, &t->node_values, &t->nodes, t->work);
}

enum leaf_form tile_fit(struct tile *t, const struct leaf *leaf)
{
    if (t->fitted == leaf)
        return t->leaf.form;
    t->fitted = leaf;
    t->leaf = *leaf;
    if (t->leaf.form == LEAF_SURFACE && fit(t) != 0)
        t->leaf.form = LEAF_POINTS;
    return t->leaf.form;
}

void tile_narrow(struct tile *t, size_t first, size_t end)
{
    margin_narrow(&t->node_values.margin, first, end);
}

struct surface *tile_surface(struct tile *t)
{
    return t->surface;
}
