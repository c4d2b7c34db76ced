/* See separation.h. The nodes are evaluated in their order, on sums of products instead of numbers.
 * The constructors of the graph identify equal factors. */
#include "common/model/hill_form/separation.h"

/* Each square doubles the number of factors, so the growth of the graph must be limited. */
enum { ADDED_NODES_MAX = 4096 };

static node_id one(struct expr_graph *g)
{
    return node_constant(g, 1);
}

/* Associates to the left, so that equal lists of factors give the same node. */
static node_id multiply_factors(struct expr_graph *g, node_id x, node_id y)
{
    if (node_is(g, x, 1) || node_is(g, y, 1))
        return node_is(g, x, 1) ? y : x;
    const struct expr_node n = g->node[y];
    return n.op == NODE_MUL ? multiply_factors(g, multiply_factors(g, x, n.a), n.b)
                            : node_mul(g, x, y);
}

static struct separation make_time(struct expr_graph *g, node_id time)
{
    return (struct separation){.term = {{PRODUCT_FREE, one(g), time, 0}}, .count = 1};
}

static bool is_of_time(const struct expr_graph *g, const struct separation *s)
{
    return s->count == 1 && s->term[0].kind == PRODUCT_FREE && node_is(g, s->term[0].parameter, 1);
}

static bool is_of_parameters(const struct expr_graph *g, const struct separation *s)
{
    return s->count == 1 && s->term[0].kind == PRODUCT_FREE && node_is(g, s->term[0].time, 1);
}

/* ---- arithmetic ---- */

/* Terms that share a factor become one. */
static bool add_term(struct expr_graph *g, struct separation *s, struct product x)
{
    for (size_t i = 0; i < s->count; i++) {
        struct product *y = &s->term[i];
        if (y->kind == x.kind && y->parameter == x.parameter) {
            y->time = node_add(g, y->time, x.time);
            return true;
        }
        if (y->kind == x.kind && y->time == x.time && y->uses == x.uses) {
            y->parameter = node_add(g, y->parameter, x.parameter);
            return true;
        }
    }
    if (s->count == SEPARATION_TERMS_MAX)
        return false;
    s->term[s->count++] = x;
    return true;
}

static bool add_sums(struct expr_graph *g, struct separation x, struct separation y,
                     struct separation *out)
{
    *out = x;
    for (size_t i = 0; i < y.count; i++)
        if (!add_term(g, out, y.term[i]))
            return false;
    return true;
}

static struct separation negate_sum(struct expr_graph *g, struct separation s)
{
    for (size_t i = 0; i < s.count; i++)
        s.term[i].time = node_neg(g, s.term[i].time);
    return s;
}

/* Returns a sum of parameters and numbers as one parameter, and any other sum as it is. */
static struct separation join_parameters(struct expr_graph *g, struct separation s)
{
    struct product whole = {PRODUCT_FREE, NODE_NONE, one(g), 0};
    for (size_t i = 0; i < s.count; i++) {
        const struct product *x = &s.term[i];
        if (x->kind != PRODUCT_FREE || g->node[x->time].uses != 0)
            return s;
        node_id part = multiply_factors(g, x->parameter, x->time);
        whole.parameter = i > 0 ? node_add(g, whole.parameter, part) : part;
        whole.uses |= x->uses;
    }
    return (struct separation){.term = {whole}, .count = 1};
}

/* Sums of parameters are multiplied as they are: (k + 3)^2 has more digits than k^2 + 6 k + 9. */
static bool multiply_sums(struct expr_graph *g, struct separation x, struct separation y,
                          struct separation *out)
{
    if (x.count > 1 && y.count > 1) {
        x = join_parameters(g, x);
        y = join_parameters(g, y);
    }
    out->count = 0;
    for (size_t i = 0; i < x.count; i++)
        for (size_t k = 0; k < y.count; k++) {
            const struct product *a = &x.term[i], *b = &y.term[k];
            if (a->kind != PRODUCT_FREE && b->kind != PRODUCT_FREE)
                return false;
            struct product product = {a->kind != PRODUCT_FREE ? a->kind : b->kind,
                                      .uses = a->uses | b->uses};
            product.parameter = multiply_factors(g, a->parameter, b->parameter);
            product.time = multiply_factors(g, a->time, b->time);
            if (!add_term(g, out, product))
                return false;
        }
    return true;
}

/* The divisor must be a single product. */
static bool divide_sums(struct expr_graph *g, struct separation x, struct separation y,
                        struct separation *out)
{
    y = y.count == 1 ? y : join_parameters(g, y);
    if (y.count != 1 || y.term[0].kind != PRODUCT_FREE)
        return false;
    y.term[0].parameter = node_div(g, one(g), y.term[0].parameter);
    y.term[0].time = node_div(g, one(g), y.term[0].time);
    return multiply_sums(g, x, y, out);
}

