/* See convert.h. The oscillator becomes a job of the y/w/z form that has formulas but no texts.
 * form.c then decides, as for any such job, whether it has Hill's form and for which axes. */
#include "common/job/convert.h"

#include "common/job/instance.h"
#include "common/job/internal.h"
#include "common/job/oscillator_formula.h"
#include "common/model/structure.h"
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#define NUMBERS_MAX    (JOB_VARIABLES_MAX + 4) /* y's start and first time, two times, the period */
#define BACKGROUND_END 1e300                   /* y is integrated only as far as it is needed */
#define STATES_MAX     (2 * OSCILLATOR_COPIES_MAX + JOB_VARIABLES_MAX)
#define ATOL_MIN       1e-13

struct writer {
    struct model *model; /* a copy */
    struct oscillator oscillator;
    struct translation translation;
    struct job *job; /* under construction */
    bool has_failed;
};

static struct formula *write_formula(struct writer *w, node_id n, enum translation_role role)
{
    return oscillator_formula(&w->translation, n, role);
}

/* Returns the value of a constant. Any other point node is kept as the number of that path, and
 * stands for 1 until a slice evaluates it. */
static double write_number(struct writer *w, const char *path, node_id n)
{
    struct job *job = w->job;
    if (n != NODE_NONE && w->model->graph.node[n].op == NODE_CONSTANT)
        return w->model->graph.node[n].value;
    job->numbers[job->number_count++] = (struct job_number){
        .path = mem_strdup(path), .formula = write_formula(w, n, TRANSLATE_CONSTANT)};
    return 1;
}

static struct job_values copy_values(struct job_values v)
{
    const double *values = v.values;
    v.values = v.listed ? mem_alloc(v.count, sizeof *v.values) : NULL;
    if (v.listed)
        memcpy(v.values, values, v.count * sizeof *v.values);
    return v;
}

static void write_axes(struct job *job, const struct job *from)
{
    job->axis_count = from->axis_count;
    for (size_t i = 0; i < from->axis_count; i++) {
        job->axis[i] = from->axis[i];
        job->axis[i].values = copy_values(from->axis[i].values);
        job_fill_values(&job->axis[i].values);
    }
}

/* Without series and reductions, the times need only reach the last value. */
static node_id find_last_time(struct model *m)
{
    node_id last = NODE_NONE;
    for (size_t i = 0; i < m->observable_count; i++) {
        const struct observable o = m->observable[i];
        if (observable_needs_trajectory(&o) && o.time == NODE_NONE)
            return m->times.to;
        if (o.time != NODE_NONE && m->period == NODE_NONE &&
            (m->graph.node[o.time].uses & USES_OBSERVABLE) == 0)
            last = last == NODE_NONE ? o.time : node_apply(&m->graph, NODE_MAX, last, o.time);
    }
    return last != NODE_NONE ? last : m->times.from;
}

static void write_times(struct writer *w, bool has_series)
{
    const struct model_times *times = &w->model->times;
    struct job *job = w->job;
    node_id last = has_series ? times->to : find_last_time(w->model);
    w->has_failed |= has_series && times->node != NULL;
    if (has_series && times->value != NULL)
        job->times = copy_values(
            (struct job_values){.values = times->value, .count = times->count, .listed = true});
    else
        job->times =
            (struct job_values){.count = has_series ? times->count : 1 + (last != times->from),
                                .log = has_series && times->is_logarithmic};
    job->times.from = write_number(w, "z.t.from", times->from);
    job->times.to = write_number(w, "z.t.to", last);
    job->w_t_left_out = true;
}

static void write_period(struct writer *w)
{
    const struct model *m = w->model;
    struct job *job = w->job;
    job->period_in_z = m->period != NODE_NONE && m->graph.node[m->period].op != NODE_OBSERVABLE &&
                       !m->has_free_background;
    if (job->period_in_z)
        job->period = write_number(w, "z.period", m->period);
    for (size_t i = 0; i < m->observable_count; i++)
        job->finds_period |= !job->period_in_z && !observable_needs_trajectory(&m->observable[i]);
}

