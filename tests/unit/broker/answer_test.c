/* Answers that wait for the disk, while the client's connection is another one. The test is what
 * they are sent by. */
#include "broker/requests/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct route sent_to;
static unsigned sent;

void reply_error(struct server *s, const struct route *to, uint64_t tag, const struct err *err)
{
    (void)s;
    (void)err;
    assert_int_equal(tag, 5);
    sent_to = *to;
    sent++;
}

void reply_json(struct server *s, const struct route *to, uint64_t tag, cJSON *json)
{
    (void)s;
    (void)to;
    (void)tag;
    cJSON_Delete(json);
    fail();
}

cJSON *job_status_format(struct server *s, const struct catalogue_job *job)
{
    (void)s;
    (void)job;
    return cJSON_CreateObject();
}

static void an_answer_follows_its_client(void **state)
{
    struct server s = {0};
    struct route first = {.id = "1", .len = 1, .user = 1},
                 second = {.id = "2", .len = 1, .user = 1},
                 foreign = {.id = "3", .len = 1, .user = 2};
    struct err err;
    (void)state;
    answer_submission(&(struct request){.s = &s, .from = &first, .sender = 9, .tag = 5}, 7);
    assert_true(answer_waits(&(struct request){.s = &s, .from = &second, .sender = 9, .tag = 5}));
    assert_false(answer_waits(&(struct request){.s = &s, .from = &second, .sender = 8, .tag = 5}));
    assert_false(answer_waits(&(struct request){.s = &s, .from = &second, .sender = 9, .tag = 6}));
    assert_false(answer_waits(&(struct request){.s = &s, .from = &foreign, .sender = 9, .tag = 5}));
    err_set(&err, ERR_STORAGE, "the disk is full");
    answer_submitted(&s, 7, &err);
    assert_int_equal(sent, 1);
    assert_true(route_equals(&sent_to, &second));
    assert_null(s.answers);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(an_answer_follows_its_client)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
