/* See forms.h. */
#include "common/model/rewrite/forms.h"

#include "common/base/arena.h"
#include "common/expr/node_map.h"
#include <math.h>
#include <string.h>

enum { POWER_MAX = 8 };

/* ---- forms ---- */

bool forms_include(const struct expansion *e, node_id n)
{
    return n != NODE_NONE && (size_t)n < e->end && e->place[n] != 0;
}

struct form forms_find(const struct expansion *e, node_id n)
{
    const struct expr_node *x = &e->graph->node[n];
    if (forms_include(e, n))
        return ((const struct form *)(const void *)e->forms.data)[e->place[n] - 1];
    if (x->op == NODE_CONSTANT)
        return (struct form){e->one, laurent_monomial(x->value, x->rounding, 0)};
    return (struct form){n, laurent_monomial(1, 0, 0)};
}

void forms_set(struct expansion *e, node_id n, struct form f)
{
    if ((size_t)n >= e->end || f.series.terms == 0)
        return;
    buf_add(&e->forms, &f, sizeof f);
    e->place[n] = e->forms.len / sizeof f;
    buf_add(&e->work.formed, &n, sizeof n);
    for (size_t use = e->work.first_use[n]; use != 0; use = e->work.next_use[use]) {
        const size_t user = (use - 1) / 3;
        e->work.is_pending[user / 64] |= (uint64_t)1 << user % 64;
    }
}

struct form forms_combine(struct expansion *e, enum node_op op, struct form a, struct form b)
{
    if (op == NODE_MUL) {
        const struct expr_node x = e->graph->node[a.factor], y = e->graph->node[b.factor];
        const node_id factor = x.op == NODE_DIV && x.b == b.factor ? x.a
                               : y.op == NODE_DIV && y.b == a.factor
                                   ? y.a
                                   : node_mul(e->graph, a.factor, b.factor);
        return (struct form){factor, laurent_multiply(&a.series, &b.series)};
    }
    if (op == NODE_DIV)
        return (struct form){a.factor == b.factor ? e->one : node_div(e->graph, a.factor, b.factor),
                             laurent_divide(&a.series, &b.series)};
    if (a.factor != b.factor)
        return (struct form){0};
    return (struct form){a.factor, laurent_add(&a.series, op == NODE_ADD ? 1 : -1, &b.series)};
}

static struct form negate(struct form a)
{
    for (int k = 0; k < a.series.terms; k++)
        a.series.c[k] = -a.series.c[k];
    return a;
}

static struct form raise_form(struct expansion *e, struct form a, double exponent)
{
    struct form power = forms_find(e, e->one);
    if (fabs(exponent) > POWER_MAX)
        return (struct form){0};
    for (int k = 0; k < abs((int)exponent); k++)
        power = forms_combine(e, exponent > 0 ? NODE_MUL : NODE_DIV, power, a);
    return power;
}

/* Returns the first four derivatives at 0, or NULL unless they repeat. */
static const double *find_derivatives(enum node_op op)
{
    static const struct {
        enum node_op op;
        double derivative[4];
    } functions[] = {{NODE_EXP, {1, 1, 1, 1}},
                     {NODE_SIN, {0, 1, 0, -1}},
                     {NODE_COS, {1, 0, -1, 0}},
                     {NODE_SINH, {0, 1, 0, 1}},
                     {NODE_COSH, {1, 0, 1, 0}}};
    for (size_t i = 0; i < sizeof functions / sizeof *functions; i++)
        if (functions[i].op == op)
            return functions[i].derivative;
    return NULL;
}

static bool has_series(enum node_op op)
{
    return op == NODE_EXPM1 || op == NODE_TAN || op == NODE_TANH || find_derivatives(op) != NULL;
}

static struct form apply_function(struct expansion *e, enum node_op op, struct form a)
{
    if (a.factor != e->one || !has_series(op))
        return (struct form){0};
    if (op == NODE_EXPM1)
        return forms_combine(e, NODE_SUB, apply_function(e, NODE_EXP, a), forms_find(e, e->one));
    if (op == NODE_TAN || op == NODE_TANH)
        return forms_combine(e, NODE_DIV,
                             apply_function(e, op == NODE_TAN ? NODE_SIN : NODE_SINH, a),
                             apply_function(e, op == NODE_TAN ? NODE_COS : NODE_COSH, a));
    return (struct form){e->one, laurent_function(find_derivatives(op), &a.series)};
}

