/* See step_cost.h. The factors are typical measured ones; single equations differ by about 1.5. */
#include "common/solver/plan/step_cost.h"

#include "common/base/buf.h"

#define POWER_MAX     6   /* the second-order method monitors higher powers */
#define DENSE_PIECES  400 /* of a table */
#define TABLE_COST    2   /* that the second-order method adds to a step that ends in one */
#define SETTLED_FOLDS 10  /* a monitor hardly limits the steps of a solution that has decayed */

static bool is_switch(enum node_op op)
{
    return op == NODE_ABS || op == NODE_SIGN || op == NODE_STEP || op == NODE_FLOOR ||
           op == NODE_CEIL || op == NODE_ROUND || op == NODE_MIN || op == NODE_MAX ||
           op == NODE_MOD || op == NODE_ATAN2;
}

/* See the marks in taylor/graph_expr.c. */
static bool is_monitored(const struct expr_graph *g, const struct expr_node *n)
{
    switch (n->op) {
    case NODE_DIV:
        return node_varies(g, n->b);
    case NODE_POWI:
        return g->node[n->b].value < 0 || g->node[n->b].value > POWER_MAX;
    case NODE_NEG:
    case NODE_ADD:
    case NODE_SUB:
    case NODE_MUL:
    case NODE_SIN:
    case NODE_COS:
    case NODE_TAN:
    case NODE_SINH:
    case NODE_COSH:
        return false;
    default:
        return n->op < NODE_WHERE && !is_switch(n->op);
    }
}

/* Whether the node depends on z or z', given that for the earlier nodes. */
static bool depends_on_z(const struct expr_node *n, const bool *has_z)
{
    const node_id operand[] = {n->a, n->b, n->c};
    bool depends = n->op == NODE_STATE && n->index < 2;
    for (size_t i = 0; i < sizeof operand / sizeof *operand; i++)
        depends |= operand[i] != NODE_NONE && has_z[operand[i]];
    return depends;
}

/* The breakpoints of w are known in advance, and a function of t alone is cheap to monitor. */
static enum step_kind classify_node(const struct model *m, const struct expr_node *n,
                                    const bool *has_z, bool has_drive)
{
    if (n->op == NODE_TABLE)
        return m->table[n->index].pieces >= DENSE_PIECES ? STEP_TABULATED : STEP_PLAIN;
    const struct expr_graph *g = &m->graph;
    const bool is_of_z = n->op == NODE_DIV ? has_z[n->b] : depends_on_z(n, has_z);
    if (is_switch(n->op))
        return is_of_z || !has_drive ? STEP_SWITCHED : STEP_PLAIN;
    if (!is_monitored(g, n))
        return STEP_PLAIN;
    if (!is_of_z)
        return has_drive ? STEP_SEGMENTED : STEP_PLAIN;
    return n->op == NODE_POWI && g->node[n->b].value > 0 ? STEP_SWITCHED : STEP_MONITORED;
}

/* A fractional power of a switch, as in Hertzian contact, has no series at that switch. Both
 * methods then spend their time on approaching it, and the second-order one stays the faster. */
static bool is_singular_at_switch(const struct expr_graph *g, const struct expr_node *n)
{
    return (n->op == NODE_POW || n->op == NODE_SQRT) && is_switch(g->node[n->a].op);
}

enum step_kind step_cost_classify(const struct model *m, bool has_drive)
{
    const struct expr_graph *g = &m->graph;
    bool *is_used = node_reachable(g, &m->state[1].rhs, 1), is_singular = false;
    bool *has_z = mem_alloc(g->count, sizeof *has_z);
    enum step_kind kind = STEP_PLAIN;
    for (node_id i = 0; i < (node_id)g->count; i++) {
        if (!is_used[i] || !node_varies(g, i))
            continue;
        const enum step_kind own = classify_node(m, &g->node[i], has_z, has_drive);
        has_z[i] = depends_on_z(&g->node[i], has_z);
        kind = own > kind ? own : kind;
        is_singular |= is_singular_at_switch(g, &g->node[i]);
    }
    mem_free(has_z);
    mem_free(is_used);
    return is_singular ? STEP_PLAIN : kind;
}

struct step_cost step_cost_of(enum step_kind kind, struct step_run run)
{
    static const struct step_cost cost[] = {[STEP_PLAIN] = {1, 1},
                                            [STEP_TABULATED] = {1, 1},
                                            [STEP_MONITORED] = {3, 4},
                                            [STEP_SEGMENTED] = {2, 6},
                                            [STEP_SWITCHED] = {2.5, 12}};
    struct step_cost own = cost[kind];
    if (kind == STEP_MONITORED)
        own.general *= 1 + SETTLED_FOLDS / (SETTLED_FOLDS + run.folds);
    if (kind == STEP_TABULATED || kind == STEP_MONITORED)
        own.general += TABLE_COST * run.table_share;
    return own;
}
