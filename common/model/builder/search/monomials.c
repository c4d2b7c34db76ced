/* See monomials.h. A factor is identified by its fingerprint, so that K + x equals x + K, and
 * sin(x - y) is the negative of sin(y - x). */
#include "common/model/builder/search/monomials.h"

#include "common/base/arena.h"
#include "common/model/analysis/fingerprint.h"

/* A larger product or sum is not expanded, which can only hide an identity. */
enum { PRODUCT_TERMS_MAX = 256, SUM_TERMS_MAX = 1024, POWER_MAX = 8, FACTORS_MAX = 64 };

struct expansion {
    struct monomials *out;
    const struct expr_graph *source;
    uint64_t *fingerprint; /* [node] */
    struct monomial one, minus_one;
};

static node_id add_coefficients(struct expr_graph *g, node_id x, node_id y)
{
    return g->node[y].op == NODE_NEG ? node_sub(g, x, g->node[y].a) : node_add(g, x, y);
}

/* Adds the product of x and a factor to a sum that has room for it. */
static void add_product(struct expansion *e, struct monomial_sum *sum, struct monomial_sum x,
                        struct monomial factor)
{
    struct expr_graph *g = &e->out->graph;
    const size_t before = sum->count;
    for (size_t i = 0; i < x.count; i++) {
        const struct monomial term = {x.term[i].key + factor.key,
                                      node_mul(g, x.term[i].coefficient, factor.coefficient)};
        size_t k = 0;
        while (k < before && sum->term[k].key != term.key)
            k++;
        if (k < before)
            sum->term[k].coefficient =
                add_coefficients(g, sum->term[k].coefficient, term.coefficient);
        else
            sum->term[sum->count++] = term;
    }
}

static struct monomial_sum allocate_sum(size_t capacity)
{
    return (struct monomial_sum){mem_alloc(capacity, sizeof(struct monomial)), 0};
}

/* These functions return owned sums. An empty one means that the expansion is too large. */
static struct monomial_sum multiply(struct expansion *e, struct monomial_sum x,
                                    struct monomial_sum y)
{
    if (x.count == 0 || (x.count > 1 && y.count > 1 && x.count * y.count > PRODUCT_TERMS_MAX))
        return (struct monomial_sum){0};
    struct monomial_sum sum = allocate_sum(x.count * y.count);
    for (size_t j = 0; j < y.count; j++)
        add_product(e, &sum, x, y.term[j]);
    return sum;
}

static struct monomial_sum scale(struct expansion *e, struct monomial_sum x, struct monomial factor)
{
    return multiply(e, x, (struct monomial_sum){&factor, 1});
}

/* Returns x + factor y. */
static struct monomial_sum add(struct expansion *e, struct monomial_sum x, struct monomial factor,
                               struct monomial_sum y)
{
    if (y.count == 0 || x.count + y.count > SUM_TERMS_MAX)
        return (struct monomial_sum){0};
    struct monomial_sum sum = allocate_sum(x.count + y.count);
    add_product(e, &sum, x, e->one);
    add_product(e, &sum, y, factor);
    return sum;
}

static struct monomial_sum raise_to(struct expansion *e, struct monomial_sum x, double exponent)
{
    if (exponent < 1 || exponent > POWER_MAX)
        return (struct monomial_sum){0};
    struct monomial_sum power = scale(e, x, e->one);
    for (int k = 1; k < (int)exponent; k++) {
        const struct monomial_sum next = multiply(e, power, x);
        mem_free(power.term);
        power = next;
    }
    return power;
}

/* where(a, b, c) is c + [a] (b - c). */
static struct monomial_sum expand_choice(struct expansion *e, const struct expr_node *x)
{
    const struct monomial_sum *sum = e->out->sum;
    const struct monomial holds = {fingerprint_mix(NODE_WHERE, e->fingerprint[x->a]),
                                   e->one.coefficient};
    const struct monomial_sum change = add(e, sum[x->b], e->minus_one, sum[x->c]);
    const struct monomial_sum result = add(e, sum[x->c], holds, change);
    mem_free(change.term);
    return result;
}

/* Returns a node as a number, a new symbol or a single factor. */
static struct monomial make_atom(struct expansion *e, node_id n)
{
    struct monomials *m = e->out;
    const struct expr_node *x = &e->source->node[n];
    if (x->op == NODE_CONSTANT)
        return (struct monomial){0, node_rounded(&m->graph, x->value, x->rounding)};
    if (!node_varies(e->source, n)) {
        m->symbol[m->symbol_count] = n;
        return (struct monomial){0, node_variable(&m->graph, NODE_PARAMETER, m->symbol_count++)};
    }
    const uint64_t own = e->fingerprint[n], negative = FINGERPRINT_PRIME - own;
    if (own == 0) /* such as the term sin(x - x) of an all-to-all coupling */
        return (struct monomial){0, node_constant(&m->graph, 0)};
    return own < negative
               ? (struct monomial){fingerprint_mix(0, own), e->one.coefficient}
               : (struct monomial){fingerprint_mix(0, negative), e->minus_one.coefficient};
}

