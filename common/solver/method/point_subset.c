/* See point_subset.h. */
#include "common/solver/method/point_subset.h"

#include "common/solver/method/point_listener.h"
#include <math.h>
#include <string.h>

#define TRIAL_VALUES_MAX 20000

static void copy_results(const struct point_table *from, size_t i, struct point_table *to, size_t k)
{
    to->is_limited[k] = from->is_limited[i];
    to->has_failed[k] = from->has_failed[i];
    to->underflow[k] = from->underflow[i];
    to->atol[k] = from->atol[i];
    to->deferral[k] = from->deferral[i];
    if (from->steps != NULL && to->steps != NULL)
        to->steps[k] = from->steps[i];
    const size_t states = from->model->state_count;
    if (from->remnants != NULL && to->remnants != NULL)
        memcpy(to->remnants + k * states, from->remnants + i * states, states);
    for (size_t j = 0; j < from->model->observable_count; j++) {
        const size_t n = from->model->observable[j].length, bytes = n * sizeof(double);
        memcpy(to->observed[j].value + k * n, from->observed[j].value + i * n, bytes);
        memcpy(to->observed[j].error + k * n, from->observed[j].error + i * n, bytes);
        point_table_causes(to, k)[j] = point_table_causes(from, i)[j];
    }
}

void point_subset_copy(const struct point_table *from, size_t i, struct point_table *to, size_t k)
{
    for (size_t j = 0; j < from->model->parameter_count; j++)
        to->parameter[j][k] = from->parameter[j][i];
    to->grid_index[k] = from->grid_index[i];
    copy_results(from, i, to, k);
}

/* Passes the reports about copied points on to the listener of their originals. */
struct relay {
    struct point_table *copies, *originals;
    const size_t *place;
};

static void relay_finished(void *arg, size_t point)
{
    const struct relay *r = arg;
    copy_results(r->copies, point, r->originals, r->place[point]);
    if (r->copies->reason[0] != '\0' && r->copies->first_failure == point)
        point_table_fail(r->originals, r->place[point], "%s", r->copies->reason);
    point_listener_report(r->originals, r->place[point]);
}

static void relay_running(void *arg, const struct running_points *running)
{
    const struct relay *r = arg;
    struct running_points originals = *running;
    for (size_t k = 0; k < running->count; k++)
        originals.point[k] = r->place[running->point[k]];
    point_listener_note_running(r->originals, &originals);
}

/* Returns the owned errors of the parameters at these places, or NULL if they have none. */
static double *gather_errors(const struct point_table *points, const size_t *place, size_t count)
{
    if (points->parameter_error == NULL)
        return NULL;
    double *error = mem_alloc(points->model->parameter_count * count + 1, sizeof *error);
    for (size_t j = 0; j < points->model->parameter_count; j++)
        for (size_t k = 0; k < count; k++)
            error[j * count + k] = points->parameter_error[j * points->capacity + place[k]];
    return error;
}

static int solve_copies(struct point_solver solver, struct point_table *points, const size_t *place,
                        size_t count, const struct progress *progress)
{
    struct point_table t;
    int *steps AUTO_FREE = mem_alloc(2 * count, sizeof *steps), *steps_max = steps + count;
    double *parameter_error AUTO_FREE = gather_errors(points, place, count);
    point_table_init(&t, points->model, count);
    point_table_reset(&t, count);
    t.needs_small_values = points->needs_small_values;
    t.parameter_error = parameter_error;
    t.steps = points->steps != NULL ? steps : NULL;
    t.remnants = points->remnants != NULL ? mem_alloc(count, t.model->state_count) : NULL;
    t.steps_max = points->steps_max != NULL ? steps_max : NULL;
    for (size_t k = 0; k < count; k++) {
        steps_max[k] = points->steps_max != NULL ? points->steps_max[place[k]] : 0;
        point_subset_copy(points, place[k], &t, k);
    }
    struct relay relay = {&t, points, place};
    struct point_listener listener = {
        .finish = relay_finished, .run = relay_running, .arg = &relay};
    t.listener = points->listener != NULL ? &listener : NULL;
    const int status = point_solver_run(solver, &t, progress);
    for (size_t k = 0; k < count; k++)
        copy_results(&t, k, points, place[k]);
    if (t.reason[0] != '\0')
        point_table_fail(points, place[t.first_failure], "%s", t.reason);
    mem_free(t.remnants);
    point_table_fini(&t);
    return status;
}

int point_subset_solve(struct point_solver solver, struct point_table *points,
                       const bool *is_selected, const struct progress *progress)
{
    size_t *place AUTO_FREE = mem_alloc(points->count + 1, sizeof *place), count = 0;
    for (size_t i = 0; i < points->count; i++)
        if (is_selected[i])
            place[count++] = i;
    int status = 0;
    if (count == points->count) /* as for a borrowed series, which cannot be copied */
        status = point_solver_run(solver, points, progress);
    else if (count > 0)
        status = solve_copies(solver, points, place, count, progress);
    return status;
}

/* The points form a lattice with irrational steps. */
size_t point_subset_init_trial(struct point_table *t, const struct model *m,
                               const struct model_axis *axis, size_t count)
{
    size_t values = 1;
    for (size_t j = 0; j < m->observable_count; j++)
        values += m->observable[j].length;
    point_table_init(t, m, values < TRIAL_VALUES_MAX ? count : 1);
    point_table_reset(t, t->capacity);
    for (size_t j = 0; j < m->parameter_count; j++)
        for (size_t i = 0; i < t->count; i++) {
            const double x = ((double)i + 0.5) * sqrt(2.1 + (double)j);
            t->parameter[j][i] = axis[j].value[(size_t)((x - floor(x)) * (double)axis[j].count)];
        }
    return values;
}
