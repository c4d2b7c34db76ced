/* See system.h. A job of the y/w/z form is described to the model's builder as equations and
 * definitions. */
#include "common/job/system.h"
#include "common/model/analysis/period.h"
#include <stdlib.h>

#include <math.h>
#include <stdio.h>
#include <string.h>

struct description {
    const struct job *job;
    struct model_text equation[1 + JOB_VARIABLES_MAX], start[2 + JOB_VARIABLES_MAX];
    struct model_text let[JOB_NAMES_OWN_MAX + JOB_PLAN_AXES_MAX + 2], output[JOB_OUTPUTS_MAX];
    struct model_text *time, *reset;
    struct model_event_text event[JOB_EVENTS_MAX];
    const char *parameter[JOB_PLAN_AXES_MAX];
    struct model_table table;
    struct model_drive *drive;
    struct model_text *drive_text;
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
    ((struct model_text *)to->list)[to->count++] =
        (struct model_text){.name = name, .text = text, .path = path};
}

/* ---- what equations cannot express ---- */

bool job_mentions_background(const struct job *job, const char *text)
{
    const char *names[JOB_DRIVE_NAMES];
    for (size_t i = job_drive_names(job, names); i-- > 1;)
        if (job_names_use(job->names, text, names[i]))
            return true;
    return false;
}

static bool uses_background(const struct job *job)
{
    const char *const texts[] = {job->w_is, job->ddz, job->u, job->v, job->damping};
    const char *names[JOB_DRIVE_NAMES];
    bool uses = false;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        uses = uses || job_mentions_background(job, texts[i]);
    for (size_t i = 0; i < job->output_count; i++)
        uses = uses || job_mentions_background(job, job->outputs[i].text);
    for (size_t i = job_drive_names(job, names); i-- > 1;)
        uses = uses || job_events_use(job, names[i]);
    return uses && job_has_y(job);
}

static bool has_varying(const struct job *job, const char *prefix)
{
    for (size_t i = 0; i < job->number_count; i++)
        if (strncmp(job->numbers[i].path, prefix, strlen(prefix)) == 0)
            return true;
    return false;
}

