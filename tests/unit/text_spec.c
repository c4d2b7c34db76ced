/* See text_spec.h. */
#include "tests/unit/text_spec.h"

#include "common/hill/drive/drive.h"
#include "common/job/hill_form.h"
#include "common/model/table_value.h"
#include <assert.h>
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

static void write_drive(struct buf *b, const struct text_spec *t)
{
    const struct table_rows *rows = &t->table;
    open_object(b, "let");
    write_text(b, "w", t->w);
    buf_str(b, "}");
    if (rows->count == 0)
        return;
    open_object(b, "data");
    open_object(b, "W");
    write_text(b, "interpolation", job_interpolation_name(rows->interpolation));
    open_object(b, "table");
    write_list(b, "t", rows->t, rows->count);
    write_list(b, "w", rows->w, rows->count);
    write_list(b, "error", rows->error, rows->count);
    buf_str(b, "}}}");
}

static const char *coefficient_of(struct text_label label, const char *usual)
{
    const char *text = text_or(label.taken, text_or(label.name, usual));
    return text[0] != '\0' ? text : "0";
}

static void write_hill_equation(struct buf *b, const struct text_spec *t)
{
    const char *q = coefficient_of(t->q_label, "q"), *a = coefficient_of(t->a_label, "a");
    const char *const factor[FORCES] = {[FORCE_ALONE] = "1", [FORCE_BY_A] = a, [FORCE_BY_Q] = q};
    buf_printf(b, "z'' + (%s)*z' + ((%s) + (%s)*(%s) + (%s)*w)*z = 0", text_or(t->damping, "0"),
               text_or(t->u, "0"), a, text_or(t->v, "1"), q);
    for (size_t i = 0; i < FORCES; i++)
        if (t->force[i] != NULL)
            buf_printf(b, " + (%s)*(%s)", factor[i], t->force[i]);
}

static void write_equations(struct buf *b, const struct text_spec *t)
{
    write_key(b, "equations");
    buf_str(b, "[\"");
    if (t->equation != NULL)
        buf_str(b, t->equation);
    else
        write_hill_equation(b, t);
    for (size_t i = 0; i < 2 && t->background[i] != NULL; i++)
        buf_printf(b, "\", \"%s", t->background[i]);
    buf_str(b, "\"]");
}

static void write_start(struct buf *b, const struct text_spec *t)
{
    open_object(b, "start");
    write_text(b, "z", text_or(t->z_start[0], "1"));
    write_text(b, "z'", text_or(t->z_start[1], "0"));
    if (t->background[0] != NULL) {
        write_number(b, text_or(t->y_names[0], "y"), t->y_start[0]);
        write_number(b, text_or(t->y_names[1], "y'"), t->y_start[1]);
    }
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

int text_spec_parse(const struct text_spec *t, struct job **out, struct err *err)
{
    struct buf b = {0};
    buf_str(&b, "{");
    write_equations(&b, t);
    write_drive(&b, t);
    write_start(&b, t);
    write_list(&b, "t", t->times, t->time_count);
    if (t->period > 0)
        write_number(&b, "period", t->period);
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

static double evaluate_drive(const struct drive *d, double t)
{
    return curve_eval(&d->w, curve_find(&d->w, t, 0), t);
}

static void measure_errors(const struct drive *exact, struct table_rows rows, double *error)
{
    enum { CHECKS = 32 }; /* in each piece */
    struct model_table table = table_rows_convert(rows);
    for (size_t i = 0; i + 1 < rows.count; i++)
        for (int k = 0; k < CHECKS; k++) {
            const double t = rows.t[i] + (rows.t[i + 1] - rows.t[i]) * (k + 0.5) / CHECKS;
            error[i] += fabs(table_value(&table, 0, t) - evaluate_drive(exact, t)) / CHECKS;
        }
    model_table_fini(&table);
}

double *text_spec_tabulate(struct text_spec *t, enum interpolation kind, size_t count, double end)
{
    const double from = t->time_count > 0 ? t->times[0] : 0;
    double *time = mem_alloc(3 * count, sizeof *time), *w = time + count, *error = w + count;
    struct text_slice s;
    struct drive *exact = NULL;
    if (text_slice_init(&s, t, NULL) == 0) {
        s.slice->formulation.drive.w_to = end;
        (void)drive_create(&s.slice->formulation.drive, &exact, NULL);
    }
    assert(exact != NULL);
    for (size_t i = 0; i < count; i++) {
        time[i] = i + 1 < count ? from + (end - from) * (double)i / (double)(count - 1) : end;
        w[i] = evaluate_drive(exact, time[i]);
    }
    if (kind == INTERPOLATION_PERIODIC)
        w[count - 1] = w[0];
    t->table = (struct table_rows){kind, time, w, .count = count};
    measure_errors(exact, t->table, error);
    t->table.error = error;
    t->w = "W(t)";
    t->background[0] = NULL;
    drive_destroy(exact);
    text_slice_fini(&s);
    return time;
}

int text_slice_init(struct text_slice *s, const struct text_spec *t, struct err *err)
{
    const char *why_not = NULL;
    *s = (struct text_slice){0};
    if (text_spec_parse(t, &s->job, err) != 0)
        return -1;
    s->form = job_find_form(s->job, s->job->model, &why_not);
    if (s->form == NULL)
        return err_set(err, ERR_JOB_REFUSED, "the job has no slices: %s", why_not);
    const int a = (int)s->job->axis_count - 1, q = a - 1;
    if (s->form->terms.axis[HILL_Q] != q || s->form->terms.axis[HILL_A] != a)
        return err_set(err, ERR_JOB_REFUSED, "the inner axes are not q and a");
    s->slice = slice_describe(s->job, s->form, NULL, err);
    if (s->slice == NULL)
        return -1;
    struct formulation *f = &s->slice->formulation;
    f->requested = t->method;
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
