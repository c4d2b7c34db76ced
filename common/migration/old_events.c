/* See old_events.h. */
#include "common/migration/old_events.h"

#include "common/job/parameter_table.h"
#include "common/job/stored.h"
#include "common/job/system.h"
#include "common/model/analysis/preconditions.h"
#include "common/model/analysis/start_rule.h"
#include "common/model/compact.h"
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

/* Whether a point node of the job's model, or of one derived from it, differs from 0 anywhere.
 * `if_unknown` is the answer if the points are unknown or too many. */
static bool is_nonzero(const struct job *job, const struct model *m, node_id node, bool if_unknown)
{
    if (node == NODE_NONE || node_is(&m->graph, node, 0))
        return false;
    struct column *column AUTO_FREE = mem_alloc(m->parameter_count + 1, sizeof *column);
    bool *is_used AUTO_FREE = mem_alloc(m->parameter_count + 1, sizeof *is_used);
    node_mark_variables(&m->graph, &node, 1, NODE_PARAMETER, is_used);
    double points = 1;
    bool is_known = true;
    for (size_t j = 0; j < m->parameter_count; j++) {
        column[j].value = list_values(job, is_used[j] ? j : SIZE_MAX, &column[j].count);
        points *= (double)column[j].count;
        is_known &= !is_used[j] || !isnan(column[j].value[0]);
    }
    struct evaluator *e = evaluator_create(m, &node, 1);
    const bool is_examined = points <= POINTS_MAX && (is_known || if_unknown);
    bool may = !is_examined && if_unknown;
    for (size_t first = 0; is_examined && !may && first < (size_t)points; first += CHUNK)
        may = is_nonzero_in_chunk(e, column, m->parameter_count, first,
                                  (size_t)fmin(CHUNK, points - (double)first));
    evaluator_destroy(e);
    for (size_t j = 0; j < m->parameter_count; j++)
        mem_free(column[j].value);
    return may;
}

static bool may_be_nonzero(const struct job *job, const struct model *m, node_id node)
{
    return is_nonzero(job, m, node, true);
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

/* In format 3, the condition of a waiting reset only had to become false. */
static bool may_wait_in_vain(const struct job *job, const struct model *results, unsigned format)
{
    struct model *m = model_copy(results);
    const node_id least =
        node_constant(&m->graph, format <= 2 ? START_MUST_LEAVE : START_MUST_OCCUR);
    bool may = false;
    for (const struct model_event *e = m->event; !may && e < m->event + m->event_count; e++)
        may = !e->stops && e->start.is_ambiguous != NODE_NONE &&
              (format <= 2 || start_rule_is_discrete(m, e)) &&
              may_be_nonzero(job, m, node_at_least(&m->graph, e->start.is_ambiguous, least));
    model_destroy(m);
    return may;
}

bool old_events_may_lose_points(const struct job *job, unsigned format)
{
    const struct job *base = parameter_table_base(job);
    const struct model *m = base->model;
    const struct model *results = m->search != NULL ? m->search->stage[SEARCH_RESULTS] : m;
    bool may = format == 1 && (may_violate(job, m) || may_average_sticking(base));
    for (size_t k = 0; format == 1 && m->search != NULL && k < SEARCH_STAGES; k++)
        may = may || may_violate(job, m->search->stage[k]);
    return may || (results->event_count > 0 && may_wait_in_vain(job, results, format));
}

/* ---- the old meanings ---- */

/* Returns a node that is 0 where the condition is false at the start. Only typical values of a
 * random start are known, so its conditions may all hold. */
static node_id restrict_to_condition(struct model *m, const struct model_event *e, node_id node)
{
    if (m->noise != NULL && m->noise->start != NULL)
        return node;
    const node_id holds = start_rule_insert_start(m, start_rule_find_truth(m, e), m->times.from);
    return node_where(&m->graph, holds, node, node_constant(&m->graph, 0));
}

/* Whether today's rule may treat the event differently from a reset that waits, or from a stop that
 * occurs. */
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
    return may_be_nonzero(job, m, restrict_to_condition(m, e, differs));
}

/* How an event began in the format of its job. */
struct old_start {
    bool differs;    /* from today's rule */
    bool is_uniform; /* it always waited, unless it is a stop of format 1, which always occurred */
};

/* The rule for the start must not see the counters of "count" (builder/event_variables.h). */
static void remove_counters(struct model *m)
{
    const node_id zero = node_constant(&m->graph, 0);
    for (size_t i = 0; i < m->state_count; i++) {
        if (strncmp(m->state[i].name, "count(", strlen("count(")) != 0)
            continue;
        for (struct model_event *e = m->event; e < m->event + m->event_count; e++)
            if (e->reset != NULL)
                e->reset[i] = NODE_NONE;
        model_substitute(m, (node_id[]){node_variable(&m->graph, NODE_STATE, i)}, &zero, 1);
    }
}

