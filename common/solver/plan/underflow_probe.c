/* See underflow_probe.h. */
#include "common/solver/plan/underflow_probe.h"

#include <math.h>
#include <string.h>

static bool is_borrowed(const struct point_table *t, size_t observable)
{
    return t->series != NULL && t->model->observable[observable].kind == OBSERVE_SERIES;
}

/* Makes a table for the probe of a curve. All its series overwrite one array, which is returned
 * owned. */
static double *init_curve(struct point_table *probes, const struct point_table *curve)
{
    const struct model *m = curve->model;
    double *discarded = mem_alloc(m->times.count, sizeof *discarded);
    point_table_init_borrowing(probes, m);
    probes->series->time = curve->series->time;
    probes->series->time_error = curve->series->time_error;
    for (size_t j = 0; j < m->observable_count; j++)
        if (is_borrowed(probes, j))
            probes->observed[j].value = discarded;
    return discarded;
}

static void load_probes(struct point_table *probes, const struct point_table *points,
                        const size_t *place, size_t count)
{
    point_table_reset(probes, count);
    probes->needs_small_values = points->needs_small_values;
    for (size_t k = 0; k < count; k++) {
        for (size_t j = 0; j < points->model->parameter_count; j++)
            probes->parameter[j][k] = points->parameter[j][place[k]];
        probes->grid_index[k] = points->grid_index[place[k]];
        probes->underflow[k] = points->underflow[place[k]];
        probes->underflow[k].is_probe = true;
        probes->underflow[k].needs_probe = false;
    }
}

/* An error that is NaN belongs to a failure, and stays NaN. */
static void give_up_errors(struct point_table *t, size_t point)
{
    t->is_limited[point] = t->atol[point].is_lost = true;
    for (size_t j = 0; j < t->model->observable_count; j++) {
        const size_t length = t->model->observable[j].length;
        point_table_causes(t, point)[j] = CAUSE_UNDERFLOW;
        for (size_t i = point * length; i < (point + 1) * length; i++)
            if (!is_borrowed(t, j))
                t->observed[j].error[i] += INFINITY;
            else if (t->series->error[j] != NULL)
                t->series->error[j][i] += INFINITY;
    }
}

int underflow_probe_points(struct point_solver solver, struct point_table *points,
                           const struct progress *progress)
{
    const size_t states = points->model->state_count;
    struct buf list = {0};
    for (size_t i = 0; i < points->count; i++) /* a caller that allows remnants verifies them */
        if (points->underflow[i].needs_probe &&
            (points->remnants == NULL ||
             memchr(points->remnants + i * states, true, states) == NULL))
            buf_add(&list, &i, sizeof i);
    const size_t *place = (const void *)list.data, count = list.len / sizeof *place;
    if (count == 0)
        return 0;

    struct point_table probes;
    double *discarded = NULL;
    if (points->series != NULL)
        discarded = init_curve(&probes, points);
    else
        point_table_init(&probes, points->model, count);
    load_probes(&probes, points, place, count);
    struct progress solved = *progress;
    solved.done += points->count;
    const struct progress waiting = progress_waiting(&solved);
    const int status = point_solver_run(solver, &probes, &waiting);
    for (size_t k = 0; k < count; k++)
        if (probes.underflow[k].has_regrown)
            give_up_errors(points, place[k]);
    point_table_fini(&probes);
    mem_free(discarded);
    buf_fini(&list);
    return status;
}
