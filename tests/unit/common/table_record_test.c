/* common/table: evenly sampled records, selected columns, and hints that lead to the right reading.
 * Every file that is accepted holds the same seven samples at a step of 0.01. */
#include "common/table/table.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum { SAMPLES = 7 };

static const double TIMES[SAMPLES] = {0, 0.01, 0.02, 0.03, 0.04, 0.05, 0.06};
static const double VALUES[SAMPLES] = {0.25, -0.5, 1, 0.75, -2, -1.25, 0.5};

#define ONE   "0.25\n-0.5\n1\n0.75\n-2\n-1.25\n0.5\n"
#define THREE " .25E+00 -.5E+00  .1E+01\n .75E+00 -.2E+01 -.125E+01\n .5E+00\n"
#define ROWS(a, b, c)                                                                              \
    a "0" b "0.25" c a "0.01" b "-0.5" c a "0.02" b "1" c a "0.03" b "0.75" c a "0.04" b "-2" c a  \
      "0.05" b "-1.25" c a "0.06" b "0.5" c
#define CHANNELS                                                                                   \
    "x-axis,1,2\nsecond,Volt,Volt\n0,0.25,5\n0.01,-0.5,6\n0.02,1,4\n0.03,0.75,5\n0.04,-2,6\n"      \
    "0.05,-1.25,4\n0.06,0.5,5\n"
#define XYZ  "1,0.25,3\n3,-0.5,2\n2,1,3\n1,0.75,2\n3,-2,3\n2,-1.25,2\n1,0.5,3\n"
#define PEER "PEER RECORD\nSomewhere, 1/2/2000, 90\nACCELERATION IN UNITS OF G\n"
#define SLIST(count)                                                                               \
    "TIMESERIES XX_A__BHZ_R, " count " samples, 100 sps, 2008-01-15T00:00:00.025, SLIST, FLOAT, "  \
    "Counts\n"
#define KNET(duration, scale)                                                                      \
    "Origin Time       2020/02/13 19:34:00\nLat.              45.055\nMag.              7.2\n"     \
    "Sampling Freq(Hz) 100Hz\nDuration Time(s)  " duration "\nDir.              2\n"               \
    "Scale Factor      " scale "\nMax. Acc. (gal)   2.000\nMemo.             1 2 3\n"              \
    "        1       -2        4        3\n       -8       -5        2\n"
#define INTEGERS "    -32768    -32768    -32768    -32768    -32768    -32768    -32768"
#define REALS    "  1.7000000E+38  1.7000000E+38  1.7000000E+38"
#define SMC_LINE "  1.7000000E+38  1.7000000E+38" REALS "\n"
#define SMC(rate)                                                                                  \
    "2 CORRECTED ACCELEROGRAM\n*\n17\n 2011 08 23 1751 A\n*\n*\n*\n*\n*\n*\n*\n" INTEGERS          \
    "         0\n" INTEGERS "         2\n         7" INTEGERS "\n" INTEGERS                        \
    "         0\n" INTEGERS "         0\n" INTEGERS "         0\n  1.7000000E+38  " rate REALS     \
    "\n" SMC_LINE SMC_LINE SMC_LINE SMC_LINE SMC_LINE SMC_LINE SMC_LINE SMC_LINE SMC_LINE          \
    "|\n| 1 2 3\n 2.5000E-1-5.0000E-1 1.0000E+0 7.5000E-1-2.0000E+0-1.2500E+0 5.0000E-1\n"

#define COLUMNS(t, w) .columns = {{.text = (t)}, {.text = (w)}}

struct example {
    const char *file;
    const char *says; /* part of the description or of the error and its hint */
    struct table_request request;
};

