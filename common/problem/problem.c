#include "common/problem/problem.h"

#include "common/job/sliced.h"

#include <string.h>

static const enum sweep_interpolation interpolations[] = {
    [JOB_EXACT] = SWEEP_EXACT,     [JOB_LINEAR] = SWEEP_LINEAR,
    [JOB_CSPLINE] = SWEEP_CSPLINE, [JOB_AKIMA] = SWEEP_AKIMA,
    [JOB_STEFFEN] = SWEEP_STEFFEN, [JOB_PERIODIC] = SWEEP_PERIODIC,
    [JOB_COUPLED] = SWEEP_COUPLED, [JOB_PIECEWISE] = SWEEP_PIECEWISE,
};

static const enum sweep_method methods[] = {[JOB_AUTO] = SWEEP_AUTO,
                                            [JOB_POINT] = SWEEP_POINT,
                                            [JOB_TILE] = SWEEP_TILE,
                                            [JOB_GSL] = SWEEP_POINT};

/* A document begins with two lengths, the first below 2^24; a text has no zero byte. */
static bool is_document(const void *text, size_t len)
{
    return len >= 8 && memchr(text, 0, 4) != NULL;
}

int problem_read(const void *text, size_t len, const char *folder, struct job **out,
                 struct err *err)
{
    return is_document(text, len) ? job_decode(text, len, out, err)
                                  : job_parse(text, len, folder, out, err);
}

int problem_read_plan(const void *text, size_t len, const char *folder, struct job **out,
                      struct err *err)
{
    return is_document(text, len) ? job_decode(text, len, out, err)
                                  : job_parse_plan(text, len, folder, out, err);
}

/* The formulas of Hill's form may use the job's w, which then is not the w of that form. */
static void take_form(struct problem *p, const struct job *job)
{
    const struct job_formulas *f = job->formulas;
    const struct job_form *form = job->form;
    struct sweep_spec *spec = &p->spec;
    if (f->w != NULL && (form->uses_w || !form->keeps_w))
        p->bindings[spec->bindings.count++] =
            (struct formula_binding){.variable = VARIABLE_W, .formula = f->w};
    p->as_written.a_label.taken = f->a;
    p->as_written.q_label.taken = f->q;
    spec->general = spec->ddz;
    spec->ddz = NULL;
    spec->u = form->u;
    spec->v = form->v;
    spec->damping = form->damping;
    for (int i = 0; i < FORCES; i++)
        spec->force[i] = form->force[i];
    if (form->keeps_w)
        return;
    spec->w = form->w != NULL ? form->w : &formula_zero;
    spec->interpolation = SWEEP_EXACT;
    spec->knots = spec->table_count = 0;
}

/* Whether each row of the results is a row of a sweep, and those of one sweep are adjacent. */
static bool has_rows_of_sweep(const struct job *job)
{
    const int q = job->slot[0].axis, last = (int)job->axis_count - 1;
    for (int i = q + 1; q >= 0 && i < last; i++)
        if (job->axis[i].values.count > 1)
            return false;
    return job->slot[1].axis == last;
}

/* Gives the sweep of a chart the tiles of the job, if these are blocks of its two axes. If an axis
 * with one value follows both, each tile must have whole values of the first axis. */
static bool cut_chart(const struct job *job, struct sweep_spec *spec)
{
    const int q = job->slot[0].axis, a = job->slot[1].axis, last = (int)job->axis_count - 1;
    if (!sliced_job_is_chart(job) || job->row_blocks == 0)
        return false;
    const size_t first = q < a ? spec->q_count : spec->a_count;
    const size_t second = q < a ? spec->a_count : spec->q_count;
    if (q < last && a < last && second > 1 &&
        (first % job->row_blocks != 0 || first / job->row_blocks > JOB_TILE_COLUMNS_MAX ||
         second > JOB_TILE_COLUMNS_MAX))
        return false;
    spec->q_blocks = q < a ? job->row_blocks : job->column_blocks;
    spec->a_blocks = q < a ? job->column_blocks : job->row_blocks;
    return true;
}