static struct event_start *list_starts(struct model *m, unsigned clauses)
{
    struct event_start *start = mem_alloc(m->event_count, sizeof *start);
    start_rule_apply(m, clauses);
    for (size_t k = 0; k < m->event_count; k++)
        start[k] = m->event[k].start;
    return start;
}

static node_id subtract(struct expr_graph *g, node_id a, node_id b)
{
    return a != b ? node_sub(g, a, b) : node_constant(g, 0);
}

/* `start` has the verdicts of the rule without clauses, with relays, and with all clauses. An
 * ambiguous stop gave no number. Only known values can lie within a rounding error of a level. */
static struct old_start compare_clauses(const struct job *job, struct model *m,
                                        const struct model_event *e, struct event_start start[3])
{
    struct expr_graph *g = &m->graph;
    if (start[0].occurs == NODE_NONE || e->start.choice != AT_START_RULE)
        return (struct old_start){.is_uniform = true};
    const node_id by_relay = subtract(g, start[1].occurs, start[0].occurs);
    node_id by_rounding = subtract(g, start[2].occurs, start[1].occurs);
    if (e->stops && start[0].is_ambiguous != NODE_NONE)
        by_rounding = node_where(g, start[0].is_ambiguous, node_constant(g, 0), by_rounding);
    return (struct old_start){
        .differs = may_be_nonzero(job, m, restrict_to_condition(m, e, by_relay)) ||
                   is_nonzero(job, m, restrict_to_condition(m, e, by_rounding), false),
        .is_uniform = !may_be_nonzero(job, m, restrict_to_condition(m, e, start[0].occurs))};
}

/* Returns an owned entry for the first part of each event. */
static struct old_start *list_old_starts(const struct job *old)
{
    struct old_start *list = mem_alloc(find_start(old)->event_count + 1, sizeof *list);
    if (find_start(old)->event_count == 0)
        return list;
    struct model *m = model_copy(find_start(old));
    remove_counters(m);
    struct event_start *plain AUTO_FREE = list_starts(m, 0);
    struct event_start *relays AUTO_FREE = list_starts(m, START_RELAYS);
    start_rule_apply(m, START_ALL_CLAUSES);
    for (size_t k = 0; k < m->event_count; k = m->event[k].end) {
        const struct model_event *e = &m->event[k];
        if (e->stops ? old->format == 1 && !is_steady(old) : old->format <= 2)
            list[k] = (struct old_start){may_start_differently(old, m, e), true};
        else
            list[k] =
                compare_clauses(old, m, e, (struct event_start[]){plain[k], relays[k], e->start});
    }
    model_destroy(m);
    return list;
}

/* Returns the value of "at_start" that a member of "events" needs, or NULL. The key of an array,
 * such as "spike[i]", stands for all its elements. */
static const char *find_old_choice(const struct job *old, const struct old_start *start,
                                   const char *key)
{
    const struct model *m = find_start(old);
    const char *choice = NULL;
    for (size_t k = 0; k < m->event_count; k = m->event[k].end) {
        if (strncmp(m->event[k].name, key, strcspn(key, "[") + 1) != 0)
            continue;
        if (!start[k].is_uniform)
            return NULL;
        if (start[k].differs)
            choice = m->event[k].stops && old->format == 1 && !is_steady(old) ? "stop" : "wait";
    }
    return choice;
}

bool old_events_start_unevenly(const struct job *old)
{
    const struct model *m = find_start(old);
    struct old_start *start AUTO_FREE = list_old_starts(old);
    for (size_t k = 0; k < m->event_count; k++)
        if (start[k].differs && find_old_choice(old, start, m->event[k].name) == NULL)
            return true;
    return false;
}

static bool has_events(const struct json *member)
{
    return strcmp(json_key(member), "events") == 0 && json_type(member) == JSON_OBJECT;
}

struct json_out *old_events_state_starts(const struct json *member, const struct job *old)
{
    if (!has_events(member))
        return NULL;
    struct old_start *start AUTO_FREE = list_old_starts(old);
    const struct json *changed = json_first(member);
    while (changed != NULL && find_old_choice(old, start, json_key(changed)) == NULL)
        changed = json_next(changed);
    struct json_out *out = changed != NULL ? json_object() : NULL;
    for (const struct json *e = json_first(member); out != NULL && e != NULL; e = json_next(e)) {
        struct json_out *stated = json_copy(e);
        const char *choice = find_old_choice(old, start, json_key(e));
        if (choice != NULL)
            json_put_string(stated, "at_start", choice);
        json_put(out, json_key(e), stated);
    }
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