static const struct example accepted[] = {
    {PEER "NPTS=    7, DT=   .0100 SEC,\n" THREE, "(G); PEER record, step 0.01, 3 values", {0}},
    {PEER "7    0.0100    NPTS, DT\n" THREE "*** End Data ***\n", "PEER", {0}},
    {"npts=7 dt=1e-2\n" ONE, "PEER", {.step = 0.01}},
    {"NPTS= 7, DT= 0,01\n0,25;-0,5;1\n0,75;-2;-1,25\n0,5;;\n", "PEER", {0}},
    {"NPTS=7, DT=.01\n.25 -.5 1 .75\n-2 -1.25 .5 0\n", "1 padding", {0}},
    {"NPTS= 7, DT= .01\n" ROWS("", " ", "\n"), "7 rows", {0}},
    {"NPTS= 14, DT= .01\n" ROWS("", " ", "\n"), "7 rows", {0}},
    {"NPTS= 99, DT= .005\n" ROWS("", " ", "\n"), "7 rows", {0}},
    {SLIST("7") "0.25\t-0.5\t1\t0.75\t-2\t-1.25\n0.5\n", "(Counts); SLIST", {0}},
    {KNET("0", "2000(gal)/8000"), "(gal); K-NET", {0}},
    {SMC("1.0000000E+02"), "SMC", {0}},
    {"A title\n7 0.0100\n" ONE, "plain-text record", {0}},
    {"0.01,7\n" THREE, "plain-text record", {0}},
    {"7 0.01\n0.25 -0.5\n1 0.75\n-2 -1.25\n0.5\n", "2 values per line", {0}},
    {" 7 0.01\n" ROWS("", " ", "\n"), "7 rows", {0}},
    {ONE, "7 rows", {.step = 0.01}},
    {ONE "\"\"\n", "7 rows", {.step = 0.01}},
    {"# dt = 1 × 10^-2\n" ONE, "7 rows", {.step = 0.01}},
    {"# dt = 0.01 // 7 samples\n" ONE, "7 rows", {0}},
    {"acceleration\n7\n" ONE "end\n", "step 0.01", {.step = 0.01}},
    {"7\n0.01\n" ONE, "step 0.01", {.step = 0.01}},
    {"0.01\n7\n" THREE, "step 0.01", {.step = 0.01}},
    {"0,25\n-0,5\n1\n0,75\n-2\n-1,25\n0,5\n", "7 rows", {.step = 0.01}},
    {"[0.25, -0.5, 1, 0.75, -2, -1.25, 0.5]", "7 values per line", {.step = 0.01}},
    {"# dt = 0.01\n" THREE, "3 values per line", {.step = 0.01}},
    {ONE "nan\n", "1 row without w", {.step = 0.01}},
    {"x,y,z\n" XYZ, "(\"y\")", {.step = 0.01, .columns[1].text = "y"}},
    {"dt = 0.01\n" XYZ, "7 rows", {.columns[1].text = "2"}},
    {"# Time forces\n" ROWS("", "\t((", " 1 0) (2 3 0))\n"), "7 rows", {COLUMNS("1", "2")}},
    {"(0 5) range\n" ROWS("", " ", "\n") "end (2 of 3)\n", "7 rows", {0}},
    {"NPTS= 14, DT= 1\n" ROWS("", " ", "\n"), "7 rows", {0}},
    {"# 1:z  2:conf. time [Mpc]  3:H [1/Mpc]\n" ROWS("9 ", " ", "\n"),
     "(\"conf. time\", Mpc)",
     {COLUMNS("conf. time", "H")}},
    {"# 1:z 2:tau 3:H\n" ROWS("9 ", " ", "\n"), "(\"H\")", {COLUMNS("2:tau", "3:H")}},
    {"# [1]=mass [2]=time [3]=w\n" ROWS("9 ", " ", "\n"), "(\"time\")", {0}},
    {"T,t,U\n" ROWS("9,", ",", "\n"), "(\"t\")", {COLUMNS("t", "U")}},
    {"U,t,U max\n" ROWS("9,", ",", "\n"), "(\"U max\")", {COLUMNS("t", "U max")}},
    {"U (mV),t,U (V)\n" ROWS("9,", ",", "\n"), "(\"U\", V)", {COLUMNS("t", "U (V)")}},
    {CHANNELS, "7 rows", {.columns = {{.text = "x-axis"}, {"2", TABLE_BY_POSITION}}}},
    {CHANNELS, "7 rows", {.columns = {{.text = "x-axis"}, {"1", TABLE_BY_NAME}}}},
    {"t,w,W\n" ROWS("", ",", ",9\n"), "7 rows", {COLUMNS("t", "w")}},
    {"t,w,OVLD\n" ROWS("", ",", ",0\n"), "7 rows", {0}},
    {"# T = 300 K\n# d = 2 mm\n# delta: 0.01\n" ONE, "7 rows", {0}},
    {"########\n" ONE, "7 rows", {.step = 0.01}},
    {"# t0 = 0 ms\n# dt = 0.01s\n" ONE, "7 rows", {0}},
};

