/* See convert.h. The job is described to the model's builder as equations and definitions. */
#include "common/job/convert.h"

#include "common/job/system.h"
#include "common/model/period.h"
#include <math.h>
#include <stdio.h>
#include <string.h>

#define TABLE_NAME      "w_table"
#define TABLE_ERROR_MAX 0.1 /* of the tolerance; a larger one would make every point limited */

struct description {
    const struct job *job;
    struct model_text equation[1 + JOB_VARIABLES_MAX], start[2 + JOB_VARIABLES_MAX];
    struct model_text let[JOB_NAMES_OWN_MAX + JOB_AXES_MAX + 2], output[JOB_OUTPUTS_MAX];
    struct model_text *time, *reset;
    struct model_event_text event[JOB_EVENTS_MAX];
    const char *parameter[JOB_AXES_MAX];
    struct model_table table;
    struct buf texts; /* char *: all that were written */
    struct model_description d;
};

/* ---- texts ---- */

/* Takes the text, which lives as long as the description. */
static const char *keep_text(struct description *s, struct buf *text)
{
    char *kept = buf_take(text);
    buf_add(&s->texts, &kept, sizeof kept);
    return kept;
}

static const char *write_equation(struct description *s, const char *name, const char *primes,
                                  const char *before, const char *rhs, const char *after)
{
    struct buf text = {0};
    buf_printf(&text, "%s%s = %s(%s)%s", name, primes, before, rhs, after);
    return keep_text(s, &text);
}

/* The text of a number of the job, which may depend on axes. */
static const char *write_number(struct description *s, const char *path, double value)
{
    struct buf text = {0};
    const char *own = job_number_text(s->job, path);
    buf_str(&text, own != NULL ? own : JOB_SHOW(value));
    return keep_text(s, &text);
}

static void add_text(struct model_texts *to, const char *name, const char *text, const char *path)
{
    ((struct model_text *)to->list)[to->count++] = (struct model_text){name, text, path, NULL};
}

/* ---- what cannot be expressed ---- */

static bool uses_word(const struct job *job, const char *word)
{
    const char *const texts[] = {job->w_is, job->ddz, job->u, job->v, job->damping};
    bool uses = job_events_use(job, word);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        uses = uses || job_names_use(job->names, texts[i], word);
    for (size_t i = 0; job->needs_model && i < job->output_count; i++)
        uses = uses || job_names_use(job->names, job->outputs[i].text, word);
    return uses;
}

static bool uses_background(const struct job *job)
{
    const char *names[JOB_DRIVE_NAMES];
    bool uses = false;
    for (size_t i = job_drive_names(job, names); job_has_y(job) && i-- > 1;)
        uses = uses || uses_word(job, names[i]);
    return uses;
}

/* In an output, the name of a variable of y may mean something else, such as mu. */
static bool hides_output_word(const struct job *job)
{
    for (size_t i = 0; !job->needs_model && i < job->y_count; i++)
        for (size_t k = 0; k < job->output_count; k++)
            if (job_names_use(job->names, job->outputs[k].text, job->y_names[i]))
                return true;
    return false;
}

static bool has_inexact_table(const struct job *job)
{
    for (size_t i = 0; !job->needs_model && job->table_error != NULL && i < job->table_count; i++)
        if (job->table_error[i] > TABLE_ERROR_MAX * job->tolerance)
            return true;
    return false;
}

static bool has_varying(const struct job *job, const char *prefix)
{
    for (size_t i = 0; i < job->number_count; i++)
        if (strncmp(job->numbers[i].path, prefix, strlen(prefix)) == 0)
            return true;
    return false;
}

/* Returns what the job must do without, or NULL. */
static const char *find_obstacle(const struct job *job)
{
    bool has_start_time =
        !has_varying(job, "z.t[0]") && !has_varying(job, "z.t.from") && !has_varying(job, "y.t[0]");
    if (job->knots > 0)
        return "a formula for w that is interpolated";
    if (job->solver == JOB_GSL)
        return "the solver \"gsl\"";
    if (has_varying(job, "w.table") || has_varying(job, "w.breaks"))
        return "a table that depends on a swept parameter";
    if (uses_background(job) && !(has_start_time && job->y_from == job_first_value(&job->times)))
        return "a background y whose initial time is earlier than that of z";
    if (hides_output_word(job) || has_inexact_table(job))
        return "a background variable that has the name of a built-in output, or a table with "
               "large errors";
    return NULL;
}

