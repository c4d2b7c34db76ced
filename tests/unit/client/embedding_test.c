/* The library inside a host program that has small stacks or another floating-point mode. */
#include "client/library/hillsweep.h"

#include <fenv.h>
#include <glob.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#ifdef __x86_64__
#include <xmmintrin.h>
#endif

#include <cmocka.h>

#define EXAMPLES TRUTH_FOLDER "/../../client/examples/oscillators"

#define START "\"start\": {\"z\": 1, \"z'\": 0}"

#ifdef SANITIZED
enum { STACK_BYTES = 2 << 20, EXAMPLE_STRIDE = 3 }; /* frames have red zones */
#else
enum { STACK_BYTES = 256 << 10, EXAMPLE_STRIDE = 1 };
#endif

enum { OUTPUTS_MAX = 320, AXES_MAX = 6, ROOM = 4096, POINTS_MAX = 2048 };
enum { TRAPS = FE_INVALID | FE_DIVBYZERO | FE_OVERFLOW };

/* A job, and a hash of all that the library computes for it. */
struct trial {
    const char *job;
    uint64_t hash;
    int failures;
};

static void add_to_hash(struct trial *t, const void *data, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++)
        t->hash = 31 * t->hash + ((const unsigned char *)data)[i];
}

/* The point `at`, or without one the first row, which has `points` points. */
static void solve_some(struct trial *t, const struct hillsweep_plan *plan, const double *const *at,
                       size_t points)
{
    const struct hillsweep_layout *l = hillsweep_plan_layout(plan);
    double *values[OUTPUTS_MAX];
    float *errors[OUTPUTS_MAX];
    uint8_t status[POINTS_MAX];
    for (size_t k = 0; k < l->output_count; k++) {
        values[k] = calloc(points * l->outputs[k].values, sizeof(double));
        errors[k] = calloc(points * l->outputs[k].values, sizeof(float));
    }
    t->failures -= at ? hillsweep_points(plan, 1, at, values, errors, status, NULL)
                      : hillsweep_solve_rows(plan, 0, 1, values, errors, status, NULL, NULL, NULL);
    for (size_t k = 0; k < l->output_count; k++) {
        add_to_hash(t, values[k], points * l->outputs[k].values * sizeof(double));
        add_to_hash(t, errors[k], points * l->outputs[k].values * sizeof(float));
        free(values[k]);
        free(errors[k]);
    }
}

/* Makes every kind of call, without arithmetic of its own. */
static void *use_library(void *arg)
{
    struct trial *t = arg;
    struct hillsweep_plan *plan;
    if (hillsweep_plan_create(t->job, strlen(t->job), EXAMPLES, &plan, NULL) != 0) {
        t->failures++;
        return NULL;
    }
    const struct hillsweep_layout *l = hillsweep_plan_layout(plan);
    const double *at[AXES_MAX];
    double point[AXES_MAX], span[2], z[2];
    size_t row = 1;
    for (size_t i = 0; i < l->axis_count; i++) {
        row = l->axes[i].count;
        at[i] = &l->axes[i].values[row / 2];
        point[i] = *at[i];
    }
    solve_some(t, plan, at, 1);
    if (row <= POINTS_MAX)
        solve_some(t, plan, NULL, row);
    t->failures -= hillsweep_span(plan, point, span, NULL);
    if (hillsweep_trajectory(plan, point, 2, span, 1, &(size_t){0}, (double *[]){z}, NULL, NULL) ==
        0)
        add_to_hash(t, z, sizeof z);
    hillsweep_plan_destroy(plan);
    return NULL;
}

static void solve_on_small_stack(const char *job)
{
    struct trial trial = {.job = job};
    pthread_attr_t attributes;
    pthread_t thread;
    pthread_attr_init(&attributes);
    assert_int_equal(pthread_attr_setstacksize(&attributes, STACK_BYTES), 0);
    assert_int_equal(pthread_attr_setguardsize(&attributes, 1 << 20), 0); /* no frame skips it */
    assert_int_equal(pthread_create(&thread, &attributes, use_library, &trial), 0);
    pthread_join(thread, NULL);
    pthread_attr_destroy(&attributes);
    assert_int_equal(trial.failures, 0);
}

static void solve_with_traps(const char *job)
{
    struct trial trial = {.job = job};
    feenableexcept(TRAPS);
    use_library(&trial);
    fesetenv(FE_DFL_ENV);
    assert_int_equal(trial.failures, 0);
}

static void enter_strange_mode(void)
{
    fesetround(FE_UPWARD);
    feenableexcept(TRAPS);
#ifdef __x86_64__
    _mm_setcsr(_mm_getcsr() | 0x8040); /* flush-to-zero and denormals-are-zero */
#endif
}