static void write_background(struct writer *w)
{
    const struct oscillator *o = &w->oscillator;
    struct job *job = w->job;
    bool is_linear = o->background_coefficient != NODE_NONE;
    char path[JOB_FIELD_MAX];
    if (o->background_count == 0)
        return;
    job->y_from = write_number(w, "y.t[0]", w->model->times.from);
    job->y_to = BACKGROUND_END;
    job->y_count = is_linear ? 0 : o->background_count;
    if (is_linear)
        job->formulas->f = write_formula(w, o->background_coefficient, TRANSLATE_EQUATION);
    for (size_t i = 0; i < o->background_count; i++) {
        const struct model_state *state = &w->model->state[o->background[i]];
        snprintf(path, sizeof path, "y.start[%zu]", i);
        job->y_start[i] = write_number(w, path, state->initial);
        if (is_linear)
            continue;
        job->y_names[i] = mem_strdup(state->name);
        job->formulas->y_rate[i] = write_formula(w, state->rhs, TRANSLATE_EQUATION);
    }
    w->has_failed |= w->translation.table != NULL; /* a background does not know w */
}

static void find_starts(struct writer *w)
{
    const struct oscillator *o = &w->oscillator;
    struct expr_graph *g = &w->model->graph;
    for (size_t k = 0; k < o->copies; k++) {
        node_id momentum = w->model->state[o->momentum[k]].initial;
        w->translation.start[k][0] = w->model->state[o->position[k]].initial;
        w->translation.start[k][1] = momentum != NODE_NONE
                                         ? node_mul(g, node_constant(g, o->inverse_mass), momentum)
                                         : node_constant(g, 0);
    }
}

static void write_equation(struct writer *w)
{
    struct expr_graph *g = &w->model->graph;
    const struct oscillator *o = &w->oscillator;
    const node_id *start = w->translation.start[0];
    bool has_start = start[0] != NODE_NONE && o->copies == 1;
    for (size_t i = 0; i < 2; i++)
        w->job->formulas->start[i] =
            write_formula(w, has_start ? start[i] : node_constant(g, i == 0), TRANSLATE_START);
    node_id ddz =
        node_mul(g, node_constant(g, o->inverse_mass), w->model->state[o->momentum[0]].rhs);
    w->job->formulas->ddz = write_formula(w, ddz, TRANSLATE_EQUATION);
}

/* Samples piece i at points that cluster at its ends. Only the last piece has its right end. */
static void write_piece(struct job *job, const struct model_table *table, size_t i, size_t rows)
{
    const double *c = &table->coefficient[i * table->terms], from = table->breakpoint[i];
    double length = table->breakpoint[i + 1] - from, size = 0;
    bool is_last = i + 1 == table->pieces;
    for (size_t k = table->terms; k-- > 0;)
        size = size * length + fabs(c[k]);
    for (size_t j = 0; j < rows; j++) {
        double s = (double)j / (double)(rows - is_last), value = 0;
        double t = s < 1 ? from + length * s * s * (3 - 2 * s) : table->breakpoint[i + 1];
        for (size_t k = table->terms; k-- > 0;)
            value = value * (t - from) + c[k];
        job->table_t[i * rows + j] = t;
        job->table_w[i * rows + j] = value;
        job->table_error[i * rows + j] =
            (table->error != NULL ? table->error[i] : 0) + (double)rows * DBL_EPSILON * size;
    }
    job->breaks[i] = from;
}

