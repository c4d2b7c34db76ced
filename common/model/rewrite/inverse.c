/* See inverse.h. The functions are undone from the outside, one after the other. */
#include "common/model/rewrite/inverse.h"

#include "common/expr/op_traits.h"
#include <math.h>

/* The search for the base of a power takes a pass over the graph for each node of the equation. */
static constexpr size_t CANDIDATES_MAX = 32;

/* A node as a function of a base w: c abs(w)^degree, times sign(w) if it is odd, plus an offset. */
struct power {
    enum { POWER_CONSTANT, POWER_PURE, POWER_SHIFTED, POWER_OTHER } kind;
    node_id degree;
    bool is_odd;
};

static constexpr struct power no_power = {POWER_OTHER, NODE_NONE, false};

static struct power add_powers(struct power a, struct power b)
{
    if (a.kind == POWER_CONSTANT || b.kind == POWER_CONSTANT) {
        a = a.kind != POWER_CONSTANT ? a : b;
        a.kind = POWER_SHIFTED;
        return a;
    }
    a.kind = a.kind > b.kind ? a.kind : b.kind;
    return a.degree == b.degree && a.is_odd == b.is_odd ? a : no_power;
}

/* `op` is NODE_ADD for a product, and NODE_SUB for a quotient. */
static struct power multiply_powers(struct expr_graph *g, enum node_op op, struct power a,
                                    struct power b)
{
    if (b.kind == POWER_CONSTANT || (a.kind == POWER_CONSTANT && op == NODE_ADD))
        return b.kind == POWER_CONSTANT ? a : b;
    if (a.kind == POWER_SHIFTED || b.kind == POWER_SHIFTED)
        return no_power;
    return (struct power){POWER_PURE, node_apply(g, op, a.degree, b.degree), a.is_odd != b.is_odd};
}

/* The exponent must not vary. Only a whole one allows an odd base. */
static struct power raise_power(struct expr_graph *g, struct expr_node x, struct power a)
{
    const node_id exponent = x.op == NODE_SQRT ? node_constant(g, 0.5) : x.b;
    if (node_varies(g, exponent) || (a.is_odd && x.op != NODE_POWI))
        return no_power;
    return (struct power){POWER_PURE, node_mul(g, a.degree, exponent),
                          a.is_odd && fmod(g->node[exponent].value, 2) != 0};
}

static struct power classify(struct expr_graph *g, struct expr_node x, const struct power *power)
{
    const struct power a = power[x.a], b = power[x.b];
    if (a.kind == POWER_OTHER || b.kind == POWER_OTHER || power[x.c].kind != POWER_CONSTANT)
        return no_power;
    if ((a.kind == POWER_CONSTANT && b.kind == POWER_CONSTANT) || x.op == NODE_NEG)
        return a;
    if (x.op == NODE_ADD || x.op == NODE_SUB)
        return add_powers(a, b);
    if (x.op == NODE_MUL || x.op == NODE_DIV)
        return multiply_powers(g, x.op == NODE_MUL ? NODE_ADD : NODE_SUB, a, b);
    if (a.kind != POWER_PURE || b.kind != POWER_CONSTANT)
        return no_power;
    if (x.op == NODE_ABS)
        return (struct power){POWER_PURE, a.degree, false};
    if (x.op == NODE_SIGN)
        return (struct power){POWER_PURE, node_constant(g, 0), a.is_odd};
    if (x.op == NODE_CBRT)
        return (struct power){POWER_PURE, node_div(g, a.degree, node_constant(g, 3)), a.is_odd};
    const bool is_power = x.op == NODE_POW || x.op == NODE_POWI || x.op == NODE_SQRT;
    return is_power ? raise_power(g, x, a) : no_power;
}

