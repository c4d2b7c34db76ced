/* See factoring.h. A factor that depends on neither index counts as one of the row. */
#include "common/model/builder/arrays/factoring.h"

enum {
    VISITS_MAX = 200, /* bounds the time and the depth of the recursion */
    POWER_MAX = 4,
    ROLE_MATRIX = ROLE_ROW | ROLE_COLUMN,
};

struct separator {
    struct expr_graph *g;
    const unsigned char *leaf_role;
    unsigned char *role; /* of the first `known` nodes */
    size_t known;
    node_id zero, one, minus_one;
    int visits;
    bool may_cancel;
};

static bool separate(struct separator *s, node_id n, struct factoring *out);

static unsigned find_role(struct separator *s, node_id n)
{
    s->role = mem_resize(s->role, s->g->capacity, sizeof *s->role);
    for (; s->known <= (size_t)n; s->known++) {
        const struct expr_node *x = &s->g->node[s->known];
        const node_id operand[] = {x->a, x->b, x->c};
        s->role[s->known] = x->op == NODE_PARAMETER ? s->leaf_role[x->index] : 0;
        for (size_t k = 0; k < 3 && operand[k] != NODE_NONE; k++)
            s->role[s->known] |= s->role[operand[k]];
    }
    return s->role[n];
}

static bool is_mixed(struct separator *s, node_id n)
{
    return find_role(s, n) == (ROLE_MATRIX | ROLE_SYMBOLIC);
}

/* Joins the product to one that differs only in its row or only in its column, if there is one. */
static bool add_product(struct separator *s, struct factoring *sum, struct factored_product p)
{
    for (struct factored_product *q = sum->product; q < sum->product + sum->count; q++) {
        if (q->matrix != p.matrix || (q->column != p.column && q->row != p.row))
            continue;
        if (q->column == p.column)
            q->row = node_add(s->g, q->row, p.row);
        else
            q->column = node_add(s->g, q->column, p.column);
        return true;
    }
    if (sum->count == FACTORING_PRODUCTS_MAX)
        return false;
    sum->product[sum->count++] = p;
    return true;
}

/* Whether there are several products, and one has a symbolic column. */
static bool is_difference(struct separator *s, const struct factoring *sum)
{
    unsigned role = 0;
    for (size_t i = 0; i < sum->count; i++)
        role |= find_role(s, sum->product[i].column);
    return sum->count > 1 && (role & ROLE_SYMBOLIC) != 0;
}

static bool separate_product(struct separator *s, enum node_op op, node_id a, node_id b,
                             struct factoring *out)
{
    struct factoring first = {.count = 0}, second = {.count = 0};
    bool fits = separate(s, a, &first) && separate(s, b, &second) &&
                (op == NODE_MUL || second.count == 1) &&
                (s->may_cancel || !is_difference(s, &first) || !is_difference(s, &second));
    for (size_t i = 0; fits && i < first.count * second.count; i++) {
        const struct factored_product *x = &first.product[i / second.count];
        const struct factored_product *y = &second.product[i % second.count];
        struct factored_product p = {.row = node_apply(s->g, op, x->row, y->row)};
        p.matrix = node_apply(s->g, op, x->matrix, y->matrix);
        p.column = node_apply(s->g, op, x->column, y->column);
        fits = add_product(s, out, p);
    }
    return fits;
}

static bool separate_power(struct separator *s, node_id base, double exponent,
                           struct factoring *out)
{
    if (exponent < 2 || exponent > (double)POWER_MAX)
        return false;
    const node_id lower = node_apply(s->g, NODE_POWI, base, node_constant(s->g, exponent - 1));
    return separate_product(s, NODE_MUL, lower, base, out);
}

