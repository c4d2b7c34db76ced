/* See stage.h. Scalar outputs are evaluated across a batch, and the others trial by trial. */
#include "common/solver/search/stage.h"

#include "common/model/sample.h"
#include "common/solver/method/cause_tracer.h"
#include "common/solver/method/point_listener.h"
#include "common/solver/method/point_times.h"
#include "common/solver/method/postcondition_check.h"
#include <math.h>
#include <string.h>

enum { BATCH_TRIALS = 512, BATCH_BYTES = 8 << 20 };

struct stage_output {
    struct evaluator *series;    /* NULL for a scalar */
    size_t row;                  /* of a scalar in `scalar_row` */
    bool *uses;                  /* [observable_count]; NULL until it is needed */
    struct cause_tracer *tracer; /* NULL until it is needed */
};

struct stage {
    const struct model *model;
    const struct method *method;
    void *workspace;
    struct stage_progress *progress;
    double weight;
    bool keeps_partial_results; /* of a trial that fails */
    double partial; /* of the batch, as in struct progress; NaN if the method has not reported it */
    struct point_table table;
    bool is_alone; /* as in the table that it serves */
    struct point_times *times;
    struct stage_output *output;
    struct evaluator *scalars, *postconditions;
    size_t scalar_count, value_count; /* the first counts only distinct ones */
    /* All series of a trial share these, until another function overwrites the table's inputs. */
    struct evaluator_inputs series_inputs;
    bool has_series_inputs;
    struct point_listener listener; /* of the table */
    size_t trial_count;             /* of the present call */
    size_t finished;                /* trials of the batch */
    size_t loaded;                  /* trials of the batch, and ... */
    size_t trial[BATCH_TRIALS];     /* ... their numbers */
    int steps[BATCH_TRIALS], steps_max[BATCH_TRIALS];
    bool *remnants;          /* [capacity][state_count] */
    struct ball *parameter;  /* [parameter_count] of one trial */
    double *parameter_error; /* [parameter_count][capacity] */
    double *scalar;          /* [2][scalar_count][capacity] values, then errors, ... */
    double **scalar_row;     /* ... and its rows */
    double *series;          /* [2][value_count] */
    struct ball *result;     /* [value_count] */
    cause_set *causes;       /* [output_count] */
};

/* Equal scalars share a row, because most entries of a large Jacobian are 0. */
static void compile_outputs(struct stage *s)
{
    const struct model *m = s->model;
    node_id *scalar AUTO_FREE = mem_alloc(m->output_count, sizeof *scalar);
    size_t *row_end AUTO_FREE = mem_alloc(m->graph.count, sizeof *row_end); /* 0: it has none */
    s->output = mem_alloc(m->output_count, sizeof *s->output);
    for (size_t k = 0; k < m->output_count; k++) {
        const node_id node = m->output[k].node;
        s->value_count += m->output[k].length;
        if (m->output[k].length != 1) {
            s->output[k].series = evaluator_create(m, &node, 1);
            continue;
        }
        if (row_end[node] == 0) {
            scalar[s->scalar_count++] = node;
            row_end[node] = s->scalar_count;
        }
        s->output[k].row = row_end[node] - 1;
    }
    s->scalars = evaluator_create(m, scalar, s->scalar_count);
    s->postconditions = postcondition_check_compile(m);
}

static size_t choose_capacity(const struct stage *s)
{
    size_t values = s->scalar_count + s->model->parameter_count;
    for (size_t i = 0; i < s->model->observable_count; i++)
        values += s->model->observable[i].length;
    const size_t fitting = 1 + BATCH_BYTES / sizeof(struct ball) / values;
    return fitting < BATCH_TRIALS ? fitting : BATCH_TRIALS;
}

