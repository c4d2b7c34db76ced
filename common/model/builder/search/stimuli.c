/* See stages.h. A *stimulus* is a name that "before" changes, and that no equation or event reads.
 * It can act only through "start", so the change that it makes there is added to the rest.
 *
 * A *pulse* is a term R*(t < T) or where(t < T, R, 0). It may mean a pulse from the initial time,
 * or the end of a supply. In the resting system, it gets the hidden parameter `pulses` as a factor,
 * so that the solver can compare the two rests. */
#include "common/model/builder/search/stages.h"

#include "common/expr/node_map.h"
#include "common/model/builder/constraints.h"
#include "common/model/noise.h"
#include <math.h>
#include <string.h>

/* Adding and setting agree if they differ by less than the tolerance, or than this share. */
constexpr double STIMULUS_ROUNDING = 1e-9;

/* ---- stimuli ---- */

static void list_read_nodes(const struct builder *b, size_t declared, struct buf *roots)
{
    const struct model *m = b->m;
    size_t count;
    node_id *flow AUTO_FREE = search_list_flow(m, 0, &count);
    buf_add(roots, flow, count * sizeof *flow);
    for (size_t k = 0; k < m->event_count; k++)
        buf_add(roots, &m->event[k].condition, sizeof(node_id));
    for (size_t k = 0; m->noise != NULL && k < m->noise->term_count; k++)
        buf_add(roots, &m->noise->term[k].factor, sizeof(node_id));
    for (size_t i = declared; i < b->own_states; i++) /* the parameters that events set */
        buf_add(roots, &b->search->guess[i], sizeof(node_id));
}

static bool is_algebraic(const struct builder *b, size_t state)
{
    for (const struct variable *v = b->variable; v < b->variable + b->equation_count; v++)
        if (v->is_algebraic && state >= v->state && state < variable_state(v, v->order))
            return true;
    return false;
}

/* `unchanged` is the initial value without the stimuli. */
static int add_change(struct builder *b, size_t state, node_id unchanged)
{
    static const char reason[] =
        "a dose in \"start\" may add to the rest or replace it; add an event at the initial time "
        "that sets the variable, as in \"x\": \"x + dose\" or \"x\": \"dose\"";
    struct search_builder *s = b->search;
    struct expr_graph *g = &b->m->graph;
    const node_id one = node_constant(g, 1), change = node_sub(g, s->guess[state], unchanged);
    const node_id rest = node_variable(g, NODE_PARAMETER, s->search->at.state + state);
    if (!s->search->steady.has_stimulus)
        s->search->at.is_found = stages_add_parameter(b, "found", 0);
    s->search->steady.has_stimulus = true;
    s->initial[state] = node_add(g, rest, change);
    if (b->d->waiver != WAIVER_NONE)
        return 0;
    const node_id share = node_constant(g, fmax(STIMULUS_ROUNDING, b->m->tolerance));
    const node_id size = node_apply(g, NODE_MAX, node_call(g, NODE_ABS, change),
                                    node_call(g, NODE_ABS, s->guess[state]));
    const node_id agrees = node_at_least(g, node_mul(g, share, size),
                                         node_call(g, NODE_ABS, node_sub(g, rest, unchanged)));
    const node_id is_found = node_variable(g, NODE_PARAMETER, s->search->at.is_found);
    if (constraints_check_change(b, b->d->search->before.list,
                                 node_variable(g, NODE_STATE, state)) != 0)
        return -1;
    return stages_require(b, NULL, node_where(g, is_found, node_where(g, change, agrees, one), one),
                          reason);
}

int stimuli_add_to_rest(struct builder *b, size_t declared)
{
    struct search_builder *s = b->search;
    struct expr_graph *g = &b->m->graph;
    struct buf roots AUTO_FINI = {0};
    struct node_map map = {0};
    list_read_nodes(b, declared, &roots);
    const struct rest_change *change = (const void *)s->changes.data;
    for (size_t k = 0; k < s->changes.len / sizeof *change; k++)
        if (!node_contains(g, (const void *)roots.data, roots.len / sizeof(node_id),
                           change[k].after))
            node_map_add(&map, change[k].after, change[k].before);
    node_id *unchanged AUTO_FREE = mem_copy(s->guess, b->own_states, sizeof *unchanged);
    node_map_apply(&map, g, unchanged, b->own_states);
    for (size_t i = 0; i < declared; i++)
        if (unchanged[i] != s->guess[i] && !s->preset[i] && !is_algebraic(b, i) &&
            add_change(b, i, unchanged[i]) != 0)
            return -1;
    return 0;
}

/* ---- pulses ---- */

/* If a node is t < T or t <= T, returns T minus the initial time, up to a positive factor.
 * Otherwise it returns NODE_NONE. A factor of t is judged with all parameters at 1. */
static node_id find_duration(struct model *m, const bool *is_nonlinear, node_id n)
{
    struct expr_graph *g = &m->graph;
    if (n == NODE_NONE || (g->node[n].uses & (USES_TIME | USES_STATE)) != USES_TIME)
        return NODE_NONE;
    const bool is_strict = g->node[n].op == NODE_SUB && node_is(g, g->node[n].a, 1);
    const struct expr_node step = g->node[is_strict ? g->node[n].b : n];
    if (step.op != NODE_STEP || is_nonlinear[step.a])
        return NODE_NONE;
    const node_id t = node_variable(g, NODE_TIME, 0);
    const node_id margin = is_strict ? node_neg(g, step.a) : step.a;
    double *typical AUTO_FREE = mem_alloc(m->parameter_count, sizeof *typical);
    for (size_t j = 0; j < m->parameter_count; j++)
        typical[j] = 1;
    const bool falls = node_evaluate(g, node_derivative(g, margin, t), typical).value < 0;
    return falls ? node_replace(g, margin, t, m->times.from) : NODE_NONE;
}

