/* See safe_divisors.h. A protected node gets the form that it would have without its protection.
 * The protection then passes through products, quotients and powers until the pole has cancelled.
 */
#include "common/model/rewrite/safe_divisors.h"

#include "common/model/rewrite/forms.h"
#include <math.h>

#define SHIFT_MAX 0x1p-13 /* of the zero of a divisor, by an epsilon */

/* Errors are sampled only at the ends of steps. The pole between two of them adds little, because
 * its two sides cancel. This factor allows for a solution that turns near it. */
#define ERROR_FACTOR 2
#define NEGLIGIBLE   0x1p-60 /* z over epsilon; a value of 0 would be simplified away */

struct protection {
    size_t expansion; /* the number of the one in which this record is valid */
    node_id bare;     /* the node without its protection */
    /* With a condition: the node is `bare` if that has this truth value, and otherwise `other`. */
    node_id condition, other;
    bool truth;
    /* With an epsilon: the sum of the terms z/(d + epsilon), and whether some d is a polynomial. */
    node_id error;
    bool may_be_switch;
};

struct search {
    struct protection *protection; /* [node] */
    const node_id *rates;          /* NULL while conditions are lifted */
    size_t rate_count;
    bool is_found;
};

static bool is_protected(const struct search *s, const struct expansion *e, node_id n)
{
    return n != NODE_NONE && s->protection[n].expansion == e->number;
}

static struct protection find_protection(const struct search *s, const struct expansion *e,
                                         node_id n)
{
    if (is_protected(s, e, n))
        return s->protection[n];
    return (struct protection){e->number, n, NODE_NONE, n, .error = node_constant(e->graph, 0)};
}

/* ---- the two kinds of protection ---- */

/* The protected branch is that with a form, or else that with a zero or a pole. */
static int rank_branch(const struct expansion *e, node_id branch)
{
    return forms_include(e, branch) + (forms_find_valuation(e, branch) != 0);
}

/* Protects a where(...). */
static void examine_condition(struct search *s, struct expansion *e, node_id n)
{
    const struct expr_node x = e->graph->node[n];
    const bool truth = rank_branch(e, x.b) > rank_branch(e, x.c);
    const node_id branch = truth ? x.b : x.c;
    struct protection p = find_protection(s, e, branch);
    if (rank_branch(e, x.b) == rank_branch(e, x.c) ||
        (p.condition != NODE_NONE && (p.condition != x.a || p.truth != truth)))
        return;
    p.condition = x.a;
    p.truth = truth;
    p.other = truth ? x.c : x.b;
    s->protection[n] = p;
    forms_set(e, n, forms_find(e, branch));
}

/* Whether the node consists of truth values and numbers. */
static bool is_indicator(const struct expr_graph *g, node_id n, int depth)
{
    const struct expr_node *x = &g->node[n];
    if (x->op == NODE_STEP || x->op == NODE_CONSTANT)
        return true;
    if (depth == 0 || (x->op != NODE_WHERE && x->op != NODE_MUL && x->op != NODE_SUB))
        return false;
    return is_indicator(g, x->op == NODE_WHERE ? x->c : x->a, depth - 1) &&
           is_indicator(g, x->b, depth - 1);
}

/* Protects a sum such as d + (d == 0), which is d where its second term is 0. */
static void examine_sum(struct search *s, struct expansion *e, node_id n)
{
    enum { DEPTH_MAX = 5 };
    const struct expr_node x = e->graph->node[n];
    const node_id divisor = forms_include(e, x.a) ? x.a : x.b, term = divisor == x.a ? x.b : x.a;
    if (is_protected(s, e, divisor) || forms_find_valuation(e, divisor) <= 0 ||
        !is_indicator(e->graph, term, DEPTH_MAX))
        return;
    s->protection[n] = find_protection(s, e, divisor);
    s->protection[n].condition = term;
    s->protection[n].other = n;
    forms_set(e, n, forms_find(e, divisor));
}

static bool has_epsilon(const struct laurent *series)
{
    return series->valuation == 0 && series->terms > 2 &&
           fabs(series->c[0]) <= SHIFT_MAX * fabs(series->c[1]);
}

/* Protects a sum whose form `f` has an epsilon. */
static void remove_epsilon(struct search *s, struct expansion *e, node_id n, struct form f)
{
    struct expr_graph *g = e->graph;
    const double epsilon = f.series.c[0], *last = f.series.c + f.series.terms - 2;
    const node_id constant = node_constant(g, epsilon);
    struct protection p = find_protection(s, e, n);
    p.bare = node_sub(g, n, constant);
    p.error =
        node_div(g, node_rounded(g, NEGLIGIBLE * fabs(epsilon), ERROR_FACTOR * fabs(epsilon)), n);
    p.may_be_switch = last[0] == 0 && last[1] == 0;
    s->protection[n] = p;
    forms_set(e, n, forms_combine(e, NODE_SUB, f, forms_find(e, constant)));
}

/* ---- products and quotients ---- */

