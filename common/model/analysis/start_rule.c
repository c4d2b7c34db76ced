/* See start_rule.h. The rule examines the initial state, the state after the *doses*, which are the
 * timed events of the initial time, and the direction in which the solution then moves. */
#include "common/model/analysis/start_rule.h"

#include "common/expr/op_traits.h"
#include "common/model/delay.h"
#include "common/model/noise.h"
#include <string.h>

/* Euler steps show the direction of motion. The first only passes the initial time, and takes the
 * states off 0. The others have a share of the span, and matter only for a start at rest. */
enum { EULER_STEPS = 3 };
#define FIRST_STEP_SHARE 0x1p-44 /* of the initial time */
#define FIRST_STEP_MIN   0x1p-300
#define LATER_STEP_SHARE 0x1p-30
#define STEP_NODES_SHARE                                                                           \
    0.125 /* of the limit: each step copies the rates, so a large model has none */

/* The terms of a margin may each have a few rounding errors of this relative size. */
constexpr double TERM_ROUNDING = 0x1p-50;

/* A constant with a larger error has been folded from a jump or a pole, and counts as exact. */
constexpr double CONSTANT_ROUNDING_MAX = 0x1p-30;

/* Cancellation is sought among this many levels of operations, which limits the nodes it needs. */
constexpr int ROUNDING_DEPTH = 6;

/* Each comparison that may start on its threshold costs an evaluation of the rates for each Euler
 * step. In a larger network, the strict ones are therefore taken as exact. */
constexpr size_t ROUNDED_PARTS_MAX = 32;

/* Two gradients are parallel if the square of their cosine exceeds this number. */
constexpr double PARALLEL = 1 - 1e-9;

/* An *instant* is an array with a point node for each state, and then one for the time. */
struct rule {
    struct model *model;
    struct expr_graph *graph;
    unsigned clauses;
    node_id zero, one;
    node_id direction, span;    /* of the integration; its length */
    node_id *initial, *dosed;   /* instants */
    node_id *moved;             /* [EULER_STEPS] instants, or NULL until they are needed */
    node_id *margin;            /* [event_count] at the initial instant */
    node_id *rounding;          /* [event_count] of that margin; see bound_rounding */
    node_id *motion;            /* [event_count] see find_motion; NULL until it is needed */
    bool *is_read, *is_changed; /* [state_count] by the dynamics; by events or noise */
    bool *sets_back;            /* [event_count] a flag of the event that is being judged */
};

/* A truth value for one comparison of a condition. */
typedef node_id part_test_fn(struct rule *r, const struct model_event *part);

/* ---- truth values ---- */

static node_id is_positive(struct expr_graph *g, node_id x)
{
    return node_where(g, node_call(g, NODE_STEP, node_neg(g, x)), node_constant(g, 0),
                      node_constant(g, 1));
}

static node_id negate(const struct rule *r, node_id a)
{
    return node_where(r->graph, a, r->zero, r->one);
}

static node_id both(const struct rule *r, node_id a, node_id b)
{
    return node_where(r->graph, a, b, r->zero);
}

static node_id either(const struct rule *r, node_id a, node_id b)
{
    return node_where(r->graph, a, r->one, b);
}

static node_id differ(const struct rule *r, node_id a, node_id b)
{
    return a == b ? r->zero : either(r, node_sub(r->graph, a, b), r->zero);
}

static node_id compare(const struct rule *r, const struct model_event *part, node_id margin)
{
    return part->includes_zero ? negate(r, is_positive(r->graph, node_neg(r->graph, margin)))
                               : is_positive(r->graph, margin);
}

/* Joins the tests of the comparisons as the condition joins the comparisons themselves. */
static node_id join(struct rule *r, const struct model_event *e, part_test_fn *test)
{
    node_id *value AUTO_FREE = mem_alloc(e->end, sizeof *value), next[2];
    for (size_t k = e->end; k-- > e->first;) {
        const struct model_event *part = &r->model->event[k];
        for (size_t holds = 0; holds < 2; holds++) {
            const size_t j = part->next[holds];
            next[holds] = j < e->end ? value[j] : j == TRUTH_TRUE ? r->one : r->zero;
        }
        value[k] = node_where(r->graph, test(r, part), next[true], next[false]);
    }
    return value[e->first];
}

/* ---- instants ---- */

static node_id insert_history(struct model *m, node_id node)
{
    struct expr_graph *g = &m->graph;
    if (node == NODE_NONE || (g->node[node].uses & USES_DELAY) == 0)
        return node;
    const node_id time = node_variable(g, NODE_TIME, 0);
    size_t count;
    struct delayed_term *term AUTO_FREE = delay_list_terms(m, &count);
    for (size_t j = 0; j < count && (g->node[node].uses & USES_DELAY) != 0; j++) {
        const struct model_state *x = &m->state[term[j].state];
        const node_id value = x->history != NODE_NONE ? x->history : x->initial;
        const node_id earlier = node_sub(g, time, term[j].lag);
        node = node_replace(g, node, term[j].node, node_replace(g, value, time, earlier));
    }
    return node;
}

