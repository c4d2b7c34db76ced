/* See step_table.h. A *schedule* is an expression of numbers and of steps at fixed times. Each term
 * of a sum is split into a schedule and another factor, and the terms with equal factors are added.
 */
#include "common/model/rewrite/step_table.h"

#include <math.h>

enum {
    TERMS_MIN = 64, /* fewer steps cost little */
    DEPTH_MAX = 6,  /* of the operations within a term */
};

struct term {
    node_id schedule, factor;
};

/* A piecewise constant function is an array of pieces, the last of which ends at infinity. */
struct piece {
    double end;
    node_id value; /* a constant of a scratch graph, which keeps track of its rounding error */
};

static bool is_sum(const struct expr_node *x)
{
    return x->op == NODE_ADD || x->op == NODE_SUB || x->op == NODE_NEG;
}

/* Returns c for step(t - c) and step(c - t), or else NaN. A table allows only for the rounding of
 * its breakpoints, so c must be as accurate. */
static double find_step_time(const struct expr_graph *g, const struct expr_node *x)
{
    if (x->op != NODE_STEP || g->node[x->a].op != NODE_SUB)
        return NAN;
    const struct expr_node *a = &g->node[g->node[x->a].a], *b = &g->node[g->node[x->a].b];
    const struct expr_node *c = a->op == NODE_TIME ? b : b->op == NODE_TIME ? a : x;
    const bool is_fixed = c->op == NODE_CONSTANT && fabs(c->value) < 0x1p1000;
    return is_fixed && c->rounding <= 0x1p-52 * fabs(c->value) ? c->value : NAN;
}

static bool is_schedule(const struct expr_graph *g, node_id n, int depth)
{
    const struct expr_node *x = &g->node[n];
    if (x->op == NODE_CONSTANT)
        return isfinite(x->value + x->rounding);
    if (!is_sum(x) && x->op != NODE_MUL && !(x->op == NODE_DIV && g->node[x->b].uses == 0))
        return !isnan(find_step_time(g, x));
    return depth > 0 && is_schedule(g, x->a, depth - 1) &&
           (x->b == NODE_NONE || is_schedule(g, x->b, depth - 1));
}

static struct term split_term(struct expr_graph *g, node_id n, int depth)
{
    const struct expr_node x = g->node[n];
    const node_id one = node_constant(g, 1);
    if (is_schedule(g, n, depth))
        return (struct term){n, one};
    if (depth == 0 || (x.op != NODE_MUL && x.op != NODE_DIV && x.op != NODE_NEG))
        return (struct term){one, n};
    const struct term a = split_term(g, x.a, depth - 1);
    if (x.op == NODE_NEG)
        return (struct term){node_neg(g, a.schedule), a.factor};
    const bool is_divisor = x.op == NODE_DIV && g->node[x.b].uses != 0;
    const struct term b = is_divisor ? (struct term){one, x.b} : split_term(g, x.b, depth - 1);
    const node_id schedule = node_apply(g, x.op, a.schedule, b.schedule);
    return (struct term){schedule, node_apply(g, x.op, a.factor, b.factor)};
}

/* ---- tabulation ---- */

static struct piece *create_step(node_id before, double time, node_id after)
{
    struct piece *p = mem_alloc(2, sizeof *p);
    p[0] = (struct piece){time, before};
    p[1] = (struct piece){INFINITY, after};
    return p;
}

static size_t count_pieces(const struct piece *p)
{
    size_t count = 1;
    while (isfinite(p[count - 1].end))
        count++;
    return count;
}

/* Takes two functions, and returns the owned result of an operation on them. */
static struct piece *combine(struct expr_graph *values, enum node_op op, struct piece *a,
                             struct piece *b)
{
    struct piece *result = mem_alloc(count_pieces(a) + count_pieces(b), sizeof *result);
    double end = 0;
    for (size_t i = 0, j = 0, k = 0; isfinite(end); k++) {
        end = fmin(a[i].end, b[j].end);
        result[k] = (struct piece){end, node_apply(values, op, a[i].value, b[j].value)};
        i += a[i].end == end;
        j += b[j].end == end;
    }
    mem_free(a);
    mem_free(b);
    return result;
}

static struct piece *tabulate_schedule(const struct expr_graph *g, struct expr_graph *values,
                                       node_id n)
{
    const struct expr_node *x = &g->node[n];
    const node_id zero = node_constant(values, 0), one = node_constant(values, 1);
    if (x->op == NODE_CONSTANT)
        return create_step(node_rounded(values, x->value, x->rounding), INFINITY, zero);
    if (x->op == NODE_STEP) {
        const bool rises = g->node[g->node[x->a].a].op == NODE_TIME;
        return create_step(rises ? zero : one, find_step_time(g, x), rises ? one : zero);
    }
    struct piece *a = tabulate_schedule(g, values, x->a);
    if (x->op == NODE_NEG)
        return combine(values, NODE_SUB, create_step(zero, INFINITY, zero), a);
    return combine(values, x->op, a, tabulate_schedule(g, values, x->b));
}

/* Adds the schedules pairwise, which takes n log n operations. */
static struct piece *tabulate_sum(const struct expr_graph *g, struct expr_graph *values,
                                  const struct term *term, size_t count)
{
    if (count == 1)
        return tabulate_schedule(g, values, term->schedule);
    struct piece *first = tabulate_sum(g, values, term, count / 2);
    return combine(values, NODE_ADD, first,
                   tabulate_sum(g, values, term + count / 2, count - count / 2));
}

