/* See subgrid.h. */
#include "client/results/subgrid.h"

#include "client/results/place.h"
#include "client/terminal/text.h"

#include <math.h>
#include <string.h>

bool subgrid_is_argument(const char *word)
{
    const char *equals = strchr(word, '=');
    double value;
    return equals != NULL && strchr(word, '/') == NULL &&
           real_parse(equals + 1, strlen(equals + 1), &value);
}

void subgrid_init(struct subgrid *g, const struct job *job, const double *at)
{
    uint64_t stride = job_points(job);
    *g = (struct subgrid){.points = 1};
    for (size_t i = 0; i < job->axis_count; i++) {
        const struct job_values *axis = &job->axis[i].values;
        stride /= axis->count;
        if (at != NULL && !isnan(at[i])) {
            g->first += stride * place_nearest(axis, at[i]);
            continue;
        }
        g->shape[g->rank] = axis->count;
        g->stride[g->rank++] = stride;
        g->points *= axis->count;
    }
}

int subgrid_parse(struct subgrid *g, const struct session *s, const struct job *job,
                  struct err *err)
{
    const char *names[JOB_AXES_MAX];
    double at[JOB_AXES_MAX];
    place_names(job, names);
    if (place_check_columns(s->args, job, err) != 0 ||
        place_read(s->args, names, job->axis_count, at, err) != 0)
        return -1;
    for (size_t i = 0; i < job->axis_count; i++) {
        const struct job_values *axis = &job->axis[i].values;
        double nearest = axis->values[place_nearest(axis, at[i])];
        if (!isnan(at[i]) && place_differs(nearest, at[i]))
            session_say(s, "%s = %.10g is not on the grid; using the nearest grid value, %.10g",
                        names[i], at[i], nearest);
    }
    subgrid_init(g, job, at);
    return 0;
}

uint64_t subgrid_point(const struct subgrid *g, uint64_t index)
{
    uint64_t point = g->first;
    for (unsigned i = g->rank; i-- > 0; index /= g->shape[i])
        point += index % g->shape[i] * g->stride[i];
    return point;
}

uint64_t subgrid_run_length(const struct subgrid *g, uint64_t index)
{
    uint64_t length = 1;
    for (unsigned i = g->rank; i > 0 && g->stride[i - 1] == length; i--)
        length *= g->shape[i - 1];
    return length - index % length;
}
