/* .npy heads, rows of text, files that appear whole, the progress line, statuses. */
#include "client/connection/shared_json.h"
#include "common/protocol/message/message.h"
#include "client/connection/status.h"
#include "common/base/buf.h"
#include "common/base/npy.h"
#include "client/results/resume.h"
#include "client/results/rows.h"
#include "client/connection/progress.h"
#include "client/results/output_file.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static size_t make_head(char *out, int version, const char *dict)
{
    size_t len = strlen(dict), start = version == 1 ? 10 : 12;
    memset(out, 0, 64);
    memcpy(out, "\x93NUMPY", 6);
    out[6] = (char)version;
    out[8] = (char)(len & 255);
    out[9] = (char)(len >> 8);
    memcpy(out + start, dict, len);
    return start + len;
}

static void heads_are_read(void **state)
{
    char head[512];
    struct npy_head h;
    struct err err;
    (void)state;
    for (int version = 1; version <= 3; version++) {
        size_t len = make_head(
            head, version, "{'descr': '<f8', 'fortran_order': False, 'shape': (100, 37), }   \n");
        assert_int_equal(npy_parse_head(head, len, &h, &err), 0);
        assert_int_equal(h.kind, 'f');
        assert_int_equal(h.item_bytes, 8);
        assert_int_equal(h.shape[0], 100);
        assert_int_equal(h.shape[1], 37);
        assert_int_equal(h.data_offset, len);
        assert_int_equal(h.data_bytes, 100 * 37 * 8);
    }
    size_t len = make_head(head, 1, "{'descr': '|u1', 'fortran_order': False, 'shape': (5,), }\n");
    assert_int_equal(npy_parse_head(head, len, &h, &err), 0);
    assert_int_equal(h.kind, 'u');
    assert_int_equal(h.dimensions, 1);
    assert_int_equal(h.shape[0], 5);
    assert_int_equal(h.shape[1], 1);
    len = make_head(head, 1, "{'descr': '<f8', 'fortran_order': False, 'shape': (2, 3, 4), }\n");
    assert_int_equal(npy_parse_head(head, len, &h, &err), 0);
    assert_int_equal(h.dimensions, 3);
    assert_int_equal(h.shape[2], 4);
    assert_int_equal(h.data_bytes, 24 * 8);
    len = make_head(head, 1, "{'descr': '<f8', 'fortran_order': False, 'shape': (), }\n");
    assert_int_equal(npy_parse_head(head, len, &h, &err), 0);
    assert_int_equal(h.dimensions, 0);
    assert_int_equal(h.data_bytes, 8);
}

static void broken_heads_are_refused(void **state)
{
    static const char *const bad[] = {
        "{'descr': '<f8', 'fortran_order': True, 'shape': (1, 2), }",
        "{'descr': '>f8', 'fortran_order': False, 'shape': (1, 2), }",
        "{'descr': '<O', 'fortran_order': False, 'shape': (1, 2), }",
        "{'descr': '<f8', 'fortran_order': False, 'shape': (1, 2, 3, 4, 5, 6, 7, 8, 9, 10), }",
        "{'descr': '<f8', 'fortran_order': False, 'shape': (99999999999, 99999999999), }",
        "{'descr': '<f8', 'fortran_order': False, 'shape': (-1, 2), }",
        "{'descr': '<f8', 'fortran_order': False, 'shape': (1, 2",
        "{'descr': '<f8', 'fortran_order': False}",
        "",
    };
    char head[512];
    struct npy_head h;
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct err err = {0};
        size_t len = make_head(head, 1, bad[i]);
        assert_int_equal(npy_parse_head(head, len, &h, &err), -1);
        assert_int_equal(err.code, ERR_STORAGE);
    }
    size_t len = make_head(head, 1, "{'descr': '<f8', 'fortran_order': False, 'shape': (1, 2), }");
    for (size_t cut = 0; cut < len; cut++)
        assert_int_equal(npy_parse_head(head, cut, &h, NULL), -1);
    head[0] = 'x';
    assert_int_equal(npy_parse_head(head, len, &h, NULL), -1);
}

