/* common/job: what is read; that the canonical text and the document say the same as the job. */
#include "common/job/hill_form.h"
#include "tests/unit/common/job_rig.h"
#include "tests/unit/setting.h"

/* ---- what is read ---- */

static void reads_the_job(void **state)
{
    (void)state;
    struct job *job = parse(base);
    assert_string_equal(job->name, "driven mode");
    assert_int_equal(job->model->state_count, 4);
    assert_int_equal(job->times.count, 201);
    assert_true(job->times.values[157] == 7.8500000000000005);
    assert_int_equal(job_rows(job), 100);
    assert_true(job->axis[1].values.values[88] == 6.0 || job->axis[1].values.values[99] == 7.0);
    assert_int_equal(job->output_count, 1);
    assert_string_equal(job->outputs[0].name, "F");
    assert_string_equal(job->outputs[0].text, "1 + z(t[157])");
    assert_true(job->tolerance == 1e-9);
    assert_true(job->errors);
    assert_int_equal(job_points(job), 10000);
    job_destroy(job);
    job_destroy(NULL);
}

static void reads_what_is_allowed(void **state)
{
    (void)state;
    struct job *job =
        parse("{\"equations\": \"z'' + 0.1*z' + (t^2 + a + q*cos(2*t))*z = 0\","
              " \"start\": {\"z\": \"1/sqrt(2*sqrt(a))\", \"z'\": -0.5}, \"t\": [0, 1, 2.5],"
              " \"grid\": {\"q\": [3, 1, 1, -2], \"a\": {\"from\": 5, \"count\": 1}},"
              " \"output\": {\"g\": \"z(15)\", \"F\": \"lnabs(z(t[2])) + a*q\", \"G_1\": 1},"
              " \"errors\": false, \"solver\": \"point\"}");
    assert_string_equal(job->name, "");
    assert_true(job->tolerance == 1e-9);
    assert_false(job->errors);
    assert_int_equal(job->solver, JOB_POINT);
    assert_int_equal(job_rows(job), 4);
    assert_int_equal(job_columns(job), 1);
    assert_true(job->axis[1].values.values[0] == 5);
    assert_int_equal(job->output_count, 3);
    char *text = text_of(job);
    assert_non_null(strstr(text, "\"start\": {\"z\": \"1/sqrt(2*sqrt(a))\", \"z'\": -0.5}"));
    assert_non_null(strstr(text, "\"a\": {\"from\": 5, \"to\": 5, \"count\": 1}"));
    free(text);
    job_destroy(job);
}

/* What nothing needs may be left out, and is written out by the canonical text. */
static void short_forms_mean_the_long_ones(void **state)
{
    (void)state;
#define MATHIEU "\"z'' + (a + q*cos(2*t))*z = 0\""
#define REST    ", \"start\": {\"z\": 1, \"z'\": 0}, \"grid\": {\"q\": [1], \"a\": [2]}}"
    static const char *const pairs[][2] = {
        {"{\"equations\": " MATHIEU ", \"t\": 10, \"output\": \"z(10)\"" REST,
         "{\"equations\": [" MATHIEU "], \"t\": {\"from\": 0, \"to\": 10, \"count\": 2},"
         " \"output\": {\"F\": \"z(10)\"}" REST},
        {"{\"equations\": " MATHIEU ", \"output\": [\"mu\", \"stable\"]" REST,
         "{\"equations\": " MATHIEU ", \"output\": {\"mu\": \"mu\", \"stable\": \"stable\"}" REST},
    };
    for (size_t i = 0; i < 2; i++) {
        struct job *terse = parse(pairs[i][0]), *full = parse(pairs[i][1]);
        char *text = text_of(terse), *same = text_of(full);
        assert_string_equal(text, same);
        free(text);
        free(same);
        job_destroy(terse);
        job_destroy(full);
    }
}

