/* What `check` warns of: each regret has its word, and a good job none. */
#include "client/advice/advice.h"
#include "common/warnings/warning_list.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static const struct probe_samples GOOD = {.points = 100, .worst_error = 0.1};

static struct job *make(const char *w, const char *more)
{
    char text[4096];
    struct job *job;
    struct err err = {0};
    snprintf(
        text, sizeof text,
        "{\"equations\": \"z'' + (a + q*%s)*z = 0\", \"start\": {\"z\": 1, \"z'\": 0}, \"t\": 10,"
        " \"grid\": {\"q\": [0, 0.5, 1], \"a\": [1, 2]}, \"output\": {\"F\": \"z(10)\"}%s}",
        w, more);
    if (job_parse(text, strlen(text), NULL, &job, &err))
        fail_msg("%s: %s", err.text, text);
    return job;
}

static bool says(const struct advice *list, const char *kind)
{
    for (size_t i = 0; i < list->count; i++)
        if (strcmp(list->items[i].kind, kind) == 0)
            return true;
    return false;
}

/* NULL: nothing at all is said. */
static void expect(struct job *job, const struct probe_samples *samples, const char *kind)
{
    struct advice list = {0};
    struct warning_list warnings = warning_list_find(job);
    for (size_t i = 0; i < warnings.count; i++)
        advice_add(&list, warnings.item[i].kind, "%s", warnings.item[i].text);
    warning_list_fini(&warnings);
    advice_of_job(job, &list);
    advice_of_samples(job, samples, &list);
    if (kind ? !says(&list, kind) : list.count > 0)
        fail_msg("%s is said: %s; expected %s", list.count ? list.items[0].kind : "nothing",
                 list.count ? list.items[0].text : "", kind ? kind : "nothing");
    job_destroy(job);
}

#define EXACT "cos(2*t)"

static void a_good_job_is_left_in_peace(void **state)
{
    (void)state;
    expect(make(EXACT, ""), &GOOD, NULL);
    expect(make("abs(sin(t))", ""), &GOOD, NULL);
    expect(make("W(t)", ", \"data\": {\"W\": {\"table\": {\"t\": [0, 2, 4, 6, 8, 10, 11, 12, 13],"
                        " \"w\": [0, 1, 2, 3, 4, 5, 5.5, 6, 6.4]}}}"),
           &GOOD, NULL);
}

/* A list that was meant as a range, and some that were not. */
static void lists_may_be_ranges(void **state)
{
    static const struct {
        const char *q, *a, *says;
    } cases[] = {
        {"[0, 4, 100]", "[1]", "\"from\": 0, \"to\": 4, \"count\": 100"},
        {"[0, 4, 0.1]", "[1]", "\"from\": 0, \"to\": 4, \"count\": 41"},
        {"[0, 4]", "[-2, 7]", "only the values 0 and 4;"},
        {"[0, 4]", "[1]", NULL},
        {"[3, 5]", "[10, 25]", NULL},
        {"[1e8, 1e9, 1e11]", "[1]", NULL},
        {"[0, 4]", "[1, 2, 3]", NULL},
        {"[1, 10, 100]", "[3, 4, 5]", NULL},
        {"[5, 10, 50]", "[10, 20, 100]", NULL},
        {"[0.5, 1, 0.75]", "[4, 0]", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[400];
        struct job *job;
        snprintf(text, sizeof text,
                 "{\"equations\": \"z' = a + q*t\", \"start\": {\"z\": 0}, \"t\": 1, "
                 "\"grid\": {\"q\": %s, \"a\": %s}, "
                 "\"output\": {\"F\": \"z(1)\"}}",
                 cases[i].q, cases[i].a);
        assert_int_equal(job_parse(text, strlen(text), NULL, &job, NULL), 0);
        struct warning_list list = warning_list_find(job);
        assert_int_equal(list.count > 0, cases[i].says != NULL);
        if (cases[i].says)
            assert_non_null(strstr(list.item[0].text, cases[i].says));
        warning_list_fini(&list);
        job_destroy(job);
    }
}

static void regrets_of_the_job_are_named(void **state)
{
    (void)state;
    expect(make(EXACT, ", \"errors\": false"), &GOOD, "no_errors");
    expect(make(EXACT, ", \"tolerance\": 2e-14"), &GOOD, "tolerance");
}

static void regrets_that_samples_show_are_named(void **state)
{
    struct probe_samples s = GOOD;
    (void)state;
    s.worst_error = 5;
    expect(make(EXACT, ""), &s, "error");
    s = GOOD;
    s.failed = 3;
    strcpy(s.failed_reason, "too many steps");
    expect(make(EXACT, ""), &s, "failed");
    s = GOOD;
    s.overflow = 1;
    expect(make(EXACT, ""), &s, "overflow");
    s = GOOD;
    s.limited = 1;
    expect(make(EXACT, ""), &s, "limited");
}

static void the_leading_error_is_found(void **state)
{
    struct probe_samples s = GOOD;
    (void)state;
    assert_int_equal(advice_leading_error(&s), ERROR_METHOD);
    s.limited = 60;
    assert_int_equal(advice_leading_error(&s), ERROR_ROUNDING);
    s.worst_error = (double)NAN;
    assert_int_equal(advice_leading_error(&s), ERROR_UNKNOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_good_job_is_left_in_peace),
        cmocka_unit_test(lists_may_be_ranges),
        cmocka_unit_test(regrets_of_the_job_are_named),
        cmocka_unit_test(regrets_that_samples_show_are_named),
        cmocka_unit_test(the_leading_error_is_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
