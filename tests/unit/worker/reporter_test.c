/* A task that is stopped again and again, and continued from its checkpoint in a fresh workspace,
 * gives the bytes of an uninterrupted one, under every method. */
#include "common/job/parameter_table.h"
#include "common/job/search_keys.h"
#include "common/results/checkpoint_run.h"
#include "worker/compute/explain.h"
#include "worker/compute/solve.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* Backquotes stand for quotation marks. The longest of the SPANS is the point SLOWEST. */
#define START    "`start`: {`x`: 1, `x'`: 0}, "
#define PENDULUM "`equations`: `x'' + 0.1*x' + sin(x) = 0.1*cos(t)`, " START
#define NOISY    "`equations`: `x'' + x' + x = 0.1*xi`, " START
#define SPANS    "`t`: `T`, `grid`: {`T`: [3, 400, 2, 1500, 5, 100]}, "
#define OUTPUTS  "`output`: {`F`: `max(x) + x(end)^2`, `G`: `mean(x)`}"
#define DUFFING  "`equations`: `x'' + 0.2*x' + x + x^3 = 0.5*cos(w*t)`, " START
#define CARRY    "`carry`: {`along`: `w`, `direction`: `d`}, "
#define AXIS     "`w`: {`from`: 0.8, `to`: 2, `count`: 12}"
#define LINES    CARRY "`grid`: {`d`: [1, -1], " AXIS "}, "
#define LOCAL    "`error_control`: `local`, "

enum { SLOWEST = 3, REPORT_BYTES = 1 << 16 };

static const char *const uneven_jobs[] = {
    PENDULUM SPANS "`solver`: `taylor`, " OUTPUTS,
    PENDULUM SPANS "`solver`: `runge-kutta`, " OUTPUTS,
    PENDULUM SPANS LOCAL "`solver`: `rosenbrock`, `tolerance`: 1e-4, " OUTPUTS,
    PENDULUM SPANS "`error_control`: `statistical`, `output`: `mean(x^2)`",
    PENDULUM SPANS "`events`: {`wall`: {`when`: `x < -0.5`, `set`: {`x'`: `-x'`}}}, " OUTPUTS,
    PENDULUM
    "`t`: `T`, `points`: {`T`: [3, 400, 2, 1500, 5, 100]}, `output`: `sqrt(T - 2.5)*x(end)`",
    PENDULUM
    "`t`: {`from`: 0, `to`: `T`, `count`: 9}, `grid`: {`T`: [3, 400, 2, 1500]}, `output`: `t*x`",
    "`equations`: `x'' + x' + sin(x) = cos(t)*x^2/(x^2 + 1 + 1e-30)`, " START SPANS OUTPUTS,
    "`equations`: `x' = cos(t) - x(t - 1)`, `start`: {`x`: 1}, " SPANS OUTPUTS,
    /* The points with T < 4 blow up. */
    "`equations`: `x'' + sin(x) = 9*(T < 4)*x^3`, " START SPANS OUTPUTS,
    "`equations`: `x'' + sin(x) = 9*(T < 4)*x^3`, " START SPANS "`solver`: `runge-kutta`, " OUTPUTS,
    /* With T = 400, x underflows and should grow back, which is found only at the end. */
    "`equations`: [`x' = 10*tanh(t - 150)*x - x^3`, `y' = cos(9*t)`], `start`: {`x`: 1, `y`: "
    "0}, " LOCAL SPANS OUTPUTS,
    NOISY SPANS "`noise`: {`white`: `xi`, `paths`: 2, `step`: 0.01}, `output`: `sample(x(end))`",
    NOISY SPANS
    "`noise`: {`white`: `xi`, `paths`: 64}, `tolerance`: 0.1, `output`: `expect(x(end))`",
};