/* What does not depend on z is a force, which a sweep's parameters may be factors of, too. */
static void forces_are_found(void **state)
{
#define FORCED(rhs, grid)                                                                          \
    "{\"equations\": \"z'' = " rhs "\", \"start\": {\"z\": 0, \"z'\": 0}, \"t\": 10,"              \
    " \"output\": {\"x\": \"z(10)\"}, \"grid\": {" grid "}}"
    static const char *const texts[] = {
        FORCED("-0.1*z' - a*z + cos(t)", "\"q\": [1], \"a\": [2]"),
        FORCED("-k*z + F*cos(t) - 9.81", "\"F\": [1, 2], \"k\": [2, 3]"),
        FORCED("k^2*(sin(t) - z)", "\"k\": [2, 3]"),
    };
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct job *job = parse(texts[i]);
        struct hill_form *form = job_find_form(job, job->model, NULL);
        assert_non_null(form);
        assert_true(form->terms.is_forced);
        hill_form_destroy(form);
        job_destroy(job);
    }
    struct job *job = parse(FORCED("-k*z + k^2*cos(t)", "\"k\": [2, 3]"));
    struct hill_form *form = job_find_form(job, job->model, NULL);
    assert_int_equal(form->terms.axis[HILL_A], -1); /* two functions of one axis */
    hill_form_destroy(form);
    job_destroy(job);
}

struct range {
    const char *from, *to;
    size_t count;
    uint64_t hash; /* of the bits of all values */
};

static void check_ranges(const struct range *ranges, size_t n, const char *scale)
{
    for (size_t i = 0; i < n; i++) {
        char q[160];
        snprintf(q, sizeof q, "{\"from\": %s, \"to\": %s, \"count\": %zu, \"scale\": \"%s\"}",
                 ranges[i].from, ranges[i].to, ranges[i].count, scale);
        struct job *job = parse_changed(GQ, q);
        assert_int_equal(job_rows(job), ranges[i].count);
        if (hash(job->axis[0].values.values, job_rows(job)) != ranges[i].hash)
            fail_msg("%s", q);
        job_destroy(job);
    }
}

/* Hashes of numpy.linspace's results (numpy 1.24.2), among them steps that underflow. */
static void linear_is_numpys_linspace(void **state)
{
    (void)state;
    static const struct range ranges[] = {
        {"0.0", "4.0", 100, 0xecf65ac95cb04bc1},
        {"-2.0", "7.0", 100, 0x272416de69ef645b},
        {"0.0", "10.0", 201, 0x7c5b7981db2b9059},
        {"0.1", "0.7", 7, 0x1539676d431c6205},
        {"-0.001", "100000.0", 1000, 0xabf4ae304916f920},
        {"4.0", "0.0", 33, 0xbaa3a16bc31f675f},
        {"0.0", "5e-324", 4, 0x4d22117f9dcb327f},
        {"1e-323", "3e-323", 9, 0x6069a528d3d66eed},
        {"3.0", "3.0", 5, 0xaf844fd9252be94f},
        {"0.3", "7.0", 1, 0xe64de18c11fe5562},
        {"-1.5", "2.5", 2, 0x82d68807b4eb6fed},
        {"0.3333333333333333", "0.6666666666666666", 4194304, 0x3b34a36cd890a380},
    };
    check_ranges(ranges, sizeof ranges / sizeof ranges[0], "linear");
}

/* Hashes of from * (to/from)^(j/(count-1)) in 60 decimal digits, rounded once. */
static void logarithmic_is_rounded_once(void **state)
{
    (void)state;
    static const struct range ranges[] = {
        {"1.0", "1000.0", 4, 0xcb14367f9dce13f5},     {"0.001", "1000.0", 25, 0x0b039761fc0c181c},
        {"-0.1", "-7.0", 50, 0x1293a8d05c82c5a7},     {"5.0", "0.02", 77, 0x31572422935b4045},
        {"1e-300", "1e-25", 300, 0x7da526082f9beaa1}, {"0.5", "3.0", 1, 0xddc3bd4c8601b7df},
        {"2.0", "3.0", 2, 0x15ca8807b4eb6fed},        {"0.001", "1000.0", 2001, 0x88a1bfa6abcc90c9},
    };
    check_ranges(ranges, sizeof ranges / sizeof ranges[0], "log");
}

/* ---- text and document ---- */

