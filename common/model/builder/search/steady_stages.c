/* See stages.h. With the flow F, the section g and the conserved quantities H, a periodic orbit
 * solves
 *
 *     F(T, x) - x + H'(x)^T s = 0,    g(x) = 0,    H(x) = H(start).
 *
 * For an equilibrium, the right-hand side f(x) replaces F(T, x) - x. The slack variables s make the
 * system square, and vanish at a true solution. */
#include "common/model/builder/search/stages.h"

#include "common/model/builder/smoothness.h"
#include "common/model/rewrite/one_sided.h"
#include "common/model/sample.h"
#include <math.h>

enum { EQUATIONS_MAX = 2 * STEADY_STATES_MAX };

static void set_span(struct model *m, node_id span, size_t count)
{
    mem_free(m->times.value);
    mem_free(m->times.node);
    m->times = (struct model_times){
        .count = count, .from = m->times.from, .to = node_add(&m->graph, m->times.from, span)};
}

/* Returns a hidden parameter as a time. That of a forced orbit counts periods. */
static node_id convert_to_time(const struct search_builder *s, struct model *m, size_t parameter)
{
    const node_id x = node_variable(&m->graph, NODE_PARAMETER, parameter);
    return s->search->steady.kind == STEADY_FORCED ? node_mul(&m->graph, x, s->section) : x;
}

/* Replaces the states in a node of m by the initial conditions of `source`, of which m is a copy.
 */
static node_id insert_start(struct model *m, const struct model *source, node_id node)
{
    node_id state[STEADY_STATES_MAX], initial[STEADY_STATES_MAX];
    size_t n = 0;
    for (; n < source->state_count && !source->state[n].is_auxiliary; n++) {
        state[n] = node_variable(&m->graph, NODE_STATE, n);
        initial[n] = source->state[n].initial;
    }
    node_substitute(&m->graph, &node, 1, state, initial, n, &node);
    return node;
}

/* ---- shooting ---- */

/* Writes the residuals without the terms F(T, x). */
static void write_algebraic_terms(const struct builder *b, struct model *m, node_id *residual)
{
    const struct search_builder *s = b->search;
    const struct steady_search *steady = &s->search->steady;
    struct expr_graph *g = &m->graph;
    for (size_t i = 0; i < m->state_count; i++) {
        const node_id x = node_variable(g, NODE_STATE, i);
        node_id sum = steady->kind == STEADY_EQUILIBRIUM ? m->state[i].rhs : node_neg(g, x);
        for (size_t k = 0; k < steady->law_count; k++) {
            const node_id slack = node_variable(g, NODE_PARAMETER, s->search->at.slack + k);
            sum = node_add(g, sum, node_mul(g, slack, node_derivative(g, s->law[k], x)));
        }
        *residual++ = insert_start(m, m, sum);
    }
    if (steady->kind == STEADY_AUTONOMOUS)
        *residual++ = insert_start(m, m, s->section);
    for (size_t k = 0; k < steady->law_count; k++) {
        const node_id level = insert_start(m, b->m, s->law[k]);
        *residual++ = node_sub(g, insert_start(m, m, s->law[k]), level);
    }
}

static node_id remove_turns(struct expr_graph *g, node_id angle)
{
    const node_id turn = node_rounded(g, 2 * M_PI, 0x1.2p-52);
    const node_id turns = node_apply(g, NODE_ROUND, node_div(g, angle, turn), NODE_NONE);
    return node_sub(g, angle, node_mul(g, turns, turn));
}

/* Adds the terms F(T, x) to the outputs. */
static int add_flow(struct builder *b, struct model *m, node_id cycle)
{
    const struct model_search *s = b->search->search;
    const size_t size = s->state_count + search_count_neutral(s);
    struct expr_graph *g = &m->graph;
    struct variational v = {.model = m};
    int status = 0;
    set_span(m, cycle, 2);
    for (size_t i = 0; status == 0 && i < s->state_count; i++) {
        const node_id end = sample_at(m, node_variable(g, NODE_STATE, i), m->times.to);
        const node_id residual = node_add(g, end, m->output[i].node);
        m->output[i].node = (s->steady.angles >> i & 1) != 0 ? remove_turns(g, residual) : residual;
        for (size_t j = 0; status == 0 && s->at.state + j < s->at.slack; j++) {
            node_id derivative, *entry = &m->output[size + i * size + j].node;
            const node_id unknown = node_variable(g, NODE_PARAMETER, s->at.state + j);
            status = variational_differentiate(&v, end, unknown, &derivative, b->parser.err);
            *entry = node_add(g, derivative, *entry);
        }
    }
    variational_fini(&v);
    if (status == 0)
        return 0;
    stages_refuse_derivative(b, NULL, &v, "\"steady\"");
    return err_hint(b->parser.err,
                    "make the equations continuous, for example with tanh(x'/0.001) "
                    "for sign(x'); or remove \"steady\", and let the transient decay");
}