static void formats_are_found(void **state)
{
    enum format f;
    struct err err;
    (void)state;
    assert_int_equal(format_of_file("a/b.c/F.npy", &f, &err), 0);
    assert_int_equal(f, FORMAT_NPY);
    assert_int_equal(format_of_file("F.csv", &f, &err), 0);
    assert_int_equal(f, FORMAT_CSV);
    assert_int_equal(format_of_file("F.txt", &f, &err), 0);
    assert_int_equal(f, FORMAT_TXT);
    assert_int_equal(format_of_file("x.npy/F", &f, &err), -1);
    assert_int_equal(err.code, ERR_USAGE);
    assert_int_equal(format_of_file("F.cvs", &f, &err), -1);
    assert_string_equal(err.hint, "did you mean csv?");
}

static struct job grid_of(double *q, size_t q_count, double *a, size_t a_count)
{
    static struct job_axis axis[2];
    axis[0] = (struct job_axis){"q", {.values = q, .count = q_count}};
    axis[1] = (struct job_axis){"a", {.values = a, .count = a_count}};
    return (struct job){.axis = axis, .axis_count = 2};
}

/* Every number of a row reads back as the same double, whatever the double. */
static void rows_keep_every_bit(void **state)
{
    enum { N = 4000 };
    static double a[N], f[N], g[N];
    static uint8_t status[N];
    const double *fields[] = {f, g};
    uint64_t x = 88172645463325252u;
    static double q[] = {0, 0.1 + 0.2};
    const struct job job = grid_of(q, 2, a, N);
    (void)state;
    for (int i = 0; i < N; i++) {
        x ^= x << 13, x ^= x >> 7, x ^= x << 17;
        memcpy(&f[i], &x, 8);
        if (!isfinite(f[i]))
            f[i] = 0.1 * i;
        a[i] = -2 + 9.0 * i / (N - 1);
        g[i] = -f[i] / 3;
        status[i] = 1;
    }
    for (int format = FORMAT_CSV; format <= FORMAT_TXT; format++) {
        struct row_writer w;
        struct buf out = {0};
        row_writer_init(&w, (enum format)format, &job, 2, NULL);
        row_writer_points(&w, N, N, fields, status, &out);
        const char *at = buf_text(&out);
        for (int i = 0; i < N; i++) {
            double expected[4] = {0.1 + 0.2, a[i], f[i], g[i]};
            for (int k = 0; k < 4; k++) {
                char *end;
                double value = strtod(at, &end);
                assert_memory_equal(&value, &expected[k], 8);
                assert_int_equal(*end, k == 3 ? '\n' : format == FORMAT_CSV ? ',' : ' ');
                at = end + 1;
            }
        }
        assert_int_equal(*at, '\0');
        buf_fini(&out);
        row_writer_fini(&w);
    }
}

static void what_is_not_known_is_nan(void **state)
{
    static double q[] = {4}, a[] = {-1, 0.5, 1e300, 7, 8};
    static const double f[] = {1, NAN, 3, INFINITY, -INFINITY};
    static const uint8_t status[] = {1, 2, 0, 3, 4};
    static const char *const names[] = {"F"};
    const double *fields[] = {f};
    const struct job job = grid_of(q, 1, a, 5);
    struct row_writer w;
    struct buf out = {0};
    (void)state;
    row_writer_init(&w, FORMAT_CSV, &job, 1, NULL);
    row_writer_head(&w, names, &out);
    row_writer_points(&w, 0, 5, fields, status, &out);
    assert_string_equal(buf_text(&out),
                        "q,a,F\n4,-1,1\n4,0.5,nan\n4,1e+300,nan\n4,7,inf\n4,8,-inf\n");
    buf_fini(&out);
    row_writer_fini(&w);
}