/* Tiles of the sweep are those of the job, as far as these are cut along its parameters. Otherwise
 * their sides are limited, because each visit to a part of one passes over them. */
static void cut_sweep(const struct job *job, struct sweep_spec *spec)
{
    enum { SIDE_MAX = 4096 };
    const uint32_t slices = spec->q_count > 0 ? (uint32_t)(job_rows(job) / spec->q_count) : 1;
    spec->q_blocks = (uint32_t)((spec->q_count + SIDE_MAX - 1) / SIDE_MAX);
    spec->a_blocks = (uint32_t)((spec->a_count + SIDE_MAX - 1) / SIDE_MAX);
    if (cut_chart(job, spec) || !has_rows_of_sweep(job))
        return;
    spec->a_blocks = job->column_blocks;
    if (job->row_blocks % slices == 0)
        spec->q_blocks = job->row_blocks / slices;
}

/* A parameter of the sweep: an axis, or a number. */
static struct sweep_label take_slot(struct problem *p, const struct job *job,
                                    const struct job_slot *slot, const double **values,
                                    size_t *count)
{
    const struct job_axis *axis = slot->axis >= 0 ? &job->axis[slot->axis] : NULL;
    *values = axis ? axis->values.values : &p->number;
    *count = axis ? axis->values.count : 1;
    return (struct sweep_label){.name = axis ? axis->name : "", .taken = slot->taken};
}

static void take_job(struct problem *p, const struct job *job)
{
    const struct job_formulas *f = job->formulas;
    const struct job_instance *numbers = &p->instance;
    p->spec = (struct sweep_spec){
        .bindings = {p->bindings, numbers->axis_count},
        .f = f->f,
        .y_from = numbers->y_from,
        .y_to = numbers->y_to,
        .y_names = (const char *const *)job->y_names,
        .y_rates = (const struct formula *const *)f->y_rate,
        .y_count = job->y_count,
        .w = f->w,
        .w_from = numbers->w_from,
        .w_to = numbers->w_to,
        .period = numbers->period,
        .period_defines_w = !job->period_in_z && !job->finds_period,
        .finds_period = job->finds_period,
        .interpolation = interpolations[job->interpolation],
        .knots = job->knots,
        .table_t = numbers->table_t,
        .table_w = numbers->table_w,
        .table_error = numbers->table_error,
        .table_count = job->table_count,
        .breaks = numbers->breaks,
        .break_count = job->break_count,
        .u = f->u,
        .v = f->v,
        .damping = f->damping,
        .ddz = f->ddz,
        .z_start = {f->start[0], f->start[1]},
        .times = numbers->times.values,
        .time_count = job->times.count,
        .outputs = p->outputs,
        .output_count = job->output_count,
        .tolerance = job->tolerance,
        .method = methods[job->solver],
    };
    memcpy(p->bindings, numbers->axis, sizeof numbers->axis);
    memcpy(p->spec.y_start, numbers->y_start, sizeof numbers->y_start);
    memcpy(p->spec.y_start_error, numbers->y_start_error, sizeof numbers->y_start_error);
}

int problem_init(struct problem *p, const struct job *job, const double *at, struct err *err)
{
    struct sweep_spec *spec = &p->spec;
    if (job_instance_init(&p->instance, job, at, err) != 0)
        return -1;
    p->number = 0;
    for (size_t i = 0; i < job->output_count; i++)
        p->outputs[i] = (struct output_formula){job->outputs[i].name, job->formulas->output[i]};
    take_job(p, job);
    spec->q_label = take_slot(p, job, &job->slot[0], &spec->q, &spec->q_count);
    spec->a_label = take_slot(p, job, &job->slot[1], &spec->a, &spec->a_count);
    cut_sweep(job, spec);
    p->as_written = *spec;
    spec->as_written = &p->as_written;
    if (job->form)
        take_form(p, job);
    return 0;
}

void problem_fini(struct problem *p)
{
    job_instance_fini(&p->instance);
}
