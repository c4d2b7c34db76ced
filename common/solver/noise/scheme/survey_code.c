/* See struct survey_codes in scheme.h, and survey.h. */
#include "common/solver/noise/scheme/scheme.h"

#include "common/solver/noise/scheme/small_targets.h"

/* A state is in the boundary layer if its edge is within so many standard deviations of a step. */
#define LAYER_DEVIATIONS 2.0
#define START_SHARE      0x1p-8 /* of the span; see scheme_test_singular_start */

static bool is_sign_test(enum node_op op)
{
    return op == NODE_STEP || op == NODE_SIGN;
}

/* ---- rates ---- */

/* Where a distance is undefined, the gap to the domain of its roots and logarithms replaces it. */
static node_id extend_distance(struct expr_graph *g, node_id distance)
{
    const struct node_list parts = node_list_expand(g, &distance, 1);
    node_id gap = NUMBER(0);
    for (size_t k = 0; k < parts.count; k++) {
        const struct expr_node x = g->node[parts.node[k]];
        if ((x.op == NODE_SQRT || x.op == NODE_LOG) && uses_states(g, x.a))
            gap = LARGER(gap, NEG(x.a));
    }
    mem_free(parts.node);
    return WHERE(gap, gap, distance);
}

static struct node_list list_switches(const struct scheme *s)
{
    struct expr_graph *g = s->sde.graph;
    struct node_list switches = {0}, parts = node_list_expand(g, s->sde.drift, s->sde.size);
    for (size_t c = 0; c < s->watches.moving_count; c++)
        node_list_add(&switches, extend_distance(g, s->watches.distance.node[c]));
    for (size_t k = 0; k < parts.count; k++)
        if (is_sign_test(g->node[parts.node[k]].op) && uses_states(g, parts.node[k]) &&
            node_list_find(&s->prepared.seams, parts.node[k]) == s->prepared.seams.count)
            node_list_add(&switches, g->node[parts.node[k]].a);
    mem_free(parts.node);
    return switches;
}

static struct node_list write_rates(struct scheme *s)
{
    const struct sde *e = &s->sde;
    struct expr_graph *g = e->graph;
    struct node_list results = {0}, switches = list_switches(s);
    node_id *probe AUTO_FREE = mem_alloc(e->size, sizeof *probe);
    for (size_t i = 0; i < e->size; i++)
        probe[i] = ADD(ROW(i), MUL(ROW(s->row.duration), e->drift[i]));
    sde_evaluate(e, e->slow_drift, e->size, probe, ADD(e->time, e->offset), probe);
    node_list_append(&results, e->slow_drift, e->size);
    node_list_append(&results, probe, e->size);
    node_list_append(&results, switches.node, switches.count);
    sde_find_rates(e, switches.node, switches.count, e->drift, switches.node);
    node_list_append(&results, switches.node, switches.count);
    node_list_append(&results, s->pulse_tests.node, s->pulse_tests.count);
    if (!node_is(g, s->hazard, 0))
        node_list_add(&results, s->hazard);
    s->survey.switch_count = switches.count;
    mem_free(switches.node);
    return results;
}

/* ---- boundary layers ---- */

static node_id is_in_layer(const struct sde *e, const struct sde_edge *edge)
{
    struct expr_graph *g = e->graph;
    const node_id gap = SUB(e->bounded[edge->state], edge->level);
    node_id intensity = NUMBER(0);
    for (size_t k = 0; k < e->model->noise->term_count; k++)
        if (e->model->noise->term[k].state == edge->state)
            intensity = ADD(intensity, MUL(e->factor[k], e->factor[k]));
    return AT_LEAST(MUL(SCALE(LAYER_DEVIATIONS * LAYER_DEVIATIONS, e->step), intensity),
                    MUL(gap, gap));
}

/* Returns the owned states, each moved onto its edge if it is in the layer. An edge that absorbs
 * is left out, because the probability of absorption converges. */
static node_id *move_to_edges(const struct sde *e)
{
    struct expr_graph *g = e->graph;
    node_id *x = mem_copy(e->bounded, e->size, sizeof *x);
    for (const struct sde_edge *edge = e->edge; edge < e->edge + e->edge_count; edge++) {
        const size_t i = edge->state;
        node_id drift = node_replace(g, e->drift[i], e->variable[i], edge->level);
        const node_id returns =
            WHERE(edge->side, EXCEEDS(MUL(edge->side, drift), NUMBER(0)), NUMBER(1));
        x[i] = WHERE(MUL(returns, is_in_layer(e, edge)), edge->level, x[i]);
    }
    return x;
}