/* One change, or two. */
static const char *const good[][4] = {
    {"1e-9", "1e-9"},
    {"1e-9", "1e-9, \"errors\": false, \"tiles\": [7, 9]"},
    {"\"driven mode\"", "\"a \\\"quoted\\\" \\u00e9 name\""},
    {DRIVE,
     TABULATED("{\"table\": {\"t\": [0, 4, 8, 12], \"w\": [1, 0.1, 0.30000000000000004, 1]}}")},
    {DRIVE,
     TABULATED(
         "{\"table\": {\"t\": [0, 4, 12], \"w\": [1, 0, 1]}, \"interpolation\": \"periodic\"}")},
    {DRIVE,
     TABULATED("{\"table\": {\"t\": [0, 12], \"w\": [1, 0]}, \"interpolation\": \"linear\"}")},
    {ZT, "[0, 0.1, 0.2, 0.30000000000000004, 5e-1]", "157", "4"},
    {GQ, "{\"from\": 1e-3, \"to\": 10, \"count\": 50, \"scale\": \"log\"}"},
    {GQ, "[-0.0, 1e300, 5e-324]"},
    {"\"z\": 1, \"z'\": 0", "\"z\": \"a\", \"z'\": \"1.0\""},
    {"q*y)*z = 0", "q*y)*sin(z) = t"},
    {DRIVE, "q*sin(t))*z = 0\"], \"period\": \"20*pi\"", "t[157]", "-1 + 10*pi"},
    {"\"F\": \"1 + z(t[157])\"",
     "\"F\": \"z(t[1])\", \"G\": \"z(t[2])*z'(t[2])\", \"L\": \"lnabs(z(12))\""},
};

static void same_job(const struct job *x, const struct job *y)
{
    char *a = text_of(x), *b = text_of(y);
    assert_string_equal(a, b);
    assert_int_equal(job_rows(x), job_rows(y));
    assert_memory_equal(x->axis[0].values.values, y->axis[0].values.values, job_rows(x) * 8);
    assert_memory_equal(x->times.values, y->times.values, x->times.count * 8);
    assert_true(job_point_cost_ns(x) == job_point_cost_ns(y));
    assert_int_equal(job_tile_count(x), job_tile_count(y));
    free(a);
    free(b);
}

static struct job *decoded(const struct job *job)
{
    struct buf document = {0};
    struct job *again;
    struct err err = {0};
    job_encode(job, &document);
    if (job_decode(document.data, document.len, &again, &err))
        fail_msg("%s: %s", err.path, err.text);
    struct buf second = {0};
    job_encode(again, &second);
    assert_int_equal(second.len, document.len);
    assert_memory_equal(second.data, document.data, document.len);
    buf_fini(&document);
    buf_fini(&second);
    return again;
}

static void formats_are_fixed_points(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        const char *const *g = good[i];
        char *once = change(base, g[0], g[1], NULL, NULL);
        char *twice = g[2] ? change(once, g[2], g[3], NULL, NULL) : mem_strdup(once);
        struct job *job = parse(twice);
        free(once);
        free(twice);
        char *text = text_of(job);
        struct job *again = parse(text), *sent = decoded(job);
        same_job(job, again);
        same_job(job, sent);
        free(text);
        job_destroy(job);
        job_destroy(again);
        job_destroy(sent);
    }
}

static void text_is_canonical(void **state)
{
    (void)state;
    struct job *job = parse(base);
    char *text = text_of(job);
    assert_string_equal(
        text,
        "{\n"
        "  \"format\": 4,\n"
        "  \"name\": \"driven mode\",\n"
        "  \"equations\": [\"y'' + (1 + 0.3*cos(1.7*t))*y = 0\", \"z'' + (a + q*y)*z = 0\"],\n"
        "  \"start\": {\"y\": 1, \"y'\": 0, \"z\": 1, \"z'\": 0},\n"
        "  \"t\": {\"from\": 0, \"to\": 10, \"count\": 201},\n"
        "  \"grid\": {\"q\": {\"from\": 0, \"to\": 4, \"count\": 100}, "
        "\"a\": {\"from\": -2, \"to\": 7, \"count\": 100}},\n"
        "  \"output\": {\"F\": \"1 + z(t[157])\"},\n"
        "  \"tolerance\": 1e-09,\n"
        "  \"errors\": true,\n"
        "  \"tiles\": [1, 1]\n"
        "}\n");
    free(text);
    job_destroy(job);
}