/* Evaluates the roots in place. An entry NODE_NONE of the instant keeps its variable. */
static void insert_all(struct model *m, const node_id *instant, node_id *roots, size_t count)
{
    const size_t n = m->state_count;
    node_id *variable AUTO_FREE = mem_alloc(n + 1, sizeof *variable);
    for (size_t i = 0; i <= n; i++)
        variable[i] = node_variable(&m->graph, i < n ? NODE_STATE : NODE_TIME, i < n ? i : 0);
    for (size_t k = 0; k < count; k++)
        roots[k] = insert_history(m, roots[k]);
    node_substitute(&m->graph, roots, count, variable, instant, n + 1, roots);
}

static node_id insert(struct model *m, const node_id *instant, node_id node)
{
    insert_all(m, instant, &node, 1);
    return node;
}

/* Returns the owned instant of the initial conditions at a time. */
static node_id *create_instant(const struct model *m, node_id time)
{
    node_id *instant = mem_alloc(m->state_count + 1, sizeof *instant);
    for (size_t i = 0; i < m->state_count; i++)
        instant[i] = m->state[i].initial;
    instant[m->state_count] = time;
    return instant;
}

static void apply_reset(const struct rule *r, const struct model_event *e, node_id occurs,
                        node_id *instant)
{
    const size_t n = r->model->state_count;
    if (e->reset == NULL || occurs == r->zero)
        return;
    node_id *value AUTO_FREE = mem_copy(e->reset, n, sizeof *value);
    insert_all(r->model, instant, value, n);
    for (size_t i = 0; i < n; i++)
        if (value[i] != NODE_NONE)
            instant[i] = node_where(r->graph, occurs, value[i], instant[i]);
}

/* ---- the direction of motion ---- */

static void take_euler_steps(struct rule *r)
{
    struct model *m = r->model;
    struct expr_graph *g = r->graph;
    const size_t n = m->state_count;
    const bool moves = (double)g->count < STEP_NODES_SHARE * (double)model_limit_nodes(m);
    const node_id rounding =
        node_mul(g, node_constant(g, FIRST_STEP_SHARE), node_call(g, NODE_ABS, m->times.from));
    const node_id length[] = {node_add(g, rounding, node_constant(g, FIRST_STEP_MIN)),
                              node_mul(g, node_constant(g, LATER_STEP_SHARE), r->span)};
    node_id *now AUTO_FREE = mem_copy(r->dosed, n + 1, sizeof *now);
    r->moved = mem_alloc(EULER_STEPS * (n + 1), sizeof *r->moved);
    for (size_t k = 0; k < EULER_STEPS; k++) {
        const node_id step = node_mul(g, r->direction, length[k > 0]);
        node_id *rate AUTO_FREE = model_list_rates(m, 0);
        now[n] = node_add(g, now[n], step);
        insert_all(m, now, rate, moves ? n : 0);
        for (size_t i = 0; moves && i < n; i++)
            now[i] = node_add(g, now[i], node_mul(g, step, rate[i]));
        for (size_t i = 0; i <= n; i++)
            r->moved[k * (n + 1) + i] = now[i];
    }
}

/* All parts are treated together, because each substitution passes over the whole graph. */
static void compute_motions(struct rule *r)
{
    struct model *m = r->model;
    const size_t count = m->event_count;
    node_id *rate AUTO_FREE = mem_alloc(count, sizeof *rate);
    take_euler_steps(r);
    for (size_t j = 0; j < count; j++)
        rate[j] = m->event[j].is_scheduled
                      ? r->zero
                      : model_find_rate(m, insert_history(m, m->event[j].condition));
    r->motion = mem_alloc(count, sizeof *r->motion);
    for (size_t k = 0; k < EULER_STEPS; k++) {
        node_id *later AUTO_FREE = mem_copy(rate, count, sizeof *later);
        insert_all(m, r->moved + k * (m->state_count + 1), later, count);
        for (size_t j = 0; j < count; j++)
            r->motion[j] =
                k > 0 ? node_where(r->graph, r->motion[j], r->motion[j], later[j]) : later[j];
    }
}

/* Returns a node that is positive if the margin rises, and 0 if it rests. Noise and random events
 * do not count. */
static node_id find_motion(struct rule *r, const struct model_event *part)
{
    if (r->motion == NULL)
        compute_motions(r);
    return node_mul(r->graph, r->direction, r->motion[part - r->model->event]);
}

static node_id is_noisy(struct rule *r, const struct model_event *part)
{
    struct model *m = r->model;
    node_id is = r->zero;
    if (m->noise == NULL)
        return is;
    bool *is_tested AUTO_FREE = mem_alloc(m->state_count + 1, sizeof *is_tested);
    node_mark_variables(r->graph, &part->condition, 1, NODE_STATE, is_tested);
    for (size_t k = 0; k < m->noise->term_count; k++)
        if (is_tested[m->noise->term[k].state])
            is = either(r, insert(m, r->dosed, m->noise->term[k].factor), is);
    return is;
}

/* ---- rounding errors ---- */

static node_id scale(struct expr_graph *g, node_id bound, node_id factor)
{
    return node_mul(g, bound, node_call(g, NODE_ABS, factor));
}

/* Returns a bound on the error that cancellation leaves in a node at the start. An error that is
 * relative to the node itself cannot change its sign, and is omitted. */