static const struct example refused[] = {
    {KNET("60", "1(gal)/4"), "complete", {0}},
    {CHANNELS, "{\"position\": 3} or {\"position\": 2}", {COLUMNS("1", "2")}},
    {"t,w,w\n" ROWS("", ",", ",9\n"),
     "{\"position\": 2} or {\"position\": 3}",
     {COLUMNS("t", "w")}},
    {"0\n0.5\n1.0\n", "w:1: the line \"0\" is ambiguous", {.step = 1}},
    {"w\n-\n0.5\n1\n", "w:2: the dash", {.step = 1}},
    {"t0 = -1 ms\n0.5\n1\n", "start time (ms)", {.step = 1}},
    {"# dt = 1\n# dx = 0.1\n" ONE, "two steps", {0}},
    {XYZ, "consecutive samples", {.step = 0.5}},
    {"0.5\n1\n\n3\n", "w:3: this empty line", {.step = 1}},
    {"0.5\n\n1\n3\n", "w:2: this empty line", {.step = 1}},
    {"1.5 2 3\n4 5 6\n\n1 8 9\n1\n", "w:3: this empty line", {.step = 1}},
    {"0,5,1\n1,7\n2,5,3\n", "w:2:", {COLUMNS("1", "3")}},
    {"1.25,note\n" ONE, "w:1:", {.step = 0.01}},
    {"0.5\n-----\n3\n", "w:2:", {.step = 1}},
    {"2020 census\n" ONE, "w:1:", {.step = 0.01}},
    {"\xB5,t,w\n" XYZ, "UTF-8", {COLUMNS("t", "µ")}},
    {ROWS("", ",", "\n"), "remove \"time_unit\"", {.time_unit = TIME_S}},
    {"# t0 = -1 ms\n# dt = 500 us\n" ONE, "start time (ms) and the time step (us)", {0}},
    {"# t0=-1ms\n# dt=500µs\n" THREE, "start time (ms) and the time step (us)", {.step = 500}},
    {"Start,-1,s\nIncrement,5,ms\nindex,w\n0,1\n1,3\n2,2\n", "(s) and the time step (ms)", {0}},
    {"dt = 0,5\n0,1\n1,7\n2,25\n", "decimal comma", {0}},
    {"w\n#VALUE!\n" ONE, "w:2:", {.step = 0.01}},
    {"# dt = 0.01\n#DIV/0!\nnan\n" ONE, "w:2:", {0}},
    {"w\nOVLD\n" ONE, "w:2:", {.step = 0.01}},
    {"+OVER\n" ONE, "w:1:", {.step = 0.01}},
    {"OVLD OVLD 1\n" THREE, "w:1:", {.step = 0.01}},
    {"x,y,z\n1,OVLD,2\n" XYZ, "w:2:", {.step = 0.01, .columns[1].text = "y"}},
    {"x,y,z\n1,#VALUE!,2\n" XYZ, "w:2:", {.step = 0.01, .columns[1].text = "y"}},
    {"t,v,v\n" ROWS("", ",", ",9\n"), "2 \"v\", 3 \"v\"", {0}},
    {"# dt = 1 / 100\n" ONE, "the times are missing", {0}},
    {"# dt = 2 pi\n" ONE, "the times are missing", {0}},
    {"w\n0.1\n0.7\n\"\"\n0.9\n0.2\n", "w:4:", {.step = 0.01}},
    {"x,y\n1,0.1\n2,0.7\n,\n4,0.9\n", "w:4:", {.step = 0.01, .columns[1].text = "y"}},
    {PEER "NPTS= 9, DT= .01\n" THREE, "w:4:", {0}},
    {PEER "NPTS= 3, DT= .01\n" THREE, "announces 3", {0}},
    {PEER "NPTS= 7, DT= .01\n" THREE, "remove \"columns\"", {COLUMNS("1", "2")}},
    {PEER "NPTS= 7, DT= .01\n" THREE, "step of 0.01", {.step = 0.02}},
    {"NPTS= 7, DT= .01\n1 2 3\n0 ***** 6\n7\n", "w:3: \"*****\" is not a number", {0}},
    {SLIST("7") THREE SLIST("7") THREE, "w:5: the file continues after", {0}},
    {KNET("0", "broken"), "scale factor", {0}},
    {SMC("1.7000000E+38"), "unevenly spaced", {0}},
    {"9 0.01\n" ONE, "announces 9", {0}},
    {"7 1\n" ONE, "w:2: this line has 1 values, but line 1 has 2", {.step = 0.01}},
    {ONE, "add \"step\"", {0}},
    {THREE, "\"step\"", {0}},
    {XYZ, "and \"step\"", {0}},
    {"x,y,z\n" XYZ, "\"columns\": [VALUES] and \"step\"", {0}},
    {"x,y,z\n" XYZ, "\"columns\": [VALUES]", {.step = 0.01}},
    {"0,1,2\n" XYZ, "pandas", {.step = 0.01, .columns[1].text = "2"}},
    {XYZ "1,,3\n" XYZ, "w:8:", {.step = 0.01, .columns[1].text = "2"}},
    {ROWS("", " ", "\n"), "remove \"step\"", {.step = 0.01}},
    {ROWS("", " ", "\n") "0.07\n", "first column", {.step = 0.01}},
    {"# dt = 0.5\n" ONE, "step of 0.5", {.step = 0.01}},
    {ONE "nan\n" ONE, "\"missing\": [\"\"]", {.step = 0.01}},
    {"nan 1 2\n" THREE, "w:1: \"nan\" is not a number", {.step = 0.01}},
    {"1.5,,2\n1,2,3\n1,2\n", "select the values", {.step = 0.01}},
    {"1,234\n2,345\n", "ambiguous", {.step = 0.01}},
    {CHANNELS, "1 \"x-axis\", 2 \"1\", 3 \"2\"", {0}},
    {CHANNELS, "no column \"3\"", {.columns = {{.text = "x-axis"}, {"3", TABLE_BY_NAME}}}},
};

