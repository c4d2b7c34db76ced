/* See factor_samples.h. The evaluator gives one error for each value. A second evaluation, in which
 * the errors of the inputs are magnified, tells their share of it. */
#include "common/solver/propagator/factor_samples.h"

#include "common/base/extremes.h"
#include "common/model/analysis/analyticity.h"

constexpr double MAGNIFICATION = 1024;

/* The times of the samples and the background there, with their errors. */
struct sample_inputs {
    double time[2][STEP_SAMPLES];
    double x[ANALYTIC_STATES_MAX][2][STEP_SAMPLES];
};

/* ---- setup ---- */

/* Returns the owned list of the largest parts of the factors that do not vary, except for exact
 * numbers. */
static node_id *list_constants(const struct linear_system *s, size_t *count)
{
    const struct expr_graph *g = &s->model->graph;
    bool *is_part AUTO_FREE = mem_alloc(g->count, sizeof *is_part);
    node_id *list = mem_alloc(g->count, sizeof *list);
    for (size_t f = 0; f < s->factor_count; f++)
        is_part[s->factor[f]] = true;
    FOR_REACHABLE (k, g, s->factor, s->factor_count) {
        const node_id operand[] = {g->node[k].a, g->node[k].b, g->node[k].c};
        for (size_t i = 0; i < (g->node[k].op == NODE_POWI ? 1 : 3) && node_varies(g, k); i++)
            if (operand[i] != NODE_NONE)
                is_part[operand[i]] = true;
    }
    for (node_id k = 0; k < (node_id)g->count; k++)
        if (is_part[k] && !node_varies(g, k) &&
            (g->node[k].op != NODE_CONSTANT || g->node[k].rounding != 0))
            list[(*count)++] = k;
    return list;
}

static void evaluate_constants(struct factor_samples *s, const struct node_grid *g,
                               const node_id *list)
{
    const struct linear_system *system = s->course->system;
    const size_t count = s->constant_count;
    struct evaluator *e = evaluator_create(system->model, list, count);
    struct variable_values parameter[MODEL_PARAMETERS_MAX];
    double **out AUTO_FREE = mem_alloc(2 * count + 1, sizeof *out);
    s->constants = mem_alloc(3 * count + 1, g->stride * sizeof *s->constants);
    s->constant = mem_alloc(2 * count + 1, sizeof *s->constant);
    for (size_t k = 0; k < 2 * count; k++)
        out[k] = s->constants + k * g->stride;
    node_grid_write_parameters(g, s->course, parameter);
    evaluator_run(e, &(struct evaluator_inputs){.parameter = parameter}, g->stride, out,
                  out + count);
    evaluator_destroy(e);
    for (size_t k = 0; k < count; k++) {
        double *error = out[count + k], *magnified = error + count * g->stride;
        for (size_t i = 0; i < g->stride; i++)
            magnified[i] = MAGNIFICATION * error[i], s->has_inexact_inputs |= error[i] != 0;
        s->constant[k] = (struct variable_values){out[k], error, system->depends[list[k]]};
        s->constant[count + k] =
            (struct variable_values){out[k], magnified, system->depends[list[k]]};
    }
}

static void compile_factors(struct factor_samples *s, const node_id *list)
{
    const struct linear_system *system = s->course->system;
    const size_t shared = system->factor_count - system->mixed_count;
    node_id *image AUTO_FREE = mem_alloc(system->model->graph.count, sizeof *image);
    node_id *factor AUTO_FREE = mem_alloc(system->factor_count, sizeof *factor);
    s->view = *system->model;
    s->view.graph = (struct expr_graph){};
    for (size_t k = 0; k < system->model->graph.count; k++)
        image[k] = NODE_NONE;
    for (size_t k = 0; k < s->constant_count; k++)
        image[list[k]] = node_variable(&s->view.graph, NODE_PARAMETER, k);
    node_transfer(&s->view.graph, &system->model->graph, system->factor, system->factor_count,
                  image, factor);
    s->shared = evaluator_create(&s->view, factor, shared);
    s->mixed = evaluator_create(&s->view, factor + shared, system->mixed_count);
}

void factor_samples_init(struct factor_samples *s, const struct course *c,
                         const struct node_grid *g)
{
    const struct linear_system *system = c->system;
    const size_t shared = system->factor_count - system->mixed_count;
    *s = (struct factor_samples){.course = c, .has_inexact_inputs = system->has_background};
    node_id *list AUTO_FREE = list_constants(system, &s->constant_count);
    evaluate_constants(s, g, list);
    compile_factors(s, list);
    for (size_t k = 0; k < system->model->table_count; k++)
        s->has_inexact_tables |= system->model->table[k].error != nullptr;
    chebyshev_init(&s->time, STEP_SAMPLES);
    s->factor = mem_alloc(system->factor_count, sizeof *s->factor);
    s->out = (double **)mem_alloc(2 * system->factor_count, sizeof *s->out);
    double *next = s->numbers =
        mem_alloc(shared + system->mixed_count * g->stride, 2 * STEP_SAMPLES * sizeof *next);
    for (size_t f = 0; f < system->factor_count; f++) {
        const size_t width = f < shared ? 1 : g->stride;
        s->factor[f] = (struct sampled_factor){width, next, .room = next + STEP_SAMPLES * width};
        next += 2 * STEP_SAMPLES * width;
    }
}

