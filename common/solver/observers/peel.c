/* See peel.h. */
#include "common/solver/observers/peel.h"

#include "common/expr/op_traits.h"
#include "common/model/rewrite/one_sided.h"
#include "common/model/rewrite/switch_merge.h"
#include "common/model/rewrite/switch_reduce.h"
#include <math.h>

enum { FACTOR_DEPTH_MAX = 6 };

static bool varies(const struct expr_graph *g, node_id n)
{
    return n != NODE_NONE && (g->node[n].uses & (USES_TIME | USES_STATE));
}

/* An operation with one operand that varies in time. */
struct layer {
    node_id inner, other;
    int slope; /* its sign; 0 if it is unknown or changes */
};

static bool is_positive_number(const struct expr_graph *g, node_id n)
{
    const struct expr_node *c = &g->node[n];
    return c->op == NODE_CONSTANT && isfinite(c->value) && c->value > 0;
}

static int find_slope(const struct expr_graph *g, const struct expr_node *n, bool is_left)
{
    const struct op_traits *traits = op_traits(n->op);
    const enum node_op inner = g->node[n->a].op;
    /* The error of a sine would take its peak beyond the domain of asin. */
    if (isfinite(traits->domain.high) && (inner == NODE_SIN || inner == NODE_COS))
        return 0;
    /* A smooth function such as atan stays finite at a pole of its argument. */
    if (isfinite(traits->range.high) && isinf(traits->domain.high) && !node_op_jumps(n->op) &&
        node_may_be_singular(g, &n->a, 1))
        return 0;
    return op_traits_find_direction(g, n, is_left ? 0 : 1);
}

static struct layer find_layer(const struct expr_graph *g, node_id node)
{
    const struct expr_node *n = &g->node[node];
    const bool is_left = varies(g, n->a);
    if (n->op >= NODE_WHERE || is_left == varies(g, n->b))
        return (struct layer){NODE_NONE, NODE_NONE, 0};
    return (struct layer){is_left ? n->a : n->b, is_left ? n->b : n->a, find_slope(g, n, is_left)};
}

/* Whether rounding cannot reverse the sign of a point node, as it can that of a difference. */
static bool has_exact_sign(const struct expr_graph *g, node_id node, int depth)
{
    const struct expr_node *n = &g->node[node];
    if (n->op == NODE_NEG || n->op == NODE_MUL || n->op == NODE_DIV || n->op == NODE_POWI)
        return depth < FACTOR_DEPTH_MAX && has_exact_sign(g, n->a, depth + 1) &&
               (n->b == NODE_NONE || has_exact_sign(g, n->b, depth + 1));
    return n->op == NODE_PARAMETER || n->op == NODE_SQRT || op_traits(n->op)->is_positive ||
           n->op == NODE_ABS || (n->op == NODE_CONSTANT && fabs(n->value) > n->rounding);
}

/* The same as find_layer, but a factor may depend on the parameters: its sign joins *sign. */
static struct layer find_signed_layer(struct expr_graph *g, node_id node, node_id *sign)
{
    struct layer layer = find_layer(g, node);
    const struct expr_node n = g->node[node];
    if (layer.slope != 0 || layer.inner == NODE_NONE ||
        !(n.op == NODE_MUL || (n.op == NODE_DIV && layer.inner == n.a)) ||
        !has_exact_sign(g, layer.other, 0))
        return layer;
    const node_id own = node_call(g, NODE_SIGN, layer.other);
    *sign = *sign != NODE_NONE ? node_mul(g, *sign, own) : own;
    layer.slope = 1;
    return layer;
}

static bool is_jump_of_state(const struct expr_node *n)
{
    return (n->op == NODE_SIGN || n->op == NODE_STEP) && (n->uses & USES_STATE) != 0;
}

