/* What a job would cost: a text and its document give the same answer, in bounded time, and a bad
 * job its reason. */
#include "common/sweep/probe.h"
#include "common/migration/migration.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define GRID(n)                                                                                    \
    "\"grid\": {\"q\": {\"from\": 0, \"to\": 4, \"count\": " #n "},"                               \
    " \"a\": {\"from\": -2, \"to\": 7, \"count\": " #n "}}, \"output\": {\"F\": \"z(10)\"}}"
#define EQUATION                                                                                   \
    "{\"equations\": \"z'' + (a + q*cos(2*t))*z = 0\", \"start\": {\"z\": 1, \"z'\": 0}, \"t\": "  \
    "10, "

static int try_read(const void *bytes, size_t len, struct job **job, struct err *err)
{
    return migration_read((struct migration_input){.bytes = bytes, .len = len}, job, err);
}

static struct job *read_job(const void *text, size_t len)
{
    struct err err = {0};
    struct job *job;
    if (try_read(text, len, &job, &err))
        fail_msg("%s", err.text);
    return job;
}

/* The probe reads its clock whenever the solver yields, which it does after a fixed amount of work.
 * The number of readings therefore measures work, and is the same in every run. */
static int64_t count_readings(void)
{
    static int64_t ns;
    return ns += 200000;
}

static int64_t stand_still(void)
{
    return 0;
}

static struct probe_report probe(const struct job *job, double cores)
{
    struct probe_report report;
    struct err err = {0};
    if (probe_run(job, 2, cores, &(struct probe_clock){count_readings, stand_still}, &report, &err))
        fail_msg("%s", err.text);
    return report;
}

static void check_small(struct job *job)
{
    const struct probe_report r = probe(job, 2);
    assert_int_equal(r.points, 400);
    assert_int_equal(r.result_bytes, 400 * 13);
    assert_true(r.wire_bytes > 400 * 8 && r.wire_bytes <= 400 * 13); /* solved by themselves */
    assert_int_equal(r.threads, 2);
    assert_int_equal(r.samples.points, 400); /* it fits as it is */
    assert_int_equal(r.samples.done, 400);
    assert_true(r.point_ns > 0);
    assert_true(r.seconds > 0);
    assert_true(r.samples.worst_error > 0);
    assert_string_equal(r.samples.failed_reason, "");
    job_destroy(job);
}

static void a_text_and_its_document(void **state)
{
    (void)state;
    static const char text[] = EQUATION GRID(20);
    struct job *job = read_job(text, strlen(text));
    struct buf document = {0};
    job_encode(job, &document);
    check_small(job);
    check_small(read_job(document.data, document.len));
    buf_fini(&document);
}

/* Of a grid of 10^9 points only samples are solved. */
static void a_large_grid_is_sampled(void **state)
{
    (void)state;
    static const char text[] = EQUATION GRID(30000);
    struct job *job = read_job(text, strlen(text));
    const struct probe_report r = probe(job, 2);
    assert_true(r.samples.points > 0 && r.samples.points < 30000000);
    assert_true(r.wire_bytes > 0);
    assert_true(r.seconds > 0);
    job_destroy(job);
}

/* The last of nine tiles is far too expensive to be solved whole, but counts for a ninth of the
 * grid. Weighted by solved points, its cost would be hidden by the eight cheap tiles. A Floquet
 * chart keeps the probe from timing scattered points instead. Its coefficient is not of the form
 * a + q w(t), so the last tile is integrated, and its work shows in the clock's readings. */
static void an_expensive_region_counts_by_its_area(void **state)
{
    (void)state;
#define HILL(k, rows)                                                                              \
    "{\"equations\": \"z'' = -k^2*exp(x*cos(t))*z\", \"start\": {\"z\": 1, \"z'\": 0}, "           \
    "\"t\": 20, \"period\": \"2*pi\", \"tiles\": [" #rows ", 1], \"grid\": {\"k\": " k ", "        \
    "\"x\": {\"from\": 0.1, \"to\": 0.5, \"count\": 8192}}, \"output\": \"nu\"}"
    static const char uneven[] = HILL("[0.1, 0.11, 0.12, 0.13, 0.14, 0.15, 0.16, 0.17, 600]", 9);
    static const char cheap[] = HILL("[0.1, 0.11, 0.12, 0.13, 0.14, 0.15, 0.16, 0.17]", 8);
    struct job *a = read_job(uneven, strlen(uneven)), *b = read_job(cheap, strlen(cheap));
    const struct probe_report r = probe(a, 2);
    assert_false(r.samples.has_scattered);
    assert_true(r.point_ns > 8 * probe(b, 2).point_ns);
    job_destroy(a);
    job_destroy(b);
}

