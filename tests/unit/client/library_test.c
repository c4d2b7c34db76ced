/* libhillsweep through its header alone: what it solves is what the worker solves, bit for bit, and
 * points and curves are within the errors of each other. */
#include "client/library/hillsweep.h"
#include "common/base/buf.h"
#include "tests/unit/setting.h"
#include "worker/compute/job_solver.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define OUTPUTS_MAX 4
#define START       "\"start\": {\"z\": 1, \"z'\": 0}"

static const char hill[] = "{\"equations\": \"z'' + (a + q*cos(2*t))*z = 0\", " START ", \"t\": 10,"
                           " \"grid\": {\"q\": {\"from\": 0, \"to\": 4, \"count\": 300},"
                           " \"a\": {\"from\": -2, \"to\": 7, \"count\": 700}},"
                           " \"output\": {\"F\": \"1 + z(10)\", \"G\": \"z'(7)\"}}";
static const char periodic[] =
    "{\"equations\": \"z'' + (a + q*cos(2*t))*z = 0\", \"period\": \"pi\","
    " \"grid\": {\"q\": {\"from\": 0, \"to\": 4, \"count\": 60},"
    " \"a\": {\"from\": -2, \"to\": 7, \"count\": 80}}, \"output\": {\"mu\": \"mu\"}}";
static const char pendulum[] =
    "{\"equations\": \"z'' = -a*z' - q*sin(z)\", " START ", \"t\": 10,"
    " \"grid\": {\"q\": {\"from\": 0.5, \"to\": 2, \"count\": 12},"
    " \"a\": {\"from\": 0, \"to\": 1, \"count\": 70}}, \"output\": {\"F\": \"z(10)\"}}";

struct chart {
    struct hillsweep_plan *plan;
    const struct hillsweep_layout *layout;
    double *value[OUTPUTS_MAX];
    float *error[OUTPUTS_MAX];
    uint8_t *status;
};

static struct hillsweep_plan *make_plan(const char *job)
{
    struct hillsweep_plan *plan;
    struct hillsweep_error error;
    if (hillsweep_plan_create(job, strlen(job), NULL, &plan, &error) != 0)
        fail_msg("%s: %s; %s", error.path, error.text, error.hint);
    return plan;
}

static struct chart chart_create(const char *job)
{
    struct chart c = {.plan = make_plan(job)};
    c.layout = hillsweep_plan_layout(c.plan);
    for (size_t k = 0; k < c.layout->output_count; k++) {
        c.value[k] = mem_alloc(c.layout->points, sizeof(double));
        c.error[k] = mem_alloc(c.layout->points, sizeof(float));
    }
    c.status = mem_alloc(c.layout->points, 1);
    return c;
}

static void chart_destroy(struct chart *c)
{
    for (size_t k = 0; k < OUTPUTS_MAX; k++) {
        free(c->value[k]);
        free(c->error[k]);
    }
    free(c->status);
    hillsweep_plan_destroy(c->plan);
}

static void solve(struct chart *c, unsigned threads)
{
    struct hillsweep_error error;
    memset(c->status, 0, c->layout->points);
    assert_int_equal(
        hillsweep_solve(c->plan, c->value, c->error, c->status, threads, NULL, NULL, &error), 0);
    assert_int_equal(error.code, HILLSWEEP_OK);
}

static int never(void *arg, size_t points_done)
{
    (void)arg, (void)points_done;
    return 0;
}

/* What a worker sends for a tile, before it is coded. */
static void compare_tile(struct job_solver *r, uint32_t tile, const struct chart *c)
{
    struct job_tile t = job_tile(job_solver_job(r), tile);
    size_t width = t.column1 - t.column0, columns = job_columns(job_solver_job(r));
    uint32_t count = (uint32_t)((t.row1 - t.row0) * width),
             outputs = (uint32_t)c->layout->output_count;
    struct tile_result *p = tile_result_create(job_solver_job(r), count);
    assert_int_equal(job_solver_solve(r, 0, tile, 0, count, p, (struct progress){.yield = never}),
                     0);
    for (size_t q = t.row0; q < t.row1; q++) {
        size_t at = (q - t.row0) * width, offset = q * columns + t.column0;
        for (uint32_t k = 0; k < outputs; k++) {
            assert_memory_equal(tile_result_field(p, k) + at, c->value[k] + offset, 8 * width);
            assert_memory_equal(tile_result_errors(p, k) + at, c->error[k] + offset, 4 * width);
        }
        assert_memory_equal(tile_result_status(p) + at, c->status + offset, width);
    }
    tile_result_destroy(p);
}

