/* See convert.h. The oscillator is written as a job of the y/w/z form, which is then read like any
 * other: that decides whether it has Hill's form, and for which axes. */
#include "common/job/convert.h"

#include "common/expr/print.h"
#include "common/job/internal.h"
#include "common/model/oscillator.h"
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#define TEXT_MAX       4096
#define NUMBERS_MAX    (JOB_VARIABLES_MAX + 3) /* the background's start, two times, the period */
#define BACKGROUND_END 1e300                   /* y is integrated only as far as it is needed */
#define STATES_MAX     (2 * OSCILLATOR_COPIES_MAX + JOB_VARIABLES_MAX)
#define ATOL_MIN       1e-13

struct writer {
    struct model *model; /* a copy */
    struct oscillator oscillator;
    struct node_printer printer;
    struct job *job; /* under construction; it is only encoded */
    node_id time;    /* at which states are printed; NODE_NONE: as functions of time */
    const struct model_table *table;
    bool has_failed;
};

static bool print_node(struct writer *w, node_id n, struct buf *out)
{
    buf_str(out, "(");
    bool is_printed = node_print(&w->printer, n, out);
    buf_str(out, ")");
    return is_printed;
}

/* Returns owned text. */
static char *write_node(struct writer *w, node_id n)
{
    struct buf text = {0};
    w->has_failed |= !node_print(&w->printer, n, &text);
    return buf_take(&text);
}

/* ---- leaves ---- */

/* Appends the name and, for a value, its time in parentheses. */
static bool print_solution(struct writer *w, const char *name, struct buf *out)
{
    node_id time = w->time;
    buf_str(out, name);
    w->time = NODE_NONE;
    bool is_printed = time == NODE_NONE || print_node(w, time, out);
    w->time = time;
    return is_printed;
}

static node_id initial_derivative(struct writer *w, size_t copy)
{
    struct expr_graph *g = &w->model->graph;
    node_id momentum = w->model->state[w->oscillator.momentum[copy]].initial;
    return momentum == NODE_NONE
               ? node_constant(g, 0)
               : node_mul(g, node_constant(g, w->oscillator.inverse_mass), momentum);
}

/* A part of a complex solution is a combination of the fundamental solutions. */
static bool print_combination(struct writer *w, size_t copy, bool is_derivative, struct buf *out)
{
    const node_id factor[] = {w->model->state[w->oscillator.position[copy]].initial,
                              initial_derivative(w, copy)};
    static const char *const names[2][2] = {{"*z1", "*z2"}, {"*dz1", "*dz2"}};
    for (size_t i = 0; i < 2; i++) {
        buf_str(out, i == 0 ? "(" : " + ");
        if (factor[i] == NODE_NONE || !print_node(w, factor[i], out) ||
            !print_solution(w, names[is_derivative][i], out))
            return false;
    }
    buf_str(out, ")");
    return true;
}

static bool print_state(struct writer *w, size_t state, struct buf *out)
{
    const struct oscillator *o = &w->oscillator;
    bool is_output = w->job->ddz != NULL;
    for (size_t i = 0; i < o->background_count; i++)
        if (o->background[i] == state) {
            buf_str(out, o->background_coefficient == NODE_NONE ? w->job->y_names[i]
                         : i == 0                               ? "y"
                                                                : "dy");
            return true;
        }
    size_t copy = o->copies > 1 && (state == o->position[1] || state == o->momentum[1]);
    bool is_momentum = state == o->momentum[copy], is_scaled = is_momentum && o->inverse_mass != 1;
    buf_str(out, is_scaled ? "(" : "");
    bool is_printed = o->copies > 1 && is_output ? print_combination(w, copy, is_momentum, out)
                                                 : print_solution(w, is_momentum ? "dz" : "z", out);
    if (is_scaled)
        buf_printf(out, "/(%s))", JOB_SHOW(o->inverse_mass));
    return is_printed;
}

static bool print_at(struct writer *w, node_id n, node_id time, struct buf *out)
{
    w->time = time;
    bool is_printed = print_node(w, n, out);
    w->time = NODE_NONE;
    return is_printed;
}

static bool print_condition(struct writer *w, const struct trigger *trigger, struct buf *out)
{
    if (trigger->kind != TRIGGER_POSITIVE && trigger->kind != TRIGGER_ZERO)
        return false;
    const struct expr_node n = w->model->graph.node[trigger->node];
    if (!print_node(w, n.op == NODE_SUB ? n.a : trigger->node, out))
        return false;
    buf_str(out, trigger->kind == TRIGGER_ZERO ? " = " : " > ");
    buf_str(out, n.op == NODE_SUB ? "" : "0");
    return n.op != NODE_SUB || print_node(w, n.b, out);
}