bool job_repeats_formulas(const struct job *job, const struct model *m)
{
    if (!job_has_period(job))
        return true;
    return m->table_count == 0 && !uses_background(job) && m->period != NODE_NONE &&
           isfinite(period_verify(m, &m->state[1].rhs, 1, m->period, NULL));
}

/* A period that must be found is one of the formulas by definition. */
static bool keeps_period(const struct job *job, const struct model *m)
{
    bool has_trajectory = false;
    for (size_t i = 0; i < m->observable_count; i++)
        has_trajectory |= observable_needs_trajectory(&m->observable[i]);
    return !has_trajectory || job->finds_period || job_repeats_formulas(job, m);
}

static int refuse(const char *obstacle, struct err *err)
{
    err_set(err, ERR_JOB_REFUSED,
            "in a job with the keys y, w and z, events and advanced outputs (section, multiplier, "
            "lyapunov, diff, values at computed times) cannot be combined with %s",
            obstacle);
    if (err != NULL)
        snprintf(err->path, sizeof err->path, "output");
    return err_hint(err, "rewrite the job with the key \"equations\"");
}

/* ---- the description ---- */

static void describe_response(struct description *s)
{
    const struct job *job = s->job;
    struct buf hill = {0};
    if (job->ddz == NULL)
        buf_printf(&hill, "-(%s)*dz - (%s + a*(%s) + q*w)*z", job->damping ? job->damping : "0",
                   job->u ? job->u : "0", job->v ? job->v : "1");
    const char *rhs = job->ddz != NULL ? job->ddz : keep_text(s, &hill);
    add_text(&s->d.equations, NULL, write_equation(s, "z", "''", "", rhs, ""), "z.ddz");
    add_text(&s->d.start, "z", job->z_start[0], "z.start");
    add_text(&s->d.start, "z'", job->z_start[1], "z.start");
    add_text(&s->d.let, "dz", "z'", "z");
}

static void describe_background(struct description *s)
{
    const struct job *job = s->job;
    const char *names[JOB_DRIVE_NAMES];
    size_t count = job_drive_names(job, names) - 1;
    bool is_system = strcmp(names[1], "y") != 0;
    char path[JOB_FIELD_MAX + 16];
    for (size_t i = 0; i < count; i++) {
        const char *name = names[1 + i];
        const char *equation = job->y_f == NULL
                                   ? write_equation(s, name, "'", "", job->y_rates[i], "")
                               : i == 0 ? "y' = dy"
                                        : write_equation(s, name, "'", "-", job->y_f, "*y");
        if (is_system)
            snprintf(path, sizeof path, "y.start.%s", name);
        else
            snprintf(path, sizeof path, "y.start[%zu]", i);
        add_text(&s->d.equations, NULL, equation, "y");
        add_text(&s->d.start, name, write_number(s, path, job->y_start[i]), "y.start");
    }
}

static void describe_drive(struct description *s)
{
    add_text(&s->d.let, "w", s->job->w_is != NULL ? s->job->w_is : TABLE_NAME "(t)", "w");
    if (s->job->w_is != NULL)
        return;
    s->table = job_table_convert(s->job);
    s->table.name = TABLE_NAME;
    s->d.table = &s->table;
    s->d.table_count = 1;
}

static void describe_times(struct description *s)
{
    const struct job_values *t = &s->job->times;
    char path[32];
    s->d.times = (struct model_times_text){.count = t->count, .is_logarithmic = t->log};
    if (!has_varying(s->job, "z.t")) {
        s->d.times.value = t->values;
    } else if (!t->listed) {
        s->d.times.from = (struct model_text){.text = write_number(s, "z.t.from", t->from)};
        s->d.times.to = (struct model_text){.text = write_number(s, "z.t.to", t->to)};
    } else {
        s->d.times.list = s->time = mem_alloc(t->count, sizeof *s->time);
        for (size_t i = 0; i < t->count; i++) {
            snprintf(path, sizeof path, "z.t[%zu]", i);
            bool is_span = i == 1 && job_number_text(s->job, "z.t") != NULL;
            s->time[i].text = write_number(s, is_span ? "z.t" : path, t->values[i]);
        }
    }
}

