/* A job's way from a number to something that can be solved: every part asked for, nothing asked
 * twice without need, failures told, old jobs forgotten. */
#include "worker/session/jobs.h"
#include "common/protocol/wire.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { JOB = 9, UID = 77 };

static const char job_text[] =
    "{\"equations\": \"z'' + (a + q*t)*z = 0\", \"start\": {\"z\": 1, \"z'\": 0}, \"t\": 2,"
    " \"grid\": {\"q\": [0, 1], \"a\": [1, 2]}, \"output\": {\"F\": \"z(2)\"}}";

struct bench {
    struct jobs *jobs;
    struct jobs_action action;
    struct buf document;
};

static int setup(void **state)
{
    struct bench *b = calloc(1, sizeof *b);
    struct job *job;
    struct err err;
    if (job_parse(job_text, strlen(job_text), NULL, &job, &err))
        return -1;
    job_encode(job, &b->document);
    job_destroy(job);
    b->jobs = jobs_create(1);
    *state = b;
    return 0;
}

static int teardown(void **state)
{
    struct bench *b = *state;
    jobs_destroy(b->jobs);
    buf_fini(&b->document);
    free(b);
    return 0;
}

static void expect(struct bench *b, int64_t now_ms, enum jobs_action_type type)
{
    assert_true(jobs_next(b->jobs, now_ms, &b->action));
    assert_int_equal(b->action.type, type);
    assert_int_equal(b->action.job, JOB);
}

static void expect_nothing(struct bench *b, int64_t now_ms)
{
    assert_false(jobs_next(b->jobs, now_ms, &b->action));
}

static struct jobs_part slice(const struct buf *blob, uint32_t offset, size_t len)
{
    return (struct jobs_part){JOB, (uint32_t)blob->len, offset, blob->data + offset, len};
}

static void give_document(struct bench *b)
{
    struct jobs_part part = slice(&b->document, 0, b->document.len);
    jobs_document_part(b->jobs, &part);
}

/* The task of a BUILD action, done at once. */
static void build(struct bench *b, int64_t now_ms)
{
    struct err err;
    expect(b, now_ms, JOBS_BUILD);
    jobs_lend(b->jobs, b->action.solver);
    assert_int_equal(job_solver_build(b->action.solver, &err), 0);
    jobs_built(b->jobs, b->action.solver, NULL);
    jobs_return(b->jobs, b->action.solver);
}

static void begin(struct bench *b)
{
    jobs_want(b->jobs, JOB, UID);
    expect(b, 0, JOBS_ASK_DOCUMENT);
    give_document(b);
}

static void a_built_job_is_ready(void **state)
{
    struct bench *b = *state;
    begin(b);
    assert_null(jobs_solver(b->jobs, JOB));
    build(b, 10);
    expect(b, 10, JOBS_READY);
    expect_nothing(b, 99999);
    assert_int_equal(jobs_deadline(b->jobs), INT64_MAX);
    assert_ptr_equal(jobs_solver(b->jobs, JOB), b->action.solver);
    jobs_want(b->jobs, JOB, UID); /* another lease */
    expect(b, 1012, JOBS_READY);
}

static void questions_are_repeated_from_where_they_are(void **state)
{
    struct bench *b = *state;
    jobs_want(b->jobs, JOB, UID);
    jobs_want(b->jobs, JOB, UID);
    expect(b, 0, JOBS_ASK_DOCUMENT);
    expect_nothing(b, JOBS_AGAIN_MS - 1);
    expect(b, JOBS_AGAIN_MS, JOBS_ASK_DOCUMENT);
    struct jobs_part part = slice(&b->document, 0, 10);
    jobs_document_part(b->jobs, &part);
    jobs_document_part(b->jobs, &part); /* repeated */
    part = slice(&b->document, 20, 10); /* out of turn */
    jobs_document_part(b->jobs, &part);
    part = slice(&b->document, 10, b->document.len - 10);
    part.len++; /* more than there is */
    jobs_document_part(b->jobs, &part);
    part.job++; /* not wanted */
    jobs_document_part(b->jobs, &part);
    expect(b, JOBS_AGAIN_MS + 1, JOBS_ASK_DOCUMENT);
    assert_int_equal(b->action.offset, 10);
    expect_nothing(b, JOBS_AGAIN_MS + 1);
    jobs_ask_at_once(b->jobs);
    expect(b, JOBS_AGAIN_MS + 2, JOBS_ASK_DOCUMENT);
    part = slice(&b->document, 10, b->document.len - 10);
    jobs_document_part(b->jobs, &part);
    build(b, JOBS_AGAIN_MS + 2);
}