static node_id bound_rounding(const struct rule *r, node_id n, int depth)
{
    struct expr_graph *g = r->graph;
    const struct expr_node x = g->node[n];
    const node_id unit = node_constant(g, TERM_ROUNDING);
    if (x.op == NODE_CONSTANT)
        return node_constant(g, x.rounding < CONSTANT_ROUNDING_MAX ? x.rounding : 0);
    if (x.op == NODE_STATE)
        return bound_rounding(r, r->initial[x.index], ROUNDING_DEPTH);
    if (x.op == NODE_SIN || x.op == NODE_COS)
        return scale(g, unit, x.a);
    if (x.op == NODE_LOG)
        return unit;
    const bool is_sum = x.op == NODE_ADD || x.op == NODE_SUB, is_product = x.op == NODE_MUL;
    if (depth == 0 ||
        !(is_sum || is_product || x.op == NODE_DIV || x.op == NODE_NEG || x.op == NODE_ABS))
        return r->zero;
    const node_id a = bound_rounding(r, x.a, depth - 1);
    if (!is_sum && !is_product)
        return x.op == NODE_DIV && a != r->zero ? node_div(g, a, node_call(g, NODE_ABS, x.b)) : a;
    const node_id b = bound_rounding(r, x.b, depth - 1);
    const node_id first = is_sum ? node_add(g, a, scale(g, unit, x.a)) : scale(g, a, x.b);
    const node_id second = is_sum ? node_add(g, b, scale(g, unit, x.b)) : scale(g, b, x.a);
    return node_add(g, first, second);
}

/* ---- tests of one comparison ---- */

static node_id get_initial_margin(const struct rule *r, const struct model_event *part)
{
    return r->margin[part - r->model->event];
}

static node_id holds(struct rule *r, const struct model_event *part)
{
    return compare(r, part, part->condition);
}

static node_id holds_initially(struct rule *r, const struct model_event *part)
{
    return compare(r, part, get_initial_margin(r, part));
}

static node_id find_dosed_margin(const struct rule *r, const struct model_event *part)
{
    return r->dosed == r->initial ? get_initial_margin(r, part)
                                  : insert(r->model, r->dosed, part->condition);
}

static node_id holds_after_doses(struct rule *r, const struct model_event *part)
{
    return compare(r, part, find_dosed_margin(r, part));
}

static node_id is_off_threshold(const struct rule *r, const struct model_event *part)
{
    const node_id bound = r->rounding[part - r->model->event];
    const node_id distance = node_call(r->graph, NODE_ABS, get_initial_margin(r, part));
    return is_positive(r->graph, node_sub(r->graph, distance, bound));
}

/* For a comparison that holds, returns 1 or -1 if the solution moves from the threshold into or out
 * of it, and otherwise 0. Noise takes it inside at once. */
static node_id find_passage(struct rule *r, const struct model_event *part)
{
    struct expr_graph *g = r->graph;
    const node_id is_off = is_off_threshold(r, part);
    if ((!part->includes_zero && r->rounding[part - r->model->event] == r->zero) ||
        is_off == r->one)
        return r->zero;
    const node_id drift = node_where(g, is_noisy(r, part), r->one, find_motion(r, part));
    const node_id margin = get_initial_margin(r, part), dosed = find_dosed_margin(r, part);
    const node_id jump = dosed != margin ? node_sub(g, dosed, margin) : r->zero;
    return node_where(g, is_off, r->zero,
                      node_call(g, NODE_SIGN, node_where(g, jump, jump, drift)));
}

/* A strict comparison is false on its threshold. */
static node_id holds_without_rounding(struct rule *r, const struct model_event *part)
{
    const node_id passage = part->includes_zero ? r->zero : find_passage(r, part);
    return passage == r->zero ? holds_initially(r, part)
                              : both(r, holds_initially(r, part), negate(r, passage));
}

static node_id holds_just_before(struct rule *r, const struct model_event *part)
{
    const node_id enters = is_positive(r->graph, find_passage(r, part));
    return both(r, holds_initially(r, part), negate(r, enters));
}

static node_id holds_just_after(struct rule *r, const struct model_event *part)
{
    const node_id leaves = is_positive(r->graph, node_neg(r->graph, find_passage(r, part)));
    return both(r, holds_initially(r, part), negate(r, leaves));
}

static bool is_timed(const struct rule *r, const struct model_event *part)
{
    return (r->graph->node[part->condition].uses & USES_STATE) == 0;
}

/* A lone comparison need not hold, so that the result also serves the other paths of a random
 * start. */
static node_id is_inside(struct rule *r, const struct model_event *part)
{
    return model_is_compound(part) ? holds_initially(r, part) : r->one;
}

/* Whether the solution is not on its way out of the comparison. */
static node_id stays(struct rule *r, const struct model_event *part)
{
    if (is_timed(r, part))
        return is_inside(r, part);
    const node_id falls = is_positive(r->graph, node_neg(r->graph, find_motion(r, part)));
    return both(r, is_inside(r, part), negate(r, falls));
}