static void grid_is_the_workers(void **state)
{
    static const char *const jobs[] = {hill, periodic, pendulum};
    (void)state;
    for (size_t i = 0; i < sizeof jobs / sizeof *jobs; i++) {
        struct job *job;
        struct buf document = {0};
        assert_int_equal(job_parse(jobs[i], strlen(jobs[i]), NULL, &job, NULL), 0);
        job_encode(job, &document);
        job_destroy(job);
        struct job_solver *r = job_solver_create(&document, 1);
        assert_int_equal(job_solver_build(r, NULL), 0);
        struct chart c = chart_create(jobs[i]);
        for (unsigned threads = 1; threads < 9; threads += 7) {
            solve(&c, threads);
            for (uint32_t tile = 0; tile < job_tile_count(job_solver_job(r)); tile++)
                compare_tile(r, tile, &c);
        }
        chart_destroy(&c);
        job_solver_destroy(r);
    }
}

static void rows_are_the_grids(void **state)
{
    struct chart c = chart_create(hill), part = chart_create(hill);
    struct hillsweep_error error;
    size_t width = c.layout->axes[1].count;
    (void)state;
    solve(&c, 1);
    assert_int_equal(
        hillsweep_solve_rows(part.plan, 17, 91, part.value, NULL, part.status, NULL, NULL, &error),
        0);
    assert_memory_equal(part.value[1], c.value[1] + 17 * width, (91 - 17) * width * 8);
    assert_int_equal(
        hillsweep_solve_rows(part.plan, 17, 301, part.value, NULL, part.status, NULL, NULL, &error),
        -1);
    assert_int_equal(error.code, HILLSWEEP_USAGE);
    chart_destroy(&c);
    chart_destroy(&part);
}

static void check_tiles(const char *job, size_t workers)
{
    struct chart c = chart_create(job), part = chart_create(job);
    const size_t count = hillsweep_plan_tiles(c.plan, workers, NULL, 0);
    struct hillsweep_tile *tiles = mem_alloc(count, sizeof *tiles);
    uint64_t *index = mem_alloc(c.layout->points, sizeof *index);
    size_t total = 0;
    solve(&c, 1);
    assert_true(count >= workers);
    hillsweep_plan_tiles(c.plan, workers, tiles, count);
    for (const struct hillsweep_tile *t = tiles; t < tiles + count; t++) {
        assert_int_equal(
            hillsweep_solve_tile(part.plan, t, part.value, NULL, part.status, NULL, NULL, NULL), 0);
        for (size_t i = hillsweep_tile_points(c.plan, t, index); i-- > 0; total++) {
            assert_memory_equal(&part.value[0][i], &c.value[0][index[i]], sizeof(double));
            assert_int_equal(part.status[i], c.status[index[i]]);
            c.status[index[i]] = 0; /* no other tile may have this point */
        }
    }
    assert_int_equal(total, c.layout->points);
    free(index);
    free(tiles);
    chart_destroy(&c);
    chart_destroy(&part);
}

static void tiles_cover_the_grid_once(void **state)
{
    (void)state;
    check_tiles(hill, 1);
    for (size_t workers = 1; workers < 300; workers *= 3)
        check_tiles(pendulum, workers);
}

/* Both state errors, so that they may differ by no more than their sum. */
static void assert_same(double x, double x_error, double y, double y_error)
{
    if (!(fabs(x - y) <= x_error + y_error) || !(x_error < 1e-7 * (1 + fabs(x))))
        fail_msg("%.17g +- %g, %.17g +- %g", x, x_error, y, y_error);
}

