/* The trials that advise a long job. Their clock counts the solver's yields, which follow a fixed
 * amount of work, so no outcome depends on the machine's speed. */
#include "common/sweep/control_trial.h"
#include "common/sweep/method_trial.h"
#include "common/sweep/running_advice.h"
#include "common/sweep/step_trial.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define PENDULUM                                                                                   \
    "\"equations\": \"x'' = -k*sin(x)\", \"start\": {\"x\": 1, \"x'\": 0}, \"output\": "           \
    "\"x(end)\", "

static int64_t count_readings(void)
{
    static int64_t ns;
    return ns += 1000000;
}

static const struct trial_limits limits = {.seconds = 0.2, .cpu_ns = count_readings};

static struct job *read_job(const char *text)
{
    struct err err = {0};
    struct job *job;
    if (job_parse(text, strlen(text), NULL, &job, &err) != 0)
        fail_msg("%s", err.text);
    return job;
}

static struct step_trial try_steps(const char *text)
{
    struct job *job = read_job(text);
    const struct step_trial trial = step_trial_run(job, &limits);
    job_destroy(job);
    return trial;
}

static void the_forecast_is_that_of_the_slowest_point(void **state)
{
    (void)state;
    const double one = try_steps("{" PENDULUM "\"t\": 1e8, \"grid\": {\"k\": [1]}}").steps;
    const double three =
        try_steps("{" PENDULUM "\"t\": 1e8, \"grid\": {\"k\": [1e-4, 4, 1]}}").steps;
    assert_true(one > 2e7 && three > 1.8 * one && three < 2.2 * one);
}

static void shrinking_steps_are_noticed(void **state)
{
    (void)state;
    const struct step_trial chirp =
        try_steps("{" PENDULUM "\"t\": 1e6, \"let\": {\"k\": \"1 + t^2\"}}");
    assert_true(chirp.steps > 0 && chirp.is_growing);
}

static void jobs_that_can_finish_get_no_warning(void **state)
{
    (void)state;
    static const char *const jobs[] = {
        "{" PENDULUM "\"t\": 1e6, \"grid\": {\"k\": [1]}}",
        "{" PENDULUM "\"t\": 1e8, \"grid\": {\"k\": [1]}, \"max_steps\": 2e9}",
        ("{" PENDULUM "\"t\": 1e8, \"grid\": {\"k\": [1]},"
         " \"events\": {\"late\": {\"when\": \"x*t > 1e6\", \"stop\": true}}}"),
        "{" PENDULUM "\"t\": 1e9, \"let\": {\"k\": \"1e5/(1 + t)^2\"}}", /* it slows down */
    };
    for (size_t i = 0; i < sizeof jobs / sizeof *jobs; i++)
        if (try_steps(jobs[i]).steps != 0)
            fail_msg("%s", jobs[i]);
}

static void a_running_job_is_warned_once(void **state)
{
    (void)state;
    struct job *job = read_job("{" PENDULUM "\"t\": 1e8, \"grid\": {\"k\": [1]}}");
    struct running_advice advice = {.job = job};
    assert_true(running_advice_schedule(&advice, 1, 0) == 0);
    assert_true(running_advice_schedule(&advice, 4, 0) > 0);
    running_advice_try(&advice, &limits);
    assert_non_null(strstr(advice.text, "set \"max_steps\""));
    assert_true(running_advice_schedule(&advice, 1000, 0) == 0);
    assert_true(running_advice_schedule(&advice, 1000, 0.1) > 0);
    assert_int_equal(advice.due, RUNNING_TRIAL_CONTROL);
    job_destroy(job);
}

/* Returns whether a long run of diffusion on a plane is advised to loosen its tolerance. */
static bool advises_tolerance(double diffusivity, double tolerance)
{
    struct buf text = {0};
    buf_printf(&text,
               "{\"equations\": \"u[j,k]' = D*(u[(j + 1) %% 40, k] + u[(j - 1) %% 40, k] + "
               "u[j, (k + 1) %% 40] + u[j, (k - 1) %% 40] - 4*u[j,k])\", \"index\": {\"j\": 40, "
               "\"k\": 40}, \"start\": {\"u[j,k]\": \"sin(j)\"}, \"output\": \"u[0,0](end)\", "
               "\"t\": 1, \"grid\": {\"D\": [%g]}, \"tolerance\": %g}",
               diffusivity, tolerance);
    struct job *job = read_job(buf_text(&text));
    struct running_advice advice = {.job = job,
                                    .finished = RUNNING_TRIAL_STEPS | RUNNING_TRIAL_MORE_STEPS};
    assert_true(running_advice_schedule(&advice, 1000, 0.1) > 0);
    running_advice_try(&advice, &limits);
    assert_null(strstr(advice.text, "error_control"));
    job_destroy(job);
    buf_fini(&text);
    return strstr(advice.text, "Chebyshev steps") != NULL;
}

static void a_large_system_gets_advice_on_its_tolerance(void **state)
{
    (void)state;
    assert_true(advises_tolerance(2000, 1e-9));
    assert_false(advises_tolerance(1, 1e-9));
    assert_false(advises_tolerance(2000, 5e-4));
}

/* With global errors, each of these chaotic points is repeated at the smallest tolerance. */
static void check_control(const char *output, const char *expected)
{
    struct buf text = {0};
    char advice[TRIAL_TEXT_MAX];
    buf_printf(&text,
               "{\"equations\": \"x' = 2*x(t - d)/(1 + x(t - d)^10) - x\", \"start\": {\"x\": 0.5},"
               " \"grid\": {\"d\": {\"from\": 2.5, \"to\": 3, \"count\": 1000000}}, \"t\": 600,"
               " \"tolerance\": 1e-3, \"output\": \"%s\"}",
               output);
    struct job *job = read_job(buf_text(&text));
    const struct control_trial trial = control_trial_run(job, &limits);
    assert_true(trial.factor > 1);
    struct control_trial costly = trial;
    costly.factor = 7.5;
    assert_true(control_trial_advise(job, &costly, advice));
    assert_non_null(strstr(advice, expected));
    assert_non_null(strstr(advice, " 7 times faster"));
    job_destroy(job);
    buf_fini(&text);
}

static void the_advised_control_suits_the_outputs(void **state)
{
    (void)state;
    check_control("mean(x, t > 100)", "\"statistical\" was");
    check_control("max(x, t > 100)", "\"local\" was");
    check_control("mean(x + t/100)", "\"local\" was");
}

static const char *try_methods(const char *solver)
{
    struct buf text = {0};
    buf_printf(&text,
               "{" PENDULUM "\"t\": 1000, \"grid\": {\"k\": [1, 2, 3, 4]}, \"tolerance\": 1e-11, "
               "\"error_control\": \"local\", \"solver\": \"%s\"}",
               solver);
    struct job *job = read_job(buf_text(&text));
    const struct method_trial trial = method_trial_run(job, &limits);
    job_destroy(job);
    buf_fini(&text);
    return trial.solver;
}

static void only_a_much_faster_method_is_advised(void **state)
{
    (void)state;
    assert_non_null(try_methods("rosenbrock"));
    assert_null(try_methods("auto"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_forecast_is_that_of_the_slowest_point),
        cmocka_unit_test(shrinking_steps_are_noticed),
        cmocka_unit_test(jobs_that_can_finish_get_no_warning),
        cmocka_unit_test(a_running_job_is_warned_once),
        cmocka_unit_test(a_large_system_gets_advice_on_its_tolerance),
        cmocka_unit_test(the_advised_control_suits_the_outputs),
        cmocka_unit_test(only_a_much_faster_method_is_advised),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