static bool is_arithmetic(enum node_op op)
{
    return op == NODE_ADD || op == NODE_SUB || op == NODE_MUL || op == NODE_DIV;
}

static bool is_exponential(const struct expr_graph *g, const struct expr_node *x)
{
    return x->op == NODE_POW && g->node[x->a].op == NODE_CONSTANT && g->node[x->a].value > 0;
}

struct form forms_expand(struct expansion *e, struct expr_node x)
{
    if (x.op == NODE_NEG)
        return negate(forms_find(e, x.a));
    if (x.op == NODE_POWI)
        return raise_form(e, forms_find(e, x.a), e->graph->node[x.b].value);
    if (is_exponential(e->graph, &x)) {
        const struct form rate = forms_find(e, node_call(e->graph, NODE_LOG, x.a));
        return apply_function(e, NODE_EXP, forms_combine(e, NODE_MUL, rate, forms_find(e, x.b)));
    }
    if (is_arithmetic(x.op))
        return forms_combine(e, x.op, forms_find(e, x.a), forms_find(e, x.b));
    return apply_function(e, x.op, forms_find(e, x.a));
}

static bool is_fixed(const struct expansion *e, node_id n)
{
    return (e->sources[n] & e->source) == 0;
}

/* Gives node n a form, and solves for its operand while it is an affine function of that. Thus
 * V + 40 and 0.1 V + 4 are both found to be multiples of w = -(V + 40)/10. */
static void solve_for_operands(struct expansion *e, node_id n, struct form f)
{
    struct expr_graph *g = e->graph;
    const struct expr_node x = g->node[n];
    forms_set(e, n, f);
    if (x.op == NODE_SUB && forms_include(e, n))
        forms_set(e, node_sub(g, x.b, x.a), negate(f));
    if (x.op == NODE_NEG)
        solve_for_operands(e, x.a, negate(f));
    if (!is_arithmetic(x.op) || !forms_include(e, n))
        return;
    const enum node_op inverse = x.op == NODE_ADD   ? NODE_SUB
                                 : x.op == NODE_SUB ? NODE_ADD
                                 : x.op == NODE_MUL ? NODE_DIV
                                                    : NODE_MUL;
    if (x.op == NODE_MUL && !node_varies(g, n) && is_fixed(e, x.a) != is_fixed(e, x.b))
        e->scale = node_mul(g, e->scale, is_fixed(e, x.a) ? x.a : x.b);
    if (is_fixed(e, x.b))
        solve_for_operands(e, x.a, forms_combine(e, inverse, f, forms_find(e, x.b)));
    else if (is_fixed(e, x.a) && x.op == NODE_SUB)
        solve_for_operands(e, x.b, forms_combine(e, NODE_SUB, forms_find(e, x.a), f));
    else if (is_fixed(e, x.a) && x.op != NODE_DIV)
        solve_for_operands(e, x.b, forms_combine(e, inverse, f, forms_find(e, x.a)));
}

int forms_find_valuation(const struct expansion *e, node_id n)
{
    return forms_include(e, n) ? forms_find(e, n).series.valuation : 0;
}

/* ---- the search ---- */

static void worklist_init(struct worklist *w, const struct expr_graph *g, const bool *is_used)
{
    w->first_use = mem_alloc(4 * g->count + 1, sizeof *w->first_use);
    w->next_use = w->first_use + g->count;
    w->is_pending = mem_alloc(g->count / 64 + 1, sizeof *w->is_pending);
    for (size_t use = 1; use <= 3 * g->count; use++) {
        const size_t user = (use - 1) / 3;
        const struct expr_node *x = &g->node[user];
        const node_id operand = use % 3 == 1 ? x->a : use % 3 == 2 ? x->b : x->c;
        if (is_used[user] && operand != NODE_NONE) {
            w->next_use[use] = w->first_use[operand];
            w->first_use[operand] = use;
        }
    }
}

static void worklist_fini(struct worklist *w)
{
    mem_free(w->first_use);
    mem_free(w->is_pending);
    buf_fini(&w->formed);
}

