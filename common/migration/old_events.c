/* See old_events.h. */
#include "common/migration/old_events.h"

#include "common/job/parameter_table.h"
#include "common/job/stored.h"
#include "common/job/system.h"
#include "common/model/analysis/preconditions.h"
#include "common/model/analysis/start_rule.h"
#include "common/model/evaluator.h"
#include "common/model/noise.h"
#include "common/model/search.h"
#include <math.h>
#include <string.h>

#define POINTS_MAX 0x1p20 /* that are examined; a larger grid may have any point */
enum { CHUNK = 256 };

/* ---- a test of all points ---- */

/* Returns the owned values of a parameter at which a solution starts. Those of a table of points,
 * which may not be loaded, and those that a search finds are unknown, and so NaN. */
static double *list_values(const struct job *job, size_t parameter, size_t *count)
{
    const struct job *base = parameter_table_base(job);
    const struct model_search *s = base->model->search;
    *count = 1;
    if (parameter >= base->axis_count ||
        parameter_table_find(job->points, base->axis[parameter].name) >= 0)
        return mem_copy(&(double){NAN}, 1, sizeof(double));
    *count = base->axis[parameter].values.count;
    double *value = mem_alloc(*count + 1, sizeof *value);
    job_values_write(&base->axis[parameter].values, value);
    if (s != NULL && s->carry.length > 0 && (size_t)s->carry.axis == parameter) {
        value[1] = value[*count - 1];
        *count = s->carry.direction >= 0 ? 2 : 1;
    }
    return value;
}

/* The values of one parameter, and those at the points of a chunk. */
struct column {
    double *value, chunk[CHUNK];
    size_t count;
};

static bool is_nonzero_in_chunk(const struct evaluator *e, struct column *column, size_t columns,
                                size_t first, size_t count)
{
    struct variable_values *parameter AUTO_FREE = mem_alloc(columns + 1, sizeof *parameter);
    double result[CHUNK];
    for (size_t j = 0, stride = 1; j < columns; stride *= column[j++].count) {
        for (size_t i = 0; i < count; i++)
            column[j].chunk[i] = column[j].value[(first + i) / stride % column[j].count];
        parameter[j] = (struct variable_values){column[j].chunk, NULL, 1};
    }
    evaluator_run(e, &(struct evaluator_inputs){.parameter = parameter}, count, &(double *){result},
                  NULL);
    bool is = false;
    for (size_t i = 0; i < count; i++)
        is |= result[i] != 0;
    return is;
}

/* Whether a point node of the job's model, or of one derived from it, may differ from 0. */
static bool may_be_nonzero(const struct job *job, const struct model *m, node_id node)
{
    if (node == NODE_NONE || node_is(&m->graph, node, 0))
        return false;
    struct column *column AUTO_FREE = mem_alloc(m->parameter_count + 1, sizeof *column);
    bool *is_used AUTO_FREE = mem_alloc(m->parameter_count + 1, sizeof *is_used);
    node_mark_variables(&m->graph, &node, 1, NODE_PARAMETER, is_used);
    double points = 1;
    for (size_t j = 0; j < m->parameter_count; j++) {
        column[j].value = list_values(job, is_used[j] ? j : SIZE_MAX, &column[j].count);
        points *= (double)column[j].count;
    }
    struct evaluator *e = evaluator_create(m, &node, 1);
    bool may = points > POINTS_MAX;
    for (size_t first = 0; !may && first < (size_t)points; first += CHUNK)
        may = is_nonzero_in_chunk(e, column, m->parameter_count, first,
                                  (size_t)fmin(CHUNK, points - (double)first));
    evaluator_destroy(e);
    for (size_t j = 0; j < m->parameter_count; j++)
        mem_free(column[j].value);
    return may;
}

/* Returns the model that has the job's own initial conditions. */
static const struct model *find_start(const struct job *job)
{
    const struct model *m = parameter_table_base(job)->model;
    return m->search != NULL ? m->search->stage[SEARCH_SETUP] : m;
}

static bool is_steady(const struct job *job)
{
    const struct model_search *s = parameter_table_base(job)->model->search;
    return s != NULL && s->steady.kind != STEADY_NONE;
}

/* ---- points that would fail today ---- */

static bool may_violate(const struct job *job, const struct model *m)
{
    struct model *derived = m != NULL ? preconditions_derive(m) : NULL;
    bool may = false;
    for (size_t k = 0; derived != NULL && !may && k < derived->output_count; k++)
        may = may_be_nonzero(job, derived, derived->output[k].node);
    model_destroy(derived);
    return may;
}

