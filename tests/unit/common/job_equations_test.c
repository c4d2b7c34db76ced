/* Jobs with "equations": their keys, canonical text, documents, tables, limits and refusals. */
#include "common/job/job.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

/* Texts are written with ` for ". */
static int try_parse(const char *text, bool is_plan, struct job **job, struct err *err)
{
    char *json = mem_strdup(text);
    for (char *c = json; (c = strchr(c, '`')) != NULL;)
        *c = '"';
    int rc = (is_plan ? job_parse_plan : job_parse)(json, strlen(json), NULL, job, err);
    mem_free(json);
    return rc;
}

static struct job *parse(const char *text)
{
    struct job *job;
    struct err err;
    if (try_parse(text, false, &job, &err) != 0)
        fail_msg("%s: %s; %s", err.path, err.text, err.hint);
    return job;
}

static void assert_same_text(const struct job *job, struct buf *expected)
{
    struct buf text = {0};
    job_format(job, &text);
    assert_string_equal(buf_text(&text), buf_text(expected));
    buf_fini(&text);
}

static void assert_round_trips(const struct job *job)
{
    struct buf text = {0}, document = {0};
    struct job *decoded, *lean;
    job_format(job, &text);
    job_encode(job, &document);
    struct job *parsed = parse(buf_text(&text));
    assert_int_equal(job_decode(document.data, document.len, &decoded, NULL), 0);
    assert_int_equal(job_decode_lean(document.data, document.len, &lean, NULL), 0);
    struct job *const copies[] = {parsed, decoded, lean};
    for (size_t i = 0; i < 3; i++) {
        assert_same_text(copies[i], &text);
        assert_int_equal(job_point_bytes(copies[i]), job_point_bytes(job));
        assert_true(job_point_cost_ns(copies[i]) == job_point_cost_ns(job));
        job_destroy(copies[i]);
    }
    buf_fini(&text);
    buf_fini(&document);
}

static void add_list(struct buf *out, size_t count, double step)
{
    for (size_t i = 0; i < count; i++)
        buf_printf(out, "%s%g", i > 0 ? ", " : "[", step * (double)i);
    buf_str(out, "]");
}

static void test_every_key_survives_text_and_document(void **state)
{
    struct buf text = {0};
    (void)state;
    buf_str(&text, "{`let`: {`//`: `a comment`, `k`: `2*Ω`}, `atol`: {`x`: 1e-12},"
                   " `equations`: `x'' + k*x = W(t) + P(t)`, `start`: {`x`: `a`, `x'`: 0},"
                   " `events`: {`hit`: {`when`: `x < 0`, `set`: {`x'`: `-x'`}},"
                   "            `lost`: {`when`: `x > 9`, `stop`: true}},"
                   " `output`: {`w`: `x`, `s`: `section(x, x' < 0, 7)`, `n`: `count(hit)`},"
                   " `data`: {`P`: {`breakpoints`: [0, 1, 200], `coefficients`: [[1], [1, 2]]},"
                   "          `W`: {`outside`: `constant`, `table`: {`t`: ");
    add_list(&text, 100, 1);
    buf_str(&text, ", `w`: ");
    add_list(&text, 100, 0.5);
    buf_str(&text, "}}}, `grid`: {`a`: [1, 2], `q`: [3], `Ω`: ");
    add_list(&text, 70, 0.25);
    buf_str(&text, "}, `t`: ");
    add_list(&text, 80, 0.125);
    buf_str(&text, "}");
    struct job *job = parse(buf_text(&text));
    assert_string_equal(job->axis[0].name, "a");
    assert_string_equal(job->axis[2].name, "Ω");
    assert_int_equal(job_output_values(job, 0), 80);
    assert_int_equal(job_output_values(job, 1), 7);
    assert_int_equal(job_output_values(job, 2), 1);
    for (size_t i = 0; i < job->output_count; i++)
        assert_int_equal(job->outputs[i].is_series, i == 0);
    assert_round_trips(job);
    job_destroy(job);
    buf_fini(&text);
}