static void expand_in_variable(struct expansion *e, form_visitor *visit, void *context)
{
    const node_id *formed = (const void *)e->work.formed.data;
    for (size_t i = 0; i < e->work.formed.len / sizeof *formed; i++)
        e->place[formed[i]] = 0;
    buf_clear(&e->work.formed);
    buf_clear(&e->forms);
    e->number++;
    e->scale = e->one;
    solve_for_operands(e, e->variable, (struct form){e->one, laurent_monomial(1, 0, 1)});
    for (size_t word = 0; word <= e->end / 64; word++)
        for (uint64_t *pending = &e->work.is_pending[word]; *pending != 0;
             *pending &= *pending - 1) {
            const node_id n = (node_id)(64 * word) + __builtin_ctzll(*pending);
            if (!forms_include(e, n))
                visit(e, n, context);
        }
    cancel_poll();
}

/* Returns `sources`, owned. */
static uint64_t *find_sources(const struct expr_graph *g, bool of_parameters)
{
    uint64_t *sources = mem_alloc(g->count, sizeof *sources);
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node *x = &g->node[n];
        const node_id operand[] = {x->a, x->b, x->c};
        if (!of_parameters || node_varies(g, (node_id)n)) {
            sources[n] = !of_parameters && node_varies(g, (node_id)n);
            continue;
        }
        sources[n] = x->op == NODE_PARAMETER ? (uint64_t)1 << x->index % 64 : 0;
        for (size_t i = 0; i < 3; i++)
            sources[n] |= operand[i] != NODE_NONE ? sources[operand[i]] : 0;
    }
    return sources;
}

/* Returns the sources that change a divisor. */
static uint64_t find_divisor_sources(const struct expansion *e, const bool *is_used)
{
    uint64_t sources = 0;
    for (size_t n = 0; n < e->end; n++) {
        const struct expr_node *x = &e->graph->node[n];
        if (is_used[n] && x->op == NODE_DIV)
            sources |= e->sources[x->b];
        else if (is_used[n] && x->op == NODE_POWI && e->graph->node[x->b].value < 0)
            sources |= e->sources[x->a];
    }
    return sources;
}

/* Outer replacements come first, so that inner ones remain. Each level of nesting takes one pass.
 */
void forms_apply_replacements(struct expr_graph *g, node_id *roots, size_t count,
                              const node_id *replacement, size_t end)
{
    int *storage AUTO_FREE = mem_alloc(end + 1, sizeof *storage), *level = storage + 1, levels = 0;
    for (size_t n = 0; n < end; n++) {
        const int a = level[g->node[n].a], b = level[g->node[n].b], c = level[g->node[n].c];
        level[n] = (a > b && a > c ? a : b > c ? b : c) + (replacement[n] != NODE_NONE);
        levels = level[n] > levels ? level[n] : levels;
    }
    for (; levels > 0; levels--) {
        struct node_map map = {0};
        for (size_t n = 0; n < end; n++)
            if (level[n] == levels)
                node_map_add(&map, (node_id)n, replacement[n]);
        node_map_apply(&map, g, roots, count);
    }
}

void forms_rewrite(struct expr_graph *g, node_id *roots, size_t count, bool of_parameters,
                   form_visitor *visit, void *context)
{
    bool *is_used AUTO_FREE = node_reachable(g, roots, count);
    struct expansion e = {.graph = g, .end = g->count, .sources = find_sources(g, of_parameters)};
    const uint64_t in_divisors = find_divisor_sources(&e, is_used);
    node_id *replacement = e.replacement = mem_alloc(e.end, sizeof *replacement);
    worklist_init(&e.work, g, is_used);
    e.one = node_constant(g, 1);
    e.place = mem_alloc(e.end, sizeof *e.place);
    memset(replacement, 0xff, e.end * sizeof *replacement);
    for (size_t n = 0; n < e.end; n++) {
        const struct expr_node x = g->node[n];
        e.variable = has_series(x.op) ? x.a : is_exponential(g, &x) ? x.b : NODE_NONE;
        if (!is_used[n] || e.variable == NODE_NONE)
            continue;
        for (uint64_t left = e.sources[e.variable] & in_divisors; left != 0; left &= left - 1) {
            e.source = left & -left;
            expand_in_variable(&e, visit, context);
        }
    }
    forms_apply_replacements(g, roots, count, replacement, e.end);
    worklist_fini(&e.work);
    buf_fini(&e.forms);
    mem_free(e.place);
    mem_free(replacement);
    mem_free(e.sources);
}