/* Returns the operand at whose zero the node jumps or is steeper than a square root, if any. */
static node_id find_singular_operand(const struct expr_graph *g, const struct expr_node *x)
{
    if (x->op == NODE_POW || x->op == NODE_POWI)
        return g->node[x->b].op == NODE_CONSTANT && g->node[x->b].value >= 0.5 ? NODE_NONE : x->a;
    if (is_sign_test(x->op) || x->op == NODE_LOG || x->op == NODE_LOG2 || x->op == NODE_LOG10)
        return x->a;
    return x->op == NODE_DIV ? x->b : NODE_NONE;
}

static bool is_table(enum node_op op)
{
    return op == NODE_TABLE;
}

/* Adds the functions of the states at whose zeros the node is singular, if they can be compiled. */
static void add_singularities(const struct sde *e, node_id node, struct node_list *zeros)
{
    const struct expr_graph *g = e->graph;
    struct node_list parts = node_list_expand(g, &node, 1);
    for (size_t k = 0; k < parts.count; k++) {
        const node_id operand = find_singular_operand(g, &g->node[parts.node[k]]);
        if (operand == NODE_NONE || !uses_states(g, operand) ||
            (g->node[operand].uses & USES_OBSERVABLE) != 0 ||
            contains_operation(g, &operand, 1, is_table, USES_STATE))
            continue;
        /* A comparison of one state at two times has ties at the edge. */
        const struct expr_node *x = &g->node[operand];
        node_list_include(zeros, x->op == NODE_SUB && x->a == x->b ? x->a : operand);
    }
    mem_free(parts.node);
}

/* Returns the owned functions of the states whose signs affect a statistic. */
static struct node_list list_zeros(const struct scheme *s, node_id argument)
{
    const struct sde *e = &s->sde;
    const struct watches *w = &s->watches;
    struct node_list parts = node_list_expand(e->graph, &argument, 1);
    struct node_list zeros = {0}, from = {0}, to = {0};
    bool has_passage = false;
    for (size_t k = 0; k < parts.count; k++) {
        if (e->graph->node[parts.node[k]].op != NODE_OBSERVABLE)
            continue;
        const struct observable *o = &e->model->observable[e->graph->node[parts.node[k]].index];
        has_passage |= observable_timing(e->model, o)->trigger.kind == TRIGGER_POSITIVE;
        if (o->kind == OBSERVE_MEAN) {
            add_singularities(e, o->node, &zeros);
        } else if (o->node != NODE_NONE) {
            node_list_add(&from, parts.node[k]);
            node_list_add(&to, o->node);
        }
    }
    node_substitute(e->graph, &argument, 1, from.node, to.node, from.count, &argument);
    add_singularities(e, argument, &zeros);
    const struct conditions *all = &w->conditions;
    for (const struct condition *c = all->condition; c < all->condition + all->count; c++)
        for (size_t k = c->first_clause; k < c->end_clause; k++)
            if ((c->event != NULL || has_passage) && all->clause[k].threshold < w->moving_count)
                node_list_add(&zeros, w->distance.node[all->clause[k].threshold]);
    mem_free(parts.node);
    mem_free(from.node);
    mem_free(to.node);
    return zeros;
}

static node_id count_sign_changes(const struct sde *e, struct node_list zeros, const node_id *moved)
{
    struct expr_graph *g = e->graph;
    node_id *here AUTO_FREE = mem_alloc(2 * zeros.count, sizeof *here), *there = here + zeros.count;
    node_id sum = NUMBER(0);
    sde_evaluate(e, zeros.node, zeros.count, e->bounded, e->time, here);
    sde_evaluate(e, zeros.node, zeros.count, moved, e->time, there);
    for (size_t k = 0; k < zeros.count; k++)
        if (here[k] != there[k])
            sum =
                ADD(sum, CALL(NODE_ABS, SUB(CALL(NODE_SIGN, here[k]), CALL(NODE_SIGN, there[k]))));
    return sum;
}