struct stage *stage_create(const struct model *m, const struct method *method, const void *shared,
                           enum isa isa, struct stage_progress *progress, double weight)
{
    struct stage *s = mem_alloc(1, sizeof *s);
    *s = (struct stage){.model = m, .method = method, .progress = progress, .weight = weight};
    s->workspace = method->workspace_create(shared, isa);
    s->times = point_times_create(m, 1);
    compile_outputs(s);
    const size_t capacity = choose_capacity(s);
    point_table_init(&s->table, m, capacity);
    s->table.needs_small_values = true;
    s->table.steps = s->steps;
    s->table.steps_max = s->steps_max;
    s->remnants = mem_alloc(capacity * m->state_count, sizeof *s->remnants);
    s->parameter = mem_alloc(m->parameter_count, sizeof *s->parameter);
    s->parameter_error = mem_alloc(m->parameter_count * capacity, sizeof *s->parameter_error);
    s->scalar = mem_alloc(2 * s->scalar_count * capacity + 1, sizeof *s->scalar);
    s->scalar_row = mem_alloc(2 * s->scalar_count + 1, sizeof *s->scalar_row);
    for (size_t j = 0; j < 2 * s->scalar_count; j++)
        s->scalar_row[j] = s->scalar + j * capacity;
    s->series = mem_alloc(2 * s->value_count, sizeof *s->series);
    s->result = mem_alloc(s->value_count, sizeof *s->result);
    s->causes = mem_alloc(m->output_count + 1, sizeof *s->causes);
    return s;
}

void stage_destroy(struct stage *s)
{
    if (s == NULL)
        return;
    for (size_t k = 0; k < s->model->output_count; k++) {
        evaluator_destroy(s->output[k].series);
        mem_free(s->output[k].uses);
        cause_tracer_destroy(s->output[k].tracer);
    }
    s->method->workspace_destroy(s->workspace);
    point_table_fini(&s->table);
    point_times_destroy(s->times);
    evaluator_destroy(s->scalars);
    evaluator_destroy(s->postconditions);
    void *const arrays[] = {s->output, s->parameter, s->parameter_error, s->scalar,   s->scalar_row,
                            s->series, s->result,    s->causes,          s->remnants, s};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}

size_t stage_count_values(const struct stage *s)
{
    return s->value_count;
}

bool stage_is_algebraic(const struct stage *s)
{
    return s->model->observable_count == 0 && s->model->output_count == s->value_count;
}

/* ---- outputs ---- */

/* Adds the errors of the parameters to the table's current inputs, which begin at this point. */
static void attach_errors(struct stage *s, size_t point)
{
    for (size_t j = 0; j < s->model->parameter_count; j++)
        s->table.inputs[j].error = s->parameter_error + j * s->table.capacity + point;
}

static void evaluate_series(struct stage *s, size_t output, size_t point, struct ball *to)
{
    const struct model_output *o = &s->model->output[output];
    double *value = s->series, *error = value + o->length;
    struct variable_values time = {0};
    if ((s->model->graph.node[o->node].uses & USES_TIME) != 0) {
        time = point_times_get(s->times, 0, &s->table, point);
        s->has_series_inputs = false;
    }
    if (!s->has_series_inputs) {
        s->series_inputs = point_table_inputs_of(&s->table, point, 0);
        attach_errors(s, point);
        s->has_series_inputs = true;
    }
    s->series_inputs.time = time;
    evaluator_run(s->output[output].series, &s->series_inputs, o->length, &value, &error);
    for (size_t i = 0; i < o->length; i++)
        to[i] = (struct ball){value[i], error[i]};
}

/* Returns the error of value k of an output, which is NaN. */
static double find_absence(struct stage *s, size_t output, size_t point, size_t k)
{
    const struct model *m = s->model;
    const struct expr_node *root = &m->graph.node[m->output[output].node];
    if (root->op == NODE_OBSERVABLE && m->observable[root->index].length == 1)
        return s->table.observed[root->index].error[point];
    if (s->output[output].uses == NULL)
        s->output[output].uses = sample_find_observables(m, &m->output[output].node, 1);
    for (size_t j = 0; j < m->observable_count; j++) {
        const size_t length = m->observable[j].length, at = point * length + (length > 1 ? k : 0);
        if (s->output[output].uses[j] && isnan(s->table.observed[j].value[at]))
            return s->table.observed[j].error[at];
    }
    return NAN;
}