/* Whether "before" names a factor of a term in the rates: `own`, or one further outside. */
static bool is_named(struct builder *b, const node_id *rate, node_id term, node_id own)
{
    struct expr_graph *g = &b->m->graph;
    const size_t n = b->m->state_count;
    node_id factor[STEADY_STATES_MAX + 1], one = node_constant(g, 1);
    node_differentiate(g, rate, n, &term, &one, 1, factor);
    factor[n] = own;
    const struct rest_change *change = (const void *)b->search->changes.data;
    for (size_t k = 0; k < b->search->changes.len / sizeof *change; k++)
        if (node_contains(g, factor, n + 1, change[k].name))
            return true;
    return false;
}

/* Whether an operation makes a pulse of a comparison t < T among its operands. The factor R may be
 * 1, but 1 - (t < T) switches a term on, and the difference of two comparisons is a later pulse. */
static bool makes_pulse(const struct expr_graph *g, struct expr_node x, const bool is_end[2])
{
    if (x.op == NODE_WHERE || x.op == NODE_DIV || x.op == NODE_NEG)
        return is_end[0] && (x.op != NODE_WHERE || node_is(g, x.c, 0));
    if (x.op == NODE_SUB)
        return is_end[0] != is_end[1] && !node_is(g, x.a, 1);
    return (x.op == NODE_MUL || x.op == NODE_ADD) && (is_end[0] || is_end[1]);
}

/* Returns a term with the factor `pulses` if it is a pulse, and otherwise NODE_NONE. */
static node_id mark_pulse(struct builder *b, const bool *is_nonlinear, const node_id *rate,
                          node_id term)
{
    struct model_search *s = b->search->search;
    struct expr_graph *g = &b->m->graph;
    const struct expr_node x = g->node[term];
    node_id operand[] = {x.a, x.b};
    const node_id duration[] = {find_duration(b->m, is_nonlinear, x.a),
                                find_duration(b->m, is_nonlinear, x.b)};
    const size_t k = duration[0] == NODE_NONE;
    const bool is_product = x.op != NODE_ADD && x.op != NODE_SUB;
    if (!makes_pulse(g, x, (bool[]){duration[0] != NODE_NONE, duration[1] != NODE_NONE}) ||
        is_named(b, rate, term, is_product ? operand[1 - k] : NODE_NONE))
        return NODE_NONE;
    if (!s->steady.has_pulses)
        s->at.pulses = stages_add_parameter(b, "pulses", 1);
    s->steady.has_pulses = true;
    const node_id has_ended = node_call(g, NODE_STEP, node_neg(g, duration[k]));
    const node_id factor = node_where(g, has_ended, node_constant(g, 1),
                                      node_variable(g, NODE_PARAMETER, s->at.pulses));
    if (is_product)
        return node_mul(g, factor, term);
    operand[k] = node_mul(g, factor, operand[k]);
    return node_apply(g, x.op, operand[0], operand[1]);
}

/* The outer terms come first, so that the inner ones keep their nodes. */
void stimuli_mark_pulses(struct builder *b, struct model *rest)
{
    struct expr_graph *g = &b->m->graph;
    const size_t n = rest->state_count;
    if (b->d->waiver != WAIVER_NONE || b->d->search->only_constraints)
        return;
    node_id *rate AUTO_FREE = model_list_rates(rest, 0);
    bool *is_nonlinear AUTO_FREE = node_find_nonlinear_in_time(g);
    bool *is_reached AUTO_FREE = node_reachable(g, rate, n);
    for (node_id term = (node_id)g->count; term-- > 0;) {
        const node_id marked =
            is_reached[term] ? mark_pulse(b, is_nonlinear, rate, term) : NODE_NONE;
        if (marked != NODE_NONE)
            node_substitute(g, rate, n, &term, &marked, 1, rate);
    }
    for (size_t i = 0; i < n; i++)
        rest->state[i].rhs = rate[i];
}

/* A pulse that is a source of a searched state changes the rest, whatever that is. */
void stimuli_check_pulses(struct builder *b)
{
    struct model_search *s = b->search->search;
    struct expr_graph *g = &b->m->graph;
    if (!s->steady.has_pulses)
        return;
    const node_id pulses = node_variable(g, NODE_PARAMETER, s->at.pulses);
    bool is_source = false;
    s->steady.has_pulses = false;
    for (size_t i = 0; i < s->state_count; i++) {
        const node_id rate = b->search->rest->state[i].rhs;
        if (search_omits(s, i) || !node_contains(g, &rate, 1, pulses))
            continue;
        const node_id effect = node_derivative(g, rate, pulses);
        is_source |= !node_varies(g, effect) && !node_is(g, effect, 0);
        s->steady.has_pulses = true;
    }
    const char *reason = search_describe_pulse();
    const int length = (int)strcspn(reason, ";");
    if (is_source)
        err_hint(build_note_ambiguity(b, NULL, "%.*s", length, reason), "%s",
                 reason + length + strlen("; "));
}
