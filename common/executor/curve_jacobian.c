/* The derivatives of a curve. The solution is that of the varied model (job/varied_model.h), so
 * that its steps respect every term that a name can change, even one whose constant factor is 0.
 * The models are kept for later calls with the same names. */
#include "common/executor/internal.h"

#include "common/model/rewrite/before_outputs.h"
#include "common/solver/sensitivity/chain_rule.h"
#include <math.h>
#include <string.h>

#define AMPLIFICATION_MAX 1000 /* was measured to cost the derivatives up to 3 tolerances */
#define TOLERANCE_RATIO   10   /* between the tolerances that a second solution may have */

struct curve_jacobian {
    struct buf key;      /* identifies the names, and the kind of request */
    struct model *model; /* the varied one, or NULL */
    struct model_axis *axis;
    double *coordinates;             /* [parameter]; the shifts are 0 */
    struct sensitivity *sensitivity; /* for states, or NULL; ... */
    struct chain_rule *chain_rule;   /* ... for outputs, or NULL */
    struct evaluator *names;         /* their values */
    struct model_trajectory *trajectory, *precise_trajectory;
};

static void destroy(struct curve_jacobian *c)
{
    if (c == NULL)
        return;
    model_trajectory_destroy(c->trajectory);
    model_trajectory_destroy(c->precise_trajectory);
    evaluator_destroy(c->names);
    chain_rule_destroy(c->chain_rule);
    sensitivity_destroy(c->sensitivity);
    model_destroy(c->model);
    buf_fini(&c->key);
    mem_free(c->axis);
    mem_free(c->coordinates);
    mem_free(c);
}

/* ---- setup ---- */

static void adopt_settings(struct curve_jacobian *c, const struct plan *plan)
{
    static const double zero = 0;
    const struct model *own = plan->model->model;
    struct model *m = c->model;
    m->steps_max = own->steps_max;
    m->first_integrator = own->first_integrator;
    m->has_local_control = own->has_local_control;
    m->has_statistical_control = own->has_statistical_control;
    c->coordinates = mem_alloc(m->parameter_count, sizeof *c->coordinates);
    c->axis = mem_alloc(m->parameter_count, sizeof *c->axis);
    for (size_t i = 0; i < m->parameter_count; i++)
        c->axis[i] =
            i < plan->job->axis_count ? plan->model->axis[i] : (struct model_axis){&zero, 1};
}

static struct evaluator *create_evaluator(const struct model *m)
{
    node_id *node AUTO_FREE = mem_alloc(m->output_count, sizeof *node);
    for (size_t k = 0; k < m->output_count; k++)
        node[k] = m->output[k].node;
    return evaluator_create(m, node, m->output_count);
}

static struct curve_jacobian *create(const struct plan *plan, const struct jacobian_request *j)
{
    const size_t count = j->names.count;
    const bool is_for_outputs = j->output_derivative != NULL;
    struct curve_jacobian *c = mem_alloc(1, sizeof *c);
    size_t *parameter AUTO_FREE = mem_alloc(count, sizeof *parameter);
    c->model = varied_model_build(plan->job, j->names, is_for_outputs, parameter);
    if (c->model != NULL)
        adopt_settings(c, plan);
    if (c->model != NULL && is_for_outputs) {
        c->chain_rule = chain_rule_create(c->model, plan->job->output_count, parameter, count);
    } else if (c->model != NULL) {
        c->sensitivity = sensitivity_create(c->model, parameter, count, isa_default());
        c->names = create_evaluator(c->model);
    }
    return c;
}

static struct curve_jacobian *find_models(struct executor *e, const struct jacobian_request *j)
{
    struct curve_jacobian **cached = &e->cache->jacobian;
    struct buf key = {0};
    buf_str(&key, j->output_derivative != NULL ? "outputs" : "states");
    for (size_t k = 0; k < j->names.count; k++)
        buf_add(&key, j->names.name[k], strlen(j->names.name[k]) + 1);
    if (*cached != NULL && (*cached)->key.len == key.len &&
        memcmp((*cached)->key.data, key.data, key.len) == 0) {
        buf_fini(&key);
        return *cached;
    }
    destroy(*cached);
    *cached = create(e->plan, j);
    (*cached)->key = key;
    return *cached;
}

/* ---- solving ---- */

