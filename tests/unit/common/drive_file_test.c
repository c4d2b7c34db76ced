/* common/table: the same drive, written as instruments, spreadsheets, programs and people save it,
 * gives the same bytes of F, or a message that names the cause. Every file is written here. */
#include "client/library/hillsweep.h"
#include "common/table/table.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

enum { ROWS = 9, POINTS = 4 };

static const double drive[ROWS] = {2, 0.5, -1.75, -0.25, 1, 1.5, 0.75, -1, -2.25};

/* ---- a drive in many forms ---- */

enum encoding { PLAIN, MARKED, UTF16_LITTLE, UTF16_BIG };

struct form {
    const char *separator, *end, *head;
    char decimal;
    enum encoding encoding;
    bool quoted;
    const char *minus;
    double from, step;
};

static const struct form clean = {" ", "\n", "", '.', PLAIN, false, "-", 0, 0.5};

static void put_number(const struct form *f, double x, struct buf *out)
{
    char text[32];
    snprintf(text, sizeof text, "%.10g", fabs(x));
    buf_str(out, f->quoted ? "\"" : "");
    buf_str(out, x < 0 ? f->minus : "");
    for (const char *p = text; *p; p++)
        buf_add(out, *p == '.' ? &f->decimal : p, 1);
    buf_str(out, f->quoted ? "\"" : "");
}

/* In the encoding of the form; only minus signs are not ASCII. */
static void put_text(const struct form *f, const struct buf *text, struct buf *out)
{
    if (f->encoding == MARKED)
        buf_str(out, "\xEF\xBB\xBF");
    if (f->encoding == PLAIN || f->encoding == MARKED) {
        buf_add(out, text->data, text->len);
        return;
    }
    bool big = f->encoding == UTF16_BIG;
    buf_add(out, big ? "\xFE\xFF" : "\xFF\xFE", 2);
    for (size_t i = 0; i < text->len; i++) {
        unsigned c = text->data[i];
        if (c >= 0xE0) {
            c = (c & 15) << 12 | (text->data[i + 1] & 63u) << 6 | (text->data[i + 2] & 63u);
            i += 2;
        }
        char low = (char)(c & 255), high = (char)(c >> 8);
        buf_add(out, big ? &high : &low, 1);
        buf_add(out, big ? &low : &high, 1);
    }
}

static void write_drive(const struct form *f, struct buf *out)
{
    struct buf text = {0};
    buf_str(&text, f->head);
    for (int i = 0; i < ROWS; i++) {
        put_number(f, f->from + i * f->step, &text);
        buf_str(&text, f->separator);
        put_number(f, drive[i], &text);
        buf_str(&text, f->end);
    }
    put_text(f, &text, out);
    buf_fini(&text);
}

/* ---- F ---- */

static char folder[] = "/tmp/drive_file_test.XXXXXX";

static void save(const void *data, size_t len)
{
    char path[64];
    snprintf(path, sizeof path, "%s/w", folder);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(data, 1, len, file), len);
    assert_int_equal(fclose(file), 0);
}

/* F of the job whose drive is that file, or the error. */
static int solve(const void *data, size_t len, const char *keys, double from, double to,
                 double F[POINTS], struct hillsweep_error *error)
{
    char job[400];
    uint8_t status[POINTS];
    struct hillsweep_plan *plan;
    save(data, len);
    snprintf(job, sizeof job,
             "{\"equations\": \"z'' + (a + q*W(t))*z = 0\", \"data\": {\"W\": {\"file\": \"w\"%s}}, "
             "\"start\": {\"z\": 1, \"z'\": 0}, \"t\": [%g, %g], "
             "\"grid\": {\"q\": [1, 2], \"a\": [0.5, 1]}, \"output\": {\"F\": \"z(%g)\"}}",
             keys, from, to, to);
    if (hillsweep_plan_create(job, strlen(job), folder, &plan, error))
        return -1;
    int rc = hillsweep_solve(plan, (double *[]){F}, NULL, status, 1, NULL, NULL, error);
    hillsweep_plan_destroy(plan);
    return rc;
}