static void a_failure_is_told_for_each_lease(void **state)
{
    struct bench *b = *state;
    struct err err, why;
    err_set(&why, ERR_JOB_REFUSED, "w is infinite");
    begin(b);
    expect(b, 0, JOBS_BUILD);
    jobs_lend(b->jobs, b->action.solver);
    assert_int_equal(job_solver_build(b->action.solver, &err), 0);
    jobs_built(b->jobs, b->action.solver, &why);
    jobs_return(b->jobs, b->action.solver);
    expect(b, 0, JOBS_FAILED);
    assert_string_equal(b->action.err.text, "w is infinite");
    expect_nothing(b, 99999);
    jobs_want(b->jobs, JOB, UID);
    expect(b, 99999, JOBS_FAILED);
    assert_null(jobs_solver(b->jobs, JOB));
}

static void a_job_that_is_gone_may_come_again(void **state)
{
    struct bench *b = *state;
    jobs_want(b->jobs, JOB, UID);
    expect(b, 0, JOBS_ASK_DOCUMENT);
    struct jobs_part none = {.job = JOB};
    jobs_document_part(b->jobs, &none);
    expect(b, 0, JOBS_GONE);
    expect_nothing(b, 99999);
    jobs_want(b->jobs, JOB, UID);
    expect(b, 99999, JOBS_ASK_DOCUMENT);
}

static void another_job_with_the_same_number_is_fetched(void **state)
{
    struct bench *b = *state;
    a_built_job_is_ready(state);
    jobs_want(b->jobs, JOB, UID + 1);
    assert_null(jobs_solver(b->jobs, JOB));
    expect(b, 0, JOBS_ASK_DOCUMENT);
}

static bool is_used(void *arg, uint32_t job)
{
    return *(uint32_t *)arg == job;
}

static void old_jobs_are_forgotten(void **state)
{
    struct bench *b = *state;
    uint32_t used = JOB;
    begin(b);
    expect(b, 0, JOBS_BUILD);
    struct job_solver *solver = b->action.solver;
    jobs_lend(b->jobs, solver);
    for (uint32_t job = 100; job < 100 + 2 * JOBS_KEPT; job++) {
        jobs_want(b->jobs, job, UID);
        jobs_trim(b->jobs, is_used, &used);
    }
    size_t asked = 0;
    while (jobs_next(b->jobs, 1, &b->action))
        asked += b->action.type == JOBS_ASK_DOCUMENT;
    assert_int_equal(asked, JOBS_KEPT);

    jobs_clear(b->jobs); /* while a task has it: freed when it comes back */
    expect_nothing(b, 99999);
    struct err err;
    assert_int_equal(job_solver_build(solver, &err), 0);
    jobs_built(b->jobs, solver, NULL);
    expect_nothing(b, 99999);
    jobs_want(b->jobs, JOB, UID); /* begun anew */
    expect(b, 99999, JOBS_ASK_DOCUMENT);
    jobs_return(b->jobs, solver);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_built_job_is_ready),
        TEST(questions_are_repeated_from_where_they_are),
        TEST(a_failure_is_told_for_each_lease),
        TEST(a_job_that_is_gone_may_come_again),
        TEST(old_jobs_are_forgotten),
        TEST(another_job_with_the_same_number_is_fetched),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
