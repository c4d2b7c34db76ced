/* See hazards.h. The tests predict the end of the step by Euler's method. */
#include "common/solver/noise/scheme/hazards.h"

#include "common/model/rewrite/lookup.h"
#include "common/model/table_knots.h"

#define TRANSIENT_EXCESS 2    /* times the range that a guard allows */
#define JUMP_EXCESS      4    /* times the change that a smooth rate would have in a step */
#define GAP_MIN          1e-9 /* of a step; it covers the rounding errors of synchronous events */

enum { ORDERED_EVENTS_MAX = 16 }; /* each pair of them may need a test */

enum degree { INDEPENDENT, LINEAR, NONLINEAR };

/* Returns the owned degree of each node as a function of the listed nodes. */
static int *find_degrees(const struct expr_graph *g, struct node_list arguments)
{
    int *degree = mem_alloc(g->count, sizeof *degree);
    for (size_t k = 0; k < arguments.count; k++)
        degree[arguments.node[k]] = LINEAR;
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node x = g->node[n];
        if (degree[n] == LINEAR || x.a == NODE_NONE)
            continue;
        const int a = degree[x.a], b = x.b != NODE_NONE ? degree[x.b] : INDEPENDENT;
        const int rest = x.c != NODE_NONE && degree[x.c] > b ? degree[x.c] : b;
        int own = NONLINEAR * (a + rest);
        if (x.op == NODE_ADD || x.op == NODE_SUB || x.op == NODE_NEG)
            own = a > b ? a : b;
        else if (x.op == NODE_MUL || x.op == NODE_WHERE || (x.op == NODE_DIV && b == INDEPENDENT))
            own = a + rest;
        degree[n] = own < NONLINEAR ? own : NONLINEAR;
    }
    return degree;
}

/* Returns an owned list of the states that a noise drives directly. */
static struct node_list list_noisy_states(const struct sde *e)
{
    struct node_list list = {0};
    for (size_t k = 0; k < e->model->noise->term_count; k++)
        node_list_add(&list, e->variable[e->model->noise->term[k].state]);
    return list;
}

static void evaluate_after_step(const struct sde *e, const node_id *roots, size_t count,
                                node_id *out)
{
    struct expr_graph *g = e->graph;
    node_id *x AUTO_FREE = mem_alloc(e->size, sizeof *x);
    for (size_t i = 0; i < e->size; i++)
        x[i] = ADD(ROW(i), MUL(e->step, e->drift[i]));
    sde_evaluate(e, roots, count, x, ADD(e->time, e->step), out);
}

/* ---- sticking ---- */

static bool has_discontinuous_lookup(const struct model *m)
{
    bool *is_checked AUTO_FREE = mem_alloc(m->table_count + 1, sizeof *is_checked),
                     is_found = false;
    for (const struct expr_node *x = m->graph.node; x < m->graph.node + m->graph.count; x++) {
        if (x->op != NODE_TABLE || (x->uses & USES_STATE) == 0 || is_checked[x->index])
            continue;
        is_checked[x->index] = true;
        is_found |= table_knots_have_jump(&m->table[x->index], 0);
    }
    return is_found;
}

/* The steps by which a continuous table selects its piece are no jumps. */
static void add_jumps(const struct scheme *s, const node_id *roots, size_t count,
                      struct node_list *jumps)
{
    const struct expr_graph *g = s->sde.graph;
    const struct node_list parts = node_list_expand(g, roots, count), *seams = &s->prepared.seams;
    const bool lookups_jump = has_discontinuous_lookup(s->sde.model);
    for (size_t k = 0; k < parts.count; k++) {
        const node_id n = parts.node[k];
        if (node_op_jumps(g->node[n].op) && uses_states(g, n) &&
            (lookups_jump || !lookup_is_margin(g, g->node[n].a)) &&
            node_list_find(seams, n) == seams->count)
            node_list_add(jumps, n);
    }
    mem_free(parts.node);
}

/* Returns a function that is 0 at a jump. In a lookup, it omits the sign by which the bisection
 * multiplies the distance from a breakpoint, because that sign jumps at other breakpoints. */
