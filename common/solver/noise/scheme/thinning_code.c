/* See thinning_code.h. */
#include "common/solver/noise/scheme/thinning_code.h"

#include "common/solver/noise/scheme/empty_rates.h"
#include "common/solver/noise/scheme/scheme.h"

#define USES_BOTH (USES_TIME | USES_STATE)

/* ---- the form of a rate ---- */

bool thinning_code_is_needless(struct expr_graph *g, const struct node_list *roots)
{
    const struct node_list parts = node_list_expand(g, roots->node, roots->count);
    const node_id time = node_variable(g, NODE_TIME, 0), one = NUMBER(1);
    struct node_list timed = {0};
    node_list_append(&timed, roots->node, roots->count);
    for (size_t k = 0; k < parts.count; k++) {
        const struct expr_node x = g->node[parts.node[k]];
        const node_id operand[] = {x.a, x.b, x.c};
        for (size_t j = 0; (x.uses & USES_STATE) != 0 && j < 3 && operand[j] != NODE_NONE; j++)
            if (!uses_states(g, operand[j]))
                node_list_add(&timed, operand[j]);
    }
    node_differentiate(g, timed.node, timed.count, &time, &one, 1, timed.node);
    bool are_constant = true;
    for (size_t k = 0; k < timed.count; k++)
        are_constant &= node_is(g, timed.node[k], 0);
    mem_free(timed.node);
    mem_free(parts.node);
    return are_constant;
}

static bool is_mixed(const struct expr_graph *g, node_id n)
{
    return (g->node[n].uses & USES_BOTH) == USES_BOTH;
}

/* Whether an operation can be bounded. The intervals of some functions are unreliable if the range
 * of their argument exceeds their domain. */
static bool has_bound(const struct expr_graph *g, node_id n)
{
    const struct expr_node *x = &g->node[n];
    // clang-format off
    switch (x->op) {
    case NODE_NEG: case NODE_ADD: case NODE_SUB: case NODE_MUL:
        return true;
    case NODE_DIV:
        return !is_mixed(g, x->b);
    case NODE_WHERE:
        return !is_mixed(g, x->a);
    case NODE_ASIN: case NODE_ACOS: case NODE_ACOSH: case NODE_ATANH: case NODE_LOG1P:
    case NODE_BIND:
        return (x->uses & USES_TIME) == 0;
    default:
        return !is_mixed(g, n);
    }
    // clang-format on
}

bool thinning_code_accepts(const struct expr_graph *g, node_id rate)
{
    if ((g->node[rate].uses & USES_TIME) == 0)
        return true;
    const struct node_list parts = node_list_expand(g, &rate, 1);
    bool accepts = true;
    for (size_t k = 0; k < parts.count; k++)
        accepts &= has_bound(g, parts.node[k]);
    mem_free(parts.node);
    return accepts;
}

/* ---- bounds ---- */

/* Functions of the states and of the rows of the factors. */
struct bounds {
    node_id low, high, value;
};

struct writer {
    struct expr_graph *graph;
    struct thinning_code *code;
    unsigned *uses;        /* [node], also for NODE_NONE; discrete variables count as the time */
    struct bounds *bounds; /* [node] of those that use both */
};

static struct bounds add_factor(const struct writer *w, node_id factor)
{
    struct expr_graph *g = w->graph;
    const size_t row =
        w->code->first_row + FACTOR_ROWS * node_list_include(&w->code->factors, factor);
    return (struct bounds){ROW(row + FACTOR_LOW), ROW(row + FACTOR_HIGH), ROW(row + FACTOR_VALUE)};
}

static struct bounds find_bounds(const struct writer *w, node_id n)
{
    if (w->uses[n] == USES_TIME)
        return add_factor(w, n);
    return w->uses[n] == USES_BOTH ? w->bounds[n] : (struct bounds){n, n, n};
}

/* Bounds a product, or a quotient whose divisor does not depend on the time. */
static struct bounds bound_product(struct expr_graph *g, enum node_op op, struct bounds a,
                                   struct bounds b)
{
    const node_id first = node_apply(g, op, a.low, b.low), last = node_apply(g, op, a.high, b.high);
    struct bounds r = {SMALLER(first, last), LARGER(first, last),
                       node_apply(g, op, a.value, b.value)};
    if (a.low != a.high && b.low != b.high) {
        const node_id second = MUL(a.low, b.high), third = MUL(a.high, b.low);
        r.low = SMALLER(r.low, SMALLER(second, third));
        r.high = LARGER(r.high, LARGER(second, third));
    }
    return r;
}

/* A truth value is constant within an epoch, and any other condition holds almost everywhere. */
static struct bounds bound_choice(struct expr_graph *g, struct bounds c, struct bounds yes,
                                  struct bounds no)
{
    const node_id holds = WHERE(c.low, c.low, c.high);
    return (struct bounds){WHERE(holds, yes.low, no.low), WHERE(holds, yes.high, no.high),
                           WHERE(c.value, yes.value, no.value)};
}