/* The gradients are compared once the solution has moved, because they may vanish at the start. */
static node_id stays_or_is_relay(struct rule *r, const struct model_event *part)
{
    struct model *m = r->model;
    const node_id does_stay = stays(r, part);
    if ((r->clauses & START_RELAYS) == 0 || is_timed(r, part) || does_stay == r->one)
        return does_stay;
    node_id is_relay = r->zero;
    for (size_t k = 0; k < m->event_count; k++)
        if (r->sets_back[k])
            is_relay = either(
                r, start_rule_find_opposition(m, part->condition, m->event[k].condition), is_relay);
    is_relay = insert(m, r->moved + (EULER_STEPS - 1) * (m->state_count + 1), is_relay);
    return node_where(r->graph, is_relay, is_inside(r, part), does_stay);
}

/* ---- comparisons that cannot become true again ---- */

/* Returns the time or the state that is the only changing variable in the roots; NODE_NONE if there
 * are several or none, or if events or noise change it. */
static node_id find_lone_variable(const struct rule *r, const node_id *roots, size_t count)
{
    const struct expr_graph *g = r->graph;
    node_id variable = NODE_NONE;
    size_t found = 0;
    FOR_REACHABLE (n, g, roots, count) {
        const struct expr_node *x = &g->node[n];
        if ((x->uses & USES_DELAY) != 0 || (x->op == NODE_STATE && r->is_changed[x->index]))
            return NODE_NONE;
        if (x->op == NODE_TIME ||
            (x->op == NODE_STATE && !node_is(g, r->model->state[x->index].rhs, 0))) {
            variable = n;
            found++;
        }
    }
    return found == 1 ? variable : NODE_NONE;
}

/* Returns the sign of the curvature of a hump or a valley that an operation makes, or else 0. */
static int find_bend(const struct expr_graph *g, struct expr_node x)
{
    if (x.op == NODE_POWI && (int)g->node[x.b].value % 2 == 0)
        return g->node[x.b].value > 0 ? 1 : -1;
    if (x.op == NODE_SECH)
        return -1;
    return x.op == NODE_ABS || x.op == NODE_COSH || x.op == NODE_HYPOT;
}

/* A product, a quotient and a power count as monotonic whatever their other operand is. */
static bool is_monotonic(struct expr_node x)
{
    return x.op == NODE_MUL || x.op == NODE_DIV || x.op == NODE_POW || x.op == NODE_POWI ||
           op_traits(x.op)->direction[0] != 0;
}

/* The only extremum of a margin, as a function of one variable. */
struct turn {
    node_id node;      /* the margin is monotonic in it; NODE_NONE if there is no extremum */
    node_id curvature; /* positive if that node has a minimum, and negative for a maximum */
    node_id offset;    /* it is monotonic in the variable, and 0 at the extremum */
};

/* The derivative of such a node does not show its jumps. */
static bool is_piecewise(const struct expr_graph *g, node_id n)
{
    return (node_op_jumps(g->node[n].op) || g->node[n].op == NODE_WHERE) && node_varies(g, n);
}

/* Examines a node with the variable in both operands, such as x*(1 - x) or max(x, -x). */
static bool find_joint_turn(struct expr_graph *g, node_id n, node_id variable, struct turn *turn)
{
    const struct expr_node x = g->node[n];
    if (x.op == NODE_MAX || x.op == NODE_MIN) {
        *turn =
            (struct turn){n, node_constant(g, x.op == NODE_MAX ? 1 : -1), node_sub(g, x.a, x.b)};
        return node_is_affine(g, (node_id[]){x.a, x.b}, 2, &variable, 1);
    }
    const node_id slope = node_derivative(g, n, variable);
    *turn = (struct turn){n, node_derivative(g, slope, variable), slope};
    return node_is_affine(g, &slope, 1, &variable, 1) &&
           !ANY_REACHABLE(k, g, &n, 1, is_piecewise(g, k));
}

/* Returns false if the margin may have several extrema. */
static bool find_turn(struct expr_graph *g, node_id margin, node_id variable, struct turn *turn)
{
    turn->node = NODE_NONE;
    for (node_id n = margin; !node_is_affine(g, &n, 1, &variable, 1);) {
        const struct expr_node x = g->node[n];
        const bool is_in_a = node_contains(g, &x.a, 1, variable);
        if (is_in_a == node_contains(g, &x.b, 1, variable))
            return is_in_a && turn->node == NODE_NONE && find_joint_turn(g, n, variable, turn);
        const int bend = find_bend(g, x);
        if (bend != 0 ? turn->node != NODE_NONE : !is_monotonic(x))
            return false;
        if (bend != 0)
            *turn = (struct turn){n, node_constant(g, bend), is_in_a ? x.a : x.b};
        n = is_in_a ? x.a : x.b;
    }
    return true;
}

/* Whether the variable moves away from the extremum, or comes to rest before it has passed it. */
static node_id avoids_turn(struct rule *r, node_id variable, node_id offset)
{
    struct expr_graph *g = r->graph;
    const node_id rate = model_find_rate(r->model, variable);
    const node_id slope = node_derivative(g, offset, variable);
    const node_id heading = node_mul(g, r->direction, node_call(g, NODE_SIGN, rate));
    const node_id side = node_mul(g, node_call(g, NODE_SIGN, offset), slope);
    const node_id recedes = negate(r, is_positive(g, node_neg(g, node_mul(g, heading, side))));
    if (!node_is_affine(g, &offset, 1, &variable, 1))
        return recedes;
    const node_id centre = node_sub(g, variable, node_div(g, offset, slope));
    const node_id there = node_replace(g, rate, variable, centre);
    const node_id passes = is_positive(g, node_mul(g, node_call(g, NODE_SIGN, rate), there));
    return either(r, recedes, negate(r, passes));
}