static node_id find_surface(struct expr_graph *g, node_id jump)
{
    const node_id function = find_jump_function(g, jump);
    const struct expr_node x = g->node[function];
    if (x.op != NODE_MUL || !lookup_is_margin(g, function))
        return function;
    return lookup_is_margin(g, x.b) ? x.b : x.a;
}

static bool shares_surface(struct expr_graph *g, node_id jump, struct node_list others)
{
    const node_id own = find_surface(g, jump);
    const struct expr_node x = g->node[own];
    const node_id opposite = x.op == NODE_SUB ? SUB(x.b, x.a) : NEG(own);
    for (size_t k = 0; k < others.count; k++) {
        const node_id other = find_surface(g, others.node[k]);
        if (other == own || other == opposite)
            return true;
    }
    return false;
}

/* Returns the owned functions whose signs matter to the events and the outputs. Chatter gives the
 * right mean to a signal that is linear in the jumps of the drift, as a duty cycle is. */
static struct node_list list_sign_tests(const struct scheme *s, struct node_list drift_jumps)
{
    const struct sde *e = &s->sde;
    const struct condition *c = s->watches.conditions.condition;
    struct node_list roots = {0}, of_means = {0}, shared = {0}, tests = {0};
    add_jumps(s, e->drift + e->model->state_count, e->size - e->model->state_count, &of_means);
    for (size_t k = 0; k < of_means.count; k++)
        node_list_add(shares_surface(e->graph, of_means.node[k], drift_jumps) ? &shared : &roots,
                      of_means.node[k]);
    int *degree AUTO_FREE = find_degrees(e->graph, shared);
    node_list_append(&roots, e->peak.node, e->peak.count);
    node_list_append(&roots, s->watches.distance.node, s->watches.moving_count);
    for (size_t i = 0; i < s->watches.count; i++)
        node_list_append(&roots, c[i].reset.value, c[i].reset.count);
    for (size_t i = e->model->state_count; i < e->size; i++)
        if (degree[e->drift[i]] == NONLINEAR)
            node_list_add(&roots, e->drift[i]);
    add_jumps(s, roots.node, roots.count, &tests);
    for (size_t k = 0; k < tests.count; k++)
        tests.node[k] = find_surface(e->graph, tests.node[k]);
    node_list_append(&tests, s->watches.distance.node, s->watches.moving_count);
    mem_free(roots.node);
    mem_free(of_means.node);
    mem_free(shared.node);
    return tests;
}

/* Takes a list of functions. Counts those without noise that are nearer to 0 than the jump of their
 * rate moves them in a step. With `must_return`, that jump must also send them back. */
static node_id count_chattering(const struct sde *e, struct node_list f, struct node_list jumps,
                                bool must_return)
{
    struct expr_graph *g = e->graph;
    const struct node_list noisy = list_noisy_states(e);
    node_id *rate = mem_alloc(3 * f.count, sizeof *rate), sum = NUMBER(0);
    node_id *next_rate = rate + f.count, *curvature = next_rate + f.count;
    sde_find_rates(e, f.node, f.count, e->drift, rate);
    int *in_noise = find_degrees(g, noisy), *in_jumps = find_degrees(g, jumps);
    for (size_t k = 0; k < f.count; k++)
        if (in_noise[f.node[k]] != INDEPENDENT || in_jumps[rate[k]] == INDEPENDENT)
            rate[k] = NUMBER(0);
    sde_find_rates(e, rate, f.count, e->drift, curvature);
    evaluate_after_step(e, rate, f.count, next_rate);
    for (size_t k = 0; k < f.count; k++) {
        const node_id jump = CALL(NODE_ABS, SUB(next_rate[k], rate[k]));
        const node_id smooth = MUL(SCALE(JUMP_EXCESS, e->step), CALL(NODE_ABS, curvature[k]));
        const node_id returns =
            MUL(EXCEEDS(NUMBER(0), MUL(rate[k], next_rate[k])), EXCEEDS(jump, smooth));
        const node_id is_near = EXCEEDS(MUL(e->step, jump), CALL(NODE_ABS, f.node[k]));
        if (!node_is(g, rate[k], 0))
            sum = ADD(sum, must_return ? MUL(is_near, returns) : is_near);
    }
    void *const arrays[] = {rate, in_noise, in_jumps, noisy.node, f.node};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
    return sum;
}

