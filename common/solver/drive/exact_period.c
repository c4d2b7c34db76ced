/* See exact_period.h. The formulas are copied as graphs, because compiled code does not tell which
 * constants are multiples of one another. */
#include "common/solver/drive/exact_period.h"

#include "common/model/fingerprint.h"
#include "common/model/period.h"
#include "common/outputs/variables.h"
#include <float.h>
#include <math.h>

enum { ROOTS_MAX = 4 + FORCES + Y_VARIABLES_MAX + 1 };

struct terms {
    struct model *model;
    node_id root[ROOTS_MAX]; /* the coefficients, then the rates of the background */
    size_t count;
    node_id state[2], rate[2]; /* of a background with two states */
    bool is_planar;            /* there is one, and it is autonomous */
};

static node_id replace_variable(struct expr_graph *g, node_id root, size_t variable, node_id by)
{
    const node_id from = node_variable(g, NODE_PARAMETER, variable);
    node_substitute(g, &root, 1, &from, &by, 1, &root);
    return root;
}

static node_id insert_formula(struct expr_graph *g, const struct formula *f,
                              struct formula_bindings bindings)
{
    node_id root = formula_insert(g, f);
    for (size_t i = 0; i < bindings.count; i++) {
        const struct formula_binding *b = &bindings.list[i];
        if (formula_uses(f, b->variable))
            root = replace_variable(g, root, b->variable,
                                    b->formula != NULL ? insert_formula(g, b->formula, bindings)
                                                       : node_rounded(g, b->value, b->error));
    }
    for (size_t i = 0; i < VARIABLE_BACKGROUNDS; i++)
        if (formula_uses(f, VARIABLE_Y + i))
            root = replace_variable(g, root, VARIABLE_Y + i, node_variable(g, NODE_STATE, i));
    return replace_variable(g, root, VARIABLE_T, node_variable(g, NODE_TIME, 0));
}

static void add_term(struct terms *t, const struct formula *f, const struct sweep_spec *spec)
{
    if (f != NULL)
        t->root[t->count++] = insert_formula(&t->model->graph, f, spec->bindings);
}

static bool have_variable(const struct terms *t, size_t first, unsigned kind)
{
    unsigned uses = 0;
    for (size_t i = first; i < t->count; i++)
        uses |= t->model->graph.node[t->root[i]].uses;
    return (uses & kind) != 0;
}

/* t->model is the caller's to destroy. */
static void collect_terms(struct terms *t, const struct sweep_spec *spec)
{
    const struct formula *const coefficients[] = {
        spec->w, spec->u, spec->v, spec->damping, spec->force[0], spec->force[1], spec->force[2]};
    *t = (struct terms){.model = model_create()};
    struct expr_graph *g = &t->model->graph;
    for (size_t i = 0; i < sizeof coefficients / sizeof(struct formula *); i++)
        add_term(t, coefficients[i], spec);
    if (!have_variable(t, 0, USES_STATE))
        return;
    const size_t first = t->count;
    add_term(t, spec->f, spec);
    for (size_t i = 0; i < spec->y_count; i++)
        add_term(t, spec->y_rates[i], spec);
    t->is_planar = (spec->f != NULL || spec->y_count == 2) && !have_variable(t, first, USES_TIME);
    if (!t->is_planar)
        return;
    t->state[0] = node_variable(g, NODE_STATE, 0);
    t->state[1] = node_variable(g, NODE_STATE, 1);
    t->rate[0] = spec->f != NULL ? t->state[1] : t->root[first];
    t->rate[1] = spec->f != NULL ? node_neg(g, node_mul(g, t->root[first], t->state[0]))
                                 : t->root[first + 1];
}

/* Adds cos(omega t) to the terms if the background is a harmonic oscillator of that frequency. */
static bool add_oscillation(struct terms *t)
{
    struct expr_graph *g = &t->model->graph;
    node_id a[2][2];
    if (!t->is_planar || !node_is_affine(g, t->rate, 2, t->state, 2))
        return false;
    for (size_t i = 0; i < 4; i++)
        a[i / 2][i % 2] = node_derivative(g, t->rate[i / 2], t->state[i % 2]);
    const node_id square =
        node_sub(g, node_mul(g, a[0][0], a[1][1]), node_mul(g, a[0][1], a[1][0]));
    const struct expr_node det = g->node[square];
    if (!node_is(g, node_add(g, a[0][0], a[1][1]), 0) || det.op != NODE_CONSTANT ||
        !(det.value > 0 && det.rounding <= 4 * DBL_EPSILON * det.value))
        return false;
    node_id omega = node_constant(g, sqrt(det.value));
    if (node_mul(g, omega, omega) != square || det.rounding != 0)
        omega = node_apply(g, NODE_SQRT, square, NODE_NONE);
    const node_id phase = node_mul(g, omega, node_variable(g, NODE_TIME, 0));
    t->root[t->count++] = node_apply(g, NODE_COS, phase, NODE_NONE);
    return true;
}

static bool is_separable(struct terms *t)
{
    struct expr_graph *g = &t->model->graph;
    const node_id zero = node_constant(g, 0);
    node_id without[2];
    for (size_t i = 0; i < 2; i++)
        node_substitute(g, &t->rate[i], 1, &t->state[i], &zero, 1, &without[i]);
    return without[0] == t->rate[0] && without[1] == t->rate[1];
}

/* A periodic force has a periodic potential if it is odd. The terms are left as functions of t. */
static double find_turn(struct terms *t)
{
    struct expr_graph *g = &t->model->graph;
    const node_id mirrored = node_neg(g, t->state[0]), time = node_variable(g, NODE_TIME, 0);
    node_id force;
    node_substitute(g, &t->rate[1], 1, &t->state[0], &mirrored, 1, &force);
    if (!fingerprint_vanishes(g, node_add(g, force, t->rate[1])))
        return 0;
    t->root[t->count++] = t->rate[1];
    node_substitute(g, t->root, t->count, &t->state[0], &time, 1, t->root);
    const node_id turn = period_derive(t->model, t->root, t->count);
    const bool is_exact = turn != NODE_NONE && g->node[turn].op == NODE_CONSTANT &&
                          period_is_exact(t->model, t->root, t->count);
    return is_exact ? g->node[turn].value : 0;
}

struct background_period exact_period_of_background(const struct sweep_spec *spec)
{
    struct background_period out = {0};
    struct terms t;
    collect_terms(&t, spec);
    if (add_oscillation(&t)) {
        const node_id period = period_derive(t.model, t.root, t.count);
        if (period != NODE_NONE && t.model->graph.node[period].op == NODE_CONSTANT)
            out.period = t.model->graph.node[period].value;
    } else {
        out.is_conservative = t.is_planar && !have_variable(&t, 0, USES_TIME) && is_separable(&t);
        out.turn = out.is_conservative ? find_turn(&t) : 0;
    }
    model_destroy(t.model);
    return out;
}

/* Two terms may miss the period in opposite directions, and the verification is itself rounded. */
double exact_period_mismatch(const struct sweep_spec *spec)
{
    double mismatch = 0;
    struct terms t;
    collect_terms(&t, spec);
    add_oscillation(&t);
    const node_id period = period_is_exact(t.model, t.root, t.count)
                               ? NODE_NONE
                               : period_derive(t.model, t.root, t.count);
    if (period != NODE_NONE)
        mismatch = 2 * (period_verify(t.model, t.root, t.count, period, NULL) + DBL_EPSILON);
    model_destroy(t.model);
    return isfinite(mismatch) ? mismatch : 0;
}