static void solve_clean(double from, double step, double F[POINTS])
{
    struct hillsweep_error error;
    struct form f = clean;
    struct buf text = {0};
    f.from = from;
    f.step = step;
    write_drive(&f, &text);
    if (solve(text.data, text.len, "", from, from + (ROWS - 1) * step, F, &error))
        fail_msg("%s", error.text);
    buf_fini(&text);
}

static void forms_give_the_same(void **state)
{
    (void)state;
    static const char *const separators[] = {" ",   "\t", ",",   ";",       "|",
                                             "   ", ", ", " ; ", "\xC2\xA0"};
    static const char *const ends[] = {"\n", "\r\n", "\r", "\r\r\n", ",\n"};
    static const char *const heads[] = {"",
                                        "# t w\n",
                                        "% measured on 3 May\n\n",
                                        "9\n",
                                        "Time (s);Volt (V)\n",
                                        "A title\n\n\nt,w\n",
                                        "t\tw\ns\tV\n"};
    static const char *const minus[] = {"-", "\xE2\x88\x92", "\xE2\x80\x93"};
    double F[POINTS], again[POINTS];
    struct hillsweep_error error;
    size_t forms = 0, bad = 0;
    solve_clean(0, 0.5, F);
    for (size_t i = 0; i < 9 * 5 * 7 * 2 * 4 * 2 * 3; i++) {
        size_t k = i;
        struct form f = clean;
        f.separator = separators[k % 9], k /= 9;
        f.end = ends[k % 5], k /= 5;
        f.head = heads[k % 7], k /= 7;
        f.decimal = ".,"[k % 2], k /= 2;
        f.encoding = (enum encoding)(k % 4), k /= 4;
        f.quoted = k % 2, k /= 2;
        f.minus = minus[k % 3];
        bool comma = strchr(f.separator, ',') || strchr(f.end, ',');
        if (i % 7 || (f.decimal == ',' && comma && !f.quoted) ||
            (*f.end == ',' && *f.separator != ',') ||
            (f.encoding > MARKED && *f.separator == '\xC2'))
            continue; /* every seventh, of those that somebody may write */
        struct buf text = {0};
        write_drive(&f, &text);
        forms++;
        if (solve(text.data, text.len, "", 0, 4, again, &error) || memcmp(F, again, sizeof F)) {
            if (bad++ < 10)
                print_message("%s\n%.*s\n", error.text, (int)text.len, (char *)text.data);
        }
        buf_fini(&text);
    }
    assert_int_equal(bad, 0);
    assert_true(forms > 500);
}

/* ---- files as they are known ---- */

/* Rows after a pattern: T and W stand for t and w, t and w for them with a decimal comma, D and E
 * for what Fortran writes, I for the row's number, C for a time of day, K for an ISO time. */
static void put_rows(const char *pattern, double from, double step, struct buf *out)
{
    for (int i = 0; i < ROWS; i++)
        for (const char *p = pattern; *p; p++) {
            bool drives = strchr("WwE", *p);
            double x = drives ? drive[i] : from + i * step;
            struct form f = clean;
            f.decimal = *p == 't' || *p == 'w' ? ',' : '.';
            char text[40];
            snprintf(text, sizeof text, "%.9e", x);
            if (strchr("TWtw", *p)) {
                put_number(&f, x, out);
            } else if (*p == 'D' || *p == 'E') {
                *strchr(text, 'e') = 'D';
                buf_str(out, text);
            } else if (*p == 'I') {
                buf_printf(out, "%d", i);
            } else if (*p == 'C' || *p == 'K') {
                buf_printf(out, "%s%04.1f", *p == 'K' ? "2024-01-31T23:59:" : "9:59:", 56 + x);
            } else {
                buf_add(out, p, 1);
            }
        }
}