/* gnuplot's splot joins rows of one q, up to an empty line. */
static void lines_end_after_each_q(void **state)
{
    static double q[] = {0, 1}, a[] = {1, 2, 3};
    static const double f[] = {5, 6, 7, 5, 6, 7};
    static const uint8_t status[] = {1, 1, 1, 1, 1, 1};
    const double *fields[] = {f};
    const struct job job = grid_of(q, 2, a, 3);
    struct row_writer w;
    struct buf out = {0};
    (void)state;
    row_writer_init(&w, FORMAT_DAT, &job, 1, NULL);
    row_writer_points(&w, 0, 2, fields, status, &out);
    fields[0] += 2;
    row_writer_points(&w, 2, 4, fields, status, &out);
    assert_string_equal(buf_text(&out), "0 1 5\n0 2 6\n0 3 7\n\n1 1 5\n1 2 6\n1 3 7\n\n");
    buf_fini(&out);
    row_writer_fini(&w);
}

static void lines_have_each_axis(void **state)
{
    static double k[] = {1, 2}, eps[] = {0.25}, om[] = {5, 6, 7};
    static const double f[] = {8, 9, 10};
    static const uint8_t status[] = {1, 1, 1};
    static const char *const names[] = {"F"};
    const double *fields[] = {f};
    struct job job = {.axis = (struct job_axis[]){{"k", {.values = k, .count = 2}},
                               {"om", {.values = om, .count = 3}},
                               {"eps", {.values = eps, .count = 1}}},
                      .axis_count = 3};
    struct row_writer w;
    struct buf out = {0};
    (void)state;
    row_writer_init(&w, FORMAT_CSV, &job, 1, NULL);
    row_writer_head(&w, names, &out);
    row_writer_points(&w, 2, 2, fields, status, &out);
    assert_string_equal(buf_text(&out), "k,om,eps,F\n1,7,0.25,8\n2,5,0.25,9\n");
    row_writer_fini(&w);
    buf_clear(&out);
    job.axis_count = 0;
    row_writer_init(&w, FORMAT_CSV, &job, 1, NULL);
    row_writer_head(&w, names, &out);
    row_writer_points(&w, 0, 1, fields, status, &out);
    assert_string_equal(buf_text(&out), "F\n8\n");
    row_writer_fini(&w);
    buf_fini(&out);
}