/* Returns the root as a power of the base. The variable must not occur outside the base. */
static struct power find_power(struct expr_graph *g, node_id root, node_id base, node_id variable)
{
    const struct power constant = {POWER_CONSTANT, node_constant(g, 0), false};
    struct power *storage AUTO_FREE = mem_alloc((size_t)root + 2, sizeof *storage);
    struct power *power = storage + 1;
    power[NODE_NONE] = constant;
    FOR_REACHABLE (n, g, &root, 1)
        power[n] = n == base       ? (struct power){POWER_PURE, node_constant(g, 1), true}
                   : n == variable ? no_power
                                   : classify(g, g->node[n], power);
    return power[root];
}

/* Returns the w for which sign(w) abs(w)^degree is y. */
static node_id take_root(struct expr_graph *g, node_id y, node_id degree)
{
    const node_id exponent = node_div(g, node_constant(g, 1), degree);
    if (node_is(g, degree, 1) || node_is(g, degree, -1))
        return node_apply(g, NODE_POW, y, degree);
    if (node_is(g, degree, 3))
        return node_call(g, NODE_CBRT, y);
    const node_id sign = node_call(g, NODE_SIGN, y);
    return node_mul(g, sign, node_apply(g, NODE_POW, node_call(g, NODE_ABS, y), exponent));
}

/* The equation n = y. */
struct equation {
    node_id n, y;
};

/* With an offset, the factor comes from the slope at w = 1, because the difference of two values
 * would lose digits. */
static bool undo_power(struct expr_graph *g, struct equation *e, node_id base, node_id variable)
{
    const struct power p = find_power(g, e->n, base, variable);
    if (p.kind == POWER_OTHER || !p.is_odd || node_is(g, p.degree, 0))
        return false;
    const node_id offset =
        p.kind == POWER_SHIFTED ? node_replace(g, e->n, base, node_constant(g, 0)) : NODE_NONE;
    node_id factor = e->n;
    if (offset != NODE_NONE) {
        if (g->node[p.degree].op == NODE_CONSTANT && g->node[p.degree].value < 0)
            return false;
        e->y = node_sub(g, e->y, offset);
        factor = node_div(g, node_derivative(g, e->n, base), p.degree);
    }
    factor = node_replace(g, factor, base, node_constant(g, 1));
    *e = (struct equation){base, take_root(g, node_div(g, e->y, factor), p.degree)};
    return true;
}

/* Undoes the outermost function of the variable, or returns false. */
static bool undo_function(struct expr_graph *g, struct equation *e, node_id variable)
{
    const struct expr_node x = g->node[e->n];
    if (op_traits(x.op)->has_inverse) {
        *e = (struct equation){x.a, node_call(g, op_traits(x.op)->inverse, e->y)};
        return true;
    }
    if (x.op == NODE_LOG10) {
        *e = (struct equation){x.a, node_apply(g, NODE_POW, node_constant(g, 10), e->y)};
        return true;
    }
    if (x.op == NODE_POW && !node_contains(g, &x.a, 1, variable)) {
        const node_id logarithm = node_call(g, NODE_LOG, e->y);
        *e = (struct equation){x.b, node_div(g, logarithm, node_call(g, NODE_LOG, x.a))};
        return true;
    }
    bool *storage AUTO_FREE = mem_alloc((size_t)e->n + 2, sizeof *storage), *has = storage + 1;
    FOR_REACHABLE (n, g, &e->n, 1)
        has[n] = n == variable || has[g->node[n].a] || has[g->node[n].b] || has[g->node[n].c];
    size_t tried = 0;
    for (node_id base = e->n - 1; base >= 0 && tried < CANDIDATES_MAX; base--) {
        tried += has[base];
        if (has[base] && undo_power(g, e, base, variable))
            return true;
    }
    return false;
}

node_id inverse_solve(struct expr_graph *g, node_id residual, node_id variable)
{
    struct equation e = {residual, node_constant(g, 0)};
    while (e.n != variable)
        if (!undo_function(g, &e, variable))
            return NODE_NONE;
    const struct expr_node *solution = &g->node[e.y];
    return solution->op != NODE_CONSTANT || isfinite(solution->value) ? e.y : NODE_NONE;
}