/* ---- small targets ---- */

/* Returns a function that is negative where the whole condition holds. */
static node_id join_distances(const struct scheme *s, const struct condition *condition)
{
    const struct watches *w = &s->watches;
    struct expr_graph *g = s->sde.graph;
    node_id *joined AUTO_FREE =
        mem_alloc(condition->end_clause - condition->first_clause, sizeof *joined);
    node_id d = NODE_NONE;
    for (size_t k = condition->end_clause; k-- > condition->first_clause;) {
        const struct clause *c = &w->conditions.clause[k];
        d = w->distance.node[c->threshold];
        if (c->next[true] < condition->end_clause)
            d = LARGER(d, joined[c->next[true] - condition->first_clause]);
        if (c->next[false] < condition->end_clause)
            d = SMALLER(d, joined[c->next[false] - condition->first_clause]);
        joined[k - condition->first_clause] = d;
    }
    return d;
}

/* Returns the owned tests for the small targets that affect each observable of a path. */
static node_id *test_watches(const struct scheme *s)
{
    const struct model *m = s->sde.model;
    const struct watches *w = &s->watches;
    struct expr_graph *g = s->sde.graph;
    node_id *test = mem_alloc(m->observable_count, sizeof *test), of_events = NUMBER(0);
    const struct condition *c = w->conditions.condition;
    for (size_t k = 0; k < w->count; k++)
        if (c[k].event != NULL && w->watch[k].is_noisy)
            of_events = ADD(of_events, small_targets_test(&s->sde, join_distances(s, &c[k])));
    for (size_t i = 0; i < m->observable_count; i++)
        test[i] = of_events;
    for (size_t k = 0; k < w->count; k++)
        if (c[k].event == NULL && w->watch[k].is_noisy)
            test[c[k].observable] =
                ADD(of_events, small_targets_test(&s->sde, join_distances(s, &c[k])));
    return test;
}

/* A comparison of an extremum, as in min(hypot(x, y)) < 1e-5, defines a target too. */
static node_id test_extremum(const struct sde *e, node_id argument, node_id extremum)
{
    struct expr_graph *g = e->graph;
    const node_id signal = e->model->observable[g->node[extremum].index].node;
    struct node_list zeros = {0};
    node_id sum = NUMBER(0);
    argument = node_replace(g, argument, extremum, signal);
    add_singularities(e, argument, &zeros);
    for (const node_id *zero = zeros.node; zero < zeros.node + zeros.count; zero++)
        sum = ADD(sum, ADD(small_targets_test(e, *zero), small_targets_test(e, NEG(*zero))));
    mem_free(zeros.node);
    return sum;
}

static node_id count_small_targets(const struct sde *e, node_id argument, const node_id *test)
{
    const struct model *m = e->model;
    struct expr_graph *g = e->graph;
    struct node_list parts = node_list_expand(g, &argument, 1), tests = {0};
    node_id sum = NUMBER(0);
    for (size_t k = 0; k < parts.count; k++) {
        if (g->node[parts.node[k]].op != NODE_OBSERVABLE)
            continue;
        const struct observable *o = &m->observable[g->node[parts.node[k]].index];
        node_list_include(&tests, test[observable_timing(m, o) - m->observable]);
        if (o->kind == OBSERVE_MIN || o->kind == OBSERVE_MAX)
            node_list_include(&tests, test_extremum(e, argument, parts.node[k]));
    }
    for (size_t k = 0; k < tests.count; k++)
        sum = ADD(sum, tests.node[k]);
    mem_free(tests.node);
    mem_free(parts.node);
    return sum;
}

static struct node_list write_layers(struct scheme *s)
{
    const struct sde *e = &s->sde;
    const struct model *m = e->model;
    struct expr_graph *g = e->graph;
    const bool has_targets = m->noise->count > 1 && s->watches.variate_count > 1;
    struct node_list results = {0};
    node_id *moved AUTO_FREE = move_to_edges(e), *test AUTO_FREE = test_watches(s);
    s->survey.statistic = mem_alloc(m->observable_count, sizeof *s->survey.statistic);
    for (size_t i = 0; i < m->observable_count; i++) {
        const struct observable *o = &m->observable[i];
        if (!observable_is_over_paths(o))
            continue;
        node_id sum = has_targets ? count_small_targets(e, o->node, test) : NUMBER(0);
        if (e->edge_count > 0) {
            const struct node_list zeros = list_zeros(s, o->node);
            sum = ADD(sum, count_sign_changes(e, zeros, moved));
            mem_free(zeros.node);
        }
        if (!node_is(g, sum, 0)) {
            s->survey.statistic[s->survey.statistic_count++] = i;
            node_list_add(&results, sum);
        }
    }
    return results;
}

