#include "common/hill/methods/tile/tile.h"

#include "common/base/buf.h"
#include "common/hill/methods/tile/plan.h"
#include <stdlib.h>

#define ATTEMPTS 4 /* at fitting a leaf, with more and more stretches */

struct tile {
    const struct ivp *ivp;
    const struct cost_model *cost_model;
    struct tile_nodes nodes;
    struct node_values node_values; /* of the leaf that was fitted last, too */
    struct surface *surface;
    struct products *products;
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
    t->products = products_create(ivp, kernel, &t->node_values);
    t->work = lanes_array(TILE_NODES_WORK);
    return t;
}

void tile_destroy(struct tile *t)
{
    if (t == NULL)
        return;
    surface_destroy(t->surface);
    products_destroy(t->products);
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
    return t->leaf.form == LEAF_SURFACE
               ? surface_fit(t->surface, &t->node_values, &t->nodes, t->work)
               : products_fit(t->products, &t->nodes, t->work);
}

/* Growth that the plan did not see makes a fit too rough: shorter stretches see less of it. -1 when
 * points by themselves cost less. */
static int shorten(const struct tile *t, struct leaf *l)
{
    size_t m = l->form == LEAF_SURFACE ? 2 : l->stretches + (l->stretches + 1) / 2;
    struct leaf more;
    if (cost_model_products(t->cost_model, l, m, &more) != 0 ||
        !cost_model_pays(t->cost_model, &more))
        return -1;
    *l = more;
    return 0;
}

enum leaf_form tile_fit(struct tile *t, const struct leaf *leaf)
{
    if (t->fitted == leaf)
        return t->leaf.form;
    t->fitted = leaf;
    t->leaf = *leaf;
    for (int i = 1; t->leaf.form != LEAF_POINTS && fit(t) != 0; i++)
        if (i == ATTEMPTS || shorten(t, &t->leaf) != 0)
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

struct products *tile_products(struct tile *t)
{
    return t->products;
}

const struct margin *tile_margin(const struct tile *t)
{
    return &t->node_values.margin;
}
