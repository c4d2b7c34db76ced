/* One point over time: a sweep whose outputs are z and z' at every time. */
#include "client/library/entry.h"
#include "client/library/internal.h"
#include "client/library/smooth.h"
#include "common/solver/drive/period_find.h"

#include <math.h>
#include <stdio.h>

enum { LOT = 500 }; /* times that a sweep is asked for: its work grows with their square */
enum { PERIODS = 12 };
#define CLOSELY 64    /* times */
#define FINEST  1e-13 /* tolerance */

/* Some of the times, and where their numbers go. */
struct lot {
    double q, a;
    size_t count;
    const double *t;
    double *z, *dz; /* dz, and errors both: may be NULL */
    float *error, *dz_error;
    uint8_t status;
    char reason[256];
};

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

static void solve_lot(struct solver *solver, void *arg)
{
    struct lot *l = arg;
    double unread, *value[2 * LOT];
    float unread_error, *error[2 * LOT];
    for (size_t i = 0; i < l->count; i++) {
        value[i] = &l->z[i];
        value[l->count + i] = l->dz ? &l->dz[i] : &unread;
        error[i] = l->error ? &l->error[i] : &unread_error;
        error[l->count + i] = l->error ? &l->dz_error[i] : &unread_error;
    }
    solver_points(solver, 1, &l->q, &l->a, value, error, &l->status, NULL, NULL);
    snprintf(l->reason, sizeof l->reason, "%s", solver_reason(solver));
}

static int run_lot(const struct slice *s, struct lot *l, struct err *err)
{
    const double *const label[2] = {&l->q, &l->a}, *taken[2];
    double room[2];
    if (entry_is_interrupted())
        return err_set(err, ERR_CANCELLED, "cancelled");
    engine_take(s->grid, 1, label, room, taken);
    struct engine *e = engine_list_take_curve(s->engines, &s->problem.spec, *taken[0], *taken[1],
                                              l->t, l->count, err);
    if (!e)
        return -1;
    int rc = engine_work(e, solve_lot, l, err);
    engine_list_put_curve(s->engines, e);
    return rc;
}

/* The point's plan, solved more closely than asked for, so that what its errors make of a
 * polynomial is small. */
struct closely {
    struct slice slice;
    double q, a;
};

static bool solve_closely(void *arg, size_t count, const double *t, const struct smooth_values *out)
{
    const struct closely *c = arg;
    struct lot l = {c->q, c->a, count, t, out->z, out->dz, out->error, out->dz_error, 0, ""};
    struct err err = {0};
    return run_lot(&c->slice, &l, &err) == 0 &&
           (l.status == HILLSWEEP_POINT_DONE || l.status == HILLSWEEP_POINT_LIMITED);
}

static bool solve_smoothly(const struct slice *s, const struct lot *l, size_t count)
{
    const struct smooth_values out = {l->z, l->dz, l->error, l->dz_error};
    double tolerance = s->problem.spec.tolerance;
    struct closely c = {*s, l->q, l->a};
    c.slice.problem.spec.tolerance = fmax(tolerance / CLOSELY, FINEST);
    return smooth_fill(count, l->t, &out, tolerance, solve_closely, &c);
}

/* Lots are solved from the beginning, so that their errors are bounds like others. What fails once
 * fails in all later ones. */
static int solve_each(const struct slice *s, struct lot *l, size_t count, struct err *err)
{
    for (size_t left = count; left > 0; left -= l->count) {
        l->count = left < LOT ? left : LOT;
        if (run_lot(s, l, err) != 0)
            return -1;
        l->t += l->count;
        l->z += l->count;
        l->dz = l->dz ? l->dz + l->count : NULL;
        l->error = l->error ? l->error + l->count : NULL;
        l->dz_error = l->error ? l->dz_error + l->count : NULL;
    }
    return 0;
}

static int solve_curve(const struct slice *s, struct lot *l, size_t count, struct err *err)
{
    return solve_smoothly(s, l, count) ? 0 : solve_each(s, l, count, err);
}

static const struct slice *take_point(const struct hillsweep_plan *plan, const double *coordinates,
                                      struct lot *l, struct err *err)
{
    const double *point[JOB_AXES_MAX];
    for (size_t i = 0; i < plan->job->axis_count; i++)
        point[i] = &coordinates[i];
    if (slice_check_points(plan, point, 1, err) != 0)
        return NULL;
    l->q = slice_coordinate(plan, 0, point, 0);
    l->a = slice_coordinate(plan, 1, point, 0);
    return slice_take(plan, point, 0, err);
}

static int solve_point(const struct hillsweep_plan *plan, const double *coordinates, size_t count,
                       struct lot *l, struct err *err)
{
    if (check_times(l->t, count, plan->layout.times[0], err) != 0)
        return -1;
    const struct slice *s = take_point(plan, coordinates, l, err);
    if (!s)
        return -1;
    int rc = solve_curve(s, l, count, err);
    slice_put(plan, s);
    return rc;
}

int hillsweep_curve(const struct hillsweep_plan *plan, const double *coordinates, size_t count,
                    const double *t, double *z, double *dz, float *errors,
                    struct hillsweep_error *error)
{
    struct lot l = {.status = HILLSWEEP_POINT_DONE,
                    .t = t,
                    .z = z,
                    .dz = dz,
                    .error = errors,
                    .dz_error = errors ? errors + count : NULL};
    struct err err = {0};
    struct entry entry;
    entry_begin(&entry, NULL, NULL);
    int rc = solve_point(plan, coordinates, count, &l, &err);
    entry_end(&entry);
    return rc != 0 ? result_give(-1, &err, error) : result_count(&l.status, 1, l.reason, error);
}

static int find_period(void *spec, struct err *err)
{
    return period_settle(spec, err);
}

/* The period of a point's drive. */
static int read_period(const struct hillsweep_plan *plan, const double *coordinates, double *period,
                       struct err *err)
{
    struct lot unused;
    const struct slice *s = take_point(plan, coordinates, &unused, err);
    if (!s)
        return -1;
    struct sweep_spec spec = s->problem.spec;
    int rc = arena_run(&(struct arena){0}, find_period, &spec, err);
    slice_put(plan, s);
    *period = spec.period;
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