static void points_are_the_grids(void **state)
{
    static const char *const jobs[] = {hill, periodic, pendulum};
    enum { COUNT = 40 };
    (void)state;
    for (size_t i = 0; i < sizeof jobs / sizeof *jobs; i++) {
        struct chart c = chart_create(jobs[i]);
        double q[COUNT], a[COUNT], value[OUTPUTS_MAX][COUNT], *values[OUTPUTS_MAX];
        float error[OUTPUTS_MAX][COUNT], *errors[OUTPUTS_MAX];
        uint8_t status[COUNT];
        size_t at[COUNT], width = c.layout->axes[1].count;
        solve(&c, 1);
        for (size_t k = 0; k < OUTPUTS_MAX; k++) {
            values[k] = value[k];
            errors[k] = error[k];
        }
        for (size_t n = 0; n < COUNT; n++) {
            at[n] = (n * n * 7919 + n / 3) % c.layout->points;
            q[n] = c.layout->axes[0].values[at[n] / width];
            a[n] = c.layout->axes[1].values[at[n] % width];
        }
        assert_int_equal(
            hillsweep_points(c.plan, COUNT, (const double *[]){q, a}, values, errors, status, NULL),
            0);
        for (size_t n = 0; n < COUNT; n++)
            for (size_t k = 0; k < c.layout->output_count; k++)
                assert_same(value[k][n], (double)error[k][n], c.value[k][at[n]],
                            (double)c.error[k][at[n]]);
        chart_destroy(&c);
    }
}

/* Far from the grid, against the closed form for q = 0. */
static void points_lie_anywhere(void **state)
{
    struct hillsweep_plan *plan = make_plan(hill);
    const double q[] = {0, 0, 0, 0}, a[] = {100, 9, -4, 2500};
    double f[4], g[4];
    float error[2][4];
    uint8_t status[4];
    (void)state;
    assert_int_equal(hillsweep_points(plan, 4, (const double *[]){q, a}, (double *[]){f, g},
                                      (float *[]){error[0], error[1]}, status, NULL),
                     0);
    for (size_t i = 0; i < 4; i++) {
        double omega = sqrt(fabs(a[i]));
        assert_int_equal(status[i], HILLSWEEP_POINT_DONE);
        assert_same(f[i], (double)error[0][i], 1 + (a[i] > 0 ? cos(10 * omega) : cosh(10 * omega)),
                    a[i] > 0 ? 1e-12 : 1e-5);
    }
    assert_int_equal(hillsweep_points(plan, 1, (const double *[]){q, (double[]){(double)NAN}},
                                      (double *[]){f, g}, NULL, status, NULL),
                     -1);
    hillsweep_plan_destroy(plan);
}

/* At the ends of the ranges that engines have: each point has the bits that it has by itself. */
static void points_know_no_neighbours(void **state)
{
    enum { COUNT = FEWER(5000, 2000) };
    static const double ends[] = {0, 1, 4, 16, 64, 0.3, 2.7, 1.0000000000000002};
    static double q[COUNT], a[COUNT], value[2][COUNT];
    static float error[2][COUNT];
    static uint8_t status[COUNT];
    struct hillsweep_plan *plan = make_plan(hill);
    (void)state;
    for (unsigned i = 0; i < COUNT; i++) {
        unsigned mixed = i * 2654435761u >> 8;
        q[i] = ends[mixed % 8] * (mixed & 64 ? -1 : 1);
        a[i] = ends[mixed / 8 % 8] * (mixed & 128 ? -1 : 1) + i % 7 / 16.0;
    }
    assert_int_equal(hillsweep_solve_points(
                         plan, COUNT, (const double *[]){q, a}, (double *[]){value[0], value[1]},
                         (float *[]){error[0], error[1]}, status, 3, NULL, NULL, NULL),
                     0);
    for (size_t i = 0; i < COUNT; i += 11) {
        double own[2];
        float own_error[2];
        uint8_t own_status;
        assert_int_equal(hillsweep_points(plan, 1, (const double *[]){&q[i], &a[i]},
                                          (double *[]){&own[0], &own[1]},
                                          (float *[]){&own_error[0], &own_error[1]}, &own_status,
                                          NULL),
                         0);
        for (int k = 0; k < 2; k++) {
            assert_memory_equal(&own[k], &value[k][i], sizeof own[k]);
            assert_memory_equal(&own_error[k], &error[k][i], sizeof own_error[k]);
        }
        assert_int_equal(own_status, status[i]);
    }
    hillsweep_plan_destroy(plan);
}