/* ---- functions ---- */

/* All operands must depend on time alone, or all on the parameters alone. */
static bool apply_function(struct expr_graph *g, enum node_op op, const struct separation *operand,
                           size_t count, struct separation *out)
{
    node_id argument[3] = {NODE_NONE, NODE_NONE, NODE_NONE};
    bool is_time = true;
    unsigned uses = 0;
    for (size_t i = 0; i < count; i++)
        is_time = is_time && is_of_time(g, &operand[i]);
    for (size_t i = 0; i < count; i++) {
        const struct separation x = is_time ? operand[i] : join_parameters(g, operand[i]);
        if (!is_time && !is_of_parameters(g, &x))
            return false;
        argument[i] = is_time ? x.term[0].time : x.term[0].parameter;
        uses |= x.term[0].uses;
    }
    node_id value = op == NODE_WHERE ? node_where(g, argument[0], argument[1], argument[2])
                                     : node_apply(g, op, argument[0], argument[1]);
    *out = make_time(g, is_time ? value : one(g));
    out->term[0].parameter = is_time ? one(g) : value;
    out->term[0].uses = uses;
    return true;
}

/* A power of a single product is the product of the powers. */
static bool raise_power(struct expr_graph *g, const struct separation operand[2], node_id exponent,
                        struct separation *out)
{
    const struct separation *x = &operand[0];
    if (node_is(g, exponent, 2))
        return multiply_sums(g, *x, *x, out);
    if (node_is(g, exponent, -1))
        return divide_sums(g, make_time(g, one(g)), *x, out);
    if (x->count != 1 || is_of_time(g, x) || is_of_parameters(g, x))
        return apply_function(g, NODE_POWI, operand, 2, out);
    *out = *x;
    out->term[0].parameter = node_apply(g, NODE_POWI, x->term[0].parameter, exponent);
    out->term[0].time = node_apply(g, NODE_POWI, x->term[0].time, exponent);
    return x->term[0].kind == PRODUCT_FREE;
}

/* ---- nodes ---- */

static struct separation separate_leaf(struct expr_graph *g, node_id n,
                                       const struct separated_variables *v)
{
    unsigned uses = (unsigned)(n == v->parameter[0]) | (unsigned)(n == v->parameter[1]) << 1;
    struct separation s = make_time(g, uses != 0 || n == v->z || n == v->dz ? one(g) : n);
    s.term[0].kind = n == v->z ? PRODUCT_Z : n == v->dz ? PRODUCT_DZ : PRODUCT_FREE;
    s.term[0].parameter = uses != 0 ? n : one(g);
    s.term[0].uses = uses;
    return s;
}

static bool separate_operation(struct expr_graph *g, node_id n, struct separation *sum)
{
    const struct expr_node x = g->node[n];
    const node_id id[] = {x.a, x.b, x.c};
    struct separation operand[3] = {{.count = 0}};
    size_t count = 0;
    bool is_time = true;
    for (; count < 3 && id[count] != NODE_NONE; count++) {
        operand[count] = sum[id[count]];
        is_time =
            is_time && is_of_time(g, &operand[count]) && operand[count].term[0].time == id[count];
    }
    if (is_time) { /* it stays as it was written */
        sum[n] = make_time(g, n);
        return true;
    }
    switch (x.op) {
    case NODE_NEG:
        sum[n] = negate_sum(g, operand[0]);
        return true;
    case NODE_ADD:
        return add_sums(g, operand[0], operand[1], &sum[n]);
    case NODE_SUB:
        return add_sums(g, operand[0], negate_sum(g, operand[1]), &sum[n]);
    case NODE_MUL:
        return multiply_sums(g, operand[0], operand[1], &sum[n]);
    case NODE_DIV:
        return divide_sums(g, operand[0], operand[1], &sum[n]);
    case NODE_POWI:
        return raise_power(g, operand, x.b, &sum[n]);
    default:
        return apply_function(g, x.op, operand, count, &sum[n]);
    }
}

bool separation_find(struct expr_graph *g, node_id root,
                     const struct separated_variables *variables, struct separation *out)
{
    bool *is_used AUTO_FREE = node_reachable(g, &root, 1), is_separable = true;
    size_t limit = g->count + ADDED_NODES_MAX;
    struct separation *sum AUTO_FREE = mem_alloc((size_t)root + 1, sizeof *sum);
    for (node_id n = 0; is_separable && n <= root; n++) {
        if (is_used[n] && g->node[n].op >= NODE_CONSTANT)
            sum[n] = separate_leaf(g, n, variables);
        else if (is_used[n])
            is_separable = separate_operation(g, n, sum) && g->count <= limit;
    }
    *out = sum[root];
    return is_separable;
}
