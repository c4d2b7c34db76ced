/* See stages.h. A drive such as (t >= 0)*sin(t) is not periodic as it is written. It is periodic
 * wherever a steady solution is integrated, however, if that integration starts after the switch
 * and runs forward. Such a switch is therefore replaced by its final value. The times are read
 * later than the equations, so the requirement that justifies this is added later too. */
#include "common/model/builder/search/stages.h"

#include "common/model/compact.h"

/* The switch step(margin), whose margin changes at a constant rate. */
struct past_switch {
    node_id margin, rate;
};

size_t past_switches_list(const struct expr_graph *g, const node_id *root, size_t root_count,
                          node_id **step)
{
    bool *is_nonlinear AUTO_FREE = node_find_nonlinear_in_time(g);
    size_t count = 0;
    *step = mem_alloc(2 * g->count, sizeof **step);
    FOR_REACHABLE (n, g, root, root_count) {
        const struct expr_node x = g->node[n];
        if (x.op == NODE_STEP && !is_nonlinear[x.a] &&
            (x.uses & ~(unsigned)USES_PARAMETER) == USES_TIME)
            (*step)[count++] = n;
    }
    return count;
}

void past_switches_remove(struct builder *b)
{
    struct expr_graph *g = &b->m->graph;
    size_t root_count;
    node_id *root AUTO_FREE = search_list_flow(b->m, 0, &root_count), *step;
    const size_t count = past_switches_list(g, root, root_count, &step);
    node_id *final = step + count;
    for (size_t k = 0; k < count; k++) {
        const node_id margin = g->node[step[k]].a;
        const struct past_switch s = {margin,
                                      node_derivative(g, margin, node_variable(g, NODE_TIME, 0))};
        buf_add(&b->search->past_switches, &s, sizeof s);
        final[k] = node_call(g, NODE_STEP, s.rate);
    }
    if (count > 0)
        model_substitute(b->m, step, final, count);
    mem_free(step);
}

int past_switches_require(struct builder *b)
{
    static const char reason[] = "the equations are not periodic, because a term is switched on or "
                                 "off after the initial time; switch it at that time or before, or "
                                 "remove \"steady\" and integrate for a long time";
    struct expr_graph *g = &b->m->graph;
    const struct model_times times = b->m->times;
    const struct past_switch *s = (const void *)b->search->past_switches.data;
    const size_t count = b->search->past_switches.len / sizeof *s;
    if (count == 0)
        return 0;
    const node_id t = node_variable(g, NODE_TIME, 0);
    for (size_t k = 0; k < count; k++) {
        node_id lead = node_mul(g, s[k].margin, s[k].rate);
        lead = node_replace(g, lead, t, times.from);
        const node_id is_past =
            node_mul(g, node_call(g, NODE_STEP, lead), node_call(g, NODE_ABS, s[k].rate));
        if (stages_require(b, NULL, is_past, reason) != 0)
            return -1;
    }
    const node_id span = node_sub(g, times.to, times.from);
    return stages_require(b, NULL, node_call(g, NODE_STEP, span),
                          "a steady state whose drive is switched on cannot be integrated "
                          "backward; let the times in \"t\" increase");
}
