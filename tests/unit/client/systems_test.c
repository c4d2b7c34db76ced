/* Jobs with "equations" against the reference values in tests/truth/systems. Every value must lie
 * within its stated error, and that error must be small.
 *
 * A problem has a job, points with the values of its outputs, and the relative `accuracy` of those
 * values. literature.json has models from the sources that it names, solved by heyoka in quadruple
 * precision and rounded to 15 digits; Lorenz's Lyapunov exponent is the published one. make_detest
 * writes the other files. */
#include "client/library/hillsweep.h"
#include "common/job/job.h"
#include "common/json/json.h"
#include "tests/unit/setting.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define ERROR_MAX 1e-4 /* of max(1, |value|), unless the problem has an `error_max` */

enum { LENGTH_MAX = 4 }; /* of an output */

static struct json *read_problems(const char *name)
{
    static const struct json_limits limits = {1 << 20, 1 << 16, 1 << 16};
    char path[512], block[4096];
    struct buf text = {0};
    struct json *root;
    snprintf(path, sizeof path, "%s/systems/%s", TRUTH_FOLDER, name);
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    for (size_t n; (n = fread(block, 1, sizeof block, file)) > 0;)
        buf_add(&text, block, n);
    fclose(file);
    assert_int_equal(json_parse(buf_text(&text), text.len, &limits, &root, NULL), 0);
    buf_fini(&text);
    return root;
}

static bool judge_value(const struct json *problem, const char *output, double value, double error,
                        double truth)
{
    const struct json *limit = json_get(problem, "error_max");
    double slack = json_number(json_get(problem, "accuracy")) * fabs(truth);
    if (fabs(value - truth) <= error + slack &&
        error <= (limit != NULL ? json_number(limit) : ERROR_MAX) * fmax(1, fabs(truth)))
        return true;
    print_error("%s: %s is %.16g +- %.2g, but the reference is %.16g\n",
                json_get_string(problem, "name", ""), output, value, error, truth);
    return false;
}

/* Returns the number of wrong values. */
static int judge_point(const struct json *problem, const struct hillsweep_plan *plan,
                       const struct json *point)
{
    const struct hillsweep_layout *layout = hillsweep_plan_layout(plan);
    const double *coordinates[JOB_AXES_MAX];
    double value[JOB_OUTPUTS_MAX][LENGTH_MAX], *values[JOB_OUTPUTS_MAX];
    float error[JOB_OUTPUTS_MAX][LENGTH_MAX], *errors[JOB_OUTPUTS_MAX];
    struct hillsweep_error failure;
    uint8_t status;
    int wrong = 0;
    for (size_t i = 0; i < layout->axis_count; i++)
        coordinates[i] = json_numbers(json_get(point, "at")) + i;
    for (size_t k = 0; k < layout->output_count; k++) {
        assert_in_range(layout->outputs[k].values, 1, LENGTH_MAX);
        values[k] = value[k];
        errors[k] = error[k];
    }
    assert_int_equal(hillsweep_points(plan, 1, coordinates, values, errors, &status, &failure), 0);
    if (failure.code != HILLSWEEP_OK)
        print_error("%s: %s\n", json_get_string(problem, "name", ""), failure.text);
    for (size_t k = 0; k < layout->output_count; k++) {
        const struct json *truth = json_get(json_get(point, "values"), layout->outputs[k].name);
        for (size_t j = 0; j < layout->outputs[k].values; j++)
            wrong +=
                !judge_value(problem, layout->outputs[k].name, value[k][j], (double)error[k][j],
                             json_numbers(truth) ? json_numbers(truth)[j] : json_number(truth));
    }
    return wrong;
}

static int judge_problem(const struct json *problem)
{
    struct buf job = {0};
    struct hillsweep_plan *plan;
    struct hillsweep_error error;
    json_print(json_copy(json_get(problem, "job")), false, &job);
    int wrong = hillsweep_plan_create(buf_text(&job), job.len, NULL, &plan, &error) != 0;
    if (wrong)
        print_error("%s: %s: %s\n", json_get_string(problem, "name", ""), error.path, error.text);
    for (const struct json *p = json_first(json_get(problem, "points")); plan && p;
         p = json_next(p))
        wrong += judge_point(problem, plan, p);
    hillsweep_plan_destroy(plan);
    buf_fini(&job);
    return wrong;
}

/* With sanitizers, this problem would take half a minute. lyapunov_test has a shorter form. */
static bool is_too_long(const struct json *problem)
{
    const bool is_long = strcmp(json_get_string(problem, "name", ""), "lorenz_lyapunov") == 0;
    return is_long && FEWER(false, true);
}

static void judge_file(const char *name)
{
    struct json *problems = read_problems(name);
    int wrong = 0;
    assert_true(json_length(problems) > 0);
    for (const struct json *p = json_first(problems); p != NULL; p = json_next(p))
        if (!is_too_long(p))
            wrong += judge_problem(p);
    json_destroy(problems);
    assert_int_equal(wrong, 0);
}

static void test_models_from_the_literature(void **state)
{
    (void)state;
    judge_file("literature.json");
}

static void test_detest(void **state)
{
    (void)state;
    judge_file("detest.json");
}

static void test_stiff(void **state)
{
    (void)state;
    judge_file("stiff.json");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_models_from_the_literature),
        cmocka_unit_test(test_detest),
        cmocka_unit_test(test_stiff),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
