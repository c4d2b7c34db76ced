/* common/table: the same function, written as instruments, spreadsheets, programs and people save
 * it, gives the same samples, or a message that names the cause. */
#include "common/table/table.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { ROWS = 9 };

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

/* ---- reading ---- */

/* Reads the text, and asks again with the unit of time if the refusal says so. */
static int read_text(const struct buf *text, struct table_request request, struct table *table,
                     struct err *err)
{
    const struct table_source source = {.data = text->data, .len = text->len};
    request.name = "w";
    request.rows_max = request.rows_max > 0 ? request.rows_max : 100;
    if (table_read(&source, &request, table, err) == 0)
        return 0;
    request.time_unit = TIME_S;
    return strstr(err->hint, "time_unit") != NULL ? table_read(&source, &request, table, err) : -1;
}

static bool has_drive(const struct buf *text, struct table_request request, double from,
                      double step)
{
    struct table table;
    struct err err = {0};
    bool is_right = read_text(text, request, &table, &err) == 0 && table.count == ROWS;
    for (size_t i = 0; is_right && i < ROWS; i++)
        is_right = fabs(table.t[i] - from - (double)i * step) < 1e-15 && table.w[i] == drive[i];
    if (!is_right)
        print_message("%.*s\n%s\n\n", (int)text->len, (char *)text->data, err.text);
    table_fini(&table);
    return is_right;
}

static void forms_give_the_same(void **state)
{
    (void)state;
    static const char *const separators[] = {" ", "\t", ",", ";", "|", "   ", ", ", " ; ", ",\t"};
    static const char *const ends[] = {"\n", "\r\n", "\r", "\r\r\n", ",\n"};
    static const char *const heads[] = {"",
                                        "# t w\n",
                                        "% measured on 3 May\n\n",
                                        "9\n",
                                        "Time (s);Volt (V)\n",
                                        "A title\n\n\nt,w\n",
                                        "t\tw\ns\tV\n"};
    static const char *const minus[] = {"-", "\xE2\x88\x92", "\xE2\x80\x93"};
    size_t forms = 0, bad = 0;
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
            (*f.end == ',' && *f.separator != ','))
            continue; /* every seventh, of those that somebody may write */
        struct buf text = {0};
        write_drive(&f, &text);
        forms++;
        bad += !has_drive(&text, (struct table_request){0}, 0, 0.5);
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
    enum { SAME, SHORT } result; /* as the clean one; in steps of 0.5 ms */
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
    {"a non-breaking space after a number", "", "T\xC2\xA0,W\n", "", SAME},
    {"Windows-1252", "Spannung \374ber Zeit\nZeit (\265s);U\n", "t;w\n", "", SAME},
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
    {"pandas without names", "0,1\n", "T,W\n", "", SAME},
    {"settings", "Model,DSO\nRecord Length,9\n", "T,W\n", "", SAME},
    {"pandas with spaces", "0 1\n", "D E\n", "", SAME},
    {"a date as the title", "2024-01-31\n", "T,W\n", "", SAME},
    {"a title with a year", "2024 in Bonn\nt w\n", "T W\n", "", SAME},
    {"a text that has separators", "t,note,w\n", "T,a;b | 1 2,W\n", "", SAME},
    {"a day whose order is unknown", "", "01/02/2024 C W\n", "", SAME},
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
    const char *name, *head, *rows, *foot, *says, *says_too;
};

