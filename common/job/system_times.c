/* See system.h: the key t. Times may decrease. Expressions among them go
 * to the model as text, and their values come back from its nodes. */
#include "common/job/system.h"

#include "common/model/evaluator.h"
#include "common/model/search.h"
#include <math.h>
#include <string.h>

/* ---- reading ---- */

static int read_from(struct job_reader *r, const struct json *v)
{
    return job_read_text(r, v, NULL, &r->job->system->from);
}

static int read_to(struct job_reader *r, const struct json *v)
{
    return job_read_text(r, v, NULL, &r->job->system->to);
}

static const struct job_key range_keys[] = {
    {"from", JOB_EXPRESSION, read_from, "\"from\": 0", true},
    {"to", JOB_EXPRESSION, read_to, "\"to\": 10", false},
    {"count", JOB_EXPRESSION, job_read_count, "\"count\": 100", true},
    {"scale", JOB_TYPE(STRING), job_read_scale, "\"scale\": \"log\"", false},
};
static const struct job_level range_level = JOB_LEVEL("t", range_keys);

static size_t find_times_max(const struct job_reader *r)
{
    return r->is_plan ? JOB_PLAN_TIMES_MAX : JOB_TIMES_MAX;
}

static int read_range(struct job_reader *r, const struct json *v)
{
    r->values = &r->job->times;
    r->most = find_times_max(r);
    if (job_read_keys(r, v, &range_level) != 0)
        return -1;
    if (json_get(v, "to") != NULL)
        return 0;
    if (r->job->times.count == 1)
        return read_to(r, json_get(v, "from"));
    job_refuse_missing(r, v, "to", "the range of times has no key \"to\"");
    return err_hint(r->err, "add the final time, as in \"to\": 10");
}

/* One number T stands for the range from 0 to T. */
static int read_span(struct job_reader *r, const struct json *v)
{
    r->job->system->from = (struct model_text){.text = mem_strdup("0"), .origin = v};
    r->job->times.count = 2;
    return read_to(r, v);
}

int job_read_system_times(struct job_reader *r, const struct json *v)
{
    struct job *job = r->job;
    if (json_type(v) == JSON_OBJECT && !job_is_placeholder(r, v))
        return read_range(r, v);
    if (JOB_EXPRESSION & (1U << json_type(v)))
        return read_span(r, v);
    if (json_type(v) == JSON_OBJECT || json_numbers(v) != NULL || json_length(v) == 0)
        return job_read_values(r, v, find_times_max(r), &job->times);
    job->times = (struct job_values){.count = json_length(v), .listed = true};
    return job_read_texts(r, v, &job->system->times);
}

struct model_times_text job_describe_times(const struct job *job)
{
    const struct job_system *s = job->system;
    return (struct model_times_text){.count = job->times.count,
                                     .value = job->times.values,
                                     .list = s->times.list,
                                     .from = s->from,
                                     .to = s->to,
                                     .is_logarithmic = job->times.log};
}

/* ---- values ---- */

/* Evaluates the times of a model whose times depend on parameters. */
struct clock {
    const struct model *model;
    struct evaluator *evaluator;
    double *value, **place; /* of each node */
};

static void clock_init(struct clock *c, const struct model *m)
{
    const node_id ends[2] = {m->times.from, m->times.to};
    size_t count = m->times.node != NULL ? m->times.count : 2;
    *c = (struct clock){m, evaluator_create(m, m->times.node ? m->times.node : ends, count),
                        mem_alloc(count, sizeof *c->value), mem_alloc(count, sizeof *c->place)};
    for (size_t i = 0; i < count; i++)
        c->place[i] = &c->value[i];
}

static void clock_fini(struct clock *c)
{
    evaluator_destroy(c->evaluator);
    mem_free(c->value);
    mem_free(c->place);
}