/* Lists of many lengths in text and document: the doubles keep their bits. */
static char *text_with_lists(size_t n)
{
    struct buf w = {0};
    buf_str(&w, "q*W(t))*z = 0\"], \"data\": {\"W\": {\"table\": {\"t\": [");
    for (size_t i = 0; i < n; i++)
        buf_printf(&w, "%s%.17g", i ? ", " : "", 12.0 * (double)i / (double)(n - 1));
    buf_str(&w, "], \"w\": [");
    for (size_t i = 0; i < n; i++)
        buf_printf(&w, "%s%.17g", i ? ", " : "", 1.0 / (3 + (double)i));
    buf_str(&w, "], \"error\": [");
    for (size_t i = 0; i < n; i++)
        buf_printf(&w, "%s%.17g", i ? ", " : "", (double)i / (double)n);
    buf_str(&w, "]}}}");
    char *text = change(base, DRIVE, buf_text(&w), NULL, NULL);
    buf_fini(&w);
    return text;
}

static void long_lists_travel_as_doubles(void **state)
{
    (void)state;
    static const size_t counts[] = {3, JOB_INLINE, JOB_INLINE + 1, 1000, 50000};
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        size_t n = counts[i];
        char *text = text_with_lists(n);
        struct job *job = parse(text), *sent = decoded(job);
        const struct model_table *own = job->model->table, *other = sent->model->table;
        assert_int_equal(own->pieces, n - 1);
        assert_memory_equal(own->breakpoint, other->breakpoint, n * 8);
        assert_memory_equal(own->coefficient, other->coefficient, own->pieces * own->terms * 8);
        assert_memory_equal(own->error, other->error, own->pieces * 8);
        struct buf document = {0};
        job_encode(job, &document);
        size_t inline_too = n <= JOB_INLINE ? 0 : 3 * n * 8;
        assert_true(document.len >= inline_too && document.len < inline_too + 8192);
        buf_fini(&document);
        same_job(job, sent);
        job_destroy(job);
        job_destroy(sent);
        free(text);
    }

    /* A little more than all lists may have together. */
    char *text = text_with_lists(JOB_LISTED_MAX / 3 + 10);
    struct job *job;
    struct err err = {0};
    assert_int_equal(job_parse(text, strlen(text), NULL, &job, &err), -1);
    assert_int_equal(err.code, ERR_JOB_REFUSED);
    assert_non_null(strstr(err.text, "1150000"));
    assert_string_equal(err.path, "data.W.table.error");
    free(text);
}

/* The worst digits: the text of the longest lists must be short enough to be read again. */
static void the_longest_lists_fit_the_text(void **state)
{
    (void)state;
    struct buf q = {0};
    buf_str(&q, "[");
    for (int i = 0; i < JOB_LISTED_MAX - 3; i++)
        buf_str(&q, i ? ",-1.2345678901234567e-300" : "-1.2345678901234567e-300");
    buf_str(&q, "]");
    struct job *job = parse_changed(GQ, buf_text(&q));
    buf_fini(&q);
    struct buf text = {0};
    job_format(job, &text);
    assert_true(text.len <= JOB_DATA_MAX);
    struct job *again = parse(buf_text(&text)), *sent = decoded(job);
    assert_memory_equal(job->axis[0].values.values, again->axis[0].values.values,
                        job_rows(job) * 8);
    assert_memory_equal(job->axis[0].values.values, sent->axis[0].values.values, job_rows(job) * 8);
    buf_fini(&text);
    job_destroy(job);
    job_destroy(again);
    job_destroy(sent);
}

/* A document with its JSON part given. */
static int decode_text(const char *json, const double *data, uint32_t count, struct err *err)
{
    struct buf b = {0};
    uint32_t lens[2] = {(uint32_t)strlen(json), count};
    struct job *job = NULL;
    buf_add(&b, lens, sizeof lens); /* the tests run on little-endian machines */
    buf_str(&b, json);
    buf_add(&b, data, count * sizeof *data);
    int rc = job_decode(b.data, b.len, &job, err);
    buf_fini(&b);
    if (!rc)
        job_destroy(job);
    return rc;
}

