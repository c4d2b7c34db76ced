/* One point over time. */
#include "client/library/internal.h"

#include "client/library/entry.h"
#include <math.h>

enum { PERIODS = 12 };

static int check_times(const double *t, size_t count, double first, struct err *err)
{
    if (count == 0)
        return err_set(err, ERR_USAGE, "a curve needs at least one time");
    for (size_t i = 0; i < count; i++) {
        if (!isfinite(t[i]))
            return err_set(err, ERR_USAGE, "time %zu is not a finite number", i);
        if (i > 0 && !(t[i] > t[i - 1]))
            return err_set(err, ERR_USAGE, "time %zu, %g, is not after the one before it, %g", i,
                           t[i], t[i - 1]);
    }
    if (t[0] >= first)
        return 0;
    err_set(err, ERR_USAGE, "the time %g is before the solution starts, at %g", t[0], first);
    return err_hint(err, "let z.t begin earlier");
}

/* Returns an executor if the point's coordinates are valid. */
static struct executor *take_executor(const struct hillsweep_plan *plan, const double *coordinates,
                                      struct err *err)
{
    const double *coordinate[JOB_AXES_MAX];
    for (size_t i = 0; i < plan->job->axis_count; i++)
        coordinate[i] = &coordinates[i];
    if (point_set_check(&(struct point_set){coordinate, NULL, 0, 1}, plan->job, err) != 0)
        return NULL;
    return executors_take(plan->executors, plan->core, err);
}

static int solve_curve(const struct hillsweep_plan *plan, const double *coordinates, size_t count,
                       const double *t, const struct smooth_values *out,
                       struct hillsweep_error *error)
{
    struct err err = {0};
    struct executor *e = NULL;
    uint8_t status;
    if (check_times(t, count, plan->layout.times[0], &err) == 0)
        e = take_executor(plan, coordinates, &err);
    if (!e)
        return result_give(-1, &err, error);
    int rc = executor_trajectory(e, coordinates, count, t, out, &status, &err) != 0
                 ? result_give(-1, &err, error)
                 : result_count(&status, 1, e->reason, error);
    executors_put(plan->executors, e);
    return rc;
}

int hillsweep_curve(const struct hillsweep_plan *plan, const double *coordinates, size_t count,
                    const double *t, double *z, double *dz, float *errors,
                    struct hillsweep_error *error)
{
    const struct smooth_values out = {z, dz, errors, errors ? errors + count : NULL};
    struct entry entry;
    entry_begin(&entry, NULL, NULL);
    int rc = solve_curve(plan, coordinates, count, t, &out, error);
    entry_end(&entry);
    return rc;
}

static int read_period(const struct hillsweep_plan *plan, const double *coordinates, double *period,
                       struct err *err)
{
    struct executor *e = take_executor(plan, coordinates, err);
    if (!e)
        return -1;
    int rc = executor_period(e, coordinates, period, err);
    executors_put(plan->executors, e);
    return rc;
}

int hillsweep_span(const struct hillsweep_plan *plan, const double *coordinates, double span[2],
                   struct hillsweep_error *error)
{
    const struct hillsweep_layout *l = &plan->layout;
    struct err err = {0};
    struct entry entry;
    double period = 0;
    entry_begin(&entry, NULL, NULL);
    span[0] = l->times[0];
    span[1] = l->time_count > 1 ? l->times[l->time_count - 1] : plan->job->last_time;
    int rc = span[1] > span[0] ? 0 : read_period(plan, coordinates, &period, &err);
    span[1] = fmax(span[1], span[0] + PERIODS * period);
    entry_end(&entry);
    return result_give(rc, &err, error);
}