static node_id test_sticking(const struct scheme *s)
{
    const struct sde *e = &s->sde;
    struct expr_graph *g = e->graph;
    struct node_list jumps = {0}, surfaces = {0};
    add_jumps(s, e->drift, e->model->noise->variable_count, &jumps);
    if (jumps.count == 0)
        return NUMBER(0);
    node_id test = count_chattering(e, list_sign_tests(s, jumps), jumps, false);
    if (!node_is(g, test, 0)) {
        for (size_t k = 0; k < jumps.count; k++)
            node_list_add(&surfaces, find_surface(g, jumps.node[k]));
        test = WHERE(count_chattering(e, surfaces, jumps, true), test, NUMBER(0));
    }
    mem_free(jumps.node);
    return test;
}

/* ---- transients ---- */

/* Returns the owned guards that depend on timers, and on no other state. */
static struct guards list_timer_guards(const struct sde *e)
{
    struct expr_graph *g = e->graph;
    struct node_list others = list_noisy_states(e);
    struct guards list = {.knows_positive_sums = true};
    node_list_add(&others, e->time);
    for (size_t i = 0; i < e->size; i++)
        if (node_varies(g, e->drift[i]) || node_is(g, e->drift[i], 0))
            node_list_add(&others, ROW(i));
    guards_add(&list, g, e->drift, e->size, false);
    int *degree AUTO_FREE = find_degrees(g, others);
    size_t kept = 0;
    for (size_t j = 0; j < list.count; j++) {
        node_id n = list.node[j];
        const struct expr_node x = g->node[n];
        if (x.op == NODE_WHERE && list.kind[j] != GUARD_DIVISOR) /* a step may enter the branch */
            n = isnan(g->node[x.c].value) ? x.b : isnan(g->node[x.b].value) ? x.c : n;
        if (list.kind[j] <= GUARD_DIVISOR && g->node[n].op != NODE_WHERE && uses_states(g, n) &&
            degree[n] == INDEPENDENT) {
            list.node[kept] = n;
            list.kind[kept++] = list.kind[j];
        }
    }
    list.count = kept;
    mem_free(others.node);
    return list;
}

/* Returns the owned states. A timer that was reset within the last step has its value of then. */
static node_id *rewind_timers(const struct scheme *s)
{
    const struct sde *e = &s->sde;
    struct expr_graph *g = e->graph;
    node_id *x = mem_alloc(e->size, sizeof *x);
    for (size_t i = 0; i < e->size; i++)
        x[i] = ROW(i);
    for (size_t w = 0; w < s->watches.count; w++) {
        const struct reset *reset = &s->watches.conditions.condition[w].reset;
        for (size_t j = 0; j < reset->count; j++) {
            const size_t i = reset->state[j];
            if (node_varies(g, reset->value[j]) || node_varies(g, e->drift[i]))
                continue;
            const node_id motion = CALL(NODE_ABS, MUL(e->step, e->drift[i]));
            const node_id distance = CALL(NODE_ABS, SUB(ROW(i), reset->value[j]));
            x[i] = WHERE(AT_LEAST(distance, motion), x[i], reset->value[j]);
        }
    }
    return x;
}

/* Follows guard_measure. A steep sigmoid is only a switch, unless it starts from its centre. */
static node_id test_guard(struct expr_graph *g, enum guard_kind kind, node_id first, node_id last)
{
    const struct guard_rule rule = guard_rules[kind];
    const node_id low = SMALLER(first, last), high = LARGER(first, last);
    const node_id distance = LARGER(SCALE(rule.above, low), SCALE(-rule.below, high));
    const node_id allowed = ADD(NUMBER(rule.width), LARGER(distance, NUMBER(0)));
    const node_id exceeds = EXCEEDS(SUB(high, low), SCALE(TRANSIENT_EXCESS, allowed));
    return kind == GUARD_SIGMOID || kind == GUARD_LOGISTIC ? WHERE(first, NUMBER(0), exceeds)
                                                           : exceeds;
}

