/* See epsilon_terms.h. */
#include "common/model/rewrite/epsilon_terms.h"

#include "common/model/node_places.h"
#include "common/model/rewrite/safe_divisors.h"
#include <math.h>

#define EPSILON_MAX 1e-4

static bool is_small_constant(const struct expr_node *x)
{
    return x->op == NODE_CONSTANT && x->value != round(x->value) &&
           fabs(x->value - round(x->value)) <= EPSILON_MAX;
}

/* A quick test, which spares most models the search. A term 1 + epsilon has been folded. */
static bool has_small_term(const struct expr_graph *g)
{
    for (const struct expr_node *x = g->node; x < g->node + g->count; x++)
        if ((x->op == NODE_ADD || x->op == NODE_SUB) &&
            (is_small_constant(&g->node[x->a]) || is_small_constant(&g->node[x->b])))
            return true;
    return false;
}

bool epsilon_terms_remove(struct model *m)
{
    struct node_places rates = {0};
    for (size_t i = 0; i < m->state_count; i++)
        node_places_add(&rates, &m->state[i].rhs, 1);
    const bool is_found =
        safe_divisors_remove_epsilons(&m->graph, node_places_values(&rates), rates.count);
    node_places_store(&rates);
    node_places_fini(&rates);
    return is_found;
}

bool epsilon_terms_exist(const struct model *m)
{
    if (!has_small_term(&m->graph))
        return false;
    struct model *copy = model_copy(m);
    const bool exist = epsilon_terms_remove(copy);
    model_destroy(copy);
    return exist;
}

bool epsilon_terms_are_harmful(const struct model *m, bool seeks_orbit)
{
    bool keeps_poles = seeks_orbit || model_has_observable(m, OBSERVE_LYAPUNOV);
    for (const struct model_state *x = m->state; x < m->state + m->state_count; x++)
        keeps_poles |= x->is_auxiliary || (m->graph.node[x->rhs].uses & USES_DELAY) != 0;
    return keeps_poles && m->noise == NULL && epsilon_terms_exist(m);
}