const char *job_find_obstacle(const struct job *job)
{
    bool has_start_time =
        !has_varying(job, "z.t[0]") && !has_varying(job, "z.t.from") && !has_varying(job, "y.t[0]");
    if (job->knots > 0)
        return "a formula for w that is interpolated";
    if (has_varying(job, "w.table") || (job->table_count > 0 && has_varying(job, "w.breaks")))
        return "a table that depends on a swept parameter";
    if (uses_background(job) && !(has_start_time && job->y_from == job_first_value(&job->times)))
        return "a background y whose initial time is earlier than that of z";
    return NULL;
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
    add_text(&s->d.equations, NULL, write_equation(s, "z", "''", "", rhs, ""),
             job->ddz != NULL ? "z.ddz" : "z");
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

/* A deferred drive gets a placeholder. */
static void describe_table(struct description *s)
{
    static const double ends[] = {0, 1};
    const struct table_rows placeholder = {INTERPOLATION_LINEAR, ends, ends, .count = 2};
    s->table = table_rows_convert(s->drive->is_deferred ? placeholder : s->drive->rows);
    s->table.name = "w";
    s->d.table = &s->table;
    s->d.table_count = 1;
}

static void add_value(struct description *s, enum drive_role role, size_t index, const char *text)
{
    s->drive_text[s->drive->value_count] = (struct model_text){.text = text, .path = "w"};
    s->drive->value[s->drive->value_count++] = (struct drive_value){role, index, NODE_NONE};
}

static void describe_swept_elements(struct description *s)
{
    static const char *const lists[] = {"w.table.t[", "w.table.w[", "w.table.error[", "w.breaks["};
    for (size_t i = 0; i < s->job->number_count; i++)
        for (unsigned k = 0; k < sizeof lists / sizeof *lists; k++) {
            const struct job_number *n = &s->job->numbers[i];
            if (strncmp(n->path, lists[k], strlen(lists[k])) == 0)
                add_value(s, DRIVE_ROW_T + k, strtoul(n->path + strlen(lists[k]), NULL, 10),
                          n->text);
        }
}

static void describe_spans(struct description *s, const struct json *root)
{
    const struct job *job = s->job;
    const char *end = job_number_text(job, "w.t") != NULL ? "w.t" : "w.t[1]";
    if (json_get(json_get(root, "w"), "t") != NULL && !job->finds_period) {
        add_value(s, DRIVE_FROM, 0, write_number(s, "w.t[0]", job->w_from));
        add_value(s, DRIVE_TO, 0, write_number(s, end, job->w_to));
    } else if (job->knots > 0 && !job_has_period(job)) { /* curves have other times */
        add_value(s, DRIVE_TO, 0, "t[-1]");
    }
    if (uses_background(job))
        add_value(s, DRIVE_BACKGROUND_FROM, 0,
                  job->y_t_left_out ? "min(0, t[0])" : write_number(s, "y.t[0]", job->y_from));
}

/* The builder removes products with 0, but the period that is to be found includes them. */
static double derive_written_period(const struct job *job)
{
    enum { TEXTS = 5, FIXED = 4 };
    const char *const text[TEXTS] = {job->w_is, job->ddz, job->u, job->v, job->damping};
    const char *name[FIXED + JOB_PLAN_AXES_MAX] = {"t", "z", "dz", "w"};
    const struct expr_scope scope = {name, FIXED + job->axis_count, job->names};
    struct model *m = model_create();
    struct expr_graph *g = &m->graph;
    const node_id t = node_variable(g, NODE_PARAMETER, 0), time = node_variable(g, NODE_TIME, 0);
    node_id root[TEXTS];
    double period[2]; /* simplified, and as written */
    for (size_t i = 0; i < job->axis_count; i++)
        name[FIXED + i] = job->axis[i].name;
    for (int is_literal = 0; is_literal < 2; is_literal++) {
        g->is_literal = is_literal;
        for (size_t i = 0; i < TEXTS; i++) {
            root[i] = text[i] != NULL ? scope_parse(text[i], &scope, g, NULL) : NODE_NONE;
            root[i] = root[i] != NODE_NONE ? root[i] : node_constant(g, 0);
        }
        node_substitute(g, root, TEXTS, &t, &time, 1, root);
        g->is_literal = false;
        const node_id found = period_derive(m, root, TEXTS);
        period[is_literal] = found != NODE_NONE ? node_evaluate(g, found, NULL).value : 0;
    }
    model_destroy(m);
    return period[1] > 1.5 * period[0] ? period[1] : 0;
}

static void describe_drive(struct description *s, const struct json *root, bool is_deferred)
{
    const struct job *job = s->job;
    const size_t values = DRIVE_ROW_T + job->number_count;
    s->d.drive = s->drive = mem_alloc(1, sizeof *s->drive + values * sizeof *s->drive->value);
    s->d.drive_text = s->drive_text = mem_alloc(values, sizeof *s->drive_text);
    *s->drive = (struct model_drive){.is_deferred = is_deferred,
                                     .repeats = job->period > 0 && !job->period_in_z,
                                     .finds_period = job->finds_period,
                                     .has_coefficients = job->ddz == NULL,
                                     .axis = {job_find_axis(job, "q"), job_find_axis(job, "a")},
                                     .written_period = job->finds_period && !uses_background(job)
                                                           ? derive_written_period(job)
                                                           : 0,
                                     .rows = job_table_rows(job)};
    if (job->w_is != NULL)
        add_value(s, DRIVE_FORMULA, 0, job->w_is);
    if (job->knots > 0)
        add_value(s, DRIVE_KNOTS, 0, write_number(s, "w.knots", (double)job->knots));
    describe_spans(s, root);
    describe_swept_elements(s);
    if (job->w_is == NULL || is_deferred)
        describe_table(s);
    else
        add_text(&s->d.let, "w", job->w_is, "w");
}

/* Gives the texts from an object or a list their places in it. */
static void set_origins(struct model_texts texts, const struct json *parent)
{
    struct model_text *list = (struct model_text *)texts.list;
    for (size_t i = 0; parent != NULL && i < texts.count; i++)
        list[i].origin =
            json_type(parent) == JSON_ARRAY ? json_at(parent, i) : json_get(parent, list[i].name);
}

static void describe_times(struct description *s)
{
    const struct job_values *t = &s->job->times;
    char path[32];
    s->d.times = (struct model_times_text){.count = t->count, .is_logarithmic = t->log};
    s->d.times.swept_count.text = job_number_text(s->job, "z.t.count");
    const bool is_swept = has_varying(s->job, "z.t");
    s->d.times.value = is_swept ? NULL : t->values;
    if (!t->listed) {
        s->d.times.from = (struct model_text){.text = write_number(s, "z.t.from", t->from)};
        s->d.times.to = (struct model_text){.text = write_number(s, "z.t.to", t->to)};
    } else if (is_swept) {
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
    const bool has_background = uses_background(job);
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
        if (has_background || !job_mentions_background(job, name->text)) /* or nothing uses it */
            add_text(&s->d.let, name->name,
                     name->text ? name->text : write_number(s, "", name->value), "let");
    }
    for (size_t i = 0; i < job->output_count; i++)
        add_text(&s->d.outputs, job->outputs[i].name, job->outputs[i].text, "output");
    if (job->period > 0) {
        s->d.period.path = job->period_in_z ? "z.period" : "w.period";
        s->d.period.text = write_number(s, s->d.period.path, job->period);
    }
    describe_response(s);
    if (has_background)
        describe_background(s);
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
    mem_free(s->drive);
    mem_free(s->drive_text);
    model_table_fini(&s->table);
}

struct model *job_to_model(struct job_reader *r, const struct json *root, bool is_deferred)
{
    struct description s = {.job = r->job};
    struct model *m;
    describe_job(&s);
    describe_drive(&s, root, is_deferred);
    set_origins(s.d.let, json_get(root, "let"));
    set_origins(s.d.outputs, json_get(root, "output"));
    if (job_build_model(r, root, s.d, &m) == 0)
        m->has_unit_norm = true;
    description_fini(&s);
    return m;
}