/* The builder calls the state dz z'. */
static void describe_events(struct description *s)
{
    const struct job *job = s->job;
    size_t count = 0;
    for (size_t i = 0; i < job->event_count; i++)
        count += job->events[i].set.count;
    struct model_text *reset = s->reset = mem_alloc(count + 1, sizeof *reset);
    for (size_t i = 0; i < job->event_count; i++) {
        s->event[i] = job->events[i];
        s->event[i].set.list = reset;
        for (size_t k = 0; k < job->events[i].set.count; k++, reset++) {
            *reset = job->events[i].set.list[k];
            reset->name = strcmp(reset->name, "dz") == 0 ? "z'" : reset->name;
        }
    }
}

static void describe_job(struct description *s)
{
    const struct job *job = s->job;
    s->d = (struct model_description){.equations = {s->equation, 0},
                                      .let = {s->let, 0},
                                      .start = {s->start, 0},
                                      .outputs = {s->output, 0},
                                      .parameter = s->parameter,
                                      .parameter_count = job->axis_count,
                                      .event = s->event,
                                      .event_count = job->event_count,
                                      .tolerance = job->tolerance,
                                      .response = "z"};
    for (size_t i = 0; i < job->axis_count; i++)
        s->parameter[i] = job->axis[i].name;
    for (size_t i = 0; i < job->names.count; i++) {
        const struct expr_name *name = &job->names.list[i];
        add_text(&s->d.let, name->name, name->text ? name->text : write_number(s, "", name->value),
                 "let");
    }
    for (size_t i = 0; i < job->output_count; i++)
        add_text(&s->d.outputs, job->outputs[i].name, job->outputs[i].text, "output");
    if (job->period > 0) {
        s->d.period.path = job->period_in_z ? "z.period" : "w.period";
        s->d.period.text = write_number(s, s->d.period.path, job->period);
    }
    describe_response(s);
    if (uses_background(job))
        describe_background(s);
    describe_drive(s);
    describe_times(s);
    describe_events(s);
}

static void description_fini(struct description *s)
{
    char **text = (void *)s->texts.data;
    for (size_t i = 0; i < s->texts.len / sizeof *text; i++)
        mem_free(text[i]);
    buf_fini(&s->texts);
    mem_free(s->time);
    mem_free(s->reset);
    mem_free(s->table.breakpoint);
    mem_free(s->table.coefficient);
    mem_free(s->table.error);
}

int job_build_model(const struct job *job, struct model **out, struct model_text *faulty,
                    struct err *err)
{
    const struct model_text *text = NULL;
    const char *obstacle = find_obstacle(job);
    *out = NULL;
    *faulty = (struct model_text){0};
    if (obstacle != NULL)
        return refuse(obstacle, err);
    struct description s = {.job = job};
    describe_job(&s);
    int rc = model_build(&s.d, out, &text, err);
    if (text != NULL)
        *faulty = (struct model_text){text->name, NULL, text->path, text->origin};
    description_fini(&s);
    if (rc != 0)
        return -1;
    (*out)->has_unit_norm = true;
    if (keeps_period(job, *out))
        return 0;
    model_destroy(*out);
    *out = NULL;
    return refuse("a \"period\" that does not match the formulas for w and z", err);
}

struct model *job_to_model(const struct job *job)
{
    struct model *m;
    struct model_text faulty;
    if (job->finds_period && job->form != NULL && job->form->is_forced)
        return NULL; /* the period of a model leaves the forcing out */
    if (job_build_model(job, &m, &faulty, NULL) != 0 || m == NULL)
        return NULL;
    for (size_t i = 0; i < job->output_count; i++)
        if (m->output[i].length != job_output_values(job, i)) {
            model_destroy(m);
            return NULL;
        }
    return m;
}
