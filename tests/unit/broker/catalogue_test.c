/* What a user may call a job. */
#include "broker/job/lookup.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct catalogue_job *add(struct catalogue *c, uint32_t id, const char *name)
{
    char text[512];
    struct job *job;
    struct err err;
    snprintf(text, sizeof text,
             "{\"name\": \"%s\", \"equations\": \"z'' + (a + q*cos(2*t))*z = 0\", "
             "\"start\": {\"z\": 1, \"z'\": 0}, \"t\": 9, "
             "\"grid\": {\"q\": [1], \"a\": [1]}, \"output\": {\"F\": \"z(9)\"}}",
             name);
    if (job_parse(text, strlen(text), NULL, &job, &err))
        fail_msg("%s: %s", err.path, err.text);
    struct catalogue_job *e = catalogue_add(c, id, job);
    e->key = 1000 + id;
    e->stage = CATALOGUE_READY;
    return e;
}

static void add_for(struct catalogue *c, uint32_t id, const char *owner, const char *name)
{
    struct catalogue_job *e = add(c, id, name);
    snprintf(e->owner, sizeof e->owner, "%s", owner);
}

static void delete_job(struct catalogue *c, uint32_t id)
{
    const struct catalogue_job *e = catalogue_get(c, id);
    deleted_jobs_add(catalogue_deleted(c), id, e->owner, e->job->name);
    catalogue_remove(c, id);
}

enum { READ, CHANGE };

static uint32_t find_for(struct catalogue *c, const char *user, int purpose, const char *word)
{
    struct err err = {0};
    struct catalogue_job *e =
        lookup_job(c, &(struct lookup){word, user, purpose == CHANGE, 0}, &err);
    if (!e) {
        assert_int_equal(err.code, ERR_NO_SUCH_JOB);
        assert_string_not_equal(err.hint, "");
    }
    return e ? e->id : 0;
}

static uint32_t find(struct catalogue *c, const char *word)
{
    return find_for(c, "", READ, word);
}

static void test_names(void **state)
{
    (void)state;
    struct catalogue *c = catalogue_create();
    assert_int_equal(find(c, "last"), 0);
    add(c, 7, "chart");
    add(c, 3, "alpha");
    add(c, 9, "alphabet");
    add(c, 12, "chart");
    assert_int_equal(find(c, "7"), 7);
    assert_int_equal(find(c, "8"), 0);
    assert_int_equal(find(c, "99999999999999999999"), 0);
    assert_int_equal(find(c, "last"), 12);
    assert_int_equal(find(c, "alpha"), 3); /* the very name wins over a prefix */
    assert_int_equal(find(c, "alphab"), 9);
    assert_int_equal(find(c, "alp"), 0); /* two names begin like that */
    assert_int_equal(find(c, "ch"), 12); /* the newest of one name */
    assert_int_equal(find(c, ""), 0);
    assert_int_equal(find(c, "beta"), 0);
    add(c, 10, "alphas");
    assert_int_equal(find(c, "alpha"), 3); /* over several prefixes, too */
    assert_int_equal(catalogue_get_by_key(c, 1003)->id, 3);
    catalogue_destroy(c);
}

static void test_a_slip_is_answered_by_a_name(void **state)
{
    static const struct {
        const char *word, *hint;
    } cases[] = {
        {"mathieu", "did you mean job 2, \"Mathieu\"?"},
        {"MATH", "did you mean job 2, \"Mathieu\"?"},
        {"Mahtieu", "did you mean job 2, \"Mathieu\"?"},
        {"pendulum", "run `hillsweep list` to see all jobs"},
        {"17", "run `hillsweep list` to see all jobs"},
        {"", "run `hillsweep list` to see all jobs"},
    };
    (void)state;
    struct catalogue *c = catalogue_create();
    add(c, 1, "driven mode");
    add(c, 2, "Mathieu");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct err err = {0};
        assert_null(lookup_job(c, &(struct lookup){.word = cases[i].word, .user = ""}, &err));
        assert_int_equal(err.code, ERR_NO_SUCH_JOB);
        assert_string_equal(err.hint, cases[i].hint);
    }
    catalogue_destroy(c);
}

static void test_jobs_that_come_and_go_have_no_name(void **state)
{
    (void)state;
    struct catalogue *c = catalogue_create();
    add(c, 1, "one");
    add(c, 2, "two")->stage = CATALOGUE_DELETED;
    add(c, 3, "three")->stage = CATALOGUE_SUBMITTED;
    assert_int_equal(find(c, "last"), 1);
    assert_int_equal(find(c, "two"), 0);
    assert_int_equal(find(c, "2"), 0);
    assert_int_equal(find(c, "three"), 0);
    assert_null(catalogue_get_by_key(c, 1002));
    assert_int_equal(catalogue_get_by_key(c, 1003)->id, 3); /* a repeated submit meets the first */
    add(c, 4, "one")->stage = CATALOGUE_DELETED; /* does not hide the older one of its name */
    add(c, 5, "only")->stage = CATALOGUE_DELETED;
    assert_int_equal(find(c, "one"), 1);
    assert_int_equal(find(c, "on"), 1); /* nor makes its prefix ambiguous */
    catalogue_remove(c, 1);
    assert_int_equal(find(c, "last"), 0);
    assert_null(catalogue_get(c, 1));
    assert_int_equal(catalogue_at(c, 0)->id, 2);
    catalogue_destroy(c);
}