/* Returns the owned magnitudes of the names. */
static double *find_magnitudes(const struct curve_jacobian *c)
{
    const struct model *m = c->model;
    struct variable_values *parameter AUTO_FREE = mem_alloc(m->parameter_count, sizeof *parameter);
    double *magnitude = mem_alloc(m->output_count, sizeof *magnitude);
    double **row AUTO_FREE = mem_alloc(m->output_count, sizeof *row);
    for (size_t i = 0; i < m->parameter_count; i++)
        parameter[i].value = &c->coordinates[i];
    for (size_t k = 0; k < m->output_count; k++)
        row[k] = &magnitude[k];
    evaluator_run(c->names, &(struct evaluator_inputs){.parameter = parameter}, 1, row, NULL);
    for (size_t k = 0; k < m->output_count; k++)
        magnitude[k] = fabs(magnitude[k]);
    return magnitude;
}

/* Integrates the states with the curve's tolerance, and then their derivatives. */
static bool solve_with_tolerance(struct executor *e, const struct trajectory_request *r,
                                 const struct sampled_curve *curve, const double *magnitude,
                                 uint8_t *status)
{
    struct curve_jacobian *c = e->cache->jacobian;
    const struct model *own = e->plan->model->model;
    const double share = curve->tolerance / own->tolerance;
    struct track track = {0};
    const struct trajectory_source source = {
        c->model, c->axis, share < 1 ? &c->precise_trajectory : &c->trajectory, &track};
    c->model->tolerance = curve->tolerance;
    for (size_t i = 0; i < own->state_count; i++)
        c->model->state[i].atol = share * own->state[i].atol;
    e->causes = CAUSE_NONE;
    const bool is_solved =
        model_trajectory_integrate(e, &source, r, curve->initial_time, status, NULL) == 0 &&
        (*status == POINT_DONE || *status == POINT_LIMITED) &&
        sensitivity_solve(c->sensitivity, curve, &track, magnitude, r->jacobian->derivative);
    track_fini(&track);
    return is_solved;
}

/* Solves them a second time, with a smaller tolerance, if the derivatives amplify the errors of the
 * states. That tolerance is rounded, so that later calls can reuse its model. */
static bool solve_states(struct executor *e, struct trajectory_request r,
                         struct sampled_curve curve, uint8_t *status)
{
    const struct curve_jacobian *c = e->cache->jacobian;
    double *magnitude AUTO_FREE = find_magnitudes(c);
    r.coordinates = c->coordinates;
    bool is_solved = solve_with_tolerance(e, &r, &curve, magnitude, status);
    const double amplification =
        is_solved ? sensitivity_find_amplification(c->sensitivity, magnitude) : 1;
    if (amplification > AMPLIFICATION_MAX) {
        const double needed = curve.tolerance * AMPLIFICATION_MAX / amplification;
        while (curve.tolerance > needed)
            curve.tolerance /= TOLERANCE_RATIO;
        is_solved = needed >= SENSITIVITY_TOLERANCE_MIN &&
                    solve_with_tolerance(e, &r, &curve, magnitude, status);
    }
    if (!is_solved) { /* the job's own model will name them, without the shifts */
        e->reason[0] = '\0';
        e->causes = CAUSE_NONE;
    }
    return is_solved;
}

bool curve_jacobian_solve(struct executor *e, const struct trajectory_request *r, double start,
                          uint8_t *status)
{
    struct jacobian_request *j = r->jacobian;
    const bool applies = e->plan->reference == NULL && e->plan->model->model->eliminated == NULL &&
                         !before_outputs_has_events(e->plan->model->model);
    struct curve_jacobian *c = applies ? find_models(e, j) : NULL;
    *status = POINT_DONE;
    j->is_solved = false;
    if (c != NULL && c->model != NULL) {
        const struct sampled_curve curve = {
            c->coordinates, e->plan->model->model->tolerance, start, r->count, r->t, r->value,
            r->error};
        memcpy(c->coordinates, r->coordinates, e->plan->job->axis_count * sizeof *c->coordinates);
        if (c->sensitivity != NULL)
            j->is_solved = solve_states(e, *r, curve, status);
        if (c->chain_rule != NULL)
            j->is_solved =
                chain_rule_apply(c->chain_rule, &curve, j->derivative, j->output_derivative);
    }
    return j->is_solved || j->output_derivative != NULL;
}