static bool print_reduction(struct writer *w, const struct observable *o, struct buf *out)
{
    static const char *const names[] = {"max(", "min(", "mean(", "first(", "last(", "count("};
    buf_str(out, names[o->kind - OBSERVE_MAX]);
    if (!(o->kind <= OBSERVE_MEAN ? print_node(w, o->node, out)
                                  : print_condition(w, &o->trigger, out)))
        return false;
    buf_str(out, o->from != NODE_NONE || o->to != NODE_NONE ? ", " : "");
    if (o->from != NODE_NONE && !print_node(w, o->from, out))
        return false;
    buf_str(out, o->from != NODE_NONE ? " < t" : o->to != NODE_NONE ? "t" : "");
    buf_str(out, o->to != NODE_NONE ? " < " : "");
    if (o->to != NODE_NONE && !print_node(w, o->to, out))
        return false;
    buf_str(out, ")");
    return true;
}

static bool print_logarithm(struct writer *w, const struct observable *o, struct buf *out)
{
    const struct expr_node *n = &w->model->graph.node[o->node];
    if (w->oscillator.copies > 1 || n->op != NODE_STATE || n->index != w->oscillator.position[0])
        return false;
    buf_str(out, "lnabs");
    return o->time == NODE_NONE || print_node(w, o->time, out);
}

static bool print_observable(struct writer *w, const struct observable *o, struct buf *out)
{
    static const char *const names[] = {[OBSERVE_PERIOD] = "period",
                                        [OBSERVE_MU] = "mu",
                                        [OBSERVE_NU] = "nu",
                                        [OBSERVE_STABLE] = "stable",
                                        [OBSERVE_TRACE] = "trace"};
    if (o->kind == OBSERVE_VALUE || o->kind == OBSERVE_SERIES)
        return print_at(w, o->node, o->kind == OBSERVE_VALUE ? o->time : NODE_NONE, out);
    if (o->kind == OBSERVE_LNABS)
        return print_logarithm(w, o, out);
    if (o->kind >= OBSERVE_MAX && o->kind <= OBSERVE_COUNT)
        return print_reduction(w, o, out);
    if (o->kind > OBSERVE_TRACE || names[o->kind] == NULL)
        return false;
    buf_str(out, o->kind == OBSERVE_TRACE && o->index == 1 ? "0" : names[o->kind]);
    return true;
}

/* The drive w stands for one table, at the argument t. */
static bool print_table(struct writer *w, const struct expr_node *n, struct buf *out)
{
    const struct model_table *table = &w->model->table[n->index];
    if (n->order > 0 || w->model->graph.node[n->a].op != NODE_TIME || w->time != NODE_NONE ||
        (w->table != NULL && w->table != table))
        return false;
    w->table = table;
    buf_str(out, "w");
    return true;
}

static bool print_leaf(void *arg, node_id id, struct buf *out)
{
    struct writer *w = arg;
    const struct expr_node n = w->model->graph.node[id];
    switch (n.op) {
    case NODE_TABLE:
        return print_table(w, &n, out);
    case NODE_STATE:
        return print_state(w, n.index, out);
    case NODE_OBSERVABLE:
        return print_observable(w, &w->model->observable[n.index], out);
    case NODE_PARAMETER:
        buf_str(out, w->job->axis[n.index].name);
        return true;
    default:
        return print_solution(w, w->time != NODE_NONE ? "" : "t", out);
    }
}

/* ---- keys ---- */

/* Returns the value of a constant. Any other point node is kept as the text of that path. */
static double write_number(struct writer *w, const char *path, node_id n)
{
    struct job *job = w->job;
    if (n == NODE_NONE) {
        w->has_failed = true;
        return 0;
    }
    if (w->model->graph.node[n].op == NODE_CONSTANT)
        return w->model->graph.node[n].value;
    job->numbers[job->number_count++] = (struct job_number){mem_strdup(path), write_node(w, n)};
    return 0;
}

static struct job_values copy_values(struct job_values v)
{
    const double *values = v.values;
    v.values = v.listed ? mem_alloc(v.count, sizeof *v.values) : NULL;
    if (v.listed)
        memcpy(v.values, values, v.count * sizeof *v.values);
    return v;
}