/* Solves z and z'. Their errors follow each other. */
static int solve_curve(const struct hillsweep_plan *plan, const double *point, size_t count,
                       const double *t, double *z, double *dz, float *errors,
                       struct hillsweep_error *error)
{
    return hillsweep_trajectory(plan, point, count, t, 2, (size_t[]){0, 1}, (double *[]){z, dz},
                                (float *[]){errors, errors + count}, error);
}

static void curve_follows_the_solution(void **state)
{
    enum { COUNT = 101 };
    struct hillsweep_plan *plan = make_plan(hill);
    struct hillsweep_error error;
    double t[COUNT], z[COUNT], dz[COUNT], f, g;
    float errors[2 * COUNT];
    uint8_t status;
    (void)state;
    for (size_t i = 0; i < COUNT; i++)
        t[i] = 0.3 + 0.1 * (double)i;
    assert_int_equal(solve_curve(plan, (double[]){0, 4}, COUNT, t, z, dz, errors, &error), 0);
    for (size_t i = 0; i < COUNT; i++) {
        assert_same(z[i], (double)errors[i], cos(2 * t[i]), 1e-14);
        assert_same(dz[i], (double)errors[COUNT + i], -2 * sin(2 * t[i]), 1e-14);
    }
    double q = 1.3, a = 2.1;
    assert_int_equal(
        solve_curve(plan, (double[]){q, a}, 2, (double[]){7, 10}, z, dz, errors, &error), 0);
    assert_int_equal(hillsweep_points(plan, 1, (const double *[]){&q, &a}, (double *[]){&f, &g},
                                      NULL, &status, NULL),
                     0);
    assert_same(f, 1e-9, 1 + z[1], 1e-9);
    assert_same(g, 1e-9, dz[0], 1e-9);
    assert_int_equal(
        solve_curve(plan, (double[]){q, a}, 2, (double[]){7, 7}, z, dz, errors, &error), -1);
    assert_non_null(strstr(error.hint, "times that all increase"));
    hillsweep_plan_destroy(plan);
}

/* A curve ends with the job's times, else with those of its outputs, else after some periods. */
static void curves_end_somewhere(void **state)
{
    static const struct {
        const char *keys;
        double from, to;
    } cases[] = {
        {"\"t\": [1, 7], \"output\": [\"z\"]", 1, 7},
        {"\"t\": [2], \"output\": {\"F\": \"z(5)\"}", 2, 5},
        {"\"period\": 2, \"output\": [\"mu\"]", 0, 24},
        {"\"output\": [\"mu\"]", 0, 6},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char job[256];
        snprintf(job, sizeof job,
                 "{\"equations\": \"z'' + (1 + cos(n*pi*t))*z = 0\", " START ", %s,"
                 " \"grid\": {\"n\": [1, 2]}}",
                 cases[i].keys);
        struct hillsweep_plan *plan = make_plan(job);
        double span[2];
        assert_int_equal(hillsweep_span(plan, (double[]){4}, span, NULL), 0);
        assert_same(span[0], 0, cases[i].from, 1e-15);
        assert_same(span[1], 0, cases[i].to, 1e-12);
        hillsweep_plan_destroy(plan);
    }
}

/* Many times at once are within the errors of a few at a time, also where w jumps, bends or pulses.
 */