/* Wherever an export was cut off, the points that follow make it whole. */
static void check_cuts(enum format format, struct points *p)
{
    enum { POINTS = 6, VALUES = 3 * POINTS };
    static const double values[VALUES] = {0.5, -1, 1e300, 4, 5, 6, 7, 8, 9, 10};
    static const uint8_t status[POINTS] = {1, 1, 1, 1, 1, 1};
    const char *name = points_name(p, 0);
    const double *fields[] = {values};
    char folder[] = "/tmp/hillsweep-cut-XXXXXX", path[64];
    struct buf head = {0}, whole = {0}, rest = {0};
    struct row_writer w;
    row_writer_init(&w, format, p->source->job, 1, (bool[]){points_is_series(p, 0)});
    row_writer_head(&w, &name, &head);
    buf_add(&whole, head.data, head.len);
    row_writer_points(&w, 0, POINTS, fields, status, &whole);
    assert_non_null(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/F", folder);
    for (size_t cut = 0; cut <= whole.len; cut++) {
        struct output_file s;
        uint64_t done;
        assert_int_equal(output_file_resume(&s, path, 1, NULL), 0);
        assert_int_equal(pwrite(s.fd, whole.data, cut, 0), cut);
        assert_int_equal(resume_points(&s, p, format, &head, &done, NULL), 0);
        buf_clear(&rest);
        buf_add(&rest, whole.data, (size_t)lseek(s.fd, 0, SEEK_END));
        if (done == 0) /* the head is written again */
            buf_add(&rest, head.data, head.len);
        fields[0] = values + done * p->values[0];
        row_writer_points(&w, done, (size_t)(POINTS - done), fields, status, &rest);
        assert_int_equal(rest.len, whole.len);
        assert_memory_equal(rest.data, whole.data, whole.len);
        output_file_abort(&s);
    }
    assert_int_equal(rmdir(folder), 0);
    row_writer_fini(&w);
    buf_fini(&head);
    buf_fini(&whole);
    buf_fini(&rest);
}

static void cut_files_go_on(void **state)
{
    static const char text[] =
        "{\"equations\": \"z'' + (a + q*cos(2*t))*z = 0\", \"start\": {\"z\": 1, \"z'\": 0},"
        " \"t\": [0, 1, 2], \"grid\": {\"q\": "
        "[0, 1], \"a\": [1, 2, 3]}, \"output\": {\"z\": \"z\", \"F\": \"z(1)\"}}";
    struct source source = {0};
    (void)state;
    assert_int_equal(job_parse(text, strlen(text), NULL, &source.job, NULL), 0);
    for (size_t field = 0; field < 2; field++) {
        struct points p = {.source = &source, .count = 1, .fields = {field}};
        p.values[0] = job_output_values(source.job, field);
        check_cuts(FORMAT_CSV, &p);
        check_cuts(FORMAT_DAT, &p);
    }
    job_destroy(source.job);
}

static void files_appear_whole(void **state)
{
    char folder[] = "/tmp/hillsweep-save-XXXXXX", path[64], text[8] = "";
    struct output_file s;
    struct err err;
    (void)state;
    assert_non_null(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/F.npy", folder);
    assert_int_equal(output_file_open(&s, path, &err), 0);
    assert_int_equal(output_file_write(&s, "abc", 3, &err), 0);
    assert_int_equal(output_file_flush(&s, &err), 0);
    assert_int_equal(access(path, F_OK), -1);
    assert_int_equal(output_file_commit(&s, &err), 0);
    FILE *in = fopen(path, "r");
    assert_int_equal(fread(text, 1, 8, in), 3);
    fclose(in);
    assert_string_equal(text, "abc");

    /* one that is given up leaves the old one and nothing else */
    assert_int_equal(output_file_open(&s, path, &err), 0);
    assert_int_equal(output_file_write(&s, "xyz", 3, &err), 0);
    output_file_abort(&s);
    struct stat st;
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_size, 3);
    unlink(path);
    assert_int_equal(rmdir(folder), 0);
}

static void a_full_disk_is_a_storage_error(void **state)
{
    struct output_file s;
    struct err err = {0};
    (void)state;
    assert_int_equal(output_file_open(&s, "/dev/full", &err), 0);
    assert_true(s.direct);
    assert_int_equal(output_file_write(&s, "abc", 3, &err), 0);
    assert_int_equal(output_file_flush(&s, &err), -1);
    assert_int_equal(err.code, ERR_STORAGE);
    output_file_abort(&s);
    assert_int_equal(output_file_open(&s, "/dev/null/F.npy", &err), -1);
    assert_int_equal(err.code, ERR_STORAGE);
    assert_int_equal(output_file_open(&s, "/tmp", &err), -1);
}

#define STATUS                                                                                     \
    "{\"id\":7,\"name\":\"chart\",\"state\":\"running\",\"points_total\":10000,"                   \
    "\"points_done\":4210,\"points_failed\":3,\"rows_done\":41,\"rate\":1250000.5,"                \
    "\"eta_s\":3.2,\"workers\":2,\"reason\":null,\"unknown\":[1,{}]}"

static int parse_status(const char *text, struct job_status *out, struct err *err)
{
    const struct buf json = {.data = (unsigned char *)text, .len = strlen(text)};
    return status_parse(&json, out, err);
}

static void statuses_are_read(void **state)
{
    struct job_status v;
    struct err err;
    (void)state;
    assert_int_equal(parse_status(STATUS, &v, &err), 0);
    assert_int_equal(v.id, 7);
    assert_string_equal(v.name, "chart");
    assert_int_equal(v.state, JOB_RUNNING);
    assert_int_equal(v.points_done, 4210);
    assert_int_equal(v.rows_done, 41);
    assert_true(v.rate == 1250000.5);
    assert_string_equal(v.reason, "");
    assert_false(status_ended(&v));
    static const char *const bad[] = {"", "{", "[]", "{}", "{\"id\":1,\"state\":\"dancing\"}"};
    for (int i = 0; i < 5; i++)
        assert_int_equal(parse_status(bad[i], &v, &err), -1);
}

static void ends_have_exit_codes(void **state)
{
    struct job_status v = {.state = JOB_DONE};
    (void)state;
    assert_int_equal(status_exit_code(&v), 0);
    v.points_failed = 1;
    assert_int_equal(status_exit_code(&v), 3);
    v.state = JOB_CANCELLED;
    assert_int_equal(status_exit_code(&v), 10);
    v.state = JOB_FAILED;
    assert_int_equal(status_exit_code(&v), 1);
}

static void errors_travel_as_json(void **state)
{
    struct err there, back;
    struct buf text = {0};
    (void)state;
    err_set(&there, ERR_JOB_REFUSED, "\"x\" is \\ not\na number");
    err_hint(&there, "try 3");
    there.line = 3, there.column = 14;
    snprintf(there.path, sizeof there.path, "grid.a.count");
    message_print(message_error(&there), &text);
    assert_int_equal(shared_json_read_error((const char *)text.data, text.len, 8, &back), -1);
    assert_int_equal(back.code, ERR_JOB_REFUSED);
    assert_string_equal(back.text, there.text);
    assert_string_equal(back.hint, there.hint);
    assert_string_equal(back.path, there.path);
    assert_int_equal(back.line, 3);
    assert_int_equal(back.column, 14);
    assert_int_equal(shared_json_read_error("garbage", 7, 11, &back), -1);
    assert_int_equal(back.code, ERR_STORAGE);
    buf_fini(&text);
}

static void the_line_says_all(void **state)
{
    struct job_status v;
    struct err err;
    struct buf out = {0};
    (void)state;
    assert_int_equal(parse_status(STATUS, &v, &err), 0);
    progress_line(&v, NULL, true, 0, &out);
    assert_string_equal(buf_text(&out),
                        "[4,210/10,000  42%  1.25 M/s  ETA 3.2 s  2 workers  3 failed]");
    buf_clear(&out);
    progress_line(&v, NULL, true, 20, &out);
    assert_string_equal(buf_text(&out), "[4,210/10,000  42%  ");
    buf_clear(&out);
    v.rate = 0; /* the first moments */
    v.eta_s = -1;
    progress_line(&v, NULL, true, 0, &out);
    assert_string_equal(buf_text(&out), "[4,210/10,000  42%  ETA unknown  2 workers  3 failed]");
    buf_clear(&out);
    v.state = JOB_PAUSED;
    v.points_failed = 0;
    v.workers = 1;
    snprintf(v.reason, sizeof v.reason, "the disk is full");
    progress_line(&v, NULL, true, 0, &out);
    assert_string_equal(buf_text(&out), "[4,210/10,000  42%  paused  1 worker] the disk is full");
    buf_clear(&out);
    progress_line(&v, NULL, true, 40, &out); /* where not all fits, the reason does */
    assert_string_equal(buf_text(&out), "[42%  paused] the disk is full");
    buf_clear(&out);
    snprintf(v.reason, sizeof v.reason, "30%% of the processor, as 2 others want it");
    progress_line(&v, NULL, true, 50, &out); /* whole clauses of it */
    assert_string_equal(buf_text(&out), "[42%  paused] 30% of the processor");
    buf_fini(&out);
}

/* On a terminal the line is drawn again in place, at most ten times a second; elsewhere a short run
 * says nothing and a long one a line now and then, at once when it stalls. */
static void progress_knows_its_stream(void **state)
{
    struct job_status v = {.id = 1, .state = JOB_RUNNING, .points_total = 10, .eta_s = -1};
    struct progress p;
    char *text = NULL;
    size_t size = 0;
    (void)state;
    FILE *out = open_memstream(&text, &size);
    progress_init(&p, out, (struct terminal){.redraw = true, .width = 80});
    progress_show(&p, &v, 1000);
    size_t once = size;
    progress_show(&p, &v, 1050);
    assert_int_equal(size, once);
    progress_show(&p, &v, 1100);
    assert_true(size > once);
    assert_int_equal(text[0], '\r');
    assert_null(memchr(text, '\n', size));
    fclose(out);
    free(text);

    out = open_memstream(&text, &size);
    progress_init(&p, out, (struct terminal){.width = 80});
    progress_show(&p, &v, 1000);
    progress_show(&p, &v, 2000);
    fflush(out);
    assert_int_equal(size, 0);
    progress_show(&p, &v, 3000);
    once = size;
    assert_true(once > 0);
    progress_show(&p, &v, 4000);
    progress_show(&p, &v, 62999); /* nothing has changed */
    assert_int_equal(size, once);
    progress_show(&p, &v, 63000);
    assert_true(size > once);
    once = size;
    v.state = JOB_PAUSED;
    progress_show(&p, &v, 63001);
    assert_true(size > once);
    assert_null(memchr(text, '\r', size));
    fclose(out);
    free(text);
}

static void a_reason_that_does_not_fit_is_printed_once(void **state)
{
    struct job_status v = {.id = 1, .state = JOB_RUNNING, .points_total = 10, .eta_s = -1};
    struct progress p;
    char *text = NULL;
    size_t size = 0;
    (void)state;
    FILE *out = open_memstream(&text, &size);
    progress_init(&p, out, (struct terminal){.redraw = true, .width = 40});
    for (int percent = 9; percent < 12; percent++) {
        snprintf(v.reason, sizeof v.reason, "only %d%% CPU, as others are running; use --full", percent);
        progress_show(&p, &v, 1000 * percent);
    }
    fclose(out);
    assert_non_null(strstr(text, "only 9% CPU, as others are running; use --full\n"));
    assert_ptr_equal(strchr(text, '\n'), strrchr(text, '\n'));
    free(text);
}

/* A night's log has two lines of it, and none of a broker that was only busy. */
static void a_broker_that_is_away_is_told_of_once(void **state)
{
    static const int64_t silences[] = {2000, 4999, 0, 2000, 4999, 5000, 5250, 250000, 0, 0, 2000};
    struct progress p;
    char *text = NULL;
    size_t size = 0;
    (void)state;
    FILE *out = open_memstream(&text, &size);
    progress_init(&p, out, (struct terminal){.width = 80});
    for (size_t i = 0; i < sizeof silences / sizeof *silences; i++)
        progress_silence(&p, silences[i]);
    fclose(out);
    assert_string_equal(text, "the broker does not answer; waiting until it is back\n"
                              "the broker is reachable again after 4 min 10 s\n");
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(heads_are_read),
        cmocka_unit_test(broken_heads_are_refused),
        cmocka_unit_test(formats_are_found),
        cmocka_unit_test(rows_keep_every_bit),
        cmocka_unit_test(lines_end_after_each_q),
        cmocka_unit_test(lines_have_each_axis),
        cmocka_unit_test(what_is_not_known_is_nan),
        cmocka_unit_test(cut_files_go_on),
        cmocka_unit_test(files_appear_whole),
        cmocka_unit_test(a_full_disk_is_a_storage_error),
        cmocka_unit_test(statuses_are_read),
        cmocka_unit_test(ends_have_exit_codes),
        cmocka_unit_test(errors_travel_as_json),
        cmocka_unit_test(the_line_says_all),
        cmocka_unit_test(progress_knows_its_stream),
        cmocka_unit_test(a_reason_that_does_not_fit_is_printed_once),
        cmocka_unit_test(a_broker_that_is_away_is_told_of_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