/* ---- poles ---- */

static node_id find_divisor(struct expr_graph *g, struct expr_node x)
{
    if (x.op == NODE_TAN)
        return CALL(NODE_COS, x.a);
    if (x.op == NODE_POWI)
        return g->node[x.b].value < 0 ? x.a : NODE_NONE;
    if (x.op != NODE_DIV)
        return NODE_NONE;
    return g->node[x.b].op == NODE_POWI ? g->node[x.b].a : x.b;
}

node_id scheme_test_singular_start(const struct sde *e, size_t k)
{
    struct expr_graph *g = e->graph;
    const node_id from = e->model->times.from, span = SUB(e->model->times.to, from);
    const struct node_list parts = node_list_expand(g, &e->peak.node[k], 1);
    node_id test = NUMBER(0);
    for (size_t j = 0; j < parts.count; j++) {
        node_id divisor = find_divisor(g, g->node[parts.node[j]]);
        if (divisor == NODE_NONE || uses_states(g, divisor) || !node_varies(g, divisor))
            continue;
        sde_evaluate(e, &divisor, 1, e->variable, from, &divisor);
        test = WHERE(divisor, test, EXCEEDS(SCALE(START_SHARE, span), SUB(e->time, from)));
    }
    mem_free(parts.node);
    return test;
}

struct node_list scheme_list_divisors(const struct sde *e)
{
    struct expr_graph *g = e->graph;
    struct node_list open = {0}, divisors = {0};
    for (size_t i = 0; i < e->model->state_count; i++)
        node_list_add(&open, e->model->state[i].rhs);
    bool *is_visited AUTO_FREE = mem_alloc(g->count, sizeof *is_visited);
    for (size_t k = 0; k < open.count; k++) {
        const node_id n = open.node[k];
        if (n == NODE_NONE || is_visited[n] || !uses_states(g, n))
            continue;
        const struct expr_node x = g->node[n];
        const node_id divisor = find_divisor(g, x);
        is_visited[n] = true;
        if (divisor != NODE_NONE && uses_states(g, divisor))
            node_list_add(&divisors, divisor);
        if (x.op <= NODE_POWI)
            node_list_append(&open, (node_id[]){x.a, x.op == NODE_DIV ? NODE_NONE : x.b}, 2);
    }
    mem_free(open.node);
    return divisors;
}

static struct node_list write_poles(const struct sde *e)
{
    struct expr_graph *g = e->graph;
    struct node_list results = {0}, now = scheme_list_divisors(e);
    node_id *first AUTO_FREE = mem_alloc(now.count, sizeof *first), count = NUMBER(0);
    sde_evaluate(e, now.node, now.count, e->initial, e->model->times.from, first);
    sde_evaluate(e, now.node, now.count, e->bounded, e->time, now.node);
    for (size_t k = 0; k < now.count; k++)
        count = ADD(count, EXCEEDS(NUMBER(0), MUL(now.node[k], first[k])));
    if (now.count > 0)
        node_list_add(&results, count);
    mem_free(now.node);
    return results;
}

void survey_code_write(struct scheme *s)
{
    const struct sde *e = &s->sde;
    struct survey_codes *codes = &s->survey;
    /* The mean of a condition converges without resolving each brief visit. */
    codes->is_exempt = mem_alloc(e->size, sizeof *codes->is_exempt);
    for (size_t i = e->model->state_count; i < e->size; i++)
        codes->is_exempt[i] =
            i >= e->size - e->peak.count ||
            contains_operation(e->graph, &e->drift[i], 1, has_plateaus, USES_STATE);
    codes->layers = scheme_compile(s, &codes->inputs, write_layers(s));
    codes->poles = scheme_compile(s, &codes->inputs, write_poles(e));
    codes->rates = scheme_compile(s, &codes->inputs, write_rates(s));
}
