/* See averages.h. The kinds are ordered so that a formula has the greatest kind of its parts. */
#include "common/model/averages.h"

#include "common/model/compact.h"
#include "common/model/nesting.h"
#include "common/model/sample.h"
#include "common/model/search.h"

/* A frequency counts the crossings of the middle between two extrema. The exact level hardly
 * matters to it, so it has an error although the extrema have none. */
struct kinds {
    enum average_error own, in_frequency;
};

static enum average_error find_weaker(enum average_error a, enum average_error b)
{
    return a > b ? a : b;
}

static struct kinds combine_nodes(const struct kinds *of_node, const node_id *node, size_t count)
{
    struct kinds all = {AVERAGE_ERROR_ROUNDING, AVERAGE_ERROR_ROUNDING};
    for (size_t k = 0; k < count; k++)
        if (node[k] != NODE_NONE) {
            all.own = find_weaker(of_node[node[k]].own, all.own);
            all.in_frequency = find_weaker(of_node[node[k]].in_frequency, all.in_frequency);
        }
    return all;
}

static struct kinds classify_observable(const struct model *m, const struct observable *o,
                                        const struct kinds *of_node)
{
    const struct kinds trigger = combine_nodes(of_node, &o->trigger.node, 1);
    const enum average_error inner =
        find_weaker(combine_nodes(of_node, (node_id[]){o->node, o->from, o->to}, 3).own,
                    o->kind == OBSERVE_FREQUENCY ? trigger.in_frequency : trigger.own);
    enum average_error own = AVERAGE_ERROR_NONE;
    if (averages_use_blocks(o) || o->kind == OBSERVE_LYAPUNOV)
        own = find_weaker(AVERAGE_ERROR_STATISTICAL, inner);
    else if (o->kind == OBSERVE_PERIOD || o->role == AVERAGE_TOTAL ||
             (o->kind == OBSERVE_END && sample_end_is_fixed(m)))
        own = AVERAGE_ERROR_ROUNDING;
    else if (o->kind == OBSERVE_SAMPLE || o->kind == OBSERVE_SAMPLES)
        own = inner;
    else if (o->kind == OBSERVE_FORMULA)
        own = of_node[o->formula].own;
    return (struct kinds){own, o->kind == OBSERVE_MAX || o->kind == OBSERVE_MIN ? inner : own};
}

/* The node of an observable may precede those of its signal, so each pass settles only one level of
 * nesting. */
enum average_error *averages_classify_nodes(const struct model *m)
{
    struct kinds *of_node AUTO_FREE = mem_alloc(m->graph.count, sizeof *of_node);
    for (int pass = 0; pass <= NESTING_LEVEL_MAX; pass++)
        for (size_t n = 0; n < m->graph.count; n++) {
            const struct expr_node *x = &m->graph.node[n];
            of_node[n] = x->op == NODE_OBSERVABLE && x->index < m->observable_count
                             ? classify_observable(m, &m->observable[x->index], of_node)
                             : combine_nodes(of_node, (node_id[]){x->a, x->b, x->c}, 3);
        }
    enum average_error *kind = mem_alloc(m->graph.count, sizeof *kind);
    for (size_t n = 0; n < m->graph.count; n++)
        kind[n] = of_node[n].own;
    return kind;
}

enum average_error *averages_classify_outputs(const struct model *m)
{
    const struct model *source = m->search != NULL ? m->search->stage[SEARCH_RESULTS] : m;
    enum average_error *of_node AUTO_FREE = averages_classify_nodes(source);
    enum average_error *kind = mem_alloc(m->output_count + 1, sizeof *kind);
    for (size_t k = 0; k < m->output_count; k++)
        kind[k] = of_node[source->output[k].node];
    return kind;
}

size_t averages_count_outputs(const struct model *m, enum average_error kind)
{
    enum average_error *of_output AUTO_FREE = averages_classify_outputs(m);
    size_t count = 0;
    for (size_t k = 0; k < m->output_count; k++)
        count += of_output[k] == kind;
    return count;
}

bool averages_have_moments(const struct model *m)
{
    for (size_t i = 0; i < m->observable_count; i++)
        if (m->observable[i].moment > 0)
            return true;
    return false;
}