struct file {
    const char *name, *head, *rows, *foot;
    enum { SAME, LATER, SHORT } result; /* as the clean one; from t = 3; in steps of 0.5 ms */
};

static const struct file files[] = {
    {"names", "t,w\n", "T,W\n", "", SAME},
    {"names and units", "Time,Voltage\n(s),(V)\n\n", "T,W\n", "", SAME},
    {"German, semicolons", "", "t;w\n", "", SAME},
    {"German, tabs", "", "t\tw\n", "", SAME},
    {"Keysight", "x-axis,1\nsecond,Volt\n", "T,W\n", "", SAME},
    {"Rigol", "X,CH1,Start,Increment,\nSequence,Volt,0.0e+00,5.0e-04,\n", "I,W,\n", "", SHORT},
    {"Rigol, one column", "CH1(V),t0 = 0.0e+00, tInc = 5.0e-04,\n", "W,,\n", "", SHORT},
    {"Rigol, commented", "# X,CH1,Start,Increment,\n# Sequence,Volt,0.0e+00,5.0e-04,\n", "I,W,\n",
     "", SHORT},
    {"Siglent",
     "Record Length,Analog:9\nSample Interval,Analog:0.5\nVertical Units,CH1:V\n"
     "Horizontal Units,s\nModel Number,SDS\nSource,CH1\nSecond,Volt\n",
     "T,W\n", "", SAME},
    {"LeCroy",
     "LECROY,1,Waveform\nSegments,1,SegmentSize,9\nSegment,TrigTime,TimeSinceSegment1\n"
     "#1,03-May-2024 00:00:00,0\nTime,Ampl\n",
     "T,W\n", "", SAME},
    {"LabVIEW",
     "LabVIEW Measurement\t\nSeparator\tTab\nDecimal_Separator\t,\n***End_of_Header***\t\n\t\n"
     "Channels\t1\t\nSamples\t9\t\n***End_of_Header***\t\t\nX_Value\tU\tComment\n",
     "t\tw\n", "", SAME},
    {"LabVIEW without X", "X0\t0,0\nDelta_X\t0,5\n***End_of_Header***\nX_Value\tU\tComment\n",
     "\tw\t\n", "", SAME},
    {"LTspice", "time\tV(n001)\n", "T\tW\n", "", SAME},
    {"ngspice", "Index   time            v(out)\n------------------------\n", "I\tT\tW\t\n",
     "\fIndex   time            v(out)\n------------------------\n", SAME},
    {"pandas, index", ",t,w\n", "I,T,W\n", "", SAME},
    {"comment, old Mac", "# t w\r", "T W\r", "", SAME},
    {"no-break spaces", "", "T\xC2\xA0 W\n", "", SAME},
    {"no-break spaces, Windows",
     "Spannung \xFC"
     "ber Zeit\n",
     "T\xA0W\n", "", SAME},
    {"Fortran", "", "D E\n", "", SAME},
    {"a step that is another one", "# solved with dt = 0.001\n", "T W\n", "", SAME},
    {"one column, the first ones missing", "# t0 = -1, dt = 0.5\nnan\nnan\n", "W\n", "", SAME},
    {"a title of two words", "# real time\n", "T W\n", "", SAME},
    {"gnuplot", "# Curve 0 of 1, 9 points\n# x y type\n", "T W  i\n", "\n", SAME},
    {"Octave", "# Created by Octave\n# name: x\n# type: matrix\n# rows: 9\n# columns: 2\n",
     " T W\n", "\n\n", SAME},
    {"without w at the end", "", "T,W\n", "4.5,NaN\n5,\n", SAME},
    {"without w before", "t,w\n-1,\n-0.5,n/a\n", "T,W\n", "", SAME},
    {"the last row twice", "", "T,W\n", "4,-2.25\n", SAME},
    {"times of day", "", "C,W\n", "", SAME},
    {"dates", "timestamp;w\n", "K;w\n", "", SAME},
    {"end of file of DOS", "", "T W\n", "\x1A", SAME},
    {"count", "9\n", "T W\n", "", SAME},
    {"columns and rows", "2 9\n", "T W\n", "", LATER},
    {"title of a sheet", "Measurement 3,\n,\nt,w\n", "T,W\n", "", SAME},
    {"total", "t,w\n", "T,W\n", "Total\n", SAME},
    {"other order", "w,t\n", "W,T\n", "", SAME},
    {"R", "\"t\" \"w\"\n", "\"I\" T W\n", "", SAME},
    {"R, commas", "\"t\",\"w\"\n", "I,T,W\n", "", SAME},
    {"MATLAB's matrix", "w = [\n", "T, W;\n", "];\n", SAME},
    {"Python's list", "", "[T, W],\n", "", SAME},
    {"table of a text", "| t | w |\n|---|---|\n", "| T | W |\n", "", SAME},
    {"Infiniium", "Type:,raw\nPoints:,9\nXInc:,5.0E-01\nXOrg:,0.0E+00\nData:\n", "W\n", "", SAME},
    {"names decide", "Time,x,w\n", "T,7,W\n", "", SAME},
};