static void solve_in_strange_mode(const char *job)
{
    struct trial usual = {.job = job}, trial = {.job = job};
    use_library(&usual);
    enter_strange_mode();
    int traps_before = fegetexcept();
    use_library(&trial);
    int rounding = fegetround(), traps = fegetexcept();
    fesetenv(FE_DFL_ENV);
    assert_int_equal(trial.failures, 0);
    assert_int_equal(trial.hash, usual.hash);
    assert_int_equal(rounding, FE_UPWARD);
    assert_int_equal(traps, traps_before);
}

static void check_examples(void (*check)(const char *job))
{
    glob_t files;
    assert_int_equal(glob(EXAMPLES "/*.json", 0, NULL, &files), 0);
    assert_int_equal(glob(EXAMPLES "/../*.json", GLOB_APPEND, NULL, &files), 0);
    for (size_t i = 0; i < files.gl_pathc; i += EXAMPLE_STRIDE) {
        char job[ROOM] = "";
        FILE *file = fopen(files.gl_pathv[i], "r");
        assert_non_null(file);
        assert_in_range(fread(job, 1, ROOM - 1, file), 1, ROOM - 2);
        fclose(file);
        check(job);
    }
    globfree(&files);
}

static void examples_need_little_stack(void **state)
{
    (void)state;
    check_examples(solve_on_small_stack);
}

static void examples_raise_no_signal_under_traps(void **state)
{
    (void)state;
    check_examples(solve_with_traps);
}

static void examples_ignore_the_hosts_mode(void **state)
{
    (void)state;
    check_examples(solve_in_strange_mode);
}

static void a_subnormal_error_is_kept(void **state)
{
    (void)state;
    solve_in_strange_mode("{\"equations\": \"z'' = -2*z\", " START
                          ", \"t\": 1, \"output\": {\"F\": \"1.05e-34*z(1)\"}}");
}

/* A thousand bisections of the span lie between its end and the jump. */
static void deep_subdivisions_need_little_stack(void **state)
{
    (void)state;
    solve_on_small_stack("{\"equations\": \"z'' = -(1e4 + cos(t) + step(t - 1e-300))*z\", " START
                         ", \"t\": 2, \"output\": {\"F\": \"z(2)\"}}");
}

/* A stiff ring with the most states, each of which is an output. */
static void many_states_need_little_stack(void **state)
{
    enum { STATES = 256 };
    char *job;
    size_t length;
    FILE *text = open_memstream(&job, &length);
    (void)state;
    fputs("{\"t\": 1, \"equations\": [", text);
    for (int i = 0; i < STATES; i++)
        fprintf(text, "%s\"x%d' = x%d - 1e6*(x%d - 1)\"", i > 0 ? "," : "", i, (i + 1) % STATES, i);
    fputs("], \"start\": {", text);
    for (int i = 0; i < STATES; i++)
        fprintf(text, "%s\"x%d\": 1", i > 0 ? "," : "", i);
    fputs("}, \"output\": {", text);
    for (int i = 0; i < STATES; i++)
        fprintf(text, "%s\"end%d\": \"x%d(1)\"", i > 0 ? "," : "", i, i);
    fputs("}}", text);
    assert_int_equal(fclose(text), 0);
    solve_on_small_stack(job);
    free(job);
}

static int note_rounding(void *rounding, size_t done, size_t points)
{
    (void)done, (void)points;
    *(int *)rounding &= fegetround() == FE_UPWARD;
    return 0;
}

static void threads_ignore_the_hosts_mode_and_callbacks_keep_it(void **state)
{
    enum { POINTS = 128 * 128 };
    static const char job[] = "{\"equations\": \"z'' + (a + q*cos(2*t))*z = 0\", " START
                              ", \"t\": 10, \"output\": {\"F\": "
                              "\"z(10)\"}, \"grid\": {\"q\":"
                              " {\"from\": 0, \"to\": 2, \"count\": 128}, \"a\": {\"from\": 0, "
                              "\"to\": 7, \"count\": 128}}}";
    static double expected[POINTS], values[POINTS];
    static uint8_t status[POINTS];
    struct hillsweep_plan *plan;
    int is_kept = 1;
    (void)state;
    assert_int_equal(hillsweep_plan_create(job, strlen(job), NULL, &plan, NULL), 0);
    int rc = hillsweep_solve(plan, (double *[]){expected}, NULL, status, 1, NULL, NULL, NULL);
    enter_strange_mode();
    rc |=
        hillsweep_solve(plan, (double *[]){values}, NULL, status, 4, note_rounding, &is_kept, NULL);
    fesetenv(FE_DFL_ENV);
    hillsweep_plan_destroy(plan);
    assert_int_equal(rc, 0);
    assert_true(is_kept);
    assert_memory_equal(values, expected, sizeof values);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(threads_ignore_the_hosts_mode_and_callbacks_keep_it),
        cmocka_unit_test(a_subnormal_error_is_kept),
        cmocka_unit_test(examples_raise_no_signal_under_traps),
        cmocka_unit_test(examples_ignore_the_hosts_mode),
        cmocka_unit_test(examples_need_little_stack),
        cmocka_unit_test(deep_subdivisions_need_little_stack),
        cmocka_unit_test(many_states_need_little_stack),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