static struct monomial invert(struct expansion *e, node_id n)
{
    const struct monomial_sum sum = e->out->sum[n];
    const struct monomial x = sum.count == 1 ? sum.term[0] : make_atom(e, n);
    return (struct monomial){0 - x.key,
                             node_div(&e->out->graph, e->one.coefficient, x.coefficient)};
}

static struct monomial_sum expand_operation(struct expansion *e, node_id n)
{
    const struct expr_node *x = &e->source->node[n];
    const struct monomial_sum *sum = e->out->sum;
    switch (x->op) {
    case NODE_NEG:
        return scale(e, sum[x->a], e->minus_one);
    case NODE_ADD:
        return add(e, sum[x->a], e->one, sum[x->b]);
    case NODE_SUB:
        return add(e, sum[x->a], e->minus_one, sum[x->b]);
    case NODE_MUL:
        return multiply(e, sum[x->a], sum[x->b]);
    case NODE_DIV:
        return scale(e, sum[x->a], invert(e, x->b));
    case NODE_POWI:
        return raise_to(e, sum[x->a], e->source->node[x->b].value);
    case NODE_WHERE:
        return node_varies(e->source, n) ? expand_choice(e, x) : (struct monomial_sum){0};
    default:
        return (struct monomial_sum){0};
    }
}

/* Returns the owned fingerprints of all nodes. */
static uint64_t *find_fingerprints(const struct expr_graph *g)
{
    uint64_t *fingerprint = mem_alloc(g->count, sizeof *fingerprint);
    node_id *all AUTO_FREE = mem_alloc(g->count, sizeof *all);
    for (size_t n = 0; n < g->count; n++)
        all[n] = (node_id)n;
    fingerprint_evaluate(g, all, g->count, (struct fingerprint_sample){0}, fingerprint);
    return fingerprint;
}

void monomials_init(struct monomials *m, const struct expr_graph *g, const node_id *roots,
                    size_t count)
{
    *m = (struct monomials){.node_count = g->count};
    m->symbol = mem_alloc(g->count, sizeof *m->symbol);
    m->sum = mem_alloc(g->count, sizeof *m->sum);
    struct expansion e = {.out = m, .source = g, .fingerprint = find_fingerprints(g)};
    e.one.coefficient = node_constant(&m->graph, 1);
    e.minus_one.coefficient = node_constant(&m->graph, -1);
    FOR_REACHABLE (n, g, roots, count) {
        cancel_poll();
        m->sum[n] = expand_operation(&e, n);
        if (m->sum[n].count == 0)
            m->sum[n] = scale(&e, (struct monomial_sum){&e.one, 1}, make_atom(&e, n));
    }
    mem_free(e.fingerprint);
}

void monomials_fini(struct monomials *m)
{
    for (size_t n = 0; n < m->node_count; n++)
        mem_free(m->sum[n].term);
    mem_free(m->sum);
    mem_free(m->symbol);
    expr_graph_fini(&m->graph);
}

/* ---- coefficients ---- */

struct factor {
    node_id node; /* NODE_NONE: it has been cancelled */
    bool is_divisor;
};

/* Splits the first factor of the list as far as there is room. Returns the number of factors. */
static size_t split_factors(struct expr_graph *g, struct factor *list)
{
    size_t count = 1;
    for (size_t i = 0; i < count && count < FACTORS_MAX;) {
        const struct expr_node x = g->node[list[i].node];
        if (x.op == NODE_NEG || x.op == NODE_MUL || x.op == NODE_DIV) {
            list[i].node = x.a;
            list[count++] = (struct factor){x.op == NODE_NEG ? node_constant(g, -1) : x.b,
                                            list[i].is_divisor != (x.op == NODE_DIV)};
        } else {
            i++;
        }
    }
    return count;
}

node_id monomials_cancel_factors(struct monomials *m, node_id coefficient)
{
    struct expr_graph *g = &m->graph;
    struct factor list[FACTORS_MAX] = {{coefficient, false}};
    const size_t count = split_factors(g, list);
    node_id number = node_constant(g, 1), part[2] = {number, number};
    for (struct factor *x = list; x < list + count; x++) {
        for (struct factor *y = x + 1; y < list + count; y++)
            if (x->node == y->node && x->is_divisor != y->is_divisor)
                x->node = y->node = NODE_NONE;
        if (x->node != NODE_NONE && g->node[x->node].op == NODE_CONSTANT)
            number = node_apply(g, x->is_divisor ? NODE_DIV : NODE_MUL, number, x->node);
        else if (x->node != NODE_NONE)
            part[x->is_divisor] = node_mul(g, part[x->is_divisor], x->node);
    }
    const bool is_negative = g->node[number].value < 0;
    const node_id size =
        node_div(g, node_mul(g, is_negative ? node_neg(g, number) : number, part[0]), part[1]);
    return is_negative ? node_neg(g, size) : size;
}

node_id monomials_export(const struct monomials *m, node_id coefficient, struct expr_graph *g)
{
    node_id *image AUTO_FREE = mem_alloc(m->graph.count, sizeof *image);
    for (size_t n = 0; n < m->graph.count; n++) {
        const struct expr_node *x = &m->graph.node[n];
        image[n] = x->op == NODE_PARAMETER ? m->symbol[x->index] : NODE_NONE;
    }
    node_transfer(g, &m->graph, &coefficient, 1, image, &coefficient);
    return coefficient;
}