/* The first of 36 tiles has nearly all of the cost, and is not among the nine sample tiles. */
static void a_cost_between_the_sample_tiles_is_found(void **state)
{
    (void)state;
#define BAND(height)                                                                               \
    "{\"equations\": \"z'' = -(1 + " height "*step(0.02 - k))*sin(z)\", \"t\": 5,"                 \
    " \"start\": {\"z\": \"x\", \"z'\": 0},"                                                       \
    " \"tiles\": [36, 1], \"grid\": {\"k\": {\"from\": 0, \"to\": 1, \"count\": 36},"              \
    " \"x\": {\"from\": 0.1, \"to\": 1, \"count\": 128}}, \"output\": {\"F\": \"z(5)\"}}"
    static const char uneven[] = BAND("2e5"), cheap[] = BAND("1");
    struct job *a = read_job(uneven, strlen(uneven)), *b = read_job(cheap, strlen(cheap));
    assert_true(probe(a, 2).point_ns > 3 * probe(b, 2).point_ns);
    job_destroy(a);
    job_destroy(b);
}

/* Each tile takes more than its share of the budget, and no point ends before the tile does. */
static void a_short_tile_is_solved_to_its_end(void **state)
{
    (void)state;
#ifdef SANITIZED /* a tile takes about as long as in the release build */
#define TIMES "{\"from\": 0, \"to\": 6000, \"count\": 4000}"
#else
#define TIMES "{\"from\": 0, \"to\": 30000, \"count\": 20000}"
#endif
    static const char text[] =
        "{\"equations\": [\"x'' = -k*sin(x) + y\", \"y' = -y\"], \"t\": " TIMES ","
        " \"start\": {\"x\": 1, \"x'\": 0, \"y\": 0}, \"tolerance\": 1e-4,"
        " \"tiles\": [1, 9], \"grid\": {\"k\": {\"from\": 1, \"to\": 1.001, \"count\": 18}},"
        " \"output\": {\"F\": \"x\"}}";
    struct job *job = read_job(text, strlen(text));
    assert_true(probe(job, 2).samples.points > 0);
    job_destroy(job);
}

/* Scattered points would show the cost of the chart without its interpolation. */
static void an_interpolated_chart_is_timed_by_tiles(void **state)
{
    (void)state;
#define COUPLED(solver)                                                                            \
    "{\"equations\": [\"x'' + (1 + q*cos(W*t))*x = y/3\", \"y'' + 2*y = x/3\"], \"solver\": "      \
    "\"" solver "\", \"tiles\": [4, 4], \"grid\": {\"W\": {\"from\": 1, \"to\": 4, \"count\": 500}," \
    " \"q\": {\"from\": 0, \"to\": 1, \"count\": 500}}, \"output\": [\"mu\"]}"
    static const char fitted[] = COUPLED("auto"), direct[] = COUPLED("point");
    struct job *a = read_job(fitted, strlen(fitted)), *b = read_job(direct, strlen(direct));
    assert_false(probe(a, 2).samples.has_scattered);
    assert_true(probe(b, 2).samples.has_scattered);
    job_destroy(a);
    job_destroy(b);
}

/* The grid has two points that do not end in time. Scattered ones would be the same two. */
static void a_small_grid_has_no_scattered_points(void **state)
{
    (void)state;
    static const char text[] =
        "{\"equations\": \"x'' = -k*sin(x)\", \"start\": {\"x\": 1, \"x'\": 0}, \"t\": 1e6,"
        " \"grid\": {\"k\": [1, 2]}, \"output\": {\"F\": \"x(end)\"}}";
    struct job *job = read_job(text, strlen(text));
    const struct probe_report r = probe(job, 2);
    assert_int_equal(r.samples.points, 0);
    assert_false(r.samples.has_scattered);
    job_destroy(job);
}

