/* See terms.h. */
#include "common/hill/drive/terms.h"

#include "common/model/analysis/fingerprint.h"
#include "common/model/analysis/period.h"
#include <float.h>
#include <math.h>

void terms_collect(struct terms *t, const struct drive_spec *spec)
{
    const struct hill_form *f = spec->slice->form;
    *t = (struct terms){.model = model_create()};
    for (size_t i = 0; i < HILL_TERMS; i++)
        if (spec->term[i] != NODE_NONE)
            t->root[t->count++] = drive_spec_bind(spec, spec->term[i], &t->model->graph);
    t->first_rate = t->count;
    t->rate_count = drive_spec_uses_background(spec) ? f->background_count : 0;
    for (size_t i = 0; i < t->rate_count; i++)
        t->root[t->count++] = drive_spec_bind(spec, f->background_rate[i], &t->model->graph);
}

bool terms_use_time(const struct terms *t, size_t first)
{
    return node_find_variables(&t->model->graph, t->root + first, t->count - first, NODE_TIME) != 0;
}

static double derive_period(struct terms *t)
{
    const node_id period = period_derive(t->model, t->root, t->count);
    const double value =
        period != NODE_NONE ? node_evaluate(&t->model->graph, period, NULL).value : NAN;
    return isnormal(value) ? value : terms_use_time(t, 0) ? NAN : 0;
}

void terms_simplify(struct terms *t)
{
    node_substitute(&t->model->graph, t->root, t->count, NULL, NULL, 0, t->root);
}

double terms_derive_period(const struct drive_spec *spec)
{
    struct terms t;
    terms_collect(&t, spec);
    double period = derive_period(&t);
    if (isnan(period)) {
        terms_simplify(&t);
        period = derive_period(&t);
    }
    model_destroy(t.model);
    return period;
}

/* ---- periods that hold for all time ---- */

/* Adds cos(omega t) to the terms if the background is a harmonic oscillator of that frequency. */
static bool add_oscillation(struct terms *t)
{
    struct expr_graph *g = &t->model->graph;
    const node_id *rate = t->root + t->first_rate;
    node_id a[2][2], state[2];
    for (size_t i = 0; i < 2; i++)
        state[i] = node_variable(g, NODE_STATE, i);
    if (t->rate_count != 2 || terms_use_time(t, t->first_rate) ||
        !node_is_affine(g, rate, 2, state, 2))
        return false;
    for (size_t i = 0; i < 4; i++)
        a[i / 2][i % 2] = node_derivative(g, rate[i / 2], state[i % 2]);
    const node_id square =
        node_sub(g, node_mul(g, a[0][0], a[1][1]), node_mul(g, a[0][1], a[1][0]));
    const struct expr_node det = g->node[square];
    if (!node_is(g, node_add(g, a[0][0], a[1][1]), 0) || det.op != NODE_CONSTANT ||
        !(det.value > 0 && det.rounding <= 4 * DBL_EPSILON * det.value))
        return false;
    node_id omega = node_constant(g, sqrt(det.value));
    if (node_mul(g, omega, omega) != square || det.rounding != 0)
        omega = node_call(g, NODE_SQRT, square);
    const node_id phase = node_mul(g, omega, node_variable(g, NODE_TIME, 0));
    t->root[t->count++] = node_call(g, NODE_COS, phase);
    return true;
}

/* A force that is periodic in x has a periodic potential if it is odd. Otherwise a rotation may
 * gain energy too slowly for one turn to show it. */
static bool conserves_energy(struct terms *t)
{
    struct expr_graph *g = &t->model->graph;
    const node_id *rate = t->root + t->first_rate;
    if (t->rate_count != 2 || terms_use_time(t, 0))
        return false;
    for (size_t i = 0; i < 2; i++) {
        const node_id x = node_variable(g, NODE_STATE, 1 - i), opposite = node_neg(g, x);
        const node_id time = node_variable(g, NODE_TIME, 0);
        const node_id mirrored = node_replace(g, rate[i], x, opposite);
        const node_id wave = node_replace(g, rate[i], x, time);
        if ((g->node[wave].uses & USES_STATE) != 0)
            return false;
        if (period_derive(t->model, &wave, 1) != NODE_NONE &&
            !(fingerprint_vanishes(g, node_add(g, mirrored, rate[i])) &&
              period_is_exact(t->model, &wave, 1)))
            return false;
    }
    return true;
}

struct proven_period terms_prove_period(const struct drive_spec *spec)
{
    struct proven_period out = {0};
    struct terms t;
    if (!drive_spec_uses_background(spec))
        return (struct proven_period){.period = fmax(terms_derive_period(spec), 0)};
    terms_collect(&t, spec);
    terms_simplify(&t);
    if (add_oscillation(&t))
        out.period = fmax(derive_period(&t), 0);
    else
        out.is_conservative = conserves_energy(&t);
    model_destroy(t.model);
    return out;
}

/* Two terms may miss the period in opposite directions, and the verification is itself rounded. */
double terms_find_mismatch(const struct drive_spec *spec)
{
    double mismatch = 0;
    struct terms t;
    terms_collect(&t, spec);
    terms_simplify(&t);
    add_oscillation(&t);
    const node_id period = period_is_exact(t.model, t.root, t.count)
                               ? NODE_NONE
                               : period_derive(t.model, t.root, t.count);
    if (period != NODE_NONE)
        mismatch = 2 * (period_verify(t.model, t.root, t.count, period, NULL) + DBL_EPSILON);
    model_destroy(t.model);
    return isfinite(mismatch) ? mismatch : 0;
}