static void clock_write(const struct clock *c, const double *point, double *out)
{
    const struct model_times *times = &c->model->times;
    struct variable_values *parameter = mem_alloc(c->model->parameter_count, sizeof *parameter);
    for (size_t i = 0; i < c->model->parameter_count; i++)
        parameter[i] = (struct variable_values){.value = &point[i]};
    evaluator_run(c->evaluator, &(struct evaluator_inputs){.parameter = parameter}, 1, c->place,
                  NULL);
    mem_free(parameter);
    if (times->node != NULL) {
        memcpy(out, c->value, times->count * sizeof *out);
        return;
    }
    const struct job_values range = {.count = times->count,
                                     .log = times->is_logarithmic,
                                     .from = c->value[0],
                                     .to = c->value[1]};
    job_values_write(&range, out);
}

/* Returns an owned array of flags: the nodes on which the times depend. */
static bool *find_time_nodes(const struct model *m)
{
    const node_id ends[2] = {m->times.from, m->times.to};
    return m->times.node != NULL ? node_reachable(&m->graph, m->times.node, m->times.count)
                                 : node_reachable(&m->graph, ends, 2);
}

static int check_known(struct job_reader *r, const struct json *t)
{
    const struct model *m = r->job->model;
    bool *is_used AUTO_FREE = find_time_nodes(m), uses_observable = false;
    for (size_t n = 0; n < m->graph.count; n++)
        uses_observable |= is_used[n] && m->graph.node[n].op == NODE_OBSERVABLE;
    if (!uses_observable)
        return 0;
    job_refuse(r, t, "the output times use \"period\", but the job does not state a period");
    return err_hint(r->err, "add the period, as in \"period\": \"2*pi/omega\"");
}

static int check_order(struct job_reader *r, const struct json *t)
{
    const struct job_values *times = &r->job->times;
    const double *x = times->values;
    bool is_forward = x[times->count - 1] > x[0];
    for (size_t k = 1; k < times->count; k++) {
        if (isfinite(x[k] - x[0]) && (is_forward ? x[k] > x[k - 1] : x[k] < x[k - 1]))
            continue;
        job_refuse_at(r, t, times->listed ? k : JSON_SELF,
                      "the time %s follows %s, but the times must all increase or all decrease",
                      JOB_SHOW(x[k]), JOB_SHOW(x[k - 1]));
        return err_hint(r->err, times->listed ? "sort the list, and remove duplicates"
                                              : "make the last time differ from the first");
    }
    return 0;
}

int job_settle_times(struct job_reader *r, const struct json *t)
{
    struct job_values *times = &r->job->times;
    const struct model *m = r->job->model;
    if (t == NULL)
        *times = (struct job_values){.count = m->times.count};
    if (check_known(r, t) != 0)
        return -1;
    if (times->values == NULL)
        times->values = mem_alloc(times->count, sizeof *times->values);
    if (m->times.value != NULL) {
        memcpy(times->values, m->times.value, times->count * sizeof *times->values);
    } else {
        struct clock c;
        clock_init(&c, m);
        clock_write(&c, r->last, times->values);
        clock_fini(&c);
    }
    times->from = times->values[0];
    times->to = times->values[times->count - 1];
    r->job->last_time = times->to;
    return job_system_time_axes(r->job) == 0 ? check_order(r, t) : 0; /* else point by point */
}

uint64_t job_system_time_axes(const struct job *job)
{
    const struct expr_graph *g = &job->model->graph;
    bool *is_used AUTO_FREE = find_time_nodes(job->model);
    uint64_t axes = 0;
    for (size_t n = 0; n < g->count; n++)
        if (is_used[n] && g->node[n].op == NODE_PARAMETER && g->node[n].index < job->axis_count)
            axes |= UINT64_C(1) << (g->node[n].index < 63 ? g->node[n].index : 63);
    return axes;
}

void job_system_times_write(const struct job *job, double *out)
{
    double *point AUTO_FREE = mem_alloc(job->axis_count + FIND_UNKNOWNS_MAX, sizeof *point);
    double **values AUTO_FREE = (double **)mem_alloc(job->axis_count, sizeof *values);
    const size_t slices = job_times_count(job) / job->times.count;
    struct clock c;
    clock_init(&c, job->model);
    job_axes_write(job, values);
    for (size_t i = 0; i < slices; i++) {
        cancel_poll();
        job_times_point(job, i, values, point);
        clock_write(&c, point, out + i * job->times.count);
    }
    for (size_t i = 0; i < job->axis_count; i++)
        mem_free(values[i]);
    clock_fini(&c);
}
