/* See old_events.h. */
#include "common/migration/old_events.h"

#include "common/job/system.h"
#include "common/job/parameter_table.h"
#include "common/model/analysis/preconditions.h"
#include "common/model/search.h"
#include <math.h>
#include <string.h>

static void enclose_values(const struct job_values *v, double *centre, double *radius)
{
    const double ends[] = {v->from, v->to}, *value = v->listed ? v->values : ends;
    double least = value[0], greatest = value[0];
    for (size_t k = 1; k < v->count && (v->listed || k < 2); k++) {
        least = fmin(least, value[k]);
        greatest = fmax(greatest, value[k]);
    }
    *centre = least / 2 + greatest / 2;
    *radius = fmax(greatest - *centre, *centre - least);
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

/* A table of points may not be loaded, so its columns count as unknown. */
bool old_events_may_differ(const struct job *job)
{
    const struct job *base = parameter_table_base(job);
    const size_t count = base->axis_count;
    double *centre AUTO_FREE = mem_alloc(2 * count + 1, sizeof *centre), *radius = centre + count;
    for (size_t j = 0; j < count; j++) {
        enclose_values(&base->axis[j].values, &centre[j], &radius[j]);
        if (parameter_table_find(job->points, base->axis[j].name) >= 0)
            radius[j] = INFINITY;
    }
    bool may_differ = preconditions_may_fail(base->model, centre, radius);
    for (size_t k = 0; k < base->model->event_count; k++) /* a stop that awaits initial events */
        may_differ |= base->model->event[k].fails_if_early && !base->model->event[k].is_scheduled;
    return may_differ || may_average_sticking(base);
}

static struct json_out *state_event(const struct json *event)
{
    struct json_out *out = json_copy(event);
    const struct json *stop = json_get(event, "stop");
    if (stop != NULL && json_bool(stop) && json_get(event, "when") && !json_get(event, "at_start"))
        json_put_string(out, "at_start", "stop");
    if ((json_get(event, "at") || json_get(event, "from")) && !json_get(event, "earlier"))
        json_put_string(out, "earlier", "skip");
    return out;
}

struct json_out *old_events_state_meaning(const struct json *member, const struct job *old)
{
    (void)old;
    if (strcmp(json_key(member), "events") != 0 || json_type(member) != JSON_OBJECT)
        return NULL;
    struct json_out *out = json_object();
    for (const struct json *m = json_first(member); m != NULL; m = json_next(m))
        json_put(out, json_key(m), state_event(m));
    return out;
}