/* The only parameters that can have infinite errors are the results of stability.h. */
static cause_set find_causes(struct stage *s, size_t output, size_t point)
{
    struct stage_output *o = &s->output[output];
    if (o->tracer == NULL)
        o->tracer = cause_tracer_create(s->model, &s->model->output[output].node, 1);
    const cause_set causes = cause_tracer_run(o->tracer, &s->table, point);
    s->has_series_inputs = false;
    for (size_t j = 0; causes == CAUSE_SINGULAR_OUTPUT && j < s->model->parameter_count; j++)
        if (isinf(s->parameter_error[j * s->table.capacity + point]))
            return CAUSE_SPECTRUM;
    return causes;
}

static struct trial_result collect_result(struct stage *s, size_t point)
{
    const struct point_table *t = &s->table;
    struct trial_result r = {.output = s->result,
                             .is_limited = t->is_limited[point],
                             .steps = s->steps[point],
                             .remnants = s->remnants + point * s->model->state_count,
                             .output_causes = s->causes};
    if (t->has_failed[point])
        r.failure = t->first_failure == point ? t->reason : "the integration failed";
    if (t->has_failed[point] && !s->keeps_partial_results) {
        for (size_t i = 0; i < s->value_count; i++)
            s->result[i] = (struct ball){NAN, NAN};
        return r;
    }
    struct ball *to = s->result;
    s->has_series_inputs = false;
    for (size_t k = 0; k < s->model->output_count; k++) {
        if (s->output[k].series != NULL) {
            evaluate_series(s, k, point, to);
        } else {
            double *const *row = s->scalar_row + s->output[k].row;
            *to = (struct ball){row[0][point], row[s->scalar_count][point]};
        }
        bool is_infinite = false;
        for (size_t i = 0; i < s->model->output[k].length; i++, to++) {
            if (isnan(to->value))
                to->error = find_absence(s, k, point, i);
            is_infinite |= isinf(to->error) != 0;
        }
        s->causes[k] = is_infinite ? find_causes(s, k, point) : CAUSE_NONE;
        r.causes |= s->causes[k];
    }
    return r;
}

/* ---- batches ---- */

/* Returns the finished fraction of a search that has done x times its expected work. A hyperbola
 * continues the straight line, so that a longer search still advances but never reaches 1. */
static double estimate_fraction(double x)
{
    return x < 0.75 ? x : 1 - 0.0625 / (x - 0.5);
}

static int report_progress(void *arg, size_t trials_done)
{
    struct stage *s = arg;
    struct stage_progress *p = s->progress;
    const double work = p->work + s->weight * ((double)trials_done + s->partial);
    if (p->progress.partial != NULL && !isnan(work))
        *p->progress.partial = p->points * estimate_fraction(work / p->expected_work);
    s->partial = NAN;
    return progress_repeat(&p->progress, 0);
}

static void count_finished(void *arg, size_t trial)
{
    struct stage *s = arg;
    (void)trial;
    s->finished++;
}

/* The first parameters of a trial are those of its point. */
static bool belongs_to_point(const struct stage *s, size_t loaded, size_t place)
{
    const struct point_table *t = s->progress->table;
    for (size_t j = 0; j < t->model->parameter_count; j++)
        if (s->table.parameter[j][loaded] != t->parameter[j][place])
            return false;
    return true;
}

/* Whether at least half of the group's points have no running trial. */
static bool has_waiting_points(const struct stage_progress *p, const struct running_points *running)
{
    size_t distinct = 0;
    for (size_t k = 0; k < running->count; k++) {
        size_t first = 0;
        while (running->point[first] != running->point[k])
            first++;
        distinct += first == k;
    }
    return 2 * (double)distinct <= p->points;
}

/* Usually each point of the group has the same number of consecutive trials. Other trials are not
 * reported. */
