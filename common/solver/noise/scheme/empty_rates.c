/* See empty_rates.h. */
#include "common/solver/noise/scheme/empty_rates.h"

#include "common/model/node_places.h"

struct rewriting {
    node_id image;
    bool has_quotient; /* whose divisor may be 0 */
};

static bool may_vanish(const struct expr_graph *g, node_id divisor)
{
    const struct expr_node *x = &g->node[divisor];
    const bool has_offset =
        x->op == NODE_ADD && (g->node[x->a].value > 0 || g->node[x->b].value > 0);
    return uses_states(g, divisor) && !has_offset;
}

/* Differences and functions keep their operands: 1 - S/N has no natural value for S = N = 0. */
static struct rewriting rewrite_node(struct expr_graph *g, node_id n, const struct rewriting *r)
{
    const struct expr_node x = g->node[n];
    const struct rewriting a = r[x.a], b = r[x.b];
    const bool divides = (x.op == NODE_DIV && may_vanish(g, x.b)) ||
                         (x.op == NODE_POWI && g->node[x.b].value < 0 && may_vanish(g, x.a));
    if (!divides && !a.has_quotient && !b.has_quotient && !r[x.c].has_quotient)
        return (struct rewriting){n, false};
    const node_id zero = NUMBER(0);
    // clang-format off
    switch (x.op) {
    case NODE_DIV:
        n = WHERE(a.image, DIV(a.image, x.b), zero);
        break;
    case NODE_MUL:
        n = MUL(a.image, b.image);
        n = a.has_quotient ? WHERE(b.image, n, zero) : n;
        n = b.has_quotient ? WHERE(a.image, n, zero) : n;
        break;
    case NODE_WHERE:
        n = WHERE(x.a, b.image, r[x.c].image);
        break;
    case NODE_NEG: case NODE_ADD: case NODE_MIN: case NODE_MAX: case NODE_POWI: case NODE_POW:
        n = node_apply(g, x.op, a.image, b.image);
        break;
    default:
        break;
    }
    // clang-format on
    return (struct rewriting){n, true};
}

void empty_rates_rewrite(struct expr_graph *g, node_id *rate, size_t count)
{
    const struct node_list parts = node_list_expand(g, rate, count);
    struct rewriting *storage AUTO_FREE = mem_alloc(g->count + 1, sizeof *storage),
                              *r = storage + 1;
    r[NODE_NONE].image = NODE_NONE;
    for (size_t k = 0; k < parts.count; k++)
        r[parts.node[k]] = rewrite_node(g, parts.node[k], r);
    for (size_t k = 0; k < count; k++)
        rate[k] = r[rate[k]].image;
    mem_free(parts.node);
}

void empty_rates_define(struct sde *e)
{
    struct node_places rates = {0};
    for (size_t k = 0; k < e->model->event_count; k++) {
        const size_t clock = e->draws.event[k].clock;
        if (clock == 0)
            continue;
        node_places_add(&rates, &e->model->state[clock].rhs, 1);
        node_places_add(&rates, &e->drift[clock], 1);
        node_places_add(&rates, &e->slow_drift[clock], 1);
    }
    empty_rates_rewrite(e->graph, node_places_values(&rates), rates.count);
    node_places_store(&rates);
    node_places_fini(&rates);
}