static const struct refusal refusals[] = {
    {"numbered columns", "0,1\n", "", "0.5,0.5\n1,-1.75\n1.5,-0.25\n", "w:1:", "pandas"},
    {"columns and rows", "2 3\n3 1\n4 5\n5 2\n", "", "", "w:1:", "numbers of rows"},
    {"a wrong count", "8\n", "T W\n", "", "w:1:", "only one number"},
    {"three columns", "", "T W 7\n", "", "columns 1, 2, 3", "\"columns\": [TIMES, VALUES]"},
    {"three names", "t,A,B\n", "T,W,7\n", "", "3 \"B\"", "\"columns\": [TIMES, VALUES]"},
    {"either may be the argument", "soc,Time\n", "T,T\n", "", "ambiguous", "[2, 1]"},
    {"an error of Excel", "", "T,W\n", "#VALUE!,0.5\n5,1\n", "w:10:", "#VALUE!"},
    {"an overload", "", "T,W\n", "5,-9.9E37\n", "w:10:", "overload"},
    {"one column", "", "W\n", "", "only one column", "\"step\""},
    {"decimal commas, one column", "0,95\n1,02\n2,50\n", "", "", "only one column", "\"step\""},
    {"decimal commas, or two columns", "0,95\n1,12\n2,50\n", "", "", "decimal comma",
     "\"decimal\""},
    {"commas in both roles", "0,5,1,05\n1,5,2,25\n", "", "", "w:1:", "decimal comma"},
    {"two sets", "", "T W\n", "\n\n4.25 1\n4.75 2\n", "w:12:", "two sets"},
    {"steps of LTspice", "time\tV(a)\nStep Information: R=1\n", "T\tW\n",
     "Step Information: R=2\n0\t1\n", "w:12:", "one set of data"},
    {"lines, not columns", "0 1 2 3 4\n1 2 1 2 1\n", "", "", "unclear", "transpose"},
    {"a gap in one column", "# dt = 0.5\n", "W\n", "nan\n3\n", "w:11:", "missing"},
    {"a gap", "", "T,W\n", "4.5,\n5,1\n", "w:10:", "missing"},
    {"no time", "", "T,W\n", ",1\n", "w:10:", "missing"},
    {"no time in the first row", "t,w\n,1\n", "T,W\n", "", "w:2:", "missing"},
    {"a cut last row", "", "T,W\n", "4.5", "w:10:", "no value"},
    {"a short first row", "-0.5\n", "T,W\n", "", "w:1:", "no value"},
    {"a word in the first row", "-0.5,n.a\n", "T,W\n", "", "w:1:", "n.a"},
    {"a word as the first time", "t,w\nstart,1.5\n", "T,W\n", "", "w:2:", "start"},
    {"a damaged first time", "about 0,1.5\n", "T,W\n", "", "w:1:", "about 0"},
    {"a word in the last row", "", "T,W\n", "4.5,about 3\n", "w:10:", "about 3"},
    {"another separator in the first row", "-1;2,5\n", "T,W\n", "", "w:1:", "-1;2"},
    {"another separator in the last row", "", "T,W\n", "5;2,5\n", "w:10:", "5;2"},
    {"a number too many", "", "T,W\n", "5,1,5\n", "", "columns"},
    {"units in the cells", "", "T s,W V\n", "", "4 s", "without a unit"},
    {"non-breaking spaces as separators", "", "T\xC2\xA0W\n", "", "w:9:", "non-breaking"},
    {"two marks", "", "T;W\n", "4.5;1,5\n", "w:10:", "decimal mark"},
    {"thousands or not", "1;1,234\n2;2,345\n", "", "", "w:1:", "thousands"},
    {"German thousands", "0\t900\n1\t1.200\n", "", "", "w:2:", "thousands"},
    {"minutes or hours", "12:01;1\n12:02;2\n", "", "", "w:1:", "hours and minutes"},
    {"a packed file", "\x1F\x8B\x08", "", "", "compressed", "unpack"},
    {"a workbook", "PK\x03\x04", "", "", "workbook", "CSV"},
};

static void files_are_understood(void **state)
{
    (void)state;
    int bad = 0;
    for (const struct file *f = files; f < files + sizeof files / sizeof *files; f++) {
        const double step = f->result == SHORT ? 5e-4 : 0.5;
        struct buf text = {0};
        buf_str(&text, f->head);
        put_rows(f->rows, 0, step, &text);
        buf_str(&text, f->foot);
        bad += !has_drive(&text, (struct table_request){0}, 0, step);
        buf_fini(&text);
    }
    assert_int_equal(bad, 0);
}

