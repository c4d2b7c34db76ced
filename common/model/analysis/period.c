/* See period.h. The cycle of one term is multiplied until all terms are invariant. */
#include "common/model/analysis/period.h"

#include "common/model/analysis/shift.h"
#include "common/model/analysis/structure.h"
#include <math.h>
#include <string.h>

#define MISMATCH_MAX 1e-6 /* of a declared period: 3.141593 for pi */

static unsigned find_uses(const struct expr_graph *g, const node_id *roots, size_t count)
{
    unsigned uses = 0;
    for (size_t i = 0; i < count; i++)
        uses |= g->node[roots[i]].uses;
    return uses;
}

/* ---- derivation ---- */

/* Returns the change of its argument after which an operation repeats up to its sign, or NODE_NONE
 * if it is not periodic. */
static node_id find_length(struct expr_graph *g, node_id id)
{
    const struct expr_node n = g->node[id];
    if (n.op == NODE_SIN || n.op == NODE_COS || n.op == NODE_TAN)
        return node_rounded(g, M_PI, 0x1.2p-53);
    if (n.op == NODE_FLOOR || n.op == NODE_CEIL || n.op == NODE_ROUND)
        return node_constant(g, 1);
    return n.op == NODE_MOD ? n.b : NODE_NONE;
}

static node_id find_rate(struct expr_graph *g, node_id id)
{
    const node_id argument = g->node[id].a;
    return node_derivative(g, argument, node_variable(g, NODE_TIME, 0));
}

/* Returns the time in which a periodic operation repeats up to its sign, if its argument is affine
 * in time; otherwise NODE_NONE. */
static node_id find_own_cycle(struct expr_graph *g, node_id id)
{
    const node_id length = find_length(g, id);
    if (length == NODE_NONE)
        return NODE_NONE;
    node_id rate = find_rate(g, id);
    node_id cycle = node_div(g, length, rate);
    return node_is(g, rate, 0) || g->node[cycle].uses & (USES_TIME | USES_STATE) ? NODE_NONE
                                                                                 : cycle;
}

/* Returns the cycle of the first innermost periodic operation, in the order of the operands. */
static node_id find_first_cycle(struct expr_graph *g, const node_id *roots, size_t count)
{
    const size_t end = g->count;
    bool *reached AUTO_FREE = node_reachable(g, roots, count);
    node_id *first AUTO_FREE = mem_alloc(end, sizeof *first), cycle = NODE_NONE;
    for (size_t i = 0; i < end; i++) {
        const node_id operand[] = {g->node[i].a, g->node[i].b, g->node[i].c};
        first[i] = NODE_NONE;
        if (!reached[i] || !(g->node[i].uses & USES_TIME))
            continue;
        for (size_t k = 0; k < 3 && first[i] == NODE_NONE; k++)
            first[i] = operand[k] != NODE_NONE ? first[operand[k]] : NODE_NONE;
        if (first[i] == NODE_NONE)
            first[i] = find_own_cycle(g, (node_id)i);
    }
    for (size_t i = 0; i < count && cycle == NODE_NONE; i++)
        cycle = first[roots[i]];
    return cycle;
}

/* Whether a tabulated function is used outside a periodic operation's argument, as in W(t). */
static bool has_drifting_table(struct expr_graph *g, const node_id *roots, size_t count)
{
    return ANY_REACHABLE(n, g, roots, count,
                         g->node[n].op == NODE_TABLE && (g->node[n].uses & USES_TIME) != 0 &&
                             find_first_cycle(g, (node_id[]){g->node[n].a}, 1) == NODE_NONE);
}

node_id period_derive(struct model *m, const node_id *roots, size_t count)
{
    struct expr_graph *g = &m->graph;
    struct shift_query q = {roots, count, find_first_cycle(g, roots, count), .factor = 1};
    if (q.shift == NODE_NONE || has_drifting_table(g, roots, count))
        return NODE_NONE;
    for (bool was_doubled = false; q.factor <= 2 * SHIFT_DENOMINATOR_MAX;) {
        struct shift_result r = shift_analyse(m, &q);
        if (r.is_invariant) {
            node_id period = node_mul(g, node_constant(g, q.factor), q.shift);
            return node_call(g, NODE_ABS, period);
        }
        if (r.denominator == 0 || (r.denominator == 1 && was_doubled))
            break;
        was_doubled = r.denominator == 1; /* no fraction is left, but some sign changes */
        q.factor *= was_doubled ? 2 : r.denominator;
    }
    return NODE_NONE;
}

/* The sign of a period does not matter, and abs() would hide its dependence on the parameters. */
static node_id strip_abs(const struct model *m, node_id period)
{
    return m->graph.node[period].op == NODE_ABS ? m->graph.node[period].a : period;
}