static bool may_average_sticking(const struct job *job)
{
    const struct model *m =
        job->model->search != NULL ? job->model->search->stage[SEARCH_RESULTS] : job->model;
    bool has_condition = false;
    for (size_t i = 0; i < m->observable_count; i++)
        has_condition |= m->observable[i].is_duration;
    if (!has_condition || !job_system_uses(job, "mean"))
        return false;
    size_t count;
    node_id *flow AUTO_FREE = search_list_flow(m, 0, &count);
    return ANY_REACHABLE(n, &m->graph, flow, m->state_count,
                         node_op_jumps(m->graph.node[n].op) &&
                             (m->graph.node[n].uses & USES_STATE) != 0);
}

bool old_events_may_lose_points(const struct job *job, unsigned format)
{
    const bool is_first_format = format == 1;
    const struct job *base = parameter_table_base(job);
    const struct model *m = base->model;
    const struct model *results = m->search != NULL ? m->search->stage[SEARCH_RESULTS] : m;
    bool may = is_first_format && (may_violate(job, m) || may_average_sticking(base));
    for (size_t k = 0; is_first_format && m->search != NULL && k < SEARCH_STAGES; k++)
        may = may || may_violate(job, m->search->stage[k]);
    for (const struct model_event *e = results->event; e < results->event + results->event_count;
         e++)
        may = may || (format <= 2 && !e->stops && may_be_nonzero(job, results, e->start.is_ambiguous));
    return may;
}

/* ---- the old meanings ---- */

/* Whether today's rule may treat the event differently from a reset that waits, or from a stop that
 * occurs. Only typical values of a random start are known, so its conditions may all hold. */
static bool may_start_differently(const struct job *job, struct model *m,
                                  const struct model_event *e)
{
    struct expr_graph *g = &m->graph;
    if (e->start.occurs == NODE_NONE || e->start.choice != AT_START_RULE)
        return false;
    if (e->stops && (e->start.follows_dose || may_be_nonzero(job, m, e->start.is_ambiguous)))
        return true;
    const node_id zero = node_constant(g, 0), one = node_constant(g, 1);
    const node_id differs = e->stops ? node_where(g, e->start.occurs, zero, one) : e->start.occurs;
    const node_id holds = start_rule_insert_start(m, start_rule_find_truth(m, e), m->times.from);
    const bool is_random = m->noise != NULL && m->noise->start != NULL;
    return may_be_nonzero(job, m, is_random ? differs : node_where(g, holds, differs, zero));
}

/* Returns the value of "at_start" that a member of "events" needs, or NULL. The key of an array,
 * such as "spike[i]", stands for all its elements. */
static const char *find_old_choice(const struct job *old, struct model *m, const struct json *event)
{
    const char *key = json_key(event);
    const bool had_plain_stops = old->format == 1 && !is_steady(old);
    for (const struct model_event *e = m->event; e < m->event + m->event_count;
         e = m->event + e->end)
        if (strncmp(e->name, key, strcspn(key, "[") + 1) == 0 && (!e->stops || had_plain_stops) &&
            may_start_differently(old, m, e))
            return e->stops ? "stop" : "wait";
    return NULL;
}

static bool has_events(const struct json *member)
{
    return strcmp(json_key(member), "events") == 0 && json_type(member) == JSON_OBJECT;
}

struct json_out *old_events_state_starts(const struct json *member, const struct job *old)
{
    if (!has_events(member) || old->format > 2)
        return NULL;
    struct model *m = model_copy(find_start(old));
    const struct json *changed = json_first(member);
    while (changed != NULL && find_old_choice(old, m, changed) == NULL)
        changed = json_next(changed);
    struct json_out *out = changed != NULL ? json_object() : NULL;
    for (const struct json *e = json_first(member); out != NULL && e != NULL; e = json_next(e)) {
        struct json_out *stated = json_copy(e);
        const char *choice = find_old_choice(old, m, e);
        if (choice != NULL)
            json_put_string(stated, "at_start", choice);
        json_put(out, json_key(e), stated);
    }
    model_destroy(m);
    return out;
}

struct json_out *old_events_state_schedules(const struct json *member, const struct job *old)
{
    (void)old;
    if (!has_events(member))
        return NULL;
    struct json_out *out = json_object();
    for (const struct json *event = json_first(member); event != NULL; event = json_next(event)) {
        struct json_out *stated = json_copy(event);
        if ((json_get(event, "at") || json_get(event, "from")) && !json_get(event, "earlier"))
            json_put_string(stated, "earlier", "skip");
        json_put(out, json_key(event), stated);
    }
    return out;
}

struct model_event_text *old_events_adopt_waiting(const struct job *stored, const struct job *job)
{
    struct model_event_text *event = mem_copy(stored->events, stored->event_count, sizeof *event);
    const bool is_comparable = stored->stored != NULL && stored->stored->format <= 2 &&
                               stored->event_count == job->event_count;
    for (size_t k = 0; is_comparable && k < job->event_count; k++) {
        const char *choice = job->events[k].at_start;
        if (!event[k].stops && event[k].at_start == NULL && choice != NULL &&
            strcmp(choice, "wait") == 0)
            event[k].at_start = choice;
    }
    return event;
}