/* A trial would finish these short points, but could not stop within a step of a long one. */
static void a_huge_matrix_is_priced_without_a_trial(void **state)
{
    (void)state;
    static const char text[] =
        "{\"index\": {\"j\": 1750, \"k\": 1750}, \"start\": {\"x\": 1}, \"t\": 0.001,"
        " \"equations\": \"x[j]' = -x[j] + sum(x[k]/(1 + j + k), k)\","
        " \"output\": {\"F\": \"x[0](end)\"}}";
    struct job *job = read_job(text, strlen(text));
    const struct probe_report r = probe(job, 2);
    assert_int_equal(r.samples.points, 0);
    assert_true(r.planned_ns == job_point_cost_ns(job) && r.seconds > 0);
    job_destroy(job);
}

/* Two threads that may use half a core take as long as half a thread. */
static void a_quota_makes_it_longer(void **state)
{
    (void)state;
    static const char text[] = EQUATION GRID(20);
    struct job *job = read_job(text, strlen(text));
    const struct probe_report r = probe(job, 0.5);
    double expected = r.setup_ms * 1e-3 + 400 * r.point_ns * 1e-9 / 0.5;
    assert_true(fabs(r.seconds / expected - 1) < 1e-9);
    job_destroy(job);
}

static void a_bad_job_is_refused(void **state)
{
    (void)state;
    struct job *job;
    struct err err = {0};
    assert_int_equal(try_read("{", 1, &job, &err), -1);
    assert_int_equal(err.code, ERR_JOB_REFUSED);
    assert_int_equal(try_read("", 0, &job, &err), -1);
    assert_int_equal(try_read("\0\0\0\0\0\0\0\0\0", 9, &job, &err), -1);
}

static int64_t count_slow_readings(void)
{
    return 10 * count_readings();
}

/* The cost of a point falls a hundredfold along the line. */
static struct probe_report probe_line(int direction)
{
    struct buf text = {0};
    buf_printf(&text,
               "{\"equations\": \"x'' + 0.1*x' + x + x^3 = 0.1*cos(t)\", \"t\": \"100/w\","
               " \"start\": {\"x\": 0, \"x'\": 0}, \"output\": \"x(100/w)\","
               " \"carry\": {\"along\": \"w\", \"direction\": \"d\"}, \"grid\": {\"d\": [%d],"
               " \"w\": {\"from\": 0.01, \"to\": 1, \"count\": 8000}}}",
               direction);
    struct job *job = read_job(text.data, text.len);
    struct probe_report report;
    assert_int_equal(
        probe_run(job, 2, 2, &(struct probe_clock){count_slow_readings, stand_still}, &report, NULL),
        0);
    job_destroy(job);
    buf_fini(&text);
    return report;
}

static void a_long_line_is_sampled_all_along(void **state)
{
    (void)state;
    const struct probe_report up = probe_line(1), down = probe_line(-1);
    assert_int_equal(up.samples.points, 0);
    assert_true(up.point_ns < 2 * down.point_ns && down.point_ns < 2 * up.point_ns);
    assert_true(up.seconds >= 8000 * up.point_ns * 1e-9); /* the second thread cannot help */
}

static double probe_run_ns(const char *keys, double end)
{
    struct buf text = {0};
    buf_printf(&text,
               "{%s, \"t\": %g, \"tolerance\": 1e-6, \"tiles\": [1, 1],"
               " \"grid\": {\"c\": {\"from\": 1, \"to\": 2, \"count\": 32}}}",
               keys, end);
    struct job *job = read_job(text.data, text.len);
    struct probe_report r;
    assert_int_equal(
        probe_run(job, 2, 2, &(struct probe_clock){count_slow_readings, stand_still}, &r, NULL), 0);
    assert_int_equal(r.samples.points, 0);
    job_destroy(job);
    buf_fini(&text);
    return r.point_ns;
}

/* Selecting the steps of these runs takes about as long as the planner's whole trial. */
static void a_long_run_is_extrapolated(void **state)
{
    (void)state;
    static const char neuron[] =
        "\"equations\": \"v' = c + v^2 + xi\", \"noise\": \"xi\", \"start\": {\"v\": -2},"
        " \"events\": {\"spike\": {\"when\": \"v > 5\", \"set\": {\"v\": -2}}},"
        " \"output\": \"sample(count(spike))\"";
    const double ratio = probe_run_ns(neuron, 4e6) / probe_run_ns(neuron, 4e5);
    assert_true(ratio > 5 && ratio < 20);
}