double period_verify(const struct model *m, const node_id *roots, size_t count, node_id period,
                     const double *parameter)
{
    struct shift_query q = {roots, count, strip_abs(m, period), 1, parameter, 0};
    struct shift_result r = shift_analyse(m, &q);
    return r.is_invariant ? r.mismatch : INFINITY;
}

/* Writes the arguments of periodic operations, without their parts that do not grow with time. */
static void find_secular_arguments(struct expr_graph *g, const node_id *operation, size_t count,
                                   node_id *argument)
{
    node_id *trend AUTO_FREE = mem_alloc(count + 1, sizeof *trend);
    for (size_t i = 0; i < count; i++) {
        const struct expr_node n = g->node[operation[i]];
        const bool is_stair = n.op == NODE_FLOOR || n.op == NODE_CEIL || n.op == NODE_ROUND;
        trend[i] = is_stair ? n.a : node_variable(g, NODE_STATE, 0);
        argument[i] = n.a;
    }
    node_substitute(g, argument, count, operation, trend, count, argument);
}

bool period_is_exact(struct model *m, const node_id *roots, size_t count)
{
    struct expr_graph *g = &m->graph;
    const size_t end = g->count;
    bool *reached AUTO_FREE = node_reachable(g, roots, count), is_exact = true, has_first = false;
    node_id *operation AUTO_FREE = mem_alloc(2 * end + 1, sizeof *operation),
                       *argument = operation + end;
    size_t periodic = 0;
    uint32_t first = 0;
    for (node_id i = 0; i < (node_id)end; i++)
        if (reached[i] && g->node[i].uses & USES_TIME && find_length(g, i) != NODE_NONE)
            operation[periodic++] = i;
    find_secular_arguments(g, operation, periodic, argument);
    for (size_t i = 0; i < periodic; i++) {
        const node_id rate = node_derivative(g, argument[i], node_variable(g, NODE_TIME, 0));
        if (node_is(g, rate, 0))
            continue;
        const node_id length = find_length(g, operation[i]);
        const uint32_t cycle = node_classify_multiple(g, length) - node_classify_multiple(g, rate);
        is_exact = is_exact && (!has_first || cycle == first);
        first = cycle;
        has_first = true;
    }
    return is_exact;
}

/* ---- the terms ---- */

static void add_roots(struct period_terms *t, const node_id *root, size_t count)
{
    t->root = mem_resize(t->root, t->count + count + 1, sizeof *t->root);
    memcpy(t->root + t->count, root, count * sizeof *root);
    t->count += count;
}

static void add_background(struct period_terms *t, const struct model *m)
{
    for (size_t i = 0; i < m->state_count; i++)
        if (t->is_background[i]) {
            add_roots(t, &m->state[i].rhs, 1);
            t->has_background = true;
        }
}

void period_terms_init(struct period_terms *t, struct model *m, bool with_forcing)
{
    struct structure s;
    structure_init(&s, m);
    *t = (struct period_terms){0};
    add_roots(t, s.matrix, s.count * s.count);
    if (with_forcing || (!(find_uses(&m->graph, t->root, t->count) & (USES_TIME | USES_STATE)) &&
                         !(find_uses(&m->graph, s.forcing, s.count) & USES_STATE) &&
                         period_derive(m, s.forcing, s.count) != NODE_NONE))
        add_roots(t, s.forcing, s.count);
    t->is_background = structure_find_dependencies(m, t->root, t->count);
    if (s.count == 0)
        memset(t->is_background, true, m->state_count);
    add_background(t, m);
    t->uses_time = find_uses(&m->graph, t->root, t->count) & USES_TIME;
    if (s.count == 0 && (t->uses_time || m->period != NODE_NONE)) {
        memset(t->is_background, false, m->state_count);
        t->has_background = false;
    }
    structure_fini(&s);
}

void period_terms_fini(struct period_terms *t)
{
    mem_free(t->root);
    mem_free(t->is_background);
    *t = (struct period_terms){0};
}

/* ---- declared periods ---- */

/* Returns the largest relative distance of m->period from a multiple of the true period. */
static double find_mismatch(struct model *m, node_id truth)
{
    node_id ratio = node_div(&m->graph, m->period, strip_abs(m, truth));
    double mismatch = 0;
    for (uint64_t seed = 0; seed < 3; seed++) {
        double x = shift_analyse(m, &(struct shift_query){NULL, 0, ratio, 1, NULL, seed}).shift;
        double distance = fabs(x - round(x));
        mismatch = fmax(mismatch, distance < 1e-3 ? distance / fabs(x) : 1);
    }
    return mismatch;
}

