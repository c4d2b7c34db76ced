/* common/model/rewrite/listed_times: the number of parts that each step must examine. */
#include "tests/unit/common/executor/rig.h"

#include "common/model/rewrite/listed_times.h"

enum { TIMES = 100 };

/* The event "a" has this reset, and occurs at 1 to TIMES and then at `last`. */
static size_t count_parts(const char *reset, const char *last, const char *final_time)
{
    struct buf text = {0};
    struct rig r;
    buf_printf(&text,
               "{\"equations\": \"x' = -k*x\", \"start\": {\"x\": 0}, \"t\": %s,"
               " \"grid\": {\"k\": [1, 2]}, \"output\": \"x(end)\","
               " \"events\": {\"a\": {\"set\": {\"x\": \"%s\"}, \"at\": [",
               final_time, reset);
    for (int i = 1; i <= TIMES; i++)
        buf_printf(&text, "%d, ", i);
    buf_printf(&text, "%s]}}}", last);
    rig_init(&r, buf_text(&text));
    struct model *m = model_copy(r.job->model);
    mem_free(listed_times_rewrite(m));
    const size_t count = m->event_count;
    assert_int_equal(m->event[0].end, count);
    model_destroy(m);
    rig_fini(&r);
    buf_fini(&text);
    return count;
}

static void test_equal_doses_become_one_part(void **state)
{
    (void)state;
    assert_int_equal(count_parts("x + k", "100.5", "200"), 1);
    assert_int_equal(count_parts("x + k", "100.5", "\"200*k\""), 1);
}

static void test_other_parts_remain(void **state)
{
    (void)state;
    assert_int_equal(count_parts("x + 1", "100", "200"), 2);
    assert_int_equal(count_parts("x + 1", "50.5", "200"), 2);
    assert_int_equal(count_parts("x + where(t < 50, 1, 2)", "101", "200"), 2);
    assert_int_equal(count_parts("x + t", "101", "200"), TIMES + 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_equal_doses_become_one_part),
                                       cmocka_unit_test(test_other_parts_remain)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
