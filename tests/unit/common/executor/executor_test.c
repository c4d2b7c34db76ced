/* The executor's three entries agree, and its cache survives evictions and interruptions. */
#include "tests/unit/common/executor/rig.h"

#include "common/hill/internal.h"
#include "common/job/hill_form.h"
#include <math.h>

/* z = cos(sqrt(k) t) at q = 0, whatever the drive. The frequency of the drive is an outer axis. */
static const char sliced[] =
    "{`equations`: `z'' + (a + q*cos(f*t))*z = 0`, `start`: {`z`: 1, `z'`: 0}, `t`: 3,"
    " `grid`: {`q`: [0, 1], `f`: {`from`: 1, `to`: 2, `count`: 11}, `a`: [1, 2, 4]},"
    " `output`: {`x`: `z(3)`}}";

enum { POINTS = 2 * 11 * 3 };

struct solution {
    double value[POINTS];
    float error[POINTS];
    uint8_t status[POINTS];
};

static struct arrays arrays_of(struct solution *s)
{
    return (struct arrays){{s->value}, {s->error}, s->status};
}

static int solve_grid(struct rig *r, struct solution *s, struct progress progress, struct err *err)
{
    const struct job_tile all = {0, job_rows(r->job), 0, job_columns(r->job)};
    const struct arrays out = arrays_of(s);
    return executor_block(&r->executor, &all, &out, &progress, err);
}

static void list_grid_points(const struct job *job, double coordinate[3][POINTS])
{
    for (size_t i = 0; i < POINTS; i++) {
        size_t place[JOB_AXES_MAX];
        job_row_place(job, i / job_columns(job), place);
        place[2] = i % job_columns(job);
        for (size_t axis = 0; axis < 3; axis++)
            coordinate[axis][i] = job->axis[axis].values.values[place[axis]];
    }
}

/* In the grid's order the points alternate between more slices than the cache holds. */
static void test_points_equal_the_grid_in_any_order(void **state)
{
    struct rig r;
    struct solution grid, unsorted, sorted;
    struct err err;
    double coordinate[3][POINTS];
    (void)state;
    rig_init(&r, sliced);
    assert_int_equal(r.plan->hill->slices.count, 11);
    list_grid_points(r.job, coordinate);
    struct point_set points = {(const double *const[]){coordinate[0], coordinate[1], coordinate[2]},
                               NULL, 0, POINTS, NULL};
    struct progress progress = {0};
    struct arrays out = arrays_of(&unsorted);
    assert_int_equal(solve_grid(&r, &grid, progress, &err), 0);
    assert_int_equal(executor_points(&r.executor, &points, &out, &progress, &err), 0);
    assert_int_equal(progress.done, POINTS);
    assert_true(point_set_may_share(points.coordinate, POINTS, &r.plan->traits.setup_axes, 6));
    assert_false(
        point_set_may_share(points.coordinate, POINTS, &r.plan->traits.setup_axes, POINTS / 2));
    size_t *order = point_set_sort(points.coordinate, POINTS, &r.plan->traits.setup_axes);
    points.order = order;
    out = arrays_of(&sorted);
    assert_int_equal(point_set_next_run(&points, &r.plan->traits.setup_axes, 0, POINTS).count, 6);
    assert_int_equal(executor_points(&r.executor, &points, &out, &progress, &err), 0);
    assert_memory_equal(unsorted.value, sorted.value, sizeof sorted.value);
    for (size_t i = 0; i < POINTS; i++) {
        assert_int_equal(sorted.status[i], POINT_DONE);
        assert_true(fabs(sorted.value[i] - grid.value[i]) <= sorted.error[i] + grid.error[i]);
    }
    mem_free(order);
    rig_fini(&r);
}

static void test_points_and_trajectories_off_the_grid(void **state)
{
    static const double t[] = {0.5, 1, 3};
    struct rig r;
    struct solution s;
    struct err err;
    double z[3];
    float error[3];
    (void)state;
    rig_init(&r, sliced);
    for (double a = 0.3; a < 1e3; a *= 7) {
        const double point[] = {0, 7.5, a};
        const struct point_set one = {(const double *const[]){point, point + 1, point + 2}, NULL, 0,
                                      1, NULL};
        const struct arrays out = arrays_of(&s);
        assert_int_equal(executor_points(&r.executor, &one, &out, &(struct progress){0}, &err), 0);
        assert_true(fabs(s.value[0] - cos(3 * sqrt(a))) <= s.error[0] + 1e-14);
        rig_solve_curve(&r, point, 3, t, z, error);
        for (int i = 0; i < 3; i++)
            assert_true(fabs(z[i] - cos(t[i] * sqrt(a))) <= error[i] + 1e-14);
    }
    rig_fini(&r);
}

static bool cancel_when_zero(void *arg)
{
    int *polls = arg;
    return --*polls < 0;
}

static void test_usable_after_cancellation(void **state)
{
    struct rig r;
    struct solution before, after;
    struct err err;
    (void)state;
    rig_init(&r, sliced);
    assert_int_equal(solve_grid(&r, &before, (struct progress){0}, &err), 0);
    for (int limit = 0; limit < 12; limit++) {
        struct cancel_scope scope;
        int polls = limit;
        cancel_begin(&scope, cancel_when_zero, &polls);
        int rc = solve_grid(&r, &after, (struct progress){0}, &err);
        cancel_end(&scope);
        assert_int_equal(rc, -1);
        assert_int_equal(err.code, ERR_CANCELLED);
    }
    assert_int_equal(solve_grid(&r, &after, (struct progress){0}, &err), 0);
    assert_memory_equal(before.value, after.value, sizeof before.value);
    rig_fini(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_points_equal_the_grid_in_any_order),
        cmocka_unit_test(test_points_and_trajectories_off_the_grid),
        cmocka_unit_test(test_usable_after_cancellation),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