/* Returns the sine or the cosine of a sum, in terms of those of its parts. */
static node_id expand_wave(struct expr_graph *g, enum node_op op, const node_id *part, size_t count)
{
    if (node_is(g, part[0], 0) && count > 1)
        return expand_wave(g, op, part + 1, count - 1);
    if (count == 1 && node_is(g, part[0], 0))
        return node_constant(g, op == NODE_COS);
    if (count == 1)
        return node_call(g, op, part[0]);
    const node_id same = expand_wave(g, op, part + 1, count - 1);
    const node_id other = expand_wave(g, op == NODE_SIN ? NODE_COS : NODE_SIN, part + 1, count - 1);
    const node_id first = node_mul(g, node_call(g, NODE_COS, part[0]), same);
    const node_id second = node_mul(g, node_call(g, NODE_SIN, part[0]), other);
    return op == NODE_SIN ? node_add(g, first, second) : node_sub(g, first, second);
}

/* The argument must be a sum of a column, a row and a matrix. */
static bool separate_wave(struct separator *s, enum node_op op, node_id argument,
                          struct factoring *out)
{
    struct factoring sum = {.count = 0};
    node_id part[] = {s->zero, s->zero, s->zero};
    if (!separate(s, argument, &sum))
        return false;
    for (const struct factored_product *p = sum.product; p < sum.product + sum.count; p++) {
        const node_id term = node_mul(s->g, node_mul(s->g, p->row, p->matrix), p->column);
        const unsigned indices = find_role(s, term) & ROLE_MATRIX;
        if (is_mixed(s, term))
            return false;
        const size_t i = indices == ROLE_COLUMN ? 0 : indices == ROLE_MATRIX ? 2 : 1;
        part[i] = node_add(s->g, part[i], term);
    }
    return separate(s, expand_wave(s->g, op, part, 3), out);
}

/* The condition must consist of numbers, and then selects entries of the matrices. */
static bool add_branch(struct separator *s, node_id condition, node_id branch, bool truth,
                       struct factoring *out)
{
    struct factoring own = {.count = 0};
    if (node_is(s->g, branch, 0))
        return true;
    bool fits = (find_role(s, condition) & ROLE_SYMBOLIC) == 0 && separate(s, branch, &own);
    for (struct factored_product *p = own.product; fits && p < own.product + own.count; p++) {
        p->matrix =
            node_where(s->g, condition, truth ? p->matrix : s->zero, truth ? s->zero : p->matrix);
        fits = add_product(s, out, *p);
    }
    return fits;
}

static bool separate_operation(struct separator *s, struct expr_node x, struct factoring *out)
{
    switch (x.op) {
    case NODE_NEG:
        return separate_product(s, NODE_MUL, s->minus_one, x.a, out);
    case NODE_ADD:
        return separate(s, x.a, out) && separate(s, x.b, out);
    case NODE_SUB:
        return separate(s, x.a, out) && separate_product(s, NODE_MUL, s->minus_one, x.b, out);
    case NODE_MUL:
    case NODE_DIV:
        return separate_product(s, x.op, x.a, x.b, out);
    case NODE_POWI:
        return separate_power(s, x.a, s->g->node[x.b].value, out);
    case NODE_SIN:
    case NODE_COS:
        return separate_wave(s, x.op, x.a, out);
    case NODE_WHERE:
        return add_branch(s, x.a, x.b, true, out) && add_branch(s, x.a, x.c, false, out);
    default:
        return false;
    }
}

/* Adds the products of a node to *out. */
static bool separate(struct separator *s, node_id n, struct factoring *out)
{
    if (is_mixed(s, n))
        return ++s->visits <= VISITS_MAX && separate_operation(s, s->g->node[n], out);
    const unsigned indices = find_role(s, n) & ROLE_MATRIX;
    return add_product(s, out,
                       (struct factored_product){.row = indices <= ROLE_ROW ? n : s->one,
                                                 .matrix = indices == ROLE_MATRIX ? n : s->one,
                                                 .column = indices == ROLE_COLUMN ? n : s->one});
}

bool factoring_find(struct expr_graph *g, node_id root, const unsigned char *role, bool may_cancel,
                    struct factoring *out)
{
    struct separator s = {.g = g, .leaf_role = role, .may_cancel = may_cancel};
    s.zero = node_constant(g, 0);
    s.one = node_constant(g, 1);
    s.minus_one = node_constant(g, -1);
    out->count = 0;
    const bool is_found = separate(&s, root, out);
    mem_free(s.role);
    return is_found;
}