void factor_samples_fini(struct factor_samples *s)
{
    evaluator_destroy(s->shared);
    evaluator_destroy(s->mixed);
    expr_graph_fini(&s->view.graph);
    void *const owned[] = {s->factor, s->constant, s->numbers, s->constants, (void *)s->out};
    for (size_t k = 0; k < sizeof owned / sizeof *owned; k++)
        mem_free(owned[k]);
}

/* ---- a step ---- */

/* Writes the values of all factors, and their errors into their rooms. */
static void evaluate_factors(struct factor_samples *s, const struct sample_inputs *at,
                             const struct variable_values *constant)
{
    const struct linear_system *system = s->course->system;
    const size_t mixed = system->mixed_count, shared = system->factor_count - mixed;
    struct variable_values state[ANALYTIC_STATES_MAX];
    struct evaluator_inputs in = {{at->time[0], at->time[1], 1}, state, constant, nullptr};
    for (size_t i = 0; i < system->model->state_count; i++)
        state[i] = (struct variable_values){at->x[i][0], at->x[i][1], 1};
    for (size_t f = 0; f < shared; f++)
        s->out[f] = s->factor[f].value, s->out[shared + f] = s->factor[f].room;
    evaluator_run(s->shared, &in, STEP_SAMPLES, s->out, s->out + shared);
    for (size_t k = 0; mixed > 0 && k < STEP_SAMPLES; k++) {
        const struct sampled_factor *x = s->factor + shared;
        in.time = (struct variable_values){&at->time[0][k], &at->time[1][k], 0};
        for (size_t i = 0; i < system->model->state_count; i++)
            state[i] = (struct variable_values){&at->x[i][0][k], &at->x[i][1][k], 0};
        for (size_t f = 0; f < mixed; f++)
            s->out[f] = x[f].value + k * x->width, s->out[mixed + f] = x[f].room + k * x->width;
        evaluator_run(s->mixed, &in, x->width, s->out, s->out + mixed);
    }
}

/* The background is read at the rounded time, whose error is random. */
static void place_samples(const struct factor_samples *s, const struct course_step *step,
                          double magnification, struct sample_inputs *at)
{
    const struct linear_system *system = s->course->system;
    const double half = (step->end - step->start) / 2;
    for (size_t k = 0; k < STEP_SAMPLES; k++) {
        const double offset = half * (1 + s->time.x[k]), time = step->start + offset;
        at->time[0][k] = time;
        at->time[1][k] =
            offset != 0 ? ROUNDING * (fabs(time) + 2 * fabs(offset)) : step->time_error;
        for (size_t i = 0; system->has_background && i < system->model->state_count; i++)
            at->x[i][1][k] = 0;
        if (system->has_background)
            course_enclose(s->course, step,
                           (double[]){time, magnification > 1 ? 0 : at->time[1][k]},
                           &at->x[0][0][k], &at->x[0][1][k], 2 * STEP_SAMPLES);
        for (size_t i = 0; system->has_background && i < system->model->state_count; i++)
            at->x[i][1][k] *= magnification;
    }
}

void factor_samples_take(struct factor_samples *s, const struct course_step *step)
{
    struct sampled_factor *const end = s->factor + s->course->system->factor_count;
    const bool is_magnified = s->has_inexact_inputs && !s->has_inexact_tables;
    struct sample_inputs at;
    if (is_magnified) {
        place_samples(s, step, MAGNIFICATION, &at);
        evaluate_factors(s, &at, s->constant + s->constant_count);
    }
    for (struct sampled_factor *f = s->factor; f < end; f++)
        f->systematic_error = is_magnified
                                  ? measure_values(f->room, STEP_SAMPLES * f->width) / MAGNIFICATION
                              : s->has_inexact_tables ? INFINITY
                                                      : 0;
    place_samples(s, step, 1, &at);
    evaluate_factors(s, &at, s->constant);
    for (struct sampled_factor *f = s->factor; f < end; f++) {
        const double whole = measure_values(f->room, STEP_SAMPLES * f->width);
        f->systematic_error = find_lesser(f->systematic_error, whole);
        f->random_error = s->has_inexact_tables ? whole : whole - f->systematic_error;
    }
}