static void test_times_may_decrease_and_depend_on_axes(void **state)
{
    static const double expected[] = {2, 1, 0, 4, 2, 0};
    static const char *const forms[] = {"{`from`: `2*T`, `to`: 0, `count`: 3}", "[`2*T`, `T`, 0]"};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct buf text = {0};
        double times[6];
        buf_printf(&text,
                   "{`equations`: `x' = -k*x`, `start`: {`x`: 1}, `t`: %s,"
                   " `grid`: {`k`: [1, 2, 3], `T`: [1, 2]}, `output`: [`x`]}",
                   forms[i]);
        struct job *job = parse(buf_text(&text));
        assert_int_equal(job->time_axes, 2);
        assert_int_equal(job_times_count(job), 6);
        job_times_write(job, times);
        assert_memory_equal(times, expected, sizeof times);
        assert_round_trips(job);
        job_destroy(job);
        buf_fini(&text);
    }
}

static double evaluate_table(const struct model_table *t, double x)
{
    size_t piece = 0;
    double sum = 0;
    while (piece + 1 < t->pieces && t->breakpoint[piece + 1] <= x)
        piece++;
    for (size_t k = t->terms; k-- > 0;)
        sum = sum * (x - t->breakpoint[piece]) + t->coefficient[piece * t->terms + k];
    return sum;
}

static void test_tables_become_piecewise_polynomials(void **state)
{
    static const struct {
        const char *keys;
        double at, value;
    } cases[] = {
        {"`table`: {`t`: [0, 1, 2], `w`: [0, 1, 0]}, `interpolation`: `linear`", 1.25, 0.75},
        {"`table`: {`t`: [0, 1, 2], `w`: [0, 1, 0]}", 0.5, 0.6875}, /* 3 t / 2 - t^3 / 2 */
        {"`table`: {`t`: [0, 1, 1.25, 1.5, 2], `w`: [7, 1, 1.953125, 3.375, 8]},"
         " `interpolation`: `piecewise`, `breaks`: [1]",
         1.75, 5.359375}, /* t^3 */
        {"`breakpoints`: [0, 1, 2], `coefficients`: [5, 0, 1, 2]", 1.5, 2},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct buf text = {0};
        buf_printf(&text,
                   "{`equations`: `x' = W(t)`, `data`: {`W`: {%s}}, `start`: {`x`: 0}, `t`: 2,"
                   " `output`: {`F`: `x(2)`}}",
                   cases[i].keys);
        struct job *job = parse(buf_text(&text));
        assert_true(fabs(evaluate_table(job->model->table, cases[i].at) - cases[i].value) < 1e-14);
        assert_round_trips(job);
        job_destroy(job);
        buf_fini(&text);
    }
}

static double cost_of(const char *frequency, const char *end)
{
    struct buf text = {0};
    buf_printf(&text,
               "{`equations`: `x'' + %s^2*sin(x) = 0`, `start`: {`x`: 0.1, `x'`: 0}, `t`: %s,"
               " `output`: {`F`: `x(%s)`}}",
               frequency, end, end);
    struct job *job = parse(buf_text(&text));
    double cost = job_point_cost_ns(job);
    job_destroy(job);
    buf_fini(&text);
    return cost;
}

static void test_cost_follows_the_oscillations_in_any_units(void **state)
{
    (void)state;
    double cost = cost_of("2", "1000");
    assert_true(fabs(cost_of("2e3", "1") / cost - 1) < 0.5);
    assert_true(fabs(cost_of("2e-3", "1e6") / cost - 1) < 0.5);
    assert_true(fabs(cost_of("2", "10000") / cost - 10) < 1);
}