/* Truth values at the start, for a comparison that holds there. */
struct interval {
    node_id is_only; /* it holds on no other interval of its variable, as abs(x) < 1 does */
    node_id is_last; /* the solution cannot reach another one */
};

/* A variable whose rate reads no other one cannot turn back. */
static struct interval judge_interval(struct rule *r, const struct model_event *part)
{
    struct expr_graph *g = r->graph;
    const struct interval unknown = {r->zero, r->zero}, only = {r->one, r->one};
    const node_id margin = part->condition, time = node_variable(g, NODE_TIME, 0);
    const node_id variable = find_lone_variable(r, &margin, 1);
    if (variable == NODE_NONE) { /* a constant leaves the time as the lone variable */
        const bool is_constant = (g->node[margin].uses & USES_TIME) == 0 &&
                                 find_lone_variable(r, (node_id[]){margin, time}, 2) != NODE_NONE;
        return is_constant ? only : unknown;
    }
    const node_id rate = variable != time ? r->model->state[g->node[variable].index].rhs : time;
    struct turn turn;
    if (find_lone_variable(r, (node_id[]){variable, rate}, 2) != variable ||
        !find_turn(g, margin, variable, &turn))
        return unknown;
    if (turn.node == NODE_NONE)
        return only;
    const node_id curvature = node_mul(g, node_derivative(g, margin, turn.node), turn.curvature);
    const node_id is_hump = is_positive(g, node_neg(g, curvature));
    const node_id is_last = either(r, is_hump, avoids_turn(r, variable, turn.offset));
    return (struct interval){insert(r->model, r->initial, is_hump),
                             insert(r->model, r->initial, is_last)};
}

/* Adds the nodes that must vanish for a state to stay 0. */
static void list_sources(struct rule *r, size_t state, struct buf *sources)
{
    const struct model *m = r->model;
    buf_add(sources, &m->state[state].rhs, sizeof(node_id));
    for (size_t k = 0; m->noise != NULL && k < m->noise->term_count; k++)
        if (m->noise->term[k].state == state)
            buf_add(sources, &m->noise->term[k].factor, sizeof(node_id));
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++) {
        node_id source = model_find_reset(e, state);
        if (source != NODE_NONE && !e->is_scheduled)
            source = both(r, e->rate != NODE_NONE ? e->rate : join(r, e, holds), source);
        buf_add(sources, &source, source != NODE_NONE ? sizeof source : 0);
    }
}

/* Whether the tested states are 0 and must remain so, as an extinct population does. */
static node_id is_extinct(struct rule *r, const struct model_event *part)
{
    struct model *m = r->model;
    if ((r->graph->node[part->condition].uses & (USES_TIME | USES_DELAY)) != 0)
        return r->zero;
    bool *is_tested AUTO_FREE = mem_alloc(m->state_count + 1, sizeof *is_tested);
    node_id *instant AUTO_FREE = create_instant(m, NODE_NONE), is = r->one;
    struct buf sources AUTO_FINI = {0};
    node_mark_variables(r->graph, &part->condition, 1, NODE_STATE, is_tested);
    for (size_t i = 0; i < m->state_count; i++) {
        instant[i] = is_tested[i] ? r->zero : NODE_NONE;
        is = is_tested[i] ? both(r, negate(r, r->initial[i]), is) : is;
    }
    for (size_t i = 0; is != r->zero && i < m->state_count; i++)
        if (is_tested[i])
            list_sources(r, i, &sources);
    node_id *source = (void *)sources.data;
    const size_t count = sources.len / sizeof *source;
    insert_all(m, instant, source, count);
    for (size_t k = 0; k < count; k++)
        is = node_is(r->graph, source[k], 0) ? is : r->zero;
    return is;
}

static node_id holds_for_the_last_time(struct rule *r, const struct model_event *part)
{
    const node_id is_last = judge_interval(r, part).is_last;
    return both(r, holds_initially(r, part),
                is_last == r->one ? is_last : either(r, is_extinct(r, part), is_last));
}

/* ---- resets ---- */

/* What an event does, together with the others that have its condition. */
struct effect {
    node_id changes;   /* anything but counters and records */
    node_id clears;    /* it makes its condition false */
    node_id is_switch; /* it only sets flags to constants */
    bool is_undone;    /* another event gives one of these flags another value; see `sets_back` */
};

static bool acts_with(const struct model_event *e, const struct model_event *other)
{
    return other == e || (model_is_same_trigger(e, other) && !other->stops &&
                          other->start.choice == AT_START_RULE);
}

/* Notes the events that give a state another value than e does. Returns whether there are any. */
static bool mark_setting_back(const struct rule *r, const struct model_event *e, size_t state)
{
    bool has_any = false;
    for (size_t k = 0; k < r->model->event_count; k++) {
        const node_id value = model_find_reset(&r->model->event[k], state);
        if (value != NODE_NONE && value != e->reset[state])
            has_any = r->sets_back[k] = true;
    }
    return has_any;
}