static void test_a_prefix_does_not_end_inside_a_number(void **state)
{
    static const struct {
        const char *name, *word;
        bool found;
    } cases[] = {
        {"run10", "run1", false},       {"run10", "run", true},      {"run1b", "run1", true},
        {"run1-2", "run1", true},       {"q0.25", "q0", false},      {"q0.25", "q0.", false},
        {"q0.25", "q0.2", false},       {"q0.25 a", "q0.25", true},  {"run1.old", "run1", true},
        {"tol1e-9", "tol1", false},     {"tol1e-9", "tol1e", false}, {"tol1e-9", "tol1e-", false},
        {"tol1e-10", "tol1e-1", false}, {"run1east", "run1", true},  {"v1.2.3", "v1.2", false},
        {"a1b22", "a1b2", false},       {"a1b22", "a1b", true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct catalogue *c = catalogue_create();
        add(c, 1, cases[i].name);
        if (find(c, cases[i].word) != cases[i].found)
            fail_msg("%s as a prefix of %s", cases[i].word, cases[i].name);
        catalogue_destroy(c);
    }
}

static void test_own_jobs_come_first(void **state)
{
    (void)state;
    struct catalogue *c = catalogue_create();
    add_for(c, 1, "ann", "scan");
    add_for(c, 2, "bob", "scan");
    add_for(c, 3, "bob", "scale");
    assert_int_equal(find_for(c, "ann", READ, "last"), 1);
    assert_int_equal(find_for(c, "ann", CHANGE, "scan"), 1);
    assert_int_equal(find_for(c, "ann", CHANGE, "sca"), 1);
    assert_int_equal(find_for(c, "bob", READ, "sca"), 0); /* ambiguous */
    assert_int_equal(find_for(c, "ann", READ, "scal"), 3);
    assert_int_equal(find_for(c, "ann", CHANGE, "scal"), 0);
    assert_int_equal(find_for(c, "ann", CHANGE, "scale"), 3); /* the roles decide from here on */
    assert_int_equal(find_for(c, "eve", CHANGE, "last"), 3);
    catalogue_destroy(c);
}

static void test_a_repeated_deletion_finds_no_other_job(void **state)
{
    (void)state;
    struct catalogue *c = catalogue_create();
    add_for(c, 1, "ann", "scan-fine");
    add_for(c, 2, "ann", "scan");
    delete_job(c, 2);
    assert_int_equal(find_for(c, "ann", READ, "scan"), 0);
    assert_int_equal(find_for(c, "bob", READ, "scan"), 0);
    assert_int_equal(find_for(c, "ann", READ, "scan-"), 1);
    add_for(c, 3, "bob", "scan");
    assert_int_equal(find_for(c, "bob", CHANGE, "scan"), 3);
    assert_int_equal(find_for(c, "eve", READ, "scan"), 3);
    assert_int_equal(find_for(c, "ann", READ, "scan"), 0);
    delete_job(c, 1);
    assert_int_equal(find_for(c, "ann", READ, "last"), 3);
    assert_int_equal(find_for(c, "ann", CHANGE, "last"), 0);
    add_for(c, 4, "ann", "scan");
    assert_int_equal(find_for(c, "ann", CHANGE, "scan"), 4);
    catalogue_destroy(c);
}

static void test_the_oldest_deleted_names_are_forgotten(void **state)
{
    (void)state;
    struct deleted_jobs d = {0};
    deleted_jobs_add(&d, 1, "ann", "first");
    for (uint32_t id = 2; id <= DELETED_JOBS_MAX; id++)
        deleted_jobs_add(&d, id, "ann", "other");
    assert_int_equal(deleted_jobs_find(&d, NULL, "first"), 1);
    deleted_jobs_add(&d, DELETED_JOBS_MAX + 1, "ann", "other");
    assert_int_equal(deleted_jobs_find(&d, NULL, "first"), 0);
    assert_int_equal(deleted_jobs_find(&d, "ann", "other"), DELETED_JOBS_MAX + 1);
    deleted_jobs_fini(&d);
}

static void test_finished_jobs_count_only_towards_their_owners_bytes(void **state)
{
    (void)state;
    struct catalogue *c = catalogue_create();
    for (uint32_t id = 1; id <= 3; id++) {
        add_for(c, id, "ann", "fit");
        catalogue_get(c, id)->finished_s = id < 3 ? 1000 : 0;
    }
    assert_int_equal(catalogue_measure(c, "ann").jobs, 1);
    assert_int_equal(catalogue_measure(c, "ann").bytes, 3 * catalogue_get(c, 3)->document_bytes);
    assert_int_equal(catalogue_measure(c, "bob").jobs, 1);
    assert_int_equal(catalogue_measure(c, "bob").bytes, catalogue_get(c, 3)->document_bytes);
    catalogue_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_a_slip_is_answered_by_a_name),
        cmocka_unit_test(test_jobs_that_come_and_go_have_no_name),
        cmocka_unit_test(test_a_prefix_does_not_end_inside_a_number),
        cmocka_unit_test(test_own_jobs_come_first),
        cmocka_unit_test(test_a_repeated_deletion_finds_no_other_job),
        cmocka_unit_test(test_the_oldest_deleted_names_are_forgotten),
        cmocka_unit_test(test_finished_jobs_count_only_towards_their_owners_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