static void test_plans_have_wider_limits_than_stored_jobs(void **state)
{
    struct buf text = {0};
    struct job *job;
    struct err err;
    (void)state;
    buf_str(&text,
            "{`equations`: `x' = p0`, `start`: {`x`: 0}, `t`: 1, `output`: [`x`], `grid`: {");
    for (int i = 0; i < JOB_PLAN_AXES_MAX; i++)
        buf_printf(&text, "%s`p%d`: [1]", i > 0 ? ", " : "", i);
    buf_str(&text, "}}");
    const char *const jobs[] = {
        buf_text(&text), "{`equations`: `x' = 1`, `start`: {`x`: 0}, `t`: {`from`: 0, `to`: 1,"
                         " `count`: 131072}, `index`: {`j`: 33}, `output`: {`a[j]`: `j*x`}}"};
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(try_parse(jobs[i], false, &job, &err), -1);
        assert_non_null(strstr(err.text, "the limit is"));
        assert_int_equal(try_parse(jobs[i], true, &job, &err), 0);
        job_destroy(job);
    }
    buf_fini(&text);
}

#define ONE  "`equations`: `x' = x`, `output`: [`x`], "
#define GOOD ONE "`start`: {`x`: 1}, `t`: 1, "

static void test_refusals_name_their_place(void **state)
{
    static const struct {
        const char *keys, *path, *words;
    } cases[] = {
        {"`equation`: `x' = x`", "equation", "did you mean \"equations\""},
        {"`equations`: []", "equations", "is empty"},
        {"`equations`: [`x' = x`, true]", "equations[1]", "must be a number or an expression"},
        {"`equations`: [`x' = x`, `y' = k`], `t`: 1, `output`: [`x`]", "equations[1]", "\"k\""},
        {GOOD "`period`: -1", "period", "positive"},
        {GOOD "`let`: {`t`: 1}", "let.t", "reserved"},
        {GOOD "`let`: {`a`: `b`, `b`: `a`}, `grid`: {`k`: [`a`]}", NULL, ""},
        {GOOD "`events`: {`e`: {`stop`: true}}", "events.e", "exactly one"},
        {GOOD "`events`: {`e`: `x > 1`}", "events.e", "object"},
        {GOOD "`data`: {`W`: 1}", "data.W", "has no data"},
        {GOOD "`data`: {`W`: {`file`: `w.csv`}}", "data.W.file", "cannot read a data file"},
        {GOOD "`data`: {`W`: {`table`: {`t`: [0], `w`: [0]}}}", "data.W.table", "too few"},
        {GOOD "`data`: {`W`: {`breakpoints`: [0, 1, 2], `coefficients`: [1, 2, 3]}}",
         "data.W.coefficients", "cannot be divided"},
        {ONE "`start`: `steady`", "start", "periodic"},
        {ONE "`start`: {`x`: 1}, `t`: [0, 2, 1]", NULL, "increase"},
        {ONE "`start`: {`x`: 1}, `t`: {`from`: 0, `count`: 2}", "t.to", "has no key"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct buf text = {0};
        struct job *job;
        struct err err;
        char message[1024];
        buf_printf(&text, "{%s}", cases[i].keys);
        assert_int_equal(try_parse(buf_text(&text), false, &job, &err), -1);
        err_format(&err, message, sizeof message);
        if (strstr(message, cases[i].words) == NULL || err.line != 1 || err.hint[0] == '\0' ||
            (cases[i].path != NULL && strcmp(err.path, cases[i].path) != 0))
            fail_msg("%s: %s", cases[i].keys, message);
        buf_fini(&text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_key_survives_text_and_document),
        cmocka_unit_test(test_times_may_decrease_and_depend_on_axes),
        cmocka_unit_test(test_tables_become_piecewise_polynomials),
        cmocka_unit_test(test_cost_follows_the_oscillations_in_any_units),
        cmocka_unit_test(test_plans_have_wider_limits_than_stored_jobs),
        cmocka_unit_test(test_refusals_name_their_place),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