/* A population whose rate is 0, because only random events change it, is no flag. */
static bool is_population(const struct model *m, size_t state)
{
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
        if (e->rate != NODE_NONE && model_find_reset(e, state) != NODE_NONE)
            return true;
    return false;
}

/* A counter or a record has the rate 0, gets a varying value such as n + 1 or t, and is read by
 * neither the dynamics nor the condition. */
static void add_changes(const struct rule *r, const struct model_event *e, const node_id *after,
                        const bool *is_tested, struct effect *effect)
{
    const struct model *m = r->model;
    for (size_t i = 0; e->reset != NULL && i < m->state_count; i++) {
        if (e->reset[i] == NODE_NONE)
            continue;
        const bool is_discrete = node_is(r->graph, m->state[i].rhs, 0) && !is_population(m, i);
        const bool is_flag = is_discrete && !node_varies(r->graph, e->reset[i]);
        if (is_discrete && !is_flag && !r->is_read[i] && !is_tested[i])
            continue;
        const node_id changes = differ(r, after[i], r->initial[i]);
        effect->changes = either(r, changes, effect->changes);
        if (is_flag)
            effect->is_undone |= mark_setting_back(r, e, i);
        else
            effect->is_switch = both(r, negate(r, changes), effect->is_switch);
    }
}

static struct effect find_effect(struct rule *r, const struct model_event *e)
{
    struct model *m = r->model;
    const node_id truth = join(r, e, holds);
    struct effect effect = {r->zero, r->zero, r->one, false};
    node_id *after AUTO_FREE = create_instant(m, m->times.from);
    bool *is_tested AUTO_FREE = mem_alloc(m->state_count + 1, sizeof *is_tested);
    node_mark_variables(r->graph, &truth, 1, NODE_STATE, is_tested);
    memset(r->sets_back, 0, m->event_count * sizeof *r->sets_back);
    for (size_t k = 0; k < m->event_count; k = m->event[k].end)
        apply_reset(r, &m->event[k], acts_with(e, &m->event[k]) ? r->one : r->zero, after);
    for (size_t k = 0; k < m->event_count; k = m->event[k].end)
        if (acts_with(e, &m->event[k]))
            add_changes(r, &m->event[k], after, is_tested, &effect);
    const node_id still_holds = insert(m, after, truth);
    if (still_holds != join(r, e, holds_initially))
        effect.clears = negate(r, still_holds);
    return effect;
}

/* ---- the rule ---- */

/* The first of these that holds decides. If none does, the event is ambiguous. */
struct verdict {
    node_id waits, occurs;
    node_id demand; /* the value of `is_ambiguous` in that case */
};

static node_id moves_further_in(struct rule *r, const struct model_event *e)
{
    node_id rises = r->zero;
    for (const struct model_event *part = e; part < r->model->event + e->end; part++) {
        const node_id motion = is_timed(r, part) ? r->zero : find_motion(r, part);
        rises = either(r, both(r, holds_initially(r, part), is_positive(r->graph, motion)), rises);
    }
    return both(r, rises, join(r, e, stays));
}

/* A switch that nothing sets back must not wait for a second wave, as a lockdown would. */
static node_id find_demand(struct rule *r, const struct model_event *e, const struct effect *effect)
{
    struct expr_graph *g = r->graph;
    const node_id must_leave = node_constant(g, START_MUST_LEAVE);
    if (effect->is_switch == r->zero || !start_rule_is_discrete(r->model, e))
        return must_leave;
    const node_id fails = effect->is_undone ? r->zero : moves_further_in(r, e);
    const node_id must_occur = node_constant(g, START_MUST_OCCUR);
    return node_where(g, effect->is_switch,
                      node_where(g, fails, node_constant(g, START_FAILS), must_occur), must_leave);
}

static struct verdict judge_reset(struct rule *r, const struct model_event *e)
{
    const struct effect effect = find_effect(r, e);
    bool reads_only_time = true;
    node_id is_repeated = r->zero;
    for (const struct model_event *part = e; part < r->model->event + e->end; part++) {
        reads_only_time &= is_timed(r, part);
        if (reads_only_time)
            is_repeated = either(r, negate(r, judge_interval(r, part).is_only), is_repeated);
    }
    const node_id is_clock = reads_only_time ? is_repeated : r->zero;
    const node_id acts =
        both(r, effect.changes, node_where(r->graph, is_clock, effect.is_switch, r->one));
    const bool may_switch = effect.is_switch != r->zero && (reads_only_time || effect.is_undone);
    const node_id switches =
        may_switch ? both(r, effect.is_switch, join(r, e, stays_or_is_relay)) : r->zero;
    const node_id occurs = either(r, effect.clears, switches);
    return (struct verdict){negate(r, acts), occurs, find_demand(r, e, &effect)};
}