node_id averages_make_integrand(struct expr_graph *g, const struct observable *o, node_id signal,
                                node_id origin)
{
    if (o->moment == 0)
        return signal;
    const node_id deviation = node_sub(g, signal, origin);
    return o->moment == 1 ? deviation : node_mul(g, deviation, deviation);
}

/* ---- formulas ---- */

/* What a node consists of. */
struct contents {
    unsigned averages; /* how often they occur; 2 stands for more as well */
    bool has_others;   /* anything but averages, numbers, parameters and the final time */
};

static struct contents describe_observable(const struct model *m, const struct observable *o,
                                           unsigned level)
{
    const bool is_average =
        m->noise != NULL ? o->kind == OBSERVE_SAMPLE && o->length == 1
                         : level == 0 && (o->kind == OBSERVE_MEAN || o->kind == OBSERVE_COUNT);
    return (struct contents){is_average, !is_average && o->kind != OBSERVE_END};
}

/* Returns an owned entry for each node. */
static struct contents *list_contents(const struct model *m)
{
    struct contents *contents = mem_alloc(m->graph.count, sizeof *contents);
    unsigned *level AUTO_FREE = nesting_find_levels(m);
    for (size_t n = 0; n < m->graph.count; n++) {
        const struct expr_node *x = &m->graph.node[n];
        const node_id operand[] = {x->a, x->b, x->c};
        struct contents *own = &contents[n];
        own->has_others = (x->uses & ~(unsigned)(USES_PARAMETER | USES_OBSERVABLE)) != 0;
        if (x->op == NODE_OBSERVABLE && x->index < m->observable_count)
            *own = describe_observable(m, &m->observable[x->index], level[x->index]);
        for (size_t k = 0; k < 3 && operand[k] != NODE_NONE; k++) {
            own->averages += contents[operand[k]].averages;
            own->has_others |= contents[operand[k]].has_others;
        }
        own->averages = own->averages < 2 ? own->averages : 2;
    }
    return contents;
}

/* Appends the largest parts of the outputs that are formulas of several averages. */
static void list_formulas(const struct model *m, struct buf *formulas)
{
    struct contents *contents AUTO_FREE = list_contents(m);
    bool *is_reached AUTO_FREE = mem_alloc(m->graph.count, sizeof *is_reached);
    for (size_t k = 0; k < m->output_count; k++)
        is_reached[m->output[k].node] = true;
    for (node_id n = (node_id)m->graph.count; n-- > 0;) {
        const struct expr_node *x = &m->graph.node[n];
        const node_id operand[] = {x->a, x->b, x->c};
        if (!is_reached[n] || contents[n].averages < 2)
            continue;
        if (!contents[n].has_others)
            buf_add(formulas, &n, sizeof n);
        for (size_t k = 0; contents[n].has_others && k < 3 && operand[k] != NODE_NONE; k++)
            is_reached[operand[k]] = true;
    }
}

/* out[k] is formula[k] with each sample replaced by its argument. */
static void unwrap_samples(struct model *m, const node_id *formula, size_t count, node_id *out)
{
    node_id *from AUTO_FREE = mem_alloc(2 * m->observable_count, sizeof *from);
    node_id *to = from + m->observable_count;
    for (size_t i = 0; i < m->observable_count; i++) {
        from[i] = node_variable(&m->graph, NODE_OBSERVABLE, i);
        to[i] = m->observable[i].kind == OBSERVE_SAMPLE ? m->observable[i].node : from[i];
    }
    node_substitute(&m->graph, formula, count, from, to, m->observable_count, out);
}

void averages_join_formulas(struct model *m)
{
    struct buf list = {0};
    if (m->has_statistical_control)
        list_formulas(m, &list);
    if (list.len == 0)
        return;
    const node_id *formula = (const void *)list.data;
    const size_t count = list.len / sizeof *formula;
    node_id *joined AUTO_FREE = mem_alloc(count, sizeof *joined);
    unwrap_samples(m, formula, count, joined);
    for (size_t k = 0; k < count; k++) {
        struct observable o = observable_of(m->noise != NULL ? OBSERVE_SAMPLE : OBSERVE_FORMULA);
        *(m->noise != NULL ? &o.node : &o.formula) = joined[k];
        joined[k] = model_add_observable(m, &o);
    }
    model_substitute(m, formula, joined, count);
    buf_fini(&list);
}
