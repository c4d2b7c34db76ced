/* Axes of any names, and numbers that depend on them. */
#include "tests/unit/common/job_rig.h"

/* The chart that preheating is about: the drive follows from an axis. */
static const char pendulum[] =
    "{\"let\": {\"m\": 2, \"T\": \"2*pi/(m*phi0)\"},\n"
    " \"w\": {\"is\": \"cos(m*phi0*t)\", \"period\": \"T\"},\n"
    " \"z\": {\"ddz\": \"-(k^2 + w)*z\", \"start\": [\"phi0\", 0], \"t\": [0, \"5*T\"]},\n"
    " \"grid\": {\"phi0\": {\"from\": 0.5, \"to\": 2, \"count\": 4}, \"eps\": [1, 3], \"k\": [1, "
    "2, "
    "3]},\n"
    " \"output\": {\"end\": \"z(2*T) + eps\", \"mu\": \"mu\"}}\n";

static void axes_are_in_the_order_of_the_text(void **state)
{
    (void)state;
    struct job *job = parse(pendulum);
    uint64_t shape[JOB_AXES_MAX];
    size_t place[JOB_AXES_MAX];
    assert_int_equal(job_shape(job, shape), 3);
    assert_true(shape[0] == 4 && shape[1] == 2 && shape[2] == 3);
    assert_string_equal(job->axis[1].name, "eps");
    assert_true(job_rows(job) == 8 && job_columns(job) == 3 && job_points(job) == 24);
    job_row_place(job, 5, place);
    assert_true(place[0] == 2 && place[1] == 1);
    job_destroy(job);

    job = parse(
        "{\"z\": {\"ddz\": \"-(a + q*k)*z\", \"t\": 1}, \"grid\": {\"a\": [1], \"k\": [2, 3], "
        "\"q\": [4, 5, 6]}, \"output\": {\"F\": \"z(1)\"}}");
    assert_string_equal(job->axis[0].name, "q");
    assert_string_equal(job->axis[2].name, "a");
    assert_true(job->axis[0].values.count == 3 && job->axis[2].values.values[0] == 1);
    job_destroy(job);
}

static void a_job_may_have_one_point(void **state)
{
    (void)state;
    struct job *job = parse("{\"z\": {\"ddz\": \"-z\", \"t\": 1}, \"output\": {\"F\": \"z(1)\"}}");
    assert_int_equal(job->axis_count, 0);
    assert_int_equal(job_points(job), 1);
    assert_int_equal(job_tile_count(job), 1);
    job_destroy(job);
}

/* Numbers that depend on an axis have its last value here, and their text in what is written. */
static void numbers_depend_on_axes(void **state)
{
    (void)state;
    struct job *job = parse(pendulum), *again;
    char *text = text_of(job);
    assert_true(job->period == 2 * M_PI / (2 * 2.0));
    assert_true(job->times.values[1] == 5 * job->period && job->last_time == 2 * job->period);
    assert_int_equal(job->outer, 1);
    assert_non_null(strstr(text, "\"period\": \"T\""));
    assert_non_null(strstr(text, "\"t\": [0, \"5*T\"]"));
    again = parse(text);
    char *twice = text_of(again);
    assert_string_equal(text, twice);
    job_destroy(job);
    job_destroy(again);
    free(text);
    free(twice);
}

static struct job *decode_at(const struct job *job, const struct expr_name *fixed, size_t count,
                             struct err *err)
{
    struct buf document = {0};
    struct job *at = NULL;
    job_encode(job, &document);
    job_decode_at(document.data, document.len, (struct expr_names){fixed, count}, &at, err);
    buf_fini(&document);
    return at;
}

static void a_job_has_values_for_some_axes(void **state)
{
    (void)state;
    const struct expr_name fixed[] = {{"phi0", NULL, 0.25}, {"eps", NULL, 3}};
    struct err err = {0};
    struct job *job = parse(pendulum), *at = decode_at(job, fixed, 2, &err);
    if (!at)
        fail_msg("%s: %s", err.path, err.text);
    assert_int_equal(at->axis_count, 1);
    assert_string_equal(at->axis[0].name, "k");
    assert_true(at->period == 2 * M_PI / 0.5 && at->times.values[1] == 5 * at->period);
    assert_true(at->w_to == at->period && at->number_count == 0);
    assert_int_equal(job_tile_count(at), 1);
    job_destroy(at);

    /* What is wrong at one value alone is refused there. */
    const struct expr_name zero[] = {{"phi0", NULL, 0}};
    at = decode_at(job, zero, 1, &err);
    assert_null(at);
    assert_int_equal(err.code, ERR_JOB_REFUSED);
    job_destroy(job);
}

/* A list that is long goes as numbers beside the JSON, also the one of an axis that is fixed. */
static void long_lists_keep_their_places(void **state)
{
    (void)state;
    struct buf text = {0};
    struct err err = {0};
    buf_str(&text, "{\"z\": {\"ddz\": \"-k*om*z\", \"t\": [0, \"om\"]}, \"grid\": {\"om\": [");
    for (int i = 0; i < 100; i++)
        buf_printf(&text, "%s%d", i ? ", " : "", i + 1);
    buf_str(&text, "], \"k\": [");
    for (int i = 0; i < 100; i++)
        buf_printf(&text, "%s%d", i ? ", " : "", 1000 + i);
    buf_str(&text, "]}, \"output\": {\"F\": \"z(1)\"}}");
    struct job *job = parse(buf_text(&text));
    assert_true(job->times.values[1] == 100);
    const struct expr_name fixed[] = {{"om", NULL, 7}};
    struct job *at = decode_at(job, fixed, 1, &err);
    if (!at)
        fail_msg("%s: %s", err.path, err.text);
    assert_true(at->times.values[1] == 7 && at->axis[0].values.values[99] == 1099);
    job_destroy(at);
    job_destroy(job);
    buf_fini(&text);
}

/* What is prepared for a value of the drive's axis is prepared once. */
static void tiles_have_whole_slices(void **state)
{
    (void)state;
    static const char *const axes[] = {"\"om\": {\"from\": 1, \"to\": 2, \"count\": 300}, "
                                       "\"k\": {\"from\": 0, \"to\": 2, \"count\": 400}",
                                       "\"k\": {\"from\": 0, \"to\": 2, \"count\": 400}, "
                                       "\"om\": {\"from\": 1, \"to\": 2, \"count\": 300}"};
    for (size_t i = 0; i < 2; i++) {
        struct buf text = {0};
        buf_printf(&text,
                   "{\"w\": {\"is\": \"cos(om*t)\", \"period\": \"2*pi/om\"}, \"z\": {\"ddz\": "
                   "\"-(k^2 + w)*z\"}, \"grid\": {%s}, \"output\": [\"mu\"]}",
                   axes[i]);
        struct job *job = parse(buf_text(&text));
        assert_int_equal(i == 0 ? job->column_blocks : job->row_blocks, 1);
        assert_true(job_tile_count(job) >= 64);
        job_destroy(job);
        buf_fini(&text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(axes_are_in_the_order_of_the_text),
        cmocka_unit_test(a_job_may_have_one_point),
        cmocka_unit_test(numbers_depend_on_axes),
        cmocka_unit_test(a_job_has_values_for_some_axes),
        cmocka_unit_test(long_lists_keep_their_places),
        cmocka_unit_test(tiles_have_whole_slices),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