static int read_text(const void *data, size_t len, struct table_request request,
                     struct table *table, struct buf *said)
{
    struct err err;
    request.name = "w";
    request.rows_max = 100;
    if (table_read(&(struct table_source){.data = data, .len = len}, &request, table, &err)) {
        buf_printf(said, "%s; %s", err.text, err.hint);
        return -1;
    }
    table_describe(table, said);
    return 0;
}

static bool has_samples(const struct table *table)
{
    for (size_t i = 0; table->count == SAMPLES && i < SAMPLES; i++)
        if (table->t[i] != TIMES[i] || table->w[i] != VALUES[i])
            return false;
    return table->count == SAMPLES;
}

static void check_examples(const struct example *examples, size_t count, int expected)
{
    int wrong = 0;
    for (const struct example *e = examples; e < examples + count; e++) {
        struct table table;
        struct buf said = {0};
        int rc = read_text(e->file, strlen(e->file), e->request, &table, &said);
        const char *text = buf_text(&said);
        if (rc != expected || !strstr(text, e->says) || (rc == 0 && !has_samples(&table))) {
            print_message("%s\nexpected: %s\ngot: %s\n\n", e->file, e->says, text);
            wrong++;
        }
        table_fini(&table);
        buf_fini(&said);
    }
    assert_int_equal(wrong, 0);
}