/* Returns the sum of the schedules, which must contain a step, as a new table. */
static node_id add_table(struct model *m, const struct term *term, size_t count)
{
    struct expr_graph values = {0};
    struct piece *piece AUTO_FREE = tabulate_sum(&m->graph, &values, term, count);
    const size_t n = count_pieces(piece);
    char name[] = "step";
    struct model_table t = {.name = name,
                            .pieces = n,
                            .terms = 1,
                            .breakpoint = mem_alloc(n + 1, sizeof(double)),
                            .coefficient = mem_alloc(n, sizeof(double)),
                            .error = mem_alloc(n, sizeof(double)),
                            .outside = TABLE_CONSTANT};
    for (size_t i = 0; i < n; i++) {
        t.breakpoint[i + 1] = piece[i].end;
        t.coefficient[i] = values.node[piece[i].value].value;
        t.error[i] = values.node[piece[i].value].rounding;
    }
    t.breakpoint[0] = t.breakpoint[1] - fabs(t.breakpoint[1]);
    t.breakpoint[n] = t.breakpoint[n - 1] + fabs(t.breakpoint[n - 1]);
    model_add_table(m, &t);
    model_table_fini(&t);
    expr_graph_fini(&values);
    return node_table(&m->graph, m->table_count - 1, 0, node_variable(&m->graph, NODE_TIME, 0));
}

/* ---- sums ---- */

/* Appends the terms of a sum, each as the factor of 1 or -1. Partial sums with one use are taken
 * apart, and then have none. */
static void list_terms(struct expr_graph *g, size_t *uses, node_id sum, struct buf *list)
{
    buf_add(list, &(struct term){node_constant(g, 1), sum}, sizeof(struct term));
    uses[sum] = 1;
    for (size_t i = 0; i < list->len / sizeof(struct term);) {
        struct term *t = (struct term *)(void *)list->data + i;
        const struct expr_node x = g->node[t->factor];
        if (!is_sum(&x) || uses[t->factor] != 1) {
            i++;
            continue;
        }
        const node_id sign = x.op == NODE_ADD ? t->schedule : node_neg(g, t->schedule);
        uses[t->factor] = 0;
        *t = (struct term){x.op == NODE_NEG ? sign : t->schedule, x.a};
        if (x.op != NODE_NEG)
            buf_add(list, &(struct term){sign, x.b}, sizeof(struct term));
    }
}

static int compare_terms(const void *x, const void *y)
{
    const struct term *a = x, *b = y;
    return a->factor != b->factor ? a->factor - b->factor : a->schedule - b->schedule;
}

/* Returns the sum of the listed terms with tables, or NODE_NONE if it needs none. */
static node_id collect_terms(struct model *m, struct term *term, size_t count)
{
    struct expr_graph *g = &m->graph;
    const size_t tables = m->table_count;
    for (size_t i = 0; i < count; i++) {
        const struct term own = split_term(g, term[i].factor, DEPTH_MAX);
        term[i] = (struct term){node_mul(g, term[i].schedule, own.schedule), own.factor};
    }
    qsort(term, count, sizeof *term, compare_terms);
    node_id sum = node_constant(g, 0);
    for (size_t first = 0, end = 0; first < count; first = end) {
        size_t steps = 0;
        for (; end < count && term[end].factor == term[first].factor; end++)
            steps += node_varies(g, term[end].schedule);
        if (steps >= TERMS_MIN) {
            term[end - 1].schedule = add_table(m, term + first, end - first);
            first = end - 1;
        }
        for (size_t i = first; i < end; i++)
            sum = node_add(g, sum, node_mul(g, term[i].schedule, term[i].factor));
    }
    return m->table_count > tables ? sum : NODE_NONE;
}

/* Returns, for each node, how often the roots use it; owned. */
static size_t *count_uses(const struct expr_graph *g, const node_id *roots, size_t count)
{
    size_t *uses = mem_alloc(g->count, sizeof *uses);
    for (size_t i = 0; i < count; i++)
        uses[roots[i]]++;
    for (size_t n = g->count; n-- > 0;) {
        const node_id operand[] = {g->node[n].a, g->node[n].b, g->node[n].c};
        for (size_t i = 0; uses[n] > 0 && i < 3 && operand[i] != NODE_NONE; i++)
            uses[operand[i]]++;
    }
    return uses;
}

void step_table_rewrite(struct model *m)
{
    struct expr_graph *g = &m->graph;
    size_t steps = 0;
    for (size_t n = 0; n < g->count; n++)
        steps += !isnan(find_step_time(g, &g->node[n]));
    if (steps < TERMS_MIN || m->event_count > 0)
        return;
    node_id *rhs AUTO_FREE = model_list_rates(m, 0);
    size_t *uses AUTO_FREE = count_uses(g, rhs, m->state_count);
    struct buf list AUTO_FINI = {0};
    for (node_id n = (node_id)g->count; n-- > 0;) { /* outer sums first */
        if (uses[n] == 0 || !is_sum(&g->node[n]))
            continue;
        buf_clear(&list);
        list_terms(g, uses, n, &list);
        const size_t count = list.len / sizeof(struct term);
        const node_id sum =
            count >= TERMS_MIN ? collect_terms(m, (void *)list.data, count) : NODE_NONE;
        if (sum != NODE_NONE)
            node_substitute(g, rhs, m->state_count, &n, &sum, 1, rhs);
    }
    for (size_t i = 0; i < m->state_count; i++)
        m->state[i].rhs = rhs[i];
}