static void many_times_are_as_few(void **state)
{
#ifdef SANITIZED
    enum { COUNT = 1000, FEW = 100, POINTS = 1 };
#else
    enum { COUNT = 1000, FEW = 100, POINTS = 12 };
#endif
    static const char *const DRIVES[] = {"cos(2*t)",         "abs(cos(t)) + t/9",
                                         "step(sin(3*t))",   "20*exp(-((t - 5)/0.02)^2)",
                                         "(t - 4.321)^3/50", "max(0, cos(t) - 0.999)*50"};
    struct hillsweep_plan *plans[7] = {make_plan(pendulum)};
    (void)state;
    for (size_t k = 1; k < 7; k++) {
        char job[512];
        snprintf(job, sizeof job,
                 "{\"equations\": \"z'' + (a + q*(%s))*z = 0\", " START ", \"t\": 10,"
                 " \"grid\": {\"q\": [0, 4], \"a\": [-2, 30]}, \"output\": {\"F\": \"z(10)\"}}",
                 DRIVES[k - 1]);
        plans[k] = make_plan(job);
    }
    for (size_t k = 0; k < 7 * POINTS; k++) {
        static double t[COUNT], z[COUNT], dz[COUNT];
        static float error[2 * COUNT];
        const double part = fmod((double)k * 0.618, 1);
        const double at[] = {4 * fmod((double)k * 0.414, 1), k % 7 ? 32 * part - 2 : part};
        for (size_t i = 0; i < COUNT; i++)
            t[i] = 0.1 + 9.9 * (double)i / (COUNT - 1);
        assert_int_equal(solve_curve(plans[k % 7], at, COUNT, t, z, dz, error, NULL), 0);
        for (size_t i = 0; i < COUNT; i += FEW) {
            double few[FEW], few_dz[FEW];
            float few_error[2 * FEW];
            assert_int_equal(
                solve_curve(plans[k % 7], at, FEW, t + i, few, few_dz, few_error, NULL), 0);
            for (size_t j = 0; j < FEW; j++) {
                double e = (double)error[i + j], e_dz = (double)error[COUNT + i + j];
                assert_same(z[i + j], e + (double)few_error[j], few[j], 0);
                assert_same(dz[i + j], e_dz + (double)few_error[FEW + j], few_dz[j], 0);
                assert_true(e < 1e-8 * (1 + fabs(z[i + j]) + fabs(dz[i + j])));
            }
        }
    }
    for (size_t k = 0; k < 7; k++)
        hillsweep_plan_destroy(plans[k]);
}

static int stop_soon(void *arg, size_t done, size_t points)
{
    assert_true(done <= points);
    return ++*(int *)arg > 2;
}

static void callback_cancels(void **state)
{
    struct chart c = chart_create(pendulum);
    struct hillsweep_error error;
    int calls = 0, enough = 2;
    (void)state;
    assert_int_equal(hillsweep_solve(c.plan, c.value, NULL, c.status, 1, stop_soon, &calls, &error),
                     -1);
    assert_int_equal(error.code, HILLSWEEP_CANCELLED);
    assert_int_equal(calls, 3);
    assert_int_equal(
        hillsweep_solve(c.plan, c.value, NULL, c.status, 2, stop_soon, &enough, &error), -1);
    solve(&c, 2); /* the plan is as good as before */
    chart_destroy(&c);
}

static void errors_have_place_and_hint(void **state)
{
    static const char wrong[] = "{\"equations\": \"z' = z\",\n \"gird\": 3}";
    struct hillsweep_plan *plan;
    struct hillsweep_error error;
    (void)state;
    assert_int_equal(hillsweep_plan_create(wrong, strlen(wrong), NULL, &plan, &error), -1);
    assert_null(plan);
    assert_int_equal(error.code, HILLSWEEP_JOB_REFUSED);
    assert_int_equal(error.line, 2);
    assert_string_equal(error.path, "gird");
    assert_non_null(strstr(error.hint, "grid"));
}

/* There is no z'' after t = a. */
static void failed_points_are_counted(void **state)
{
    static const char job[] = "{\"equations\": \"z'' = -z*sqrt(a - t)\", " START ", \"t\": 10,"
                              " \"grid\": {\"a\": [15, 5, 20]}, \"output\": {\"F\": \"z(10)\"}}";
    struct chart c = chart_create(job);
    struct hillsweep_error error;
    (void)state;
    assert_int_equal(hillsweep_solve(c.plan, c.value, c.error, c.status, 1, NULL, NULL, &error), 0);
    assert_int_equal(error.code, HILLSWEEP_POINTS_FAILED);
    assert_non_null(strstr(error.text, "1 of 3 points failed: "));
    assert_true(isnan(c.value[0][1]) && isfinite(c.value[0][2]));
    chart_destroy(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(grid_is_the_workers),       cmocka_unit_test(rows_are_the_grids),
        cmocka_unit_test(points_are_the_grids),      cmocka_unit_test(points_lie_anywhere),
        cmocka_unit_test(points_know_no_neighbours), cmocka_unit_test(curve_follows_the_solution),
        cmocka_unit_test(curves_end_somewhere),      cmocka_unit_test(many_times_are_as_few),
        cmocka_unit_test(callback_cancels),          cmocka_unit_test(errors_have_place_and_hint),
        cmocka_unit_test(failed_points_are_counted),
        cmocka_unit_test(tiles_cover_the_grid_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