/* Returns a guard (smoothness.h) for a state that lies on a jump of the right-hand side. */
static node_id guard_jumps(struct model *m)
{
    struct expr_graph *g = &m->graph;
    node_id rhs[STEADY_STATES_MAX], sum = node_constant(g, 0);
    for (size_t i = 0; i < m->state_count; i++)
        rhs[i] = m->state[i].rhs;
    const node_id end = (node_id)g->count;
    bool *is_used = node_reachable(g, rhs, m->state_count);
    for (node_id n = 0; n < end; n++) {
        const struct expr_node x = g->node[n];
        if (!is_used[n] || !node_op_jumps(x.op) || !node_varies(g, n))
            continue;
        if ((x.op != NODE_STEP && x.op != NODE_SIGN) ||
            !one_sided_limits_agree(g, rhs, m->state_count, x.a))
            sum = node_add(g, sum, smoothness_guard_zero(g, x.a));
    }
    mem_free(is_used);
    return insert_start(m, m, sum);
}

/* An equilibrium on a jump has no linearisation. The jumps that an orbit could not have, such as
 * dry friction, are refused, because the solution may rest anywhere on them. */
static int exclude_jumps(struct builder *b, struct model *m, size_t first_derivative)
{
    const node_id guard = guard_jumps(m);
    if (node_is(&m->graph, guard, 0))
        return 0;
    m->output[first_derivative].node = node_add(&m->graph, m->output[first_derivative].node, guard);
    struct model *trial = model_copy(m);
    const int status = add_flow(b, trial, node_constant(&trial->graph, 1));
    model_destroy(trial);
    return status;
}

/* An autonomous orbit must cross its section in the stated direction. An equilibrium must not lie
 * where an event would have reset or stopped the solution. */
static node_id find_admissibility(const struct search_builder *s, struct model *m)
{
    struct expr_graph *g = &m->graph;
    if (s->search->steady.kind == STEADY_AUTONOMOUS)
        return model_find_rate(m, s->section);
    node_id least = node_constant(g, 1);
    for (size_t k = 0; s->search->steady.kind == STEADY_EQUILIBRIUM && k < m->event_count; k++) {
        const struct model_event *e = &m->event[k];
        const node_id clearance = model_is_compound(e) ? node_sub(g, node_constant(g, 1), e->whole)
                                                       : node_neg(g, e->condition);
        if (e->stops || e->reset != NULL)
            least = node_apply(g, NODE_MIN, least, clearance);
    }
    return least;
}

static int add_shooting(struct builder *b)
{
    const struct model_search *s = b->search->search;
    const size_t size = s->state_count + search_count_neutral(s);
    struct model *m = stages_add(b, SEARCH_SHOOTING);
    node_id residual[EQUATIONS_MAX] = {0};
    write_algebraic_terms(b, m, residual);
    for (size_t i = 0; i < size; i++)
        model_add_output(m, "residual", residual[i], 1);
    for (size_t i = 0; i < size; i++)
        for (size_t j = 0; j < size; j++) {
            const node_id unknown = node_variable(&m->graph, NODE_PARAMETER, s->at.state + j);
            model_add_output(m, "Jacobian", node_derivative(&m->graph, residual[i], unknown), 1);
        }
    model_add_output(m, "admissible", insert_start(m, m, find_admissibility(b->search, m)), 1);
    const bool is_orbit = s->steady.kind != STEADY_EQUILIBRIUM;
    model_add_output(m, "cycle", is_orbit ? b->search->cycle : node_constant(&m->graph, 0), 1);
    return is_orbit ? add_flow(b, m, b->search->cycle) : exclude_jumps(b, m, size);
}

/* ---- the transient ---- */

static void add_samples(const struct search_builder *s, struct model *m, node_id signal)
{
    const enum steady_kind kind = s->search->steady.kind;
    struct observable o = observable_of(OBSERVE_SECTION);
    o.node = signal;
    o.length = STEADY_SAMPLES;
    o.trigger.kind = kind == STEADY_FORCED ? TRIGGER_PERIODIC : TRIGGER_POSITIVE;
    o.trigger.node = s->section;
    const node_id samples =
        kind == STEADY_EQUILIBRIUM ? sample_series(m, signal) : model_add_observable(m, &o);
    model_add_output(m, "samples", samples, STEADY_SAMPLES);
}

static void add_transient(struct builder *b)
{
    const struct search_builder *s = b->search;
    const bool is_orbit = s->search->steady.kind != STEADY_EQUILIBRIUM;
    struct model *m = stages_add(b, SEARCH_TRANSIENT);
    struct expr_graph *g = &m->graph;
    set_span(m, convert_to_time(s, m, s->search->at.span), is_orbit ? 2 : STEADY_SAMPLES);
    for (size_t i = 0; i < m->state_count; i++)
        add_samples(s, m, node_variable(g, NODE_STATE, i));
    add_samples(s, m, node_sub(g, node_variable(g, NODE_TIME, 0), m->times.from));
    for (size_t i = 0; i < m->state_count; i++)
        model_add_output(m, "end", sample_at(m, node_variable(g, NODE_STATE, i), m->times.to), 1);
    for (size_t i = 0; is_orbit && i < m->state_count; i++) {
        struct observable o = observable_of(OBSERVE_MAX);
        o.node = node_apply(g, NODE_ABS, node_variable(g, NODE_STATE, i), NODE_NONE);
        o.from = node_add(g, m->times.from, convert_to_time(s, m, s->search->at.window));
        model_add_output(m, "amplitude", model_add_observable(m, &o), 1);
    }
}

int steady_stages_add(struct builder *b)
{
    const struct steady_search *steady = &b->search->search->steady;
    if (steady->has_transient || steady->kind != STEADY_EQUILIBRIUM)
        add_transient(b);
    return add_shooting(b);
}