struct refusal {
    const char *name, *head, *rows, *foot, *says, *hint;
};

static const struct refusal refusals[] = {
    {"numbered columns", "0,1\n", "", "0.5,0.5\n1,-1.75\n1.5,-0.25\n2,1\n2.5,1.5\n",
     "w:1: the line \"0,1\" is ambiguous", "0.0"},
    {"three columns", "", "T W 7\n", "", "the file has 3 columns, 1 (0 to 4), 2 (",
     "\"columns\": [1, 2]"},
    {"three names", "t,A,B\n", "T,W,7\n", "", "1 \"t\", 2 \"A\", 3 \"B\", and it is unclear",
     "\"columns\": [\"t\", \"A\"]"},
    {"an error of Excel", "", "T,W\n", "#VALUE!,0.5\n5,1\n",
     "w:10: the cell contains the spreadsheet error", "correct"},
    {"one column", "", "W\n", "", "w:1: the file has only one column of numbers", ""},
    {"decimal commas, one column", "0,95\n1,02\n2,50\n3,75\n4,00\n", "", "",
     "\"0,95\" is a single number with a decimal comma, so the file has no column of times",
     "separated by"},
    {"decimal commas, or two columns", "0,95\n1,12\n2,50\n3,75\n4,10\n", "", "",
     "\"0,95\" is ambiguous: it may be a time and a value, or one number with a decimal comma",
     "add the header t,w"},
    {"two sets", "", "T W\n", "\n\n4.25 1\n4.75 2\n", "w:12: the file has two sets of data",
     "only one data set"},
    {"steps of LTspice", "time\tV(a)\nStep Information: R=1\n", "T\tW\n",
     "Step Information: R=2\n0\t1\n", "w:13: the file has two sets of data", "only one data set"},
    {"lines, not columns", "0 1 2 3 4\n1 2 1 2 1\n", "", "", "in rows of 5 numbers", ".T"},
    {"a gap in one column", "# dt = 0.5\n", "W\n", "nan\n3\n", "w:11: this row has no value of w",
     "fill in the value"},
    {"a gap", "", "T,W\n", "4.5,\n5,1\n", "w:10: this row has no value of w", "fill in the value"},
    {"no time", "", "T,W\n", ",1\n", "w:10: this row has no time", "fill in the value"},
    {"a word between", "", "T,W\n", "4.5,about 3\n", "\"about 3\" is not a number", "#"},
    {"two marks", "", "T;W\n", "4.5;1,5\n", "\"1,5\" has a different decimal mark", "point"},
    {"thousands or not", "1;1,234\n2;2,345\n", "", "", "\"1,234\" may be", "point"},
    {"minutes or hours", "12:01;1\n12:02;2\n", "", "", "hours and minutes, or", "00:12:01"},
    {"a packed file", "\x1F\x8B\x08", "", "", "is compressed with gzip", "gunzip"},
    {"a workbook", "PK\x03\x04", "", "", "a zip archive", "unpack"},
    {"MATLAB's own", "MATLAB 5.0 MAT-file, Platform", "", "", ".mat", "writematrix"},
};

