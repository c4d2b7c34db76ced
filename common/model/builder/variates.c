/* See variates.h. */
#include "common/model/builder/variates.h"

#include "common/expr/node_map.h"
#include "common/model/builder/noise_text.h"
#include "common/model/noise.h"

/* For both distributions; no formula is likely to be singular there. */
#define TYPICAL_VALUE 0.4321

static size_t count_variates(const struct builder *b)
{
    const struct noise_text *text = b->d->noise;
    return text != NULL ? text->names[RANDOM_UNIFORM].count + text->names[RANDOM_NORMAL].count : 0;
}

static size_t find_first_parameter(const struct builder *b)
{
    return b->d->parameter_count + b->m->noise->count;
}

void variates_declare(struct builder *b)
{
    for (size_t kind = RANDOM_UNIFORM; b->d->noise != NULL && kind < RANDOM_KINDS; kind++)
        for (size_t j = 0; j < b->d->noise->names[kind].count; j++)
            model_add_parameter(b->m, b->d->noise->names[kind].list[j].name);
}

/* Returns owned flags: the variates that appear in the nodes. */
static bool *find_used(const struct builder *b, const node_id *nodes, size_t count)
{
    const struct expr_graph *g = &b->m->graph;
    const size_t first = find_first_parameter(b), end = first + count_variates(b);
    bool *is_reached AUTO_FREE = node_reachable(g, nodes, count),
                     *is_used = mem_alloc(end - first, 1);
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node *x = &g->node[n];
        if (is_reached[n] && x->op == NODE_PARAMETER && x->index >= first && x->index < end)
            is_used[x->index - first] = true;
    }
    return is_used;
}

int variates_forbid(struct builder *b, const node_id *nodes, size_t count)
{
    if (count_variates(b) == 0)
        return 0;
    bool *is_used AUTO_FREE = find_used(b, nodes, count);
    size_t v = 0;
    while (v < count_variates(b) && !is_used[v])
        v++;
    if (v == count_variates(b))
        return 0;
    const char *name = b->m->parameter[find_first_parameter(b) + v];
    build_fail(b, b->faulty, "the variate %s can appear only in \"start\" and \"set\"", name);
    return err_hint(b->parser.err,
                    "for a random parameter, add the equation k' = 0, and \"k\": \"%s\" to "
                    "\"start\"",
                    name);
}

/* Lists the variates in the nodes. Returns their owned temporary parameters. */
static node_id *list_variates(struct builder *b, const node_id *nodes, size_t count,
                              struct variate_list *out)
{
    bool *is_used AUTO_FREE = find_used(b, nodes, count);
    node_id *parameter = mem_alloc(count_variates(b), sizeof *parameter);
    for (size_t v = 0; v < count_variates(b); v++) {
        if (!is_used[v])
            continue;
        out->uniform_count += v < b->d->noise->names[RANDOM_UNIFORM].count;
        parameter[out->count++] =
            node_variable(&b->m->graph, NODE_PARAMETER, find_first_parameter(b) + v);
    }
    return parameter;
}

static void finish_resets(struct builder *b)
{
    struct model *m = b->m;
    struct variate_list *list = &m->noise->reset_variates;
    struct buf resets AUTO_FINI = {0};
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
        if (e->reset != NULL)
            buf_add(&resets, e->reset, m->state_count * sizeof *e->reset);
    node_id *from AUTO_FREE =
        list_variates(b, (const void *)resets.data, resets.len / sizeof *from, list);
    node_id *to AUTO_FREE = mem_alloc(list->count, sizeof *to);
    for (size_t v = 0; v < list->count; v++) {
        to[v] = model_add_state(m, m->parameter[m->graph.node[from[v]].index]);
        struct model_state *state = &m->state[m->state_count - 1];
        state->rhs = state->initial = node_constant(&m->graph, 0);
    }
    for (struct model_event *e = m->event; e < m->event + m->event_count; e++)
        if (e->reset != NULL)
            node_substitute(&m->graph, e->reset, m->state_count, from, to, list->count, e->reset);
}

static void finish_start(struct builder *b)
{
    struct model *m = b->m;
    struct model_noise *noise = m->noise;
    const size_t n = noise->variable_count;
    node_id *initial AUTO_FREE = mem_alloc(n, sizeof *initial);
    for (size_t i = 0; i < n; i++)
        initial[i] = m->state[i].initial;
    node_id *from AUTO_FREE = list_variates(b, initial, n, &noise->start_variates);
    const size_t count = noise->start_variates.count;
    node_id *to AUTO_FREE = mem_alloc(2 * count, sizeof *to), *typical = to + count;
    for (size_t v = 0; v < count; v++) {
        to[v] = node_variable(&m->graph, NODE_STATE, v);
        typical[v] = node_constant(&m->graph, TYPICAL_VALUE);
    }
    if (count > 0) {
        noise->start = mem_alloc(n, sizeof *noise->start);
        node_substitute(&m->graph, initial, n, from, to, count, noise->start);
        node_substitute(&m->graph, initial, n, from, typical, count, initial);
    }
    for (size_t i = 0; i < n; i++)
        m->state[i].initial = initial[i];
}

/* The start rule examines typical values. */
static void finish_start_rule(struct builder *b)
{
    struct expr_graph *g = &b->m->graph;
    for (struct model_event *e = b->m->event; e < b->m->event + b->m->event_count; e++) {
        node_id node[] = {e->start.occurs, e->start.is_ambiguous};
        struct node_map map = {0};
        for (size_t v = 0; e->start.occurs != NODE_NONE && v < count_variates(b); v++)
            node_map_add(&map, node_variable(g, NODE_PARAMETER, find_first_parameter(b) + v),
                         node_constant(g, TYPICAL_VALUE));
        node_map_apply(&map, g, node, 2);
        e->start.occurs = node[0];
        e->start.is_ambiguous = node[1];
    }
}

void variates_finish(struct builder *b)
{
    if (b->m->noise == NULL)
        return;
    b->m->noise->variable_count = b->m->state_count;
    if (count_variates(b) == 0)
        return;
    finish_start(b);
    finish_resets(b);
    finish_start_rule(b);
}