static void write_drive(struct writer *w)
{
    const struct model_table *table = w->translation.table;
    struct job *job = w->job;
    if (table == NULL) {
        job->formulas->w = formula_copy(&formula_zero);
        return;
    }
    size_t rows = table->terms > 2 ? table->terms : 2;
    for (size_t i = 0; i < w->model->observable_count; i++) /* w would repeat its first period */
        w->has_failed |= job->period_in_z && observable_needs_trajectory(&w->model->observable[i]);
    w->has_failed |= job->finds_period;
    job->interpolation = JOB_PIECEWISE;
    job->table_count = table->pieces * rows;
    job->table_t = mem_alloc(job->table_count, sizeof *job->table_t);
    job->table_w = mem_alloc(job->table_count, sizeof *job->table_w);
    job->table_error = mem_alloc(job->table_count, sizeof *job->table_error);
    job->break_count = table->pieces;
    job->breaks = mem_alloc(table->pieces, sizeof *job->breaks);
    for (size_t i = 0; i < table->pieces; i++)
        write_piece(job, table, i, rows);
    job->w_t_left_out = false;
    job->w_from = table->breakpoint[0];
    job->w_to = table->breakpoint[table->pieces];
}

/* Raises the table by the offset that Hill's form needs, and subtracts it again in the equation. */
static void shift_drive(struct job *job)
{
    struct job_form *form = job->form;
    struct expr_graph g = {.is_literal = true};
    for (size_t i = 0; i < job->table_count; i++) {
        job->table_w[i] += form->w_offset;
        job->table_error[i] += form->w_offset_error + DBL_EPSILON * fabs(job->table_w[i]);
    }
    node_id ddz = formula_insert(&g, job->formulas->ddz);
    node_id raised = node_variable(&g, NODE_PARAMETER, VARIABLE_W);
    node_id original = node_sub(&g, raised, node_constant(&g, form->w_offset));
    node_substitute(&g, &ddz, 1, &raised, &original, 1, &ddz);
    formula_destroy(job->formulas->ddz);
    job->formulas->ddz = formula_create(&g, ddz);
    expr_graph_fini(&g);
    form->w_offset = form->w_offset_error = 0;
}

static void write_outputs(struct writer *w)
{
    struct job *job = w->job;
    job->outputs = mem_alloc(w->model->output_count, sizeof *job->outputs);
    for (size_t i = 0; i < w->model->output_count; i++) {
        const struct model_output *output = &w->model->output[i];
        snprintf(job->outputs[i].name, sizeof job->outputs[i].name, "%s", output->name);
        job->formulas->output[job->output_count++] =
            write_formula(w, output->node, TRANSLATE_OUTPUT);
    }
}

/* The Hill methods bound the error by tolerance (1 + |z|), which an absolute floor may tighten. */
static void write_settings(struct writer *w, const struct job *from)
{
    struct job *job = w->job;
    job->tolerance = from->tolerance;
    for (size_t i = 0; i < w->model->state_count; i++) {
        double atol = w->model->state[i].atol;
        w->has_failed |= atol > 0 && atol < fmin(ATOL_MIN, from->tolerance);
        job->tolerance = atol > 0 ? fmin(job->tolerance, atol) : job->tolerance;
    }
    job->solver = from->solver;
    job->errors = from->errors;
    job->row_blocks = from->row_blocks;
    job->column_blocks = from->column_blocks;
}

/* Gives the job the numbers and the demands that it has at the last values of its axes, as the
 * reader would. Returns false if it is invalid there. */
static bool settle_numbers(struct job *job)
{
    double last[JOB_AXES_MAX];
    struct job_instance instance;
    struct job_demands demands;
    for (size_t i = 0; i < job->axis_count; i++)
        last[i] = job->axis[i].values.values[job->axis[i].values.count - 1];
    if (job_instance_init(&instance, job, last, NULL) != 0)
        return false;
    job_instance_survey(&instance, job, &demands);
    job->period = instance.period;
    job->times.from = instance.times.from;
    job->times.to = instance.times.to;
    job_fill_values(&job->times);
    job->series = demands.series;
    job->last_time = demands.last_time;
    job->reduced_to = demands.reduced_to;
    job->stop_count = demands.stop_count;
    job->reduces = demands.reduces;
    job->monodromy = demands.monodromy;
    job_instance_fini(&instance);
    return true;
}