static void placeholders_are_checked(void **state)
{
    (void)state;
    static const struct {
        const char *q, *path; /* NULL: accepted */
    } cases[] = {
        {"{\"data\": [0, 3]}", NULL},
        {"{\"data\": [0, 2]}", ""},
        {"{\"data\": [0, 4]}", "grid.q"},
        {"{\"data\": [1, 2]}", "grid.q"},
        {"{\"data\": [-1, 3]}", "grid.q"},
        {"{\"data\": [0, 9007199254740992]}", "grid.q"},
        {"{\"data\": [0, 0]}", "grid.q"},
        {"{\"data\": [0, -3]}", "grid.q"},
        {"{\"data\": [0, 2.5]}", "grid.q"},
        {"{\"data\": [0]}", "grid.q"},
        {"{\"data\": \"x\"}", "grid.q"},
        {"{\"data\": [0, 3], \"from\": 1}", "grid.q"},
        {"[1, 2]", ""},
    };
    double data[] = {1, 2, 3};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct err err = {0};
        char *json = change(base, GQ, cases[i].q, NULL, NULL);
        int rc = decode_text(json, data, 3, &err);
        if (rc != (cases[i].path ? -1 : 0) || (rc && strcmp(err.path, cases[i].path) != 0))
            fail_msg("%s: %s", cases[i].q, err.text);
        free(json);
    }
    struct err err = {0};
    char *json = change(base, GQ, "{\"data\": [0, 3]}", NULL, NULL);
    data[1] = (double)INFINITY;
    assert_int_equal(decode_text(json, data, 3, &err), -1);
    assert_non_null(strstr(err.text, "not finite"));
    free(json);

    /* The second list may not have the first one's doubles again. */
    char *one = change(base, GQ, "{\"data\": [0, 2]}", NULL, NULL);
    char *two = change(one, GA, "{\"data\": [0, 2]}", NULL, NULL);
    data[1] = 2;
    assert_int_equal(decode_text(two, data, 2, &err), -1);
    assert_string_equal(err.path, "grid.a");
    free(one);
    free(two);

    /* Files are read by nobody but the client. */
    json = change(base, DRIVE, TABULATED("{\"file\": \"/etc/hostname\"}"), NULL, NULL);
    assert_int_equal(decode_text(json, data, 0, &err), -1);
    assert_string_equal(err.path, "data.W.file");
    free(json);
}

/* Truncated anywhere, or with any byte changed: an answer, never a crash, and never a job that is
 * not a valid one. */
static void damaged_documents_do_no_harm(void **state)
{
    (void)state;
    char *text = text_with_lists(JOB_INLINE + 3);
    struct job *job = parse(text), *got;
    struct buf d = {0};
    job_encode(job, &d);
    for (size_t n = 0; n < d.len; n++) {
        unsigned char *copy = malloc(n ? n : 1);
        memcpy(copy, d.data, n);
        struct err err = {0};
        assert_int_equal(job_decode(copy, n, &got, &err), -1);
        assert_int_equal(err.code, ERR_JOB_REFUSED);
        free(copy);
    }
    static const unsigned char bytes[] = {0, '1', '"', '}', '-', 0xFF};
    int accepted = 0;
    for (size_t i = 0; i < d.len; i++)
        for (size_t k = i % FEWER(1, 3); k < sizeof bytes; k += FEWER(1, 3)) {
            unsigned char *copy = malloc(d.len);
            memcpy(copy, d.data, d.len);
            copy[i] = bytes[k];
            if (!job_decode(copy, d.len, &got, NULL)) {
                accepted++;
                job_destroy(decoded(got));
                job_destroy(got);
            }
            free(copy);
        }
    assert_true(accepted > 0);
    static const uint32_t lens[][2] = {
        {~0u, 0}, {0, ~0u}, {JOB_JSON_MAX + 1, 0}, {0, 1u << 29}, {8, 0}};
    for (size_t i = 0; i < 5; i++) {
        memcpy(d.data, lens[i], 8);
        assert_int_equal(job_decode(d.data, d.len, &got, NULL), -1);
    }
    buf_fini(&d);
    job_destroy(job);
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_the_job),
        cmocka_unit_test(reads_what_is_allowed),
        cmocka_unit_test(short_forms_mean_the_long_ones),
        cmocka_unit_test(forces_are_found),
        cmocka_unit_test(linear_is_numpys_linspace),
        cmocka_unit_test(logarithmic_is_rounded_once),
        cmocka_unit_test(text_is_canonical),
        cmocka_unit_test(formats_are_fixed_points),
        cmocka_unit_test(long_lists_travel_as_doubles),
        cmocka_unit_test(the_longest_lists_fit_the_text),
        cmocka_unit_test(placeholders_are_checked),
        cmocka_unit_test(damaged_documents_do_no_harm),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