/* Whether the node is part of the rate of a state that the variable of the expansion contains. */
static bool drives_variable(const struct search *s, const struct expansion *e, node_id n)
{
    const struct expr_graph *g = e->graph;
    struct buf rates AUTO_FINI = {0};
    FOR_REACHABLE (k, g, &e->variable, 1)
        if (g->node[k].op == NODE_STATE && g->node[k].index < s->rate_count)
            buf_add(&rates, &s->rates[g->node[k].index], sizeof(node_id));
    return node_contains(g, (const void *)rates.data, rates.len / sizeof(node_id), n);
}

static bool is_constant(const struct laurent *series)
{
    for (int k = 1; k < series->terms; k++)
        if (fabs(series->c[k]) > series->error[k])
            return false;
    return true;
}

/* Replaces a node in which the pole has cancelled. In x' = -x/(x + epsilon), however, the epsilon
 * is meant to stop x at 0. */
static void replace_node(struct search *s, struct expansion *e, node_id n, struct protection p,
                         const struct laurent *series)
{
    struct expr_graph *g = e->graph;
    if (p.condition != NODE_NONE)
        e->replacement[n] =
            node_where(g, p.condition, p.truth ? p.bare : p.other, p.truth ? p.other : p.bare);
    else if (!is_constant(series) && !(p.may_be_switch && drives_variable(s, e, n)))
        e->replacement[n] = node_mul(g, p.bare, node_add(g, e->one, p.error));
    s->is_found |= e->replacement[n] != NODE_NONE;
}

static bool has_protected_pole(const struct search *s, const struct expansion *e,
                               struct expr_node x)
{
    const int b = forms_find_valuation(e, x.b);
    return (is_protected(s, e, x.a) && forms_find_valuation(e, x.a) < 0) ||
           (is_protected(s, e, x.b) && (x.op == NODE_DIV ? b > 0 : b < 0));
}

/* A sum may cancel, so it does not inherit the relative error of an epsilon. */
static void inherit_protection(struct search *s, struct expansion *e, node_id n, struct form f)
{
    struct expr_graph *g = e->graph;
    const struct expr_node x = g->node[n];
    const struct protection a = find_protection(s, e, x.a), b = find_protection(s, e, x.b);
    struct protection p = a.condition != NODE_NONE ? a : b;
    const bool is_product = x.op == NODE_NEG || x.op == NODE_MUL || x.op == NODE_DIV ||
                            (x.op == NODE_POWI && node_is(g, x.b, -1));
    if ((s->rates != NULL && !is_product) ||
        (b.condition != NODE_NONE && (b.condition != p.condition || b.truth != p.truth)))
        return;
    p.bare = node_apply(g, x.op, a.bare, b.bare);
    p.other = node_apply(g, x.op, a.other, b.other);
    p.error = node_add(g, a.error, b.error);
    p.may_be_switch = a.may_be_switch || b.may_be_switch;
    if (f.series.valuation < 0 || !has_protected_pole(s, e, x)) {
        s->protection[n] = p;
        forms_set(e, n, f);
    } else if (e->replacement[n] == NODE_NONE) {
        replace_node(s, e, n, p, &f.series);
    }
}

static void visit_node(struct expansion *e, node_id n, void *search)
{
    struct search *s = search;
    const struct expr_node x = e->graph->node[n];
    const struct form f = forms_expand(e, x);
    if (x.op == NODE_WHERE && s->rates == NULL)
        examine_condition(s, e, n);
    else if (x.op == NODE_ADD && s->rates == NULL && f.series.terms == 0)
        examine_sum(s, e, n);
    else if (f.series.terms > 0 && (is_protected(s, e, x.a) || is_protected(s, e, x.b)))
        inherit_protection(s, e, n, f);
    else if (s->rates != NULL && f.factor == e->one && has_epsilon(&f.series))
        remove_epsilon(s, e, n, f);
    else
        forms_set(e, n, f);
}

static bool run_search(struct expr_graph *g, node_id *roots, size_t count, bool of_epsilons)
{
    struct search s = {mem_alloc(g->count, sizeof *s.protection), of_epsilons ? roots : NULL, count,
                       false};
    forms_rewrite(g, roots, count, false, visit_node, &s);
    mem_free(s.protection);
    return s.is_found;
}

void safe_divisors_lift_conditions(struct expr_graph *g, node_id *roots, size_t count)
{
    if (expr_graph_contains(g, NODE_WHERE) || expr_graph_contains(g, NODE_STEP))
        run_search(g, roots, count, false);
}

bool safe_divisors_is_error(const struct expr_node *x)
{
    return x->op == NODE_CONSTANT && x->value > 0 &&
           x->value == NEGLIGIBLE / ERROR_FACTOR * x->rounding;
}

bool safe_divisors_has_errors(const struct expr_graph *g)
{
    for (const struct expr_node *x = g->node; x < g->node + g->count; x++)
        if (safe_divisors_is_error(x))
            return true;
    return false;
}

bool safe_divisors_remove_epsilons(struct expr_graph *g, node_id *rates, size_t count)
{
    return node_may_be_singular(g, rates, count) && run_search(g, rates, count, true);
}