static void compare(const char *name, const struct buf *text, const char *keys, double from,
                    double step)
{
    double F[POINTS], wanted[POINTS];
    struct hillsweep_error error = {0};
    solve_clean(from, step, wanted);
    if (solve(text->data, text->len, keys, from, from + (ROWS - 1) * step, F, &error))
        fail_msg("%s: %s; %s", name, error.text, error.hint);
    if (memcmp(F, wanted, sizeof F) != 0)
        fail_msg("%s is misread", name);
}

static void files_are_understood(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        const struct file *f = &files[i];
        double from = f->result == LATER ? 3 : 0, step = f->result == SHORT ? 5e-4 : 0.5;
        struct buf text = {0};
        buf_str(&text, f->head);
        put_rows(f->rows, from, step, &text);
        buf_str(&text, f->foot);
        compare(f->name, &text, "", from, step);
        buf_fini(&text);
    }
}

static void columns_are_chosen(void **state)
{
    (void)state;
    struct buf text = {0};
    buf_str(&text, "Time,CH1,CH2\n");
    put_rows("T,7,W\n", 0, 0.5, &text);
    compare("by name", &text, ", \"columns\": [\"time\", \"CH2\"]", 0, 0.5);
    compare("by number", &text, ", \"columns\": [1, 3]", 0, 0.5);
    buf_clear(&text);
    buf_str(&text, "Sample Interval,0.5\nTime (s),CH1 (V),CH2 (V)\n");
    put_rows("T,7,W\n", 0, 0.5, &text);
    compare("with its unit", &text, ", \"columns\": [\"Time\", \"CH2 (V)\"]", 0, 0.5);
    buf_fini(&text);
}

/* The rows of a file are limited. */
static void long_files_are_read(void **state)
{
    (void)state;
    double whole[POINTS], part[POINTS];
    struct hillsweep_error error = {0};
    struct buf text = {0};
    size_t from = 0, to = 0;
    for (int i = 0; i < 580000; i++) {
        from = i == 199000 ? text.len : from;
        to = i == 202000 ? text.len : to;
        buf_printf(&text, "%.3f,%.6f\n", i * 0.01, sin(i * 0.02));
    }
    assert_int_equal(solve(text.data, text.len, "", 2000, 2004, whole, &error), -1);
    assert_non_null(
        strstr(error.text, "needs 580000 of the file's 580000 rows, but the limit is 575000"));
    assert_int_equal(solve(text.data + from, to - from, "", 2000, 2004, part, &error), 0);
    buf_fini(&text);
}

static void doubts_are_told(void **state)
{
    (void)state;
    int bad = 0;
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        const struct refusal *r = &refusals[i];
        double F[POINTS];
        struct hillsweep_error error = {0};
        struct buf text = {0};
        buf_str(&text, r->head);
        put_rows(r->rows, 0, 0.5, &text);
        buf_str(&text, r->foot);
        int rc = solve(text.data, text.len, "", 0, 4, F, &error);
        buf_fini(&text);
        if (rc && strstr(error.text, r->says) && strstr(error.hint, r->hint))
            continue;
        print_message("%s: %s; %s\n", r->name, error.text, error.hint);
        bad++;
    }
    assert_int_equal(bad, 0);
}

static int make_folder(void **state)
{
    (void)state;
    return mkdtemp(folder) ? 0 : -1;
}

static int remove_folder(void **state)
{
    (void)state;
    char path[64];
    snprintf(path, sizeof path, "%s/w", folder);
    unlink(path);
    return rmdir(folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(forms_give_the_same), cmocka_unit_test(files_are_understood),
        cmocka_unit_test(columns_are_chosen),  cmocka_unit_test(doubts_are_told),
        cmocka_unit_test(long_files_are_read),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