static const char *const carried_jobs[] = {
    DUFFING LINES "`t`: `2*pi/w`, " OUTPUTS,
    DUFFING LINES LOCAL "`solver`: `runge-kutta`, `t`: `2*pi/w`, " OUTPUTS,
    DUFFING CARRY "`points`: {`d`: [-1, 1]}, `grid`: {" AXIS "}, `t`: 80, " OUTPUTS,
    DUFFING LINES "`steady`: {`section`: `period`}, `output`: `max(x)`",
    "`equations`: `x' = w - x + 0.1*xi`, `noise`: `xi`, `start`: {`x`: 0}, `t`: 1, " LINES
    "`output`: `sample(x(end))`",
    "`equations`: `x' = w*x^2`, `start`: {`x`: 1}, `t`: 0.15, " LINES OUTPUTS, /* it blows up */
    /* The state underflows, and should grow back later. */
    "`equations`: `x' = (w - 1.3)*x - x^3`, `start`: {`x`: 1}, `t`: 2000, " LOCAL LINES OUTPUTS,
};

struct attempt {
    struct task *task;
    size_t stop_at;  /* the number of points in a checkpoint that ends the attempt */
    struct buf runs; /* the latest checkpoint */
    size_t points, yields;
    uint64_t yield_ms;
    struct point_failure failure; /* the first that has been reported */
    struct running_point slowest;
};

static void note_failure(struct attempt *a, const struct point_failure *failure)
{
    if (failure->reason[0] != '\0' &&
        (a->failure.reason[0] == '\0' || failure->point < a->failure.point))
        a->failure = *failure;
}

static int refuse_repetition(void *arg, size_t points_done)
{
    (void)arg, (void)points_done;
    fail_msg("%s", "a failed point is solved again");
    return 1;
}

/* Each yield counts as yield_ms, and asks for a complete checkpoint. */
static int on_yield(void *arg, size_t points_done)
{
    struct attempt *a = arg;
    struct checkpoint_report *report = &a->task->checkpoint.report;
    (void)points_done;
    a->task->cpu_ns = ++a->yields * a->yield_ms * 1000000;
    note_failure(a, &report->failure);
    if (report->slow_count > 0 && report->slowest[0].cpu_ms > a->slowest.cpu_ms)
        a->slowest = report->slowest[0];
    buf_clear(&a->runs);
    buf_add(&a->runs, report->runs.data, report->runs.len);
    a->points = 0;
    struct checkpoint_run run;
    for (size_t at = 0; checkpoint_run_next(a->runs.data, a->runs.len, &at, &run);)
        a->points += run.count;
    buf_clear(&report->runs);
    report->connection++;
    report->phase = REPORT_REQUESTED;
    return a->points >= a->stop_at;
}

/* Memory that a yield allocates would belong to the solver's arena. */
static struct buf create_buffer(void)
{
    return (struct buf){.data = mem_alloc(REPORT_BYTES, 1), .cap = REPORT_BYTES};
}

/* Continues from a->runs. Returns whether the task has ended. */
static bool run_attempt(const struct job *job, struct job_solver *solver, struct attempt *a)
{
    task_destroy(a->task);
    struct task *t = a->task = task_create(TASK_SOLVE, solver);
    t->count = (uint32_t)job_points(job);
    t->result = tile_result_create(job, t->count);
    if (job->points != NULL)
        buf_add(&t->input, job->points->values, parameter_table_bytes(job));
    t->checkpoint.saved = a->runs;
    t->checkpoint.report.runs = create_buffer();
    a->runs = create_buffer();
    a->yields = 0;
    job_solver_free_workspaces(solver);
    if (solve_task(t, 0, (struct progress){.yield = on_yield, .arg = a}) != 0)
        return false;
    _Atomic uint64_t first_failed = UINT64_MAX;
    t->first_failed = &first_failed;
    explain_first_failure(t, &(struct progress){.yield = refuse_repetition});
    t->first_failed = NULL;
    note_failure(a, &t->failure);
    return true;
}

