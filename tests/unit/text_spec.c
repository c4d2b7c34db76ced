/* See text_spec.h. */
#include "tests/unit/text_spec.h"

#include "common/job/second_order/hill.h"
#include <math.h>

static const char *text_or(const char *text, const char *otherwise)
{
    return text != NULL ? text : otherwise;
}

static void write_key(struct buf *b, const char *key)
{
    buf_printf(b, "%s\"%s\": ", b->data[b->len - 1] == '{' ? "" : ", ", key);
}

static void open_object(struct buf *b, const char *key)
{
    write_key(b, key);
    buf_str(b, "{");
}

static void write_text(struct buf *b, const char *key, const char *text)
{
    if (text == NULL)
        return;
    write_key(b, key);
    buf_printf(b, "\"%s\"", text);
}

static void write_number(struct buf *b, const char *key, double x)
{
    write_key(b, key);
    buf_printf(b, "%.17g", x);
}

static void write_list(struct buf *b, const char *key, const double *x, size_t count)
{
    if (x == NULL || count == 0)
        return;
    write_key(b, key);
    for (size_t i = 0; i < count; i++)
        buf_printf(b, "%c%.17g", i == 0 ? '[' : ',', x[i]);
    buf_str(b, "]");
}

static void write_background(struct buf *b, const struct text_spec *t)
{
    open_object(b, "y");
    if (t->y_to > t->y_from)
        write_list(b, "t", (double[]){t->y_from, t->y_to}, 2);
    if (t->f != NULL) {
        write_text(b, "f", t->f);
        write_list(b, "start", t->y_start, 2);
    } else if (t->y_count == 2 && strcmp(t->y_rates[0], "dy") == 0) {
        write_text(b, "ddy", t->y_rates[1]);
        write_list(b, "start", t->y_start, 2);
    } else {
        open_object(b, "system");
        for (size_t i = 0; i < t->y_count; i++)
            write_text(b, t->y_names[i], t->y_rates[i]);
        buf_str(b, "}");
        open_object(b, "start");
        for (size_t i = 0; i < t->y_count; i++)
            write_number(b, t->y_names[i], t->y_start[i]);
        buf_str(b, "}");
    }
    buf_str(b, "}");
}

static void write_drive(struct buf *b, const struct text_spec *t)
{
    open_object(b, "w");
    if (t->table_count > 0) {
        open_object(b, "table");
        write_list(b, "t", t->table_t, t->table_count);
        write_list(b, "w", t->table_w, t->table_count);
        write_list(b, "error", t->table_error, t->table_count);
        buf_str(b, "}");
    } else {
        write_text(b, "is", t->w);
        if (t->interpolation != INTERPOLATION_EXACT && t->interpolation != INTERPOLATION_COUPLED)
            write_number(b, "knots", (double)t->knots);
    }
    write_text(b, "interpolation", job_interpolation_name(t->interpolation));
    write_list(b, "breaks", t->breaks, t->break_count);
    if (t->finds_period)
        write_text(b, "period", "find");
    else
        write_list(b, "t", (double[]){t->w_from, t->w_to}, 2);
    if (t->period > 0 && t->period_defines_w)
        write_number(b, "period", t->period);
    buf_str(b, "}");
}

static const char *coefficient_of(struct text_label label, const char *usual)
{
    const char *text = text_or(label.taken, text_or(label.name, usual));
    return text[0] != '\0' ? text : "0";
}

/* Forces and other names for the axes can only be expressed by a whole equation. */
static void write_linear_ddz(struct buf *b, const struct text_spec *t)
{
    const char *q = coefficient_of(t->q_label, "q"), *a = coefficient_of(t->a_label, "a");
    const char *const factor[FORCES] = {[FORCE_ALONE] = "1", [FORCE_BY_A] = a, [FORCE_BY_Q] = q};
    write_key(b, "ddz");
    buf_printf(b, "\"-((%s) + (%s)*(%s) + (%s)*w)*z", text_or(t->u, "0"), a, text_or(t->v, "1"), q);
    if (t->damping != NULL)
        buf_printf(b, " - (%s)*dz", t->damping);
    for (size_t i = 0; i < FORCES; i++)
        if (t->force[i] != NULL)
            buf_printf(b, " + (%s)*(%s)", factor[i], t->force[i]);
    buf_str(b, "\"");
}