static void note_running_trials(void *arg, const struct running_points *trials)
{
    const struct stage *s = arg;
    const struct stage_progress *p = s->progress;
    struct running_points running = {0};
    for (size_t k = 0; k < trials->count; k++) {
        const size_t loaded = trials->point[k];
        const size_t place = p->place[s->trial[loaded] * (size_t)p->points / s->trial_count];
        if (belongs_to_point(s, loaded, place))
            running.point[running.count++] = place;
    }
    running.is_blocking =
        s->finished + trials->count >= s->loaded && has_waiting_points(p, &running);
    point_listener_note_running(p->table, &running);
}

static void solve_batch(struct stage *s, size_t count, trial_store_fn *store, void *arg)
{
    struct stage_progress *p = s->progress;
    const struct progress trials = {.yield = report_progress, .arg = s, .partial = &s->partial};
    point_table_reset(&s->table, count);
    s->table.is_alone = s->is_alone;
    s->partial = 0;
    s->finished = 0;
    if (p->table != NULL)
        point_listener_note_running(p->table, &(struct running_points){0});
    p->is_stopped =
        report_progress(s, 0) != 0 || s->method->solve(s->workspace, &s->table, &trials) != 0;
    p->work += s->weight * (double)count;
    if (p->is_stopped)
        return;
    postcondition_check_run(s->postconditions, &s->table);
    const struct evaluator_inputs in = point_table_inputs(&s->table, 0);
    attach_errors(s, 0);
    evaluator_run(s->scalars, &in, count, s->scalar_row, s->scalar_row + s->scalar_count);
    for (size_t i = 0; i < count; i++) {
        const struct trial_result result = collect_result(s, i);
        store(arg, s->trial[i], &result);
    }
}

void stage_propagate_errors(struct stage *s)
{
    s->table.parameter_error = s->parameter_error;
}

void stage_serve_table(struct stage *s, const struct point_table *points)
{
    s->keeps_partial_results = true;
    s->is_alone = points->is_alone;
    s->table.needs_small_values = points->needs_small_values;
    stage_propagate_errors(s);
}

void stage_limit_steps(struct stage *s, int steps)
{
    s->steps_max[s->loaded] = steps;
}

void stage_allow_remnants(struct stage *s, bool is_allowed)
{
    s->table.remnants = is_allowed ? s->remnants : NULL;
}

void stage_carry_underflow(struct stage *s, const double *inherited, double *final)
{
    s->table.underflow[s->loaded].inherited = inherited;
    s->table.underflow[s->loaded].final = final;
}

static void add_trial(struct stage *s, size_t trial, trial_load_fn *load, void *arg)
{
    s->steps[s->loaded] = s->steps_max[s->loaded] = 0;
    memset(s->remnants + s->loaded * s->model->state_count, 0, s->model->state_count);
    stage_carry_underflow(s, NULL, NULL);
    if (!load(arg, trial, s->parameter))
        return;
    const size_t point = s->loaded++;
    s->trial[point] = trial;
    for (size_t j = 0; j < s->model->parameter_count; j++) {
        s->table.parameter[j][point] = s->parameter[j].value;
        s->parameter_error[j * s->table.capacity + point] = s->parameter[j].error;
    }
}

size_t stage_solve(struct stage *s, size_t count, trial_load_fn *load, trial_store_fn *store,
                   void *arg)
{
    const struct point_table *owner = s->progress->table;
    s->listener =
        (struct point_listener){.finish = count_finished, .run = note_running_trials, .arg = s};
    s->table.listener = owner != NULL && owner->listener != NULL ? &s->listener : NULL;
    s->trial_count = count;
    size_t solved = 0;
    for (size_t trial = 0; trial < count && !s->progress->is_stopped;) {
        for (s->loaded = 0; trial < count && s->loaded < s->table.capacity; trial++)
            add_trial(s, trial, load, arg);
        if (s->loaded > 0)
            solve_batch(s, s->loaded, store, arg);
        solved += s->loaded;
    }
    return s->progress->is_stopped ? 0 : solved;
}