static struct job *parse_job(const char *keys)
{
    char text[1024];
    const int length = snprintf(text, sizeof text, "{%s, `tiles`: [1, 1]}", keys);
    for (char *quote; (quote = strchr(text, '`')) != NULL;)
        *quote = '"';
    struct job *job;
    struct err err;
    if (job_parse(text, (size_t)length, NULL, &job, &err) != 0)
        fail_msg("%s: %s", text, err.text);
    return job;
}

static bool have_same_bytes(const struct job *job, struct task *one, struct task *other)
{
    const struct checkpoint_run all = {.count = one->count};
    const size_t bytes = checkpoint_run_measure(&all, job);
    unsigned char *encoded = mem_alloc(2, bytes);
    const struct arrays results[] = {tile_result_arrays(one->result, job),
                                     tile_result_arrays(other->result, job)};
    for (size_t i = 0; i < 2; i++)
        checkpoint_run_encode(&all, job, &results[i], encoded + i * bytes);
    const bool is_same = memcmp(encoded, encoded + bytes, bytes) == 0;
    mem_free(encoded);
    return is_same;
}

static void check_job(const char *keys)
{
    struct job *job = parse_job(keys);
    struct buf document = {0};
    job_encode(job, &document);
    struct job_solver *solver = job_solver_create(&document, 1);
    assert_int_equal(job_solver_build(solver, &(struct err){0}), 0);
    struct attempt whole = {.stop_at = SIZE_MAX, .yield_ms = 1},
                   part = {.stop_at = 1, .yield_ms = 100};
    assert_true(run_attempt(job, solver, &whole));
    size_t stops = 0;
    for (; !run_attempt(job, solver, &part); stops++) {
        part.stop_at = part.points + 1;
        if (stops == 2) /* the last run is damaged, so lines continue from different positions */
            part.runs.data[part.runs.len - 1] ^= 1;
    }
    if (stops == 0 || !have_same_bytes(job, whole.task, part.task))
        fail_msg("%s: other bytes, or no checkpoint (%zu stops)", keys, stops);
    assert_string_equal(part.failure.reason, whole.failure.reason);
    if (job_has_carry(job) && part.yields > whole.yields / 3)
        fail_msg("%s: the lines were solved again", keys);
    if (!job_has_carry(job) &&
        (whole.slowest.index != SLOWEST || strcmp(whole.slowest.parameters, "T = 1500") != 0))
        fail_msg("%s: the slowest point is said to be at %s", keys, whole.slowest.parameters);
    part.stop_at = SIZE_MAX; /* so that postponed points end in the same attempt */
    buf_clear(&part.runs);
    assert_true(run_attempt(job, solver, &part) && have_same_bytes(job, whole.task, part.task));
    task_destroy(whole.task);
    task_destroy(part.task);
    buf_fini(&whole.runs);
    buf_fini(&part.runs);
    job_solver_destroy(solver);
    job_destroy(job);
}

static void quick_points_are_reported_before_slow_ones(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof uneven_jobs / sizeof *uneven_jobs; i++)
        check_job(uneven_jobs[i]);
}

static void slow_points_of_a_group_are_postponed(void **state)
{
    (void)state;
    check_job(PENDULUM SPANS "`output`: `max(abs(x - mean(x)))`");
    check_job("`equations`: `x' = a + cos(t + t^2/1000) - x^3`, `start`: {`x`: 1}, " SPANS
              "`find`: {`a`: 1}, `such_that`: `x(end) = 2`, `output`: [`a`]");
    check_job("`equations`: `x'' + x' + sin(x) = cos(2*pi*t)`, " START
              "`grid`: {`T`: [3, 4, 2, 1500]}, `steady`: {`section`: `T`}, " OUTPUTS);
}

static void lines_continue_from_their_states(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof carried_jobs / sizeof *carried_jobs; i++)
        check_job(carried_jobs[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(quick_points_are_reported_before_slow_ones),
        cmocka_unit_test(slow_points_of_a_group_are_postponed),
        cmocka_unit_test(lines_continue_from_their_states),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