/* The planner cannot tell how many steps and trials a search takes. */
static void an_unfinished_search_has_a_lower_bound(void **state)
{
    (void)state;
    static const char text[] =
        "{\"equations\": \"x'' = cos(t) - 0.1*x' - k*x^3\", \"start\": {\"x\": 0, \"x'\": 0},"
        " \"steady\": {\"section\": \"period\", \"after\": 1e9}, \"max_steps\": 1e9,"
        " \"grid\": {\"k\": [1e6]}, \"output\": \"x(0)\"}";
    struct job *job = read_job(text, sizeof text - 1);
    const struct probe_report r = probe(job, 2);
    assert_int_equal(r.samples.points, 0);
    assert_true(r.is_lower_bound);
    assert_true(r.seconds > 1 && r.seconds < 3);
    job_destroy(job);
}

static double probe_point_ns(const char *beginning, int count)
{
    struct buf text = {0};
    buf_printf(&text, "%s%d}}}", beginning, count);
    struct job *job = read_job(text.data, text.len);
    const double ns = probe(job, 2).point_ns;
    job_destroy(job);
    buf_fini(&text);
    return ns;
}

/* The short line is solved completely. The long one has closer guesses, so it is no slower. */
static void a_continuation_is_timed_in_its_order(void **state)
{
    (void)state;
    static const char job[] =
        "{\"equations\": \"x' = 0\", \"start\": {\"x\": \"a\"}, \"t\": 1, \"find\": {\"a\": 0},"
        " \"such_that\": \"sinh(x(end) - p) = 0\", \"output\": [\"a\"], \"carry\": \"p\","
        " \"grid\": {\"p\": {\"from\": 0, \"to\": 50, \"count\": ";
    assert_true(probe_point_ns(job, 8000) < 1.5 * probe_point_ns(job, 100));
}

static void the_lines_of_a_tile_share_the_threads(void **state)
{
    (void)state;
    static const char text[] =
        "{\"equations\": \"x'' + c*x' + sin(x) = cos(w*t)\", \"start\": {\"x\": 0, \"x'\": 0},"
        " \"t\": 1e4, \"output\": \"max(x)\", \"carry\": \"w\","
        " \"grid\": {\"c\": [1, 2], \"w\": {\"from\": 1, \"to\": 2, \"count\": 1000}}}";
    struct job *job = read_job(text, strlen(text));
    const struct probe_report r = probe(job, 2);
    assert_int_equal(r.tiles, 1);
    assert_true(r.seconds < 0.6 * probe(job, 1).seconds);
    job_destroy(job);
}

/* The planner prices a single point as ten, although the cells of this one fill the lanes. */
static void a_long_lattice_is_extrapolated(void **state)
{
    (void)state;
    static const char text[] =
        "{\"index\": {\"j\": 500}, \"start\": {\"x[j]\": \"sin(j*j)\", \"x[j]'\": 0}, \"t\": 1e5,"
        " \"equations\": \"x[j]'' = x[(j + 1) % 500] + x[(j - 1) % 500] - 2*x[j] - x[j]^3\","
        " \"output\": \"x[0](end)\", \"tolerance\": 1e-6, \"error_control\": \"local\"}";
    struct job *job = read_job(text, strlen(text));
    const struct probe_report r = probe(job, 2);
    assert_true(r.point_ns < 9 * r.planned_ns);
    assert_true(r.seconds >= r.point_ns * 1e-9); /* the second thread cannot help */
    job_destroy(job);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_text_and_its_document),
        cmocka_unit_test(a_large_grid_is_sampled),
        cmocka_unit_test(an_expensive_region_counts_by_its_area),
        cmocka_unit_test(a_cost_between_the_sample_tiles_is_found),
        cmocka_unit_test(a_short_tile_is_solved_to_its_end),
        cmocka_unit_test(an_interpolated_chart_is_timed_by_tiles),
        cmocka_unit_test(a_long_line_is_sampled_all_along),
        cmocka_unit_test(a_long_run_is_extrapolated),
        cmocka_unit_test(an_unfinished_search_has_a_lower_bound),
        cmocka_unit_test(a_continuation_is_timed_in_its_order),
        cmocka_unit_test(the_lines_of_a_tile_share_the_threads),
        cmocka_unit_test(a_long_lattice_is_extrapolated),
        cmocka_unit_test(a_small_grid_has_no_scattered_points),
        cmocka_unit_test(a_huge_matrix_is_priced_without_a_trial),
        cmocka_unit_test(a_quota_makes_it_longer),
        cmocka_unit_test(a_bad_job_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