static void files_are_read(void **state)
{
    (void)state;
    check_examples(accepted, sizeof accepted / sizeof *accepted, 0);
}

static void files_are_refused(void **state)
{
    (void)state;
    check_examples(refused, sizeof refused / sizeof *refused, -1);
}

/* Returns the table of a file that must be accepted. */
static struct table read_accepted(const char *file, double step)
{
    struct table table;
    struct buf said = {0};
    if (read_text(file, strlen(file), (struct table_request){.step = step}, &table, &said))
        fail_msg("%s", buf_text(&said));
    buf_fini(&said);
    return table;
}

static void first_lines_with_one_reading_are_read(void **state)
{
    (void)state;
    static const struct {
        const char *file;
        double step, first_time, first_value;
    } cases[] = {
        {"0.0\n0.5\n1.0\n", 1, 0, 0},       {"0\n0.5\n1\n", 1, 0, 0},
        {"dt,5\n0.5\n1.5\n", 5, 0, 0.5},    {",0\n0,1.5\n1,0.5\n", 2, 0, 1.5},
        {"w\n\"\"\n1.5\n0.5\n", 2, 2, 1.5}, {"\"x\"\n\"1\" 1.5\n\"2\" 0.5\n", 2, 0, 1.5},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct table table = read_accepted(cases[i].file, cases[i].step);
        assert_true(table.t[0] == cases[i].first_time && table.w[0] == cases[i].first_value);
        table_fini(&table);
    }
}

static void a_first_row_is_not_taken_for_count_and_step(void **state)
{
    (void)state;
    static const char *const files[] = {"4 0.5\n5 1\n6 0.25\n", "4 0.5\n3 1\n2 0.25\n",
                                        "2 0.5\n2.5 1\n3 0.25\n", "t,w\n4,0.5\n5,1\n6,25\n"};
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        struct table table = read_accepted(files[i], 0);
        assert_int_equal(table.count, 3);
        table_fini(&table);
    }
}

static void full_lines_are_read_below_their_count(void **state)
{
    (void)state;
    struct table table = read_accepted("21 0.5\n" XYZ, 0.5);
    assert_int_equal(table.count, 3 * SAMPLES);
    table_fini(&table);
}

static void the_first_time_of_the_header_is_kept(void **state)
{
    (void)state;
    struct table table = read_accepted("# t0 = -1\n" THREE, 0.5);
    assert_true(table.t[0] == -1 && table.t[SAMPLES - 1] == 2);
    table_fini(&table);
}

static void an_array_takes_its_times_from_the_step(void **state)
{
    (void)state;
    static const char head[] = "{'descr': '<f8', 'fortran_order': False, 'shape': (7,), }\n";
    struct buf file = {0};
    struct buf said = {0};
    struct table table;
    buf_add(&file, "\x93NUMPY\1\0", 8);
    buf_add(&file, (unsigned char[]){sizeof head - 1, 0}, 2);
    buf_str(&file, head);
    buf_add(&file, VALUES, sizeof VALUES);
    assert_int_equal(read_text(file.data, file.len, (struct table_request){0}, &table, &said), -1);
    assert_non_null(strstr(buf_text(&said), "add \"step\""));
    struct table_request request = {.step = 0.01};
    assert_int_equal(read_text(file.data, file.len, request, &table, &said), 0);
    assert_true(has_samples(&table));
    table_fini(&table);
    buf_fini(&file);
    buf_fini(&said);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_are_read),
        cmocka_unit_test(files_are_refused),
        cmocka_unit_test(first_lines_with_one_reading_are_read),
        cmocka_unit_test(a_first_row_is_not_taken_for_count_and_step),
        cmocka_unit_test(full_lines_are_read_below_their_count),
        cmocka_unit_test(the_first_time_of_the_header_is_kept),
        cmocka_unit_test(an_array_takes_its_times_from_the_step),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