static void columns_are_chosen(void **state)
{
    (void)state;
    static const char *const choices[][2] = {{"time", "CH2"}, {"1", "3"}, {"Time", "CH2 (V)"}};
    struct buf text = {0};
    buf_str(&text, "Sample Interval,0.5\nTime (s),CH1 (V),CH2 (V)\n");
    put_rows("T,7,W\n", 0, 0.5, &text);
    for (size_t i = 0; i < sizeof choices / sizeof *choices; i++) {
        const struct table_request request = {
            .columns = {{.text = choices[i][0]}, {.text = choices[i][1]}}};
        assert_true(has_drive(&text, request, 0, 0.5));
    }
    buf_fini(&text);
}

/* The file is longer than the sample and than a block, and only its last row shows the decimal
 * mark. In UTF-16, pairs of surrogates lie across the ends of the blocks. */
static void long_files_are_streamed(void **state)
{
    (void)state;
    enum { LONG = 40000 };
    for (int is_wide = 0; is_wide < 2; is_wide++) {
        struct buf text = {0}, wide = {0};
        struct table table;
        struct err err;
        for (int i = 0; i < LONG; i++)
            buf_printf(&text, "%d;@@@;%s\r\n", i, i + 1 < LONG ? "1.250" : "0,5");
        buf_add(&wide, "\xFF\xFE", 2);
        for (size_t i = 0; i < text.len; i++)
            if (text.data[i] == '@')
                buf_add(&wide, "\x42\xD8\xB7\xDF", 4);
            else
                buf_add(&wide, (unsigned char[]){text.data[i], 0}, 2);
        const struct buf *file = is_wide ? &wide : &text;
        assert_int_equal(read_text(file, (struct table_request){.rows_max = LONG}, &table, &err),
                         0);
        assert_int_equal(table.count, LONG);
        assert_true(table.w[0] == 1250 && table.w[LONG - 1] == 0.5);
        table_fini(&table);
        assert_int_equal(read_text(file, (struct table_request){.rows_max = 50}, &table, &err), -1);
        assert_non_null(strstr(err.text, "w:51: "));
        buf_fini(&text);
        buf_fini(&wide);
    }
}

/* Each return is a line. Scanning the rest of the run for each one would take many minutes. */
static void a_run_of_returns_is_read_in_linear_time(void **state)
{
    (void)state;
    enum { RETURNS = 1000000 };
    struct buf text = {0};
    write_drive(&clean, &text);
    memset(buf_grow(&text, RETURNS), '\r', RETURNS);
    assert_true(has_drive(&text, (struct table_request){0}, 0, 0.5));
    buf_fini(&text);
}

static void doubts_are_refused(void **state)
{
    (void)state;
    int bad = 0;
    for (const struct refusal *r = refusals; r < refusals + sizeof refusals / sizeof *refusals;
         r++) {
        struct table table;
        struct err err = {0};
        struct buf text = {0};
        buf_str(&text, r->head);
        put_rows(r->rows, 0, 0.5, &text);
        buf_str(&text, r->foot);
        const int status = read_text(&text, (struct table_request){0}, &table, &err);
        buf_clear(&text);
        buf_printf(&text, "%s; %s", err.text, err.hint);
        if (status == 0 || !strstr(buf_text(&text), r->says) ||
            !strstr(buf_text(&text), r->says_too)) {
            print_message("%s: %s\n", r->name, buf_text(&text));
            bad++;
        }
        table_fini(&table);
        buf_fini(&text);
    }
    assert_int_equal(bad, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(forms_give_the_same),
        cmocka_unit_test(files_are_understood),
        cmocka_unit_test(columns_are_chosen),
        cmocka_unit_test(doubts_are_refused),
        cmocka_unit_test(long_files_are_streamed),
        cmocka_unit_test(a_run_of_returns_is_read_in_linear_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