static void write_equation(struct buf *b, const struct text_spec *t)
{
    bool needs_ddz = t->q_label.name != NULL || t->a_label.name != NULL;
    for (size_t i = 0; i < FORCES; i++)
        needs_ddz |= t->force[i] != NULL;
    open_object(b, "z");
    if (t->ddz != NULL) {
        write_text(b, "ddz", t->ddz);
    } else if (needs_ddz) {
        write_linear_ddz(b, t);
    } else {
        write_text(b, "u", t->u);
        write_text(b, "v", t->v);
        write_text(b, "damping", t->damping);
    }
    write_key(b, "start");
    buf_printf(b, "[\"%s\", \"%s\"]", text_or(t->z_start[0], "1"), text_or(t->z_start[1], "0"));
    write_list(b, "t", t->times, t->time_count);
    if (t->period > 0 && !t->period_defines_w)
        write_number(b, "period", t->period);
    buf_str(b, "}");
}

static void write_axis(struct buf *b, const char *name, const double *values, size_t count)
{
    if (name[0] != '\0')
        write_list(b, name, count > 0 ? values : (double[]){1, 2}, count > 0 ? count : 2);
}

/* A number replaces each name that is invalid or repeated. */
static void write_outputs(struct buf *b, const struct text_spec *t)
{
    open_object(b, "output");
    for (size_t i = 0; i < t->output_count; i++) {
        const char *name = t->outputs[i].name;
        char numbered[32];
        bool is_valid = expr_is_name(name);
        for (size_t k = 0; k < i; k++)
            is_valid &= strcmp(name, t->outputs[k].name) != 0;
        snprintf(numbered, sizeof numbered, "output%zu", i);
        write_text(b, is_valid ? name : numbered, t->outputs[i].text);
    }
    if (t->output_count == 0)
        write_text(b, "trace", "trace");
    buf_str(b, "}");
}

static int parse_job(const struct text_spec *t, struct job **out, struct err *err)
{
    struct buf b = {0};
    buf_str(&b, "{");
    if (t->f != NULL || t->y_count > 0)
        write_background(&b, t);
    write_drive(&b, t);
    write_equation(&b, t);
    open_object(&b, "grid");
    write_axis(&b, text_or(t->q_label.name, "q"), t->q, t->q_count);
    write_axis(&b, text_or(t->a_label.name, "a"), t->a, t->a_count);
    buf_str(&b, "}");
    write_outputs(&b, t);
    if (t->tolerance > 0)
        write_number(&b, "tolerance", fmax(t->tolerance, JOB_TOLERANCE_MIN));
    buf_str(&b, "}");
    const int rc = job_parse_plan(buf_text(&b), b.len, NULL, out, err);
    buf_fini(&b);
    return rc;
}

/* Treats even a linear equation as a general one, in which both axes are inner. */
static void undo_separation(struct hill_form *f, int q, int a)
{
    f->terms = (struct hill_terms){.axis = {q, a}, .coefficient = {NODE_NONE, NODE_NONE}};
    for (size_t i = 0; i < HILL_TERMS; i++)
        f->terms.term[i] = i == TERM_W ? f->drive : NODE_NONE;
}

int text_slice_init(struct text_slice *s, const struct text_spec *t, struct err *err)
{
    const char *why_not = NULL;
    *s = (struct text_slice){0};
    if (parse_job(t, &s->job, err) != 0)
        return -1;
    s->form = job_find_form(s->job, s->job->model, &why_not);
    if (s->form == NULL)
        return err_set(err, ERR_JOB_REFUSED, "the job has no slices: %s", why_not);
    const int a = (int)s->job->axis_count - 1, q = a - 1;
    if (t->ddz != NULL)
        undo_separation(s->form, q, a);
    if (s->form->terms.axis[HILL_Q] != q || s->form->terms.axis[HILL_A] != a)
        return err_set(err, ERR_JOB_REFUSED, "the inner axes are not q and a");
    s->slice = slice_describe(s->job, s->form, NULL, NULL, err);
    if (s->slice == NULL)
        return -1;
    struct formulation *f = &s->slice->formulation;
    if (f->requested != HILL_INTEGRATOR)
        f->requested = t->method;
    f->axis[HILL_Q].blocks = t->q_blocks;
    f->axis[HILL_A].blocks = t->a_blocks;
    if (t->tolerance > 0)
        s->slice->numbers.tolerance = t->tolerance;
    return 0;
}

void text_slice_fini(struct text_slice *s)
{
    slice_destroy(s->slice);
    hill_form_destroy(s->form);
    job_destroy(s->job);
    *s = (struct text_slice){0};
}

int text_plan_create(const struct text_spec *t, struct text_slice *owner, struct slice_plan **out,
                     struct err *err)
{
    *out = NULL;
    if (text_slice_init(owner, t, err) != 0 ||
        slice_plan_create(&owner->slice->formulation, out, err) != 0) {
        text_slice_fini(owner);
        return -1;
    }
    owner->slice->grid = *out;
    return 0;
}