static node_id test_transients(const struct scheme *s)
{
    const struct sde *e = &s->sde;
    struct expr_graph *g = e->graph;
    struct guards list = list_timer_guards(e);
    node_id *x AUTO_FREE = rewind_timers(s), *last AUTO_FREE = mem_alloc(list.count, sizeof *last),
               sum = NUMBER(0);
    evaluate_after_step(e, list.node, list.count, last);
    sde_evaluate(e, list.node, list.count, x, e->time, list.node);
    for (size_t j = 0; j < list.count; j++)
        sum = ADD(sum, test_guard(g, list.kind[j], list.node[j], last[j]));
    guards_fini(&list);
    return sum;
}

/* ---- the order of events ---- */

static bool have_conflict(const struct reset *a, const struct reset *b)
{
    for (size_t i = 0; i < a->count; i++)
        for (size_t j = 0; j < b->count; j++)
            if (a->state[i] == b->state[j] && a->value[i] != b->value[j])
                return true;
    return false;
}

/* The time until a crossing, and the scale of its error under linear interpolation. That has a
 * sign, because equal errors preserve the order. */
struct arrival {
    node_id time, error, is_due;
};

/* Returns false if noise enters the first two derivatives of the distance. Close crossings are then
 * a matter of chance, and too rare to cause a bias. */
static bool predict_arrival(const struct scheme *s, const struct condition *c, struct arrival *out)
{
    const struct sde *e = &s->sde;
    struct expr_graph *g = e->graph;
    const size_t threshold = s->watches.conditions.clause[c->first_clause].threshold;
    if (c->reset.count == 0 || c->event->rate != NODE_NONE || c->end_clause > c->first_clause + 1 ||
        threshold >= s->watches.moving_count)
        return false;
    node_id d[3] = {s->watches.distance.node[threshold]};
    for (size_t order = 1; order < 3; order++)
        sde_find_rates(e, &d[order - 1], 1, e->drift, &d[order]);
    out->time = NEG(DIV(d[0], d[1]));
    out->error = DIV(MUL(MUL(e->step, e->step), d[2]), d[1]);
    out->is_due = MUL(EXCEEDS(d[0], NUMBER(0)), EXCEEDS(MUL(SCALE(-2, e->step), d[1]), d[0]));
    const struct node_list noisy = list_noisy_states(e);
    int *degree AUTO_FREE = find_degrees(g, noisy);
    const bool is_smooth = degree[out->time] == INDEPENDENT && degree[out->error] == INDEPENDENT;
    mem_free(noisy.node);
    return is_smooth;
}

static node_id test_order(const struct scheme *s)
{
    struct expr_graph *g = s->sde.graph;
    const struct condition *c = s->watches.conditions.condition;
    node_id sum = NUMBER(0);
    for (size_t i = 0; i < s->watches.count && s->watches.count <= ORDERED_EVENTS_MAX; i++)
        for (size_t j = 0; j < i; j++) {
            struct arrival a, b;
            if (!have_conflict(&c[i].reset, &c[j].reset) || !predict_arrival(s, &c[i], &a) ||
                !predict_arrival(s, &c[j], &b) || a.time == b.time)
                continue;
            const node_id gap =
                ADD(CALL(NODE_ABS, SUB(a.time, b.time)), SCALE(GAP_MIN, s->sde.step));
            const node_id is_close = EXCEEDS(CALL(NODE_ABS, SUB(a.error, b.error)), gap);
            sum = ADD(sum, WHERE(MUL(a.is_due, b.is_due), is_close, NUMBER(0)));
        }
    return sum;
}

node_id hazards_write_test(const struct scheme *s)
{
    struct expr_graph *g = s->sde.graph;
    return s->has_steps ? ADD(ADD(test_sticking(s), test_transients(s)), test_order(s)) : NUMBER(0);
}