/* The y/w/z form reserves some names, and puts q before a. */
static void write_axes(struct job *job, const struct job *from)
{
    bool has_hill_names = from->axis_count == 2 && strcmp(from->axis[0].name, "q") == 0 &&
                          strcmp(from->axis[1].name, "a") == 0;
    job->axis_count = from->axis_count;
    for (size_t i = 0; i < from->axis_count; i++) {
        job->axis[i] = from->axis[i];
        job->axis[i].values = copy_values(from->axis[i].values);
        if (!has_hill_names)
            snprintf(job->axis[i].name, sizeof job->axis[i].name, "p%zu", i);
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
    job->w_from = job->times.from = write_number(w, "z.t.from", times->from);
    job->w_to = job->times.to = write_number(w, "z.t.to", last);
    job->w_t_left_out = true;
}

static void write_period(struct writer *w)
{
    const struct model *m = w->model;
    struct job *job = w->job;
    job->period_in_z = m->period != NODE_NONE && m->graph.node[m->period].op != NODE_OBSERVABLE;
    if (job->period_in_z) {
        job->period = write_number(w, "z.period", m->period);
        job->w_to = job->w_from + job->period;
    }
    for (size_t i = 0; i < m->observable_count; i++)
        job->finds_period |= !job->period_in_z && !observable_needs_trajectory(&m->observable[i]);
}

static void write_background(struct writer *w)
{
    const struct oscillator *o = &w->oscillator;
    struct job *job = w->job;
    bool is_linear = o->background_coefficient != NODE_NONE;
    char text[JOB_FIELD_MAX];
    job->y_from = job->w_from;
    job->y_to = BACKGROUND_END;
    job->y_count = is_linear ? 0 : o->background_count;
    w->has_failed |= o->background_count > 0 && job_number_text(job, "z.t.from") != NULL;
    for (size_t i = 0; i < job->y_count; i++) {
        snprintf(text, sizeof text, "y%zu", i);
        job->y_names[i] = mem_strdup(text);
    }
    for (size_t i = 0; i < o->background_count; i++) {
        const struct model_state *state = &w->model->state[o->background[i]];
        snprintf(text, sizeof text, is_linear ? "y.start[%zu]" : "y.start.y%zu", i);
        job->y_start[i] = write_number(w, text, state->initial);
        job->y_rates[i] = is_linear ? NULL : write_node(w, state->rhs);
    }
    job->y_f = is_linear ? write_node(w, o->background_coefficient) : NULL;
}

static void write_equation(struct writer *w)
{
    struct expr_graph *g = &w->model->graph;
    const struct oscillator *o = &w->oscillator;
    node_id start = w->model->state[o->position[0]].initial;
    bool has_start = start != NODE_NONE && o->copies == 1;
    w->job->z_start[0] = has_start ? write_node(w, start) : mem_strdup("1");
    w->job->z_start[1] = has_start ? write_node(w, initial_derivative(w, 0)) : mem_strdup("0");
    node_id factor = node_constant(g, o->inverse_mass);
    w->job->ddz = write_node(w, node_mul(g, factor, w->model->state[o->momentum[0]].rhs));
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
    const struct model_table *table = w->table;
    struct job *job = w->job;
    if (table == NULL) {
        job->w_is = mem_strdup("0");
        return;
    }
    size_t rows = table->terms > 2 ? table->terms : 2;
    for (size_t i = 0; i < w->model->observable_count; i++) /* w would repeat its first period */
        w->has_failed |= job->period_in_z && observable_needs_trajectory(&w->model->observable[i]);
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

static void write_outputs(struct writer *w)
{
    struct job *job = w->job;
    job->outputs = mem_alloc(w->model->output_count, sizeof *job->outputs);
    for (size_t i = 0; i < w->model->output_count; i++) {
        snprintf(job->outputs[i].name, sizeof job->outputs[i].name, "output%zu", i);
        job->outputs[job->output_count++].text = write_node(w, w->model->output[i].node);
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

static struct job *read_back(const struct job *written, const struct job *from, size_t copies,
                             const char **why_not)
{
    struct buf document = {0};
    struct job *job;
    job_encode(written, &document);
    int rc = job_decode(document.data, document.len, &job, NULL);
    buf_fini(&document);
    bool may_be_forced = copies == 1 && !written->finds_period; /* it would count for the period */
    if (rc == 0 && job->form != NULL && !job->needs_model && (may_be_forced || job->linear) &&
        job->series == from->series)
        return job;
    if (rc == 0 && job->form == NULL)
        *why_not = "the equation is not linear with separate terms for the axes";
    job_destroy(job);
    return NULL;
}

/* Takes the model, a copy of the job's. */
static struct job *convert(const struct job *job, struct model *model, const char **why_not)
{
    struct writer w = {.model = model, .time = NODE_NONE};
    struct job *hill = NULL;
    if (oscillator_find(model, &w.oscillator) &&
        w.oscillator.background_count <= JOB_VARIABLES_MAX) {
        *why_not = "they cannot take these outputs, times, tables or tolerances";
        w.printer = (struct node_printer){&model->graph, print_leaf, &w, TEXT_MAX};
        w.job = mem_alloc(1, sizeof *w.job);
        w.job->numbers = mem_alloc(NUMBERS_MAX, sizeof *w.job->numbers);
        write_axes(w.job, job);
        write_times(&w, job->series != 0);
        write_period(&w);
        write_background(&w);
        write_equation(&w);
        write_outputs(&w);
        write_drive(&w);
        write_settings(&w, job);
        hill = w.has_failed ? NULL : read_back(w.job, job, w.oscillator.copies, why_not);
    }
    job_destroy(w.job);
    model_destroy(model);
    return hill;
}

struct job *job_to_hill(const struct job *job, const char **why_not)
{
    *why_not = job->event_count > 0 ? NOT_HILL_OUTPUTS
                                    : "the outputs are not those of one second-order equation";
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
