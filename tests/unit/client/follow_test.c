/* Following a job, at a broker that the test plays itself: to its end, while the broker is away,
 * and no longer than one wants to wait. */
#include "tests/unit/client/fake_broker.h"

#include "common/base/clock.h"
#include "client/connection/follow.h"
#include "client/connection/internal.h"
#include "client/results/source.h"

/* What each test has: a job that is followed at a broker, and nobody who looks. */
struct rig {
    struct broker *broker;
    struct progress quiet;
    struct follow follow;
    struct job_status view;
    struct buf json;
};

static struct rig *rig_open(enum manner manner)
{
    struct rig *r = mem_alloc(1, sizeof *r);
    r->broker = broker_start(manner);
    r->view.id = 1;
    progress_init(&r->quiet, NULL, (struct terminal){.width = 80});
    r->follow = (struct follow){.connection = connect_to(r->broker),
                                .progress = &r->quiet,
                                .until_ms = CONNECTION_FOREVER,
                                .again_ms = 1};
    return r;
}

static void rig_close(struct rig *r)
{
    connection_close(r->follow.connection);
    buf_fini(&r->json);
    broker_stop(r->broker);
    free(r);
}

static void a_job_is_followed_to_its_end(void **state)
{
    struct rig *r = rig_open(ANSWER);
    struct err err;
    (void)state;
    assert_int_equal(follow_job(&r->follow, &r->view, &r->json, &err), 0);
    assert_int_equal(r->view.state, JOB_DONE);
    assert_int_equal(r->view.points_done, 4);
    rig_close(r);
}

static void note_silence(void *arg, const struct job_status *view)
{
    assert_int_equal(view->points_done, 1);
    assert_non_null(strstr(view->reason, "the broker has not answered for"));
    ++*(int *)arg;
}

static void a_broker_that_is_away_is_told_of(void **state)
{
    struct rig *r = rig_open(AWAY);
    struct err err;
    int told = 0;
    (void)state;
    r->follow.silent = note_silence;
    r->follow.seen_arg = &told;
    assert_int_equal(follow_job(&r->follow, &r->view, &r->json, &err), 0);
    assert_int_equal(r->view.state, JOB_DONE);
    assert_true(told > 0);
    rig_close(r);
}

static int check_patience(void *arg, const struct job_status *view, const struct buf *json,
                          struct err *err)
{
    const struct rig *r = arg;
    (void)view, (void)json, (void)err;
    assert_true(connection_deadline(r->follow.connection) == CONNECTION_FOREVER);
    return 0;
}

/* However long the broker's machine takes to start again. */
static void a_wait_without_an_end_has_none(void **state)
{
    struct rig *r = rig_open(ANSWER);
    struct err err;
    (void)state;
    r->follow.seen = check_patience;
    r->follow.seen_arg = r;
    assert_int_equal(follow_job(&r->follow, &r->view, &r->json, &err), 0);
    rig_close(r);
}

/* Results of a job that has ended are there or not: a script is told within seconds. */
static void only_a_job_that_goes_on_is_waited_for(void **state)
{
    static const enum job_state states[] = {JOB_DONE, JOB_CANCELLED, JOB_RUNNING};
    struct rig *r = rig_open(ANSWER);
    struct err err;
    (void)state;
    assert_int_equal(connection_call(r->follow.connection, "ping", "{}", &r->json, &err), 0);
    for (size_t i = 0; i < 3; i++) {
        struct source s = {.connection = r->follow.connection, .view = {.state = states[i]}};
        bool goes_on = states[i] == JOB_RUNNING;
        assert_int_equal(source_outlast_broker(&s), goes_on);
        assert_int_equal(connection_deadline(s.connection) == CONNECTION_FOREVER, goes_on);
    }
    rig_close(r);
}

/* It has answered: from now on there is little time, and it is away. */
static int met(void *arg, const struct job_status *view, const struct buf *json, struct err *err)
{
    struct rig *r = arg;
    (void)view, (void)json, (void)err;
    r->follow.until_ms = clock_now_ms() + 300;
    return 0;
}

/* It is away when the wait is to end. */
static void a_wait_ends_in_time_whoever_is_away(void **state)
{
    struct rig *r = rig_open(AWAY);
    struct err err;
    (void)state;
    r->follow.seen = met;
    r->follow.seen_arg = r;
    r->follow.until_ms = clock_now_ms() + 60000;
    assert_int_equal(follow_job(&r->follow, &r->view, &r->json, &err), -1);
    assert_int_equal(err.code, ERR_TIMED_OUT);
    assert_non_null(strstr(err.text, "the time limit expired while the broker was unreachable; at "
                                     "the last contact, job 1 was running"));
    rig_close(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_job_is_followed_to_its_end),
        cmocka_unit_test(a_broker_that_is_away_is_told_of),
        cmocka_unit_test(a_wait_without_an_end_has_none),
        cmocka_unit_test(only_a_job_that_goes_on_is_waited_for),
        cmocka_unit_test(a_wait_ends_in_time_whoever_is_away),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