/* Whether the solution touches a threshold at rest, and the reset sets its velocity. */
static node_id grazes(struct rule *r, const struct model_event *e)
{
    struct model *m = r->model;
    node_id is = r->zero;
    for (const struct model_event *part = e; e->reset != NULL && part < m->event + e->end; part++) {
        const node_id rate = model_find_rate(m, insert_history(m, part->condition));
        bool *is_velocity AUTO_FREE = mem_alloc(m->state_count + 1, sizeof *is_velocity);
        bool is_steered = false;
        node_mark_variables(r->graph, &rate, 1, NODE_STATE, is_velocity);
        for (size_t i = 0; i < m->state_count; i++)
            is_steered |= is_velocity[i] && e->reset[i] != NODE_NONE;
        if (is_steered) {
            const node_id is_off = is_off_threshold(r, part);
            is = either(r, is, negate(r, either(r, is_off, insert(m, r->dosed, rate))));
        }
    }
    return is;
}

static void judge_event(struct rule *r, const struct model_event *e, struct event_start *s)
{
    const node_id is_true = join(r, e, holds_initially);
    const node_id remains = join(r, e, holds_after_doses);
    struct verdict v = e->stops
                           ? (struct verdict){r->zero, join(r, e, holds_for_the_last_time), r->one}
                           : judge_reset(r, e);
    v.waits = either(r, v.waits, s->follows_dose ? negate(r, remains) : r->zero);
    const node_id before = join(r, e, holds_just_before), after = join(r, e, holds_just_after);
    if (after != is_true)
        v.waits = either(r, v.waits, both(r, is_true, negate(r, after)));
    if (before != is_true) {
        /* The bounce of a ball at rest changes nothing, but the ball must not sink unnoticed. */
        const node_id enters = both(r, is_true, negate(r, before));
        const node_id sinks = e->stops ? r->zero : both(r, enters, both(r, v.waits, grazes(r, e)));
        const node_id is_certain = join(r, e, holds_without_rounding);
        const node_id crosses = is_certain != is_true
                                    ? both(r, both(r, after, remains), negate(r, is_certain))
                                    : r->zero;
        v.waits = both(r, negate(r, either(r, crosses, sinks)), v.waits);
        v.occurs = either(r, v.occurs, both(r, negate(r, sinks), enters));
    }
    /* An ambiguous stop matters in the trials of a search, and on the paths of a random start. */
    s->occurs = both(r, negate(r, v.waits), e->stops && !s->follows_dose ? r->one : v.occurs);
    s->is_ambiguous = both(r, both(r, is_true, negate(r, either(r, v.waits, v.occurs))), v.demand);
}

static void decide_event(struct rule *r, struct model_event *e)
{
    const node_id is_true = join(r, e, holds_initially);
    if (is_true == r->zero)
        return;
    struct event_start s = e->start;
    s.follows_dose = is_true != join(r, e, holds_after_doses);
    s.deadline =
        node_add(r->graph, r->model->times.from, node_mul(r->graph, r->direction, r->span));
    if (s.choice == AT_START_RULE)
        judge_event(r, e, &s);
    else
        s.occurs = r->one;
    s.is_ambiguous = s.is_ambiguous != r->zero ? s.is_ambiguous : NODE_NONE;
    for (struct model_event *part = e; part < r->model->event + e->end; part++) {
        part->start = s;
        s.is_ambiguous = NODE_NONE;
    }
}

/* Flags the states that the dynamics read, and those that they change other than by a rate. */
static void find_uses(struct rule *r)
{
    const struct model *m = r->model;
    const size_t n = m->state_count;
    struct buf roots AUTO_FINI = {0};
    r->is_read = mem_alloc(2 * n + m->event_count, sizeof *r->is_read);
    r->is_changed = r->is_read + n;
    r->sets_back = r->is_changed + n;
    for (size_t i = 0; i < n; i++)
        buf_add(&roots, &m->state[i].rhs, sizeof(node_id));
    for (size_t k = 0; m->noise != NULL && k < m->noise->term_count; k++) {
        buf_add(&roots, &m->noise->term[k].factor, sizeof(node_id));
        r->is_changed[m->noise->term[k].state] = true;
    }
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++) {
        buf_add(&roots, &e->rate, sizeof(node_id));
        for (size_t i = 0; e->reset != NULL && !e->stops && i < n; i++) {
            r->is_changed[i] |= e->reset[i] != NODE_NONE;
            if (e->reset[i] != NODE_NONE && !node_is(r->graph, m->state[i].rhs, 0))
                buf_add(&roots, &e->reset[i], sizeof(node_id));
        }
    }
    node_mark_variables(r->graph, (const void *)roots.data, roots.len / sizeof(node_id), NODE_STATE,
                        r->is_read);
}

static void give_doses(struct rule *r)
{
    const struct model *m = r->model;
    r->dosed = r->initial;
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++) {
        const node_id is_due = e->is_scheduled ? negate(r, get_initial_margin(r, e)) : r->zero;
        if (is_due != r->zero && r->dosed == r->initial)
            r->dosed = create_instant(m, m->times.from);
        apply_reset(r, e, is_due, r->dosed);
    }
}

static bool is_known(const struct model *m, node_id node)
{
    return node != NODE_NONE && (m->graph.node[node].uses & USES_OBSERVABLE) == 0;
}

