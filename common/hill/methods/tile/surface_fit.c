#include "common/hill/methods/tile/surface_fit.h"

#include <string.h>

#define DROP  0.02 /* of the tolerance: what the fit may drop */
#define ALLOW 0.5  /* of the tolerance: what a leaf may be off by in all, at all but ... */
#define FEW   0.05 /* ... this share of its nodes */

static int solve_nodes(struct node_values *s, struct tile_nodes *nodes)
{
    for (size_t r = 0; r < nodes->rows + TILE_NODES_SPOT_ROWS; r++) {
        tile_nodes_row(nodes, r);
        for (size_t b = 0; b < (r < nodes->rows ? nodes->blocks : 1); b++) {
            tile_nodes_block(nodes, b);
            if (node_values_read(s, nodes, b) != 0)
                return -1;
        }
    }
    return 0;
}

static int fit_sheet(struct surface *f, const struct node_values *s, const struct tile_nodes *nodes,
                     size_t i, double *work)
{
    const struct probe_values *p = &s->probe[i];
    struct sheet *to = &f->sheet[i];
    struct fit fit;
    double tolerance = f->tolerance * tile_nodes_quantile(nodes, p->size, FEW);
    tile_nodes_fit(nodes, p->value, DROP * tolerance, work, &fit);
    to->na = fit.na;
    to->nq = fit.nq;
    memcpy(to->coef, fit.coef, (size_t)(fit.na + 1) * (size_t)(fit.nq + 1) * sizeof *to->coef);
    f->constant[i] = tile_nodes_off(nodes, &fit, p->value);
    return f->constant[i] <= ALLOW * tolerance ? 0 : -1;
}

int surface_fit(struct surface *f, struct node_values *s, struct tile_nodes *nodes, double *work)
{
    node_values_begin(s);
    if (solve_nodes(s, nodes) != 0)
        return -1;
    for (size_t i = 0; i < f->outputs->probe_count; i++)
        if (fit_sheet(f, s, nodes, i, work) != 0)
            return -1;
    node_values_end(s, nodes);
    return 0;
}