static bool complete_job(struct writer *w, const struct job *from, const char **why_not)
{
    struct job *job = w->job;
    bool is_complex = w->oscillator.copies > 1;
    if (w->has_failed || w->translation.has_failed)
        return false;
    job->outer = w->translation.outer;
    job_form_find(job, job_has_period(job) || is_complex);
    if (job->form == NULL) {
        *why_not = "the equation is nonlinear, or its swept parameters do not appear as they do in "
                   "Hill's equation";
        return false;
    }
    if (job->form != NULL && job->form->w_offset != 0)
        shift_drive(job);
    job_formulas_name_slots(job);
    bool may_be_forced = !is_complex && !job->finds_period; /* it would count for the period */
    if (!(may_be_forced || job->linear) || !settle_numbers(job) || job->series != from->series)
        return false;
    if (job->row_blocks == 0)
        job_cut_tiles(job);
    return true;
}

static struct job *write_job(struct writer *w, const struct job *from, const char **why_not)
{
    struct job *job = w->job = mem_alloc(1, sizeof *job);
    job->is_derived = true;
    job->formulas = mem_alloc(1, sizeof *job->formulas);
    job->numbers = mem_alloc(NUMBERS_MAX, sizeof *job->numbers);
    w->translation = (struct translation){.model = w->model, .oscillator = &w->oscillator};
    find_starts(w);
    write_axes(job, from);
    write_times(w, from->series != 0);
    write_period(w);
    write_background(w);
    write_equation(w);
    write_outputs(w);
    write_drive(w);
    write_settings(w, from);
    *why_not = "those methods do not support this job's outputs, times, tables or tolerances";
    if (complete_job(w, from, why_not))
        return job;
    struct structure structure;
    structure_init(&structure, w->model);
    if (structure.count == 0)
        *why_not = "the equation is nonlinear";
    structure_fini(&structure);
    job_destroy(job);
    return NULL;
}

/* Takes the model, a copy of the job's. */
static struct job *convert(const struct job *job, struct model *model, const char **why_not)
{
    struct writer w = {.model = model};
    bool is_oscillator = oscillator_find(model, &w.oscillator) &&
                         w.oscillator.background_count <= JOB_VARIABLES_MAX &&
                         model->output_count <= JOB_OUTPUTS_MAX;
    struct job *hill = is_oscillator ? write_job(&w, job, why_not) : NULL;
    model_destroy(model);
    return hill;
}

struct job *job_to_hill(const struct job *job, const char **why_not)
{
    *why_not = job->event_count > 0
                   ? NOT_HILL_OUTPUTS
                   : "the outputs depend on more than a single second-order equation";
    return job->model->state_count <= STATES_MAX ? convert(job, model_copy(job->model), why_not)
                                                 : NULL;
}

struct job *job_to_hill_chart(const struct job *job)
{
    const struct observable mu = observable_of(OBSERVE_MU);
    struct job chart = *job; /* borrows all that it points to */
    struct model *m = model_copy(job->model);
    while (m->output_count > 0)
        mem_free(m->output[--m->output_count].name);
    for (size_t i = 0; i < m->state_count; i++) /* a periodic steady state, which mu ignores */
        if (m->state[i].initial != NODE_NONE &&
            (m->graph.node[m->state[i].initial].uses & USES_OBSERVABLE) != 0)
            m->state[i].initial = NODE_NONE;
    m->observable_count = 0;
    model_add_output(m, "mu", model_add_observable(m, &mu), 1);
    chart.series = 0;
    chart.row_blocks = chart.column_blocks = 0;
    return convert(&chart, m, &(const char *){NULL});
}
