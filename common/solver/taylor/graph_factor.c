/* See graph_factor.h. */
#include "common/solver/taylor/graph_factor.h"

#include "common/base/buf.h"
#include "common/simd/elementary.h"

/* Two exponents, and the choice between them. */
struct comparison {
    int is_first; /* 1 or 0 over a step */
    int larger;
    int gap; /* the smaller exponent minus the larger one */
};

/* Returns -x where the condition holds, else x. Unlike a selection, a factor needs no series. */
static int negate_if(struct graph *g, int condition, int x)
{
    const int one = graph_constant(g, 1);
    return graph_multiply(g, graph_hold(g, condition, one, graph_negate(g, one)), x);
}

static struct comparison compare_with(struct graph *g, int is_first, int first, int second)
{
    const int gap = negate_if(g, is_first, graph_subtract(g, first, second));
    return (struct comparison){is_first, graph_hold(g, is_first, second, first), gap};
}

static struct comparison compare_exponents(struct graph *g, int first, int second)
{
    int is_first = graph_make(g, GRAPH_STEP, graph_subtract(g, first, second), GRAPH_NONE);
    return compare_with(g, is_first, first, second);
}

static int apply(struct graph *g, const char *name, int x)
{
    return graph_apply(g, name, x, x);
}

static struct graph_factors add_factors(struct graph *g, struct graph_factors x,
                                        struct graph_factors y)
{
    if (x.exponent == y.exponent)
        return (struct graph_factors){graph_add(g, x.mantissa, y.mantissa), x.exponent};
    if (graph_is(g, x.exponent, 0)) /* 1 + exp(x) and exp(x) + 1 share their nodes */
        return add_factors(g, y, x);
    const struct comparison c = compare_exponents(g, x.exponent, y.exponent);
    int ratio = apply(g, "exp", c.gap);
    int if_first = graph_add(g, x.mantissa, graph_multiply(g, y.mantissa, ratio));
    int if_second = graph_add(g, y.mantissa, graph_multiply(g, x.mantissa, ratio));
    return (struct graph_factors){graph_hold(g, c.is_first, if_second, if_first), c.larger};
}

/* exp(first) - exp(second), without cancellation where they are nearly equal. */
static struct graph_factors subtract_exponentials(struct graph *g, int first, int second)
{
    const struct comparison c = compare_exponents(g, first, second);
    int change = apply(g, "expm1", c.gap);
    return (struct graph_factors){graph_hold(g, c.is_first, change, graph_negate(g, change)),
                                  c.larger};
}

static struct graph_factors factor_function(struct graph *g, elementary_fn *function, int x)
{
    const struct graph_factors rising = {graph_constant(g, 1), x};
    if (function == elementary_exp)
        return rising;
    if (function == elementary_expm1)
        return subtract_exponentials(g, x, graph_constant(g, 0));
    const struct graph_factors falling = {rising.mantissa, graph_negate(g, x)};
    struct graph_factors twice = function == elementary_cosh
                                     ? add_factors(g, rising, falling)
                                     : subtract_exponentials(g, x, falling.exponent);
    twice.mantissa = graph_multiply(g, graph_constant(g, 0.5), twice.mantissa);
    return twice;
}

static struct graph_factors factor_node(struct graph *g, int node, struct graph_factors *known);

static struct graph_factors factor_operation(struct graph *g, struct graph_node n,
                                             struct graph_factors *known)
{
    struct graph_factors x = factor_node(g, n.a, known);
    if (n.op == GRAPH_NEGATE)
        return (struct graph_factors){graph_negate(g, x.mantissa), x.exponent};
    if (n.op == GRAPH_DIVIDE)
        return (struct graph_factors){graph_divide(g, x.mantissa, n.b), x.exponent};
    struct graph_factors y = factor_node(g, n.b, known);
    if (n.op == GRAPH_MULTIPLY) {
        int mantissa = graph_multiply(g, x.mantissa, y.mantissa);
        return (struct graph_factors){mantissa, graph_add(g, x.exponent, y.exponent)};
    }
    y.mantissa = n.op == GRAPH_SUBTRACT ? graph_negate(g, y.mantissa) : y.mantissa;
    return add_factors(g, x, y);
}

/* known[node] is zero until the node has been factored. */
static struct graph_factors factor_node(struct graph *g, int node, struct graph_factors *known)
{
    const struct graph_node n = g->node[node];
    if (!n.is_exponential)
        return (struct graph_factors){node, graph_constant(g, 0)};
    if (known[node].mantissa == 0 && known[node].exponent == 0)
        known[node] = n.op == GRAPH_FUNCTION ? factor_function(g, n.function, n.a)
                                             : factor_operation(g, n, known);
    return known[node];
}

struct graph_factors graph_factor(struct graph *g, int node)
{
    if (!g->node[node].is_exponential)
        return (struct graph_factors){node, graph_constant(g, 0)};
    struct graph_factors *known AUTO_FREE = mem_alloc((size_t)node + 1, sizeof *known);
    return factor_node(g, node, known);
}

int graph_factor_ratio(struct graph *g, int a, int b)
{
    const struct graph_node choice = g->node[b];
    int one = graph_constant(g, 1);
    if (a == b)
        return one;
    if (choice.op != GRAPH_HELD || (a != choice.a && a != choice.b))
        return apply(g, "exp", graph_subtract(g, a, b));
    /* The sum whose exponent is b has computed this exponential already. */
    const struct comparison c = compare_with(g, (int)choice.value, choice.b, choice.a);
    int ratio = apply(g, "exp", c.gap);
    return a == choice.b ? graph_hold(g, c.is_first, ratio, one)
                         : graph_hold(g, c.is_first, one, ratio);
}

/* Whether a node is the `gap` of a comparison. graph_multiply moves a negation outward. It also
 * moves a power of two, and such a gap is not recognised. */
static bool is_gap(const struct graph *g, int node)
{
    const bool is_negated = g->node[node].op == GRAPH_NEGATE;
    const struct graph_node *product = &g->node[is_negated ? g->node[node].a : node];
    if (product->op != GRAPH_MULTIPLY || g->node[product->a].op != GRAPH_HELD)
        return false;
    const struct graph_node *sign = &g->node[product->a], *is_first = &g->node[(int)sign->value];
    if (!graph_is(g, sign->a, 1) || !graph_is(g, sign->b, -1) || is_first->op != GRAPH_STEP)
        return false;
    const struct graph_node *difference = &g->node[is_first->a];
    return is_negated ? difference->op == GRAPH_NEGATE && difference->a == product->b
                      : is_first->a == product->b;
}

bool graph_factor_is_sigmoid_divisor(const struct graph *g, int node)
{
    const struct graph_node *sum = &g->node[node];
    if (sum->op != GRAPH_ADD || !graph_is(g, sum->a, 1))
        return false;
    const struct graph_node *term = &g->node[sum->b];
    return term->op == GRAPH_FUNCTION && term->function == elementary_exp && is_gap(g, term->a);
}