/* Whether it depends on the parameters by how much m->period misses, as in cos(n t) for 2 pi. */
static bool may_hold_at_points(const struct model *m, const struct period_terms *t)
{
    struct shift_query first = {t->root, t->count, m->period, 1, NULL, 0}, second = first;
    second.seed = 1;
    return fabs(shift_analyse(m, &first).fraction - shift_analyse(m, &second).fraction) > 1e-9;
}

static int refuse_declared(const struct model *m, node_id truth, struct err *err)
{
    if (truth == NODE_NONE) {
        err_set(err, ERR_JOB_REFUSED, "the equations are not periodic with the stated period");
        return err_hint(
            err, "to repeat the part of a formula or a table from t0 to t0 + P, replace t by "
                 "t0 + mod(t - t0, P), as in W(mod(t, P))");
    }
    const struct expr_node *n = &m->graph.node[truth];
    if (n->op == NODE_CONSTANT)
        err_set(err, ERR_JOB_REFUSED,
                "the stated period is wrong: the period of the equations is %.15g", n->value);
    else
        err_set(err, ERR_JOB_REFUSED, "the equations are not periodic with the stated period");
    return err_hint(
        err, "remove the key \"period\"; hillsweep then derives the period from the equations");
}

/* Whether the declared period is an exact number, although the true one has been rounded. */
static bool stands_for_rounded(const struct expr_graph *g, node_id declared, node_id truth)
{
    return truth != NODE_NONE && g->node[truth].rounding > 0 &&
           g->node[declared].op == NODE_CONSTANT && g->node[declared].rounding == 0;
}

static int verify_declared(struct model *m, const struct period_terms *t, bool *is_unverified,
                           struct err *err)
{
    double mismatch = period_verify(m, t->root, t->count, m->period, NULL);
    node_id truth = period_derive(m, t->root, t->count);
    if (mismatch <= 0x1p-51 && !stands_for_rounded(&m->graph, m->period, truth))
        return 0; /* the mismatch is the rounding of the verification itself */
    if (mismatch > MISMATCH_MAX && truth != NODE_NONE)
        mismatch = find_mismatch(m, truth);
    if (mismatch <= MISMATCH_MAX) {
        node_id one = node_rounded(&m->graph, 1, 1.001 * mismatch + 0x1p-50);
        m->period = node_mul(&m->graph, m->period, one);
        return 0;
    }
    *is_unverified = true;
    return may_hold_at_points(m, t) ? 0 : refuse_declared(m, truth, err);
}

static int derive_undeclared(struct model *m, const struct period_terms *t, struct err *err)
{
    node_id period = period_derive(m, t->root, t->count);
    if (period == NODE_NONE && t->uses_time) {
        err_set(err, ERR_JOB_REFUSED, "the time-dependent terms have no common period");
        return err_hint(
            err,
            "make the ratios of their frequencies rational; if the terms are tabulated, or the "
            "ratios depend on a swept parameter, state the period with the key \"period\"");
    }
    m->period = t->has_background ? NODE_NONE : period;
    return 0;
}

int period_resolve_terms(struct model *m, const struct period_terms *t, bool *is_unverified,
                         struct err *err)
{
    *is_unverified = false;
    return m->period != NODE_NONE ? verify_declared(m, t, is_unverified, err)
                                  : derive_undeclared(m, t, err);
}

/* Makes the terms those of a nonlinear system, if the model has a background that depends on time.
 * The period of a background in the matrix A counts unless another one is stated. */
static bool take_driven_equations(struct period_terms *t, struct model *m)
{
    struct structure s;
    bool is_driven = false;
    structure_init(&s, m);
    const bool is_in_matrix = (find_uses(&m->graph, s.matrix, s.count * s.count) & USES_STATE) != 0;
    const bool may_be_free = s.count > 0 && (!is_in_matrix || m->period != NODE_NONE);
    for (size_t i = 0; may_be_free && i < m->state_count; i++)
        is_driven |= s.is_background[i] && (m->graph.node[m->state[i].rhs].uses & USES_TIME) != 0;
    structure_fini(&s);
    *t = (struct period_terms){.uses_time = true};
    for (size_t i = 0; is_driven && i < m->state_count; i++)
        add_roots(t, &m->state[i].rhs, 1);
    return is_driven;
}

int period_resolve(struct model *m, struct period_use use, node_id *period, struct err *err)
{
    struct period_terms t;
    m->has_free_background = !use.needs_background && take_driven_equations(&t, m);
    if (!m->has_free_background)
        period_terms_init(&t, m, use.with_forcing);
    bool is_unverified;
    const int status = period_resolve_terms(m, &t, &is_unverified, err);
    const bool is_per_point = t.has_background || is_unverified;
    period_terms_fini(&t);
    const struct observable o = observable_of(OBSERVE_PERIOD);
    *period = status == 0 && is_per_point ? model_add_observable(m, &o) : m->period;
    return status;
}