/* Whether a node is a jump at the same place as one in the equations. */
static bool may_slide(struct model *m, node_id node)
{
    struct expr_graph *g = &m->graph;
    bool is_found = false;
    for (size_t i = 0; is_jump_of_state(&g->node[node]) && i < m->state_count && !is_found; i++) {
        bool *is_used AUTO_FREE = node_reachable(g, &m->state[i].rhs, 1);
        const node_id own = switch_reduce(g, g->node[node].a);
        for (node_id n = 0; n <= m->state[i].rhs; n++)
            is_found |= is_used[n] && is_jump_of_state(&g->node[n]) &&
                        switch_merge_applies(g, switch_reduce(g, g->node[n].a), own);
    }
    return is_found;
}

struct peeled peel_monotonic(struct model *m, node_id node, node_id *sign)
{
    struct expr_graph *g = &m->graph;
    struct peeled f = {node, 1, false};
    *sign = NODE_NONE;
    struct layer layer = find_signed_layer(g, node, sign);
    for (; layer.slope != 0 && !may_slide(m, f.core); layer = find_signed_layer(g, f.core, sign)) {
        f.core = layer.inner;
        f.sign *= layer.slope;
    }
    const struct expr_node *n = &g->node[f.core];
    const bool is_even_power = n->op == NODE_POWI && g->node[n->b].value > 0;
    if (layer.inner != NODE_NONE && (n->op == NODE_ABS || is_even_power))
        return (struct peeled){layer.inner, f.sign, true};
    return f;
}

/* Returns the value of the layer's inner node at which its result is `level`, or NODE_NONE. */
static node_id invert_layer(struct expr_graph *g, enum node_op op, struct layer layer,
                            node_id level)
{
    switch (op) {
    case NODE_NEG:
        return node_neg(g, level);
    case NODE_ADD:
        return node_sub(g, level, layer.other);
    case NODE_SUB:
        return layer.slope > 0 ? node_add(g, level, layer.other) : node_sub(g, layer.other, level);
    case NODE_MUL:
        return node_div(g, level, layer.other);
    case NODE_DIV:
        return node_mul(g, level, layer.other);
    case NODE_SQRT:
        return node_mul(g, level, node_call(g, NODE_ABS, level));
    case NODE_EXP:
        return is_positive_number(g, level) ? node_call(g, NODE_LOG, level) : NODE_NONE;
    case NODE_SIGN:
    case NODE_POWI:
    case NODE_CBRT:
        return node_is(g, level, 0) ? level : NODE_NONE;
    default:
        return NODE_NONE;
    }
}

/* Returns u for u abs(u)^c with c > 0, and otherwise the node itself. Both have the same sign, but
 * rounding leaves the multiple zeros of the product undecided. */
static node_id strip_magnitude(const struct expr_graph *g, node_id node)
{
    const struct expr_node *n = &g->node[node];
    for (int i = 0; i < 2 && n->op == NODE_MUL; i++) {
        const node_id rest = i == 0 ? n->a : n->b;
        const struct expr_node *x = &g->node[i == 0 ? n->b : n->a];
        if ((x->op == NODE_POW || x->op == NODE_POWI) && is_positive_number(g, x->b))
            x = &g->node[x->a];
        if (x->op == NODE_ABS && one_sided_compare_signs(g, x->a, rest) != 0)
            return rest;
    }
    return node;
}

struct peeled peel_condition(struct expr_graph *g, node_id node, node_id *level)
{
    struct peeled f = {node, 1, false};
    *level = node_constant(g, 0);
    for (;;) {
        if (node_is(g, *level, 0))
            f.core = strip_magnitude(g, f.core);
        const struct layer layer = find_layer(g, f.core);
        const enum node_op op = g->node[f.core].op;
        if (layer.inner != NODE_NONE && op == NODE_ABS)
            return (struct peeled){layer.inner, f.sign, true};
        if (op == NODE_POWI && node_is(g, layer.other, 2) && is_positive_number(g, *level)) {
            *level = node_call(g, NODE_SQRT, *level);
            return (struct peeled){layer.inner, f.sign, true};
        }
        const node_id inner_level =
            layer.slope != 0 ? invert_layer(g, op, layer, *level) : NODE_NONE;
        if (inner_level == NODE_NONE)
            return f;
        *level = inner_level;
        f.core = layer.inner;
        f.sign *= layer.slope;
    }
}