static void decide_events(struct model *m, unsigned clauses)
{
    struct expr_graph *g = &m->graph;
    struct rule r = {m, g, clauses, .zero = node_constant(g, 0), .one = node_constant(g, 1)};
    const node_id span =
        is_known(m, m->times.to) ? node_sub(g, m->times.to, m->times.from) : r.zero;
    r.span = node_call(g, NODE_ABS, span);
    r.direction = node_where(g, is_positive(g, node_neg(g, span)), node_constant(g, -1), r.one);
    r.initial = create_instant(m, m->times.from);
    r.margin = mem_alloc(2 * m->event_count, sizeof *r.margin);
    r.rounding = r.margin + m->event_count;
    for (size_t k = 0; k < m->event_count; k++) {
        const bool is_rounded = (clauses & START_ROUNDING) != 0 && !m->event[k].is_scheduled &&
                                (m->event[k].includes_zero || m->event_count <= ROUNDED_PARTS_MAX);
        r.margin[k] = m->event[k].condition;
        r.rounding[k] = is_rounded ? bound_rounding(&r, r.margin[k], ROUNDING_DEPTH) : r.zero;
    }
    insert_all(m, r.initial, r.margin, 2 * m->event_count);
    give_doses(&r);
    find_uses(&r);
    for (struct model_event *e = m->event; e < m->event + m->event_count; e = m->event + e->end)
        if (!e->is_scheduled && e->start.choice != AT_START_WAIT)
            decide_event(&r, e);
    void *const arrays[] = {
        r.dosed != r.initial ? r.dosed : NULL, r.initial, r.moved, r.margin, r.motion, r.is_read};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}

/* A start that is missing, or found numerically, leaves the defaults. */
void start_rule_apply(struct model *m, unsigned clauses)
{
    bool has_conditions = false, has_start = is_known(m, m->times.from);
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
        has_conditions |= !e->is_scheduled && e->rate == NODE_NONE;
    for (size_t i = 0; i < m->state_count; i++)
        has_start &= is_known(m, m->state[i].initial);
    if (has_conditions && has_start)
        decide_events(m, clauses);
}

uint64_t start_rule_find_waiting(struct model *m)
{
    uint64_t waiting = 0;
    if (m->event_count > ROUNDED_PARTS_MAX)
        return waiting;
    start_rule_apply(m, START_ALL_CLAUSES & ~START_ROUNDING);
    for (size_t k = 0; k < m->event_count; k++) {
        const node_id occurs = m->event[k].start.occurs;
        if (occurs != NODE_NONE && node_is(&m->graph, occurs, 0))
            waiting |= UINT64_C(1) << k;
    }
    return waiting;
}

void start_rule_restrict(struct model *m, node_id is_start)
{
    struct expr_graph *g = &m->graph;
    for (struct model_event *e = m->event; e < m->event + m->event_count; e++) {
        struct event_start *s = &e->start;
        const bool ends = e->stops && (s->choice == AT_START_OCCUR || !s->follows_dose);
        if (s->occurs != NODE_NONE)
            s->occurs = node_where(g, is_start, s->occurs, node_constant(g, ends));
        s->is_ambiguous = s->is_ambiguous != NODE_NONE && e->stops
                              ? node_where(g, is_start, s->is_ambiguous, node_constant(g, 0))
                              : NODE_NONE;
    }
}

node_id start_rule_find_truth(struct model *m, const struct model_event *e)
{
    struct expr_graph *g = &m->graph;
    return join(&(struct rule){m, g, .zero = node_constant(g, 0), .one = node_constant(g, 1)}, e,
                holds);
}

node_id start_rule_find_opposition(struct model *m, node_id first, node_id second)
{
    struct expr_graph *g = &m->graph;
    const node_id zero = node_constant(g, 0), one = node_constant(g, 1);
    node_id margin[] = {first, second}, square[] = {zero, zero}, product = zero, slope[2];
    delay_neglect(g, margin, 2);
    FOR_REACHABLE (n, g, margin, 2) {
        if (g->node[n].op != NODE_STATE || node_is(g, m->state[g->node[n].index].rhs, 0))
            continue;
        node_differentiate(g, margin, 2, &n, &one, 1, slope);
        product = node_add(g, product, node_mul(g, slope[0], slope[1]));
        for (size_t k = 0; k < 2; k++)
            square[k] = node_add(g, square[k], node_mul(g, slope[k], slope[k]));
    }
    const node_id limit =
        node_mul(g, node_constant(g, PARALLEL), node_mul(g, square[0], square[1]));
    return is_positive(g, node_sub(g, scale(g, node_neg(g, product), product), limit));
}

bool start_rule_is_discrete(const struct model *m, const struct model_event *e)
{
    for (size_t i = 0; e->reset != NULL && i < m->state_count; i++)
        if (e->reset[i] != NODE_NONE && !node_is(&m->graph, m->state[i].rhs, 0))
            return false;
    return e->reset != NULL;
}

node_id start_rule_insert_start(struct model *m, node_id node, node_id time)
{
    node_id *instant AUTO_FREE = create_instant(m, time);
    return insert(m, instant, node);
}

node_id start_rule_find_occurrence(struct model *m, const struct model_event *part)
{
    const bool ends = part->stops && !part->is_scheduled && part->start.choice != AT_START_WAIT;
    return part->start.occurs != NODE_NONE ? part->start.occurs : node_constant(&m->graph, ends);
}