static struct bounds bound_operation(const struct writer *w, struct expr_node x)
{
    struct expr_graph *g = w->graph;
    const struct bounds a = find_bounds(w, x.a);
    if (x.op == NODE_DIV && w->uses[x.b] == USES_TIME)
        return bound_product(g, NODE_MUL, a, add_factor(w, DIV(NUMBER(1), x.b)));
    const struct bounds b = find_bounds(w, x.b);
    if (x.op == NODE_MUL || (x.op == NODE_DIV && b.low == b.high))
        return bound_product(g, x.op, a, b);
    switch (x.op) {
    case NODE_NEG:
        return (struct bounds){NEG(a.high), NEG(a.low), NEG(a.value)};
    case NODE_ADD:
        return (struct bounds){ADD(a.low, b.low), ADD(a.high, b.high), ADD(a.value, b.value)};
    case NODE_SUB:
        return (struct bounds){SUB(a.low, b.high), SUB(a.high, b.low), SUB(a.value, b.value)};
    case NODE_WHERE:
        return bound_choice(g, a, b, find_bounds(w, x.c));
    default: /* has_bound excludes it */
        return (struct bounds){NUMBER(NAN), NUMBER(NAN), NUMBER(NAN)};
    }
}

/* Rewrites the rates in terms of the rows of their factors. Returns their owned upper bounds. */
static node_id *bound_rates(struct scheme *s, struct node_list *rates)
{
    struct expr_graph *g = s->sde.graph;
    unsigned *storage AUTO_FREE = mem_alloc(g->count + 1, sizeof *storage), *uses = storage + 1;
    const struct writer w = {g, &s->jumps.thinning, uses, mem_alloc(g->count, sizeof *w.bounds)};
    const struct node_list parts = node_list_expand(g, rates->node, rates->count);
    for (const node_id *n = parts.node; n < parts.node + parts.count; n++) {
        const struct expr_node x = g->node[*n];
        const bool is_discrete = x.op == NODE_STATE && x.index >= s->sde.size;
        uses[*n] = is_discrete        ? USES_TIME
                   : x.a == NODE_NONE ? x.uses & USES_BOTH
                                      : uses[x.a] | uses[x.b] | uses[x.c];
        if (uses[*n] == USES_BOTH)
            w.bounds[*n] = bound_operation(&w, x);
    }
    node_id *high = mem_alloc(rates->count, sizeof *high);
    for (size_t j = 0; j < rates->count; j++) {
        const struct bounds b = find_bounds(&w, rates->node[j]);
        rates->node[j] = b.value;
        high[j] = b.high;
    }
    empty_rates_rewrite(g, rates->node, rates->count);
    empty_rates_rewrite(g, high, rates->count);
    mem_free(parts.node);
    mem_free(w.bounds);
    return high;
}

/* ---- the code ---- */

/* Numbers the thinned channels, and returns the owned list of their piecewise rates. */
static struct node_list list_thinned_rates(struct scheme *s)
{
    struct expr_graph *g = s->sde.graph;
    struct node_list list = {0};
    for (size_t c = 0; c < s->jumps.channel_count; c++) {
        struct channel *channel = &s->jumps.channel[c];
        node_id rate = s->sde.model->event[channel->event].rate;
        const bool changes = (g->node[rate].uses & USES_TIME) != 0 &&
                             !thinning_code_is_needless(g, &(struct node_list){&rate, 1});
        channel->thinned_rate = changes ? list.count : NO_INDEX;
        if (changes)
            node_list_add(&list,
                          NEG(s->prepared.piecewise[s->sde.draws.event[channel->event].clock]));
    }
    return list;
}

void thinning_code_write(struct scheme *s, node_id *rates)
{
    struct thinning_code *t = &s->jumps.thinning;
    struct node_list thinned = list_thinned_rates(s);
    if (thinned.count == 0)
        return;
    t->rate_count = thinned.count;
    t->first_row = s->row_count;
    node_id *bound AUTO_FREE = bound_rates(s, &thinned);
    for (size_t c = 0; c < s->jumps.channel_count; c++)
        if (s->jumps.channel[c].thinned_rate != NO_INDEX)
            rates[c] = bound[s->jumps.channel[c].thinned_rate];
    s->row_count += FACTOR_ROWS * t->factors.count;
    t->parts = node_list_expand(s->sde.graph, t->factors.node, t->factors.count);
    t->values = evaluator_create(s->sde.model, t->factors.node, t->factors.count);
    t->rates = scheme_compile(s, &s->step_inputs, thinned);
}

void thinning_code_fini(struct thinning_code *t)
{
    code_destroy(t->rates);
    evaluator_destroy(t->values);
    mem_free(t->factors.node);
    mem_free(t->parts.node);
}
