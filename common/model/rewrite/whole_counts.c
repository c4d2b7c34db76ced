/* See whole_counts.h. */
#include "common/model/rewrite/whole_counts.h"

#include "common/model/node_places.h"
#include "common/model/noise.h"
#include <math.h>

#define DISTANCE_MAX 0x1p-26 /* from a whole number; N (1 - f) is this accurate up to N = 10^8 */

/* What remains of a cancellation, such as 7 - 100*0.07, is a multiple of this. A number that is
 * small on purpose, such as 1e-12, is not, and is therefore not rounded to 0. */
#define RESIDUE_UNIT 0x1p-64

/* Flags of a node, on the assumption that all states are whole. */
enum { MAY_BE_FRACTION = 1, HAS_SUM = 2 };

static unsigned classify_node(const struct expr_node *x, const unsigned *flags)
{
    // clang-format off
    switch (x->op) {
    case NODE_CONSTANT:
        return x->value == floor(x->value) ? 0 : MAY_BE_FRACTION;
    case NODE_STATE: case NODE_SIGN: case NODE_STEP: case NODE_FLOOR: case NODE_CEIL:
    case NODE_ROUND:
        return 0;
    case NODE_NEG: case NODE_ABS: case NODE_MOD:
        return flags[x->a];
    case NODE_ADD: case NODE_SUB:
        return flags[x->a] | flags[x->b] | HAS_SUM;
    case NODE_MUL:
        return flags[x->a] | flags[x->b];
    case NODE_MIN: case NODE_MAX: /* a count may have any cap */
        return flags[x->a] == HAS_SUM || flags[x->b] == HAS_SUM ? HAS_SUM : flags[x->a] | flags[x->b];
    case NODE_WHERE:
        return flags[x->b] | flags[x->c];
    default:
        return MAY_BE_FRACTION;
    }
    // clang-format on
}

/* Returns an owned flag for each state. */
static bool *find_counts(const struct model *m)
{
    const struct expr_graph *g = &m->graph;
    unsigned *flags AUTO_FREE = mem_alloc(g->count, sizeof *flags);
    bool *is_count = mem_alloc(m->state_count, sizeof *is_count);
    for (size_t n = 0; n < g->count; n++)
        flags[n] = classify_node(&g->node[n], flags);
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
        for (size_t i = 0; i < m->noise->variable_count; i++) {
            const node_id reset = model_find_reset(e, i);
            is_count[i] |=
                reset != NODE_NONE && flags[reset] == HAS_SUM && node_is(g, m->state[i].rhs, 0);
        }
    for (size_t k = 0; k < m->noise->term_count; k++)
        is_count[m->noise->term[k].state] = false;
    return is_count;
}

static node_id round_if_near(struct expr_graph *g, node_id x)
{
    /* Unlike round, this never gives -0. */
    const node_id whole = node_call(g, NODE_FLOOR, node_add(g, x, node_constant(g, 0.5)));
    const node_id distance = node_call(g, NODE_ABS, node_sub(g, x, whole));
    const node_id margin = node_sub(g, node_constant(g, DISTANCE_MAX), distance);
    const node_id is_near = node_call(g, NODE_STEP, margin);
    const node_id low_digits = node_apply(g, NODE_MOD, distance, node_constant(g, RESIDUE_UNIT));
    return node_where(g, is_near, node_where(g, low_digits, x, whole), x);
}

static void substitute_in_uses(struct model *m, const node_id *from, const node_id *to,
                               size_t pairs)
{
    struct node_places places = {0};
    for (struct model_event *e = m->event; e < m->event + m->event_count; e++) {
        node_places_add(&places, &e->condition, 1);
        node_places_add(&places, &e->whole, 1);
        node_places_add(&places, &e->rate, 1);
        node_places_add(&places, e->reset, m->state_count);
    }
    for (struct observable *o = m->observable; o < m->observable + m->observable_count; o++) {
        node_places_add(&places, &o->node, 1);
        node_places_add(&places, &o->trigger.node, 1);
    }
    node_id *node = node_places_values(&places);
    node_substitute(&m->graph, node, places.count, from, to, pairs, node);
    node_places_store(&places);
    node_places_fini(&places);
}

void whole_counts_round(struct model *m)
{
    bool *is_count AUTO_FREE = find_counts(m);
    node_id *from AUTO_FREE = mem_alloc(2 * m->state_count, sizeof *from),
                  *to = from + m->state_count;
    size_t pairs = 0;
    for (size_t i = 0; i < m->noise->variable_count; i++) {
        if (!is_count[i] || m->state[i].initial == NODE_NONE)
            continue;
        from[pairs] = m->state[i].initial;
        to[pairs] = m->state[i].initial = round_if_near(&m->graph, from[pairs]);
        pairs++;
        if (m->noise->start != NULL)
            m->noise->start[i] = round_if_near(&m->graph, m->noise->start[i]);
    }
    substitute_in_uses(m, from, to, pairs);
}
