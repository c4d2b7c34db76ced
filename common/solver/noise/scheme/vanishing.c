/* See vanishing.h. The graph folds the nodes, once their parameters are constants. */
#include "common/solver/noise/scheme/vanishing.h"

bool *vanishing_find(const struct model *m, const struct variable_values *parameter,
                     const node_id *nodes, size_t count)
{
    struct expr_graph folded = {0};
    node_id *image AUTO_FREE = mem_alloc(m->graph.count + count, sizeof *image);
    node_id *root = image + m->graph.count;
    bool *vanishes = mem_alloc(count, sizeof *vanishes);
    bool *is_used AUTO_FREE = node_reachable(&m->graph, nodes, count);
    for (size_t i = 0; i < m->graph.count; i++) {
        const struct expr_node *x = &m->graph.node[i];
        image[i] = is_used[i] && x->op == NODE_PARAMETER
                       ? node_constant(&folded, *parameter[x->index].value)
                       : NODE_NONE;
    }
    node_transfer(&folded, &m->graph, nodes, count, image, root);
    for (size_t k = 0; k < count; k++)
        vanishes[k] = root[k] != NODE_NONE && folded.node[root[k]].op == NODE_CONSTANT &&
                      folded.node[root[k]].value == 0;
    expr_graph_fini(&folded);
    return vanishes;
}

bool *vanishing_find_events(const struct model *m, const struct variable_values *parameter)
{
    node_id *rate AUTO_FREE = mem_alloc(m->event_count, sizeof *rate);
    for (size_t k = 0; k < m->event_count; k++)
        rate[k] = m->event[k].rate;
    return vanishing_find(m, parameter, rate, m->event_count);
}
