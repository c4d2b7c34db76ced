/* common/job: what is refused, where, why and with which advice; files of data. */
#include "tests/unit/common/job_rig.h"

/* ---- refusals ---- */

#define ROWS "\"table\": {\"t\": [0, 5, 12], \"w\": [0, 1, 2]}"

/* The path and the place, marked by ~, identify the fault. `fact` is a name or a number that the
 * message must give. */
struct wrong {
    const char *find, *replace, *path, *fact, *hint;
};

static const struct wrong wrongs[] = {
    /* not JSON */
    {base, "~", "", "empty", ""},
    {base, "~hello", "", "'h'", "double quotes"},
    {base, "~[1, 2]", "", "list", "\"grid\""},
    {"\"count\": 100}", "\"count\": 100, ~}", "grid.q.count", "comma", "last comma"},
    {"201},\n  \"grid\"", "201}\n  ~\"grid\"", "t", "comma", "comma is missing"},
    {"\"to\": 4", "\"to\": ~1e999", "grid.q.to", "1e999", "1.8e308"},
    {"\"to\": 4", "\"to\": ~NaN", "grid.q.to", "NaN", "finite"},
    {"\"to\": 4", "\"to\": ~-Infinity", "grid.q.to", "infinite", "finite"},
    {"\"tolerance\": 1e-9\n}\n", "\"tolerance\": 1e-9\n~", "tolerance", "", "missing"},
    {"\"tolerance\": 1e-9", "\"tolerance\": 1e-9,\n  ~\"tolerance\": 1e-8", "tolerance",
     "\"tolerance\"", "remove one"},
    {"\"z'\": 0}", "\"z'\": 0, ~\"y\": 2}", "start.y", "\"y\"", "remove one"},

    /* keys */
    {"\"tolerance\"", "~\"tolerence\"", "tolerence", "\"tolerence\"",
     "did you mean \"tolerance\"?"},
    {"\"tolerance\"", "~\"toleranc\"", "toleranc", "\"toleranc\"", "did you mean \"tolerance\"?"},
    {"\"tolerance\"", "~\"colour\"", "colour", "unknown key",
     "valid keys here are: format, name, "},
    {"\"count\": 100", "~\"num\": 100", "grid.q.num", "unknown key", "did you mean \"count\"?"},
    {"\"q\": " GQ, "\"q\": " GQ ", \"b\": ~true", "grid.b", "\"b\" is ", "write \"b\": {\"from\""},
    {"\"name\": \"driven mode\"", "\"name\": ~7", "name",
     "\"name\"", "write \"name\": \"driven mode\""},
    {"\"driven mode\"", "~\"12\"", "name", "\"12\"", "\"job 12\""},
    {"\"driven mode\"", "~\"last\"", "name", "\"last\"", "\"job last\""},
    {"\"driven mode\"", "~\"a\\u001bb\"", "name", "control character", "remove that character"},
    {"\"driven mode\"", "~\"-x\"", "name", "\"-\"", "remove that character"},
    {"\"driven mode\"", "~\"1234567890123456789012345678901234567890123456789012345678901234x\"",
     "name", "65 bytes", "shorten"},

    /* expressions */
    {"\"to\": 10", "\"to\": \"~x\"", "t.to", "\"x\"", ""},
    {"\"to\": 10", "\"to\": 2~*pi", "t.to", "",
     "write the number 6.283185307179586, or the quoted expression \"2*pi\""},
    {"\"from\": -2",
     "\"from\": ~\xE2\x88\x92"
     "1", "grid.a.from", "", "write the number -1"},
    {"\"to\": 4", "\"to\": 4,~5", "grid.q.to", "key", "decimals with a point"},
    {"cos(1.7*t)", "~foo(1.7*t)", "equations[0]", "foo", ""},
    {"cos(1.7*t)", "~coz(1.7*t)", "equations[0]", "coz", "did you mean cos?"},
    {"q*y)*z", "q*y)*cos~(z", "equations[1]", "never closed", "add the closing \")\""},
    {"1 + 0.3*cos", "\\u0031\\t+ \\u0030.3*~coz", "equations[0]", "coz", "did you mean cos?"},
    {"\"z\": 1", "\"z\": ~true", "start.z", "", ""},
    {"\"z\": 1", "\"z\": \"1/sqrt(2*~b)\"", "start.z", "b", ""},
    {"\"name\"", "\"let\": {~\"1m\": 1}, \"name\"", "let.1m", "", "a letter"},
    {"\"name\"", "\"let\": {\"m\": \"2*k\", \"k\": \"sin(~m)\"}, \"name\"", "let.k", "circular",
     "as a number"},
    {"\"name\"", "\"let\": {\"m\": \"2*~foo\"}, \"name\"", "let.m", "\"foo\"", ""},

    /* periods */
    {"1e-9", "1e-9, \"period\": ~0", "period", "", ""},
    {"1e-9", "1e-9, \"period\": ~\"-pi\"", "period", "", ""},
    {"1e-9", "1e-9, \"period\": \"2*~t\"", "period", "t", ""},
    {"1e-9", "1e-9, \"period\": ~[2]", "period", "\"period\"", "\"period\": "},

    /* tables */
    {DRIVE, TABULATED("{\"x\": [0, 1, ~1, 12], \"values\": [0, 0, 5, 5]}"), "data.W.x[2]",
     "must increase", "\"breaks\": [1]"},
    {DRIVE, TABULATED("{" ROWS ", \"interpolation\": ~\"cubic\"}"), "data.W.interpolation",
     "\"cubic\"", "choose one of"},
    {DRIVE, TABULATED("{" ROWS ", \"interpolation\": ~\"csplin\"}"), "data.W.interpolation",
     "", "did you mean \"cspline\"?"},
    {DRIVE, TABULATED("{" ROWS ", ~\"tabel\": 1}"), "data.W.tabel", "unknown key",
     "did you mean \"table\"?"},
    {DRIVE, TABULATED("{" ROWS ", \"interpolation\": \"piecewise\", \"breaks\": [3, ~2]}"),
     "data.W.breaks[1]", "after 3", "sort"},
    {DRIVE, TABULATED("{\"table\": {\"t\": [0, 1], \"w\": ~[0, 1, 2]}}"), "data.W.table.w",
     "3 values", "each time"},
    {DRIVE, TABULATED("{\"table\": {\"t\": [0, 1, ~1, 12], \"w\": [0, 1, 2, 3]}}"),
     "data.W.table.t[2]", "after 1", "\"breaks\": [1]"},
    {DRIVE, TABULATED("{\"table\": {\"t\": [0, 5, ~1, 12], \"w\": [0, 1, 2, 3]}}"),
     "data.W.table.t[2]", "after 5", "sort"},
    {DRIVE, TABULATED("{\"table\": {\"t\": [0, ~null], \"w\": [0, 1]}}"), "data.W.table.t[1]",
     "not null", "numbers"},
    {DRIVE, TABULATED("{\"table\": ~{\"t\": [0, 1]}}"), "data.W.table.w", "\"w\"", "as \"w\""},
    {DRIVE, TABULATED("{\"table\": ~{\"t\": [0, 12], \"w\": [0, 1]}, \"interpolation\": \"cspline\"}"),
     "data.W.table", "at least 3", "linear"},
    {DRIVE, TABULATED("{\"table\": ~{\"t\": [], \"w\": []}}"), "data.W.table", "(0)", "add rows"},
    {DRIVE,
     TABULATED(
         "{\"table\": ~{\"t\": [0, 5, 12], \"w\": [0, 1, 2]}, \"interpolation\": \"periodic\"}"),
     "data.W.table", "", "make both values 0"},
    {DRIVE, TABULATED("{\"table\": {\"t\": ~{\"data\": [0, 2]}, \"w\": [0, 1]}}"), "data.W.table.t",
     "", "["},

    /* times */
    {"\"count\": 201", "\"count\": ~131073", "t.count", "131072", "an integer"},
    {ZT, "~{\"from\": 0, \"to\": 0, \"count\": 201}", "t", "0", "differ"},
    {ZT, "~[]", "t", "", "or a range"},
    {"\"count\": 201", "\"count\": ~0", "t.count", "0", "an integer"},

    /* grid */
    {"\"count\": 100", "\"count\": ~0", "grid.q.count", "0", "1 to 4194304"},
    {"\"count\": 100", "\"count\": ~-5", "grid.q.count", "-5", "an integer"},
    {"\"count\": 100", "\"count\": ~2.5", "grid.q.count", "2.5", "such as 2"},
    {"\"count\": 100", "\"count\": \"~many\"", "grid.q.count", "\"many\"", "2*pi"},
    {"\"count\": 100", "\"count\": ~1000000000", "grid.q.count", "4194304", "an integer"},
    {GQ ",\n           \"a\": " GA, GQ ",\n \"a\": {\"from\": 0, \"to\": 1, \"count\": ~1e9}",
     "grid.a.count", "4194304", "an integer"},
    {"{\"q\": " GQ ",\n           \"a\": " GA,
     "~{\"q\": {\"from\": 0, \"to\": 4, \"count\": 1000000}, "
     "\"a\": {\"from\": 0, \"to\": 1, \"count\": 1000000}", "grid", "1000000 x 1000000", "fewer"},
    {GQ, "~true", "grid.q", "", "write \"q\": {"},
    {GQ, "~{\"from\": 0, \"count\": 100}", "grid.q.to", "\"to\"", "\"to\": 10"},
    {GQ, "~{\"to\": 0, \"count\": 100}", "grid.q.from", "\"from\"", "as \"from\""},
    {GQ, "{\"from\": -1e308, \"to\": ~1e308, \"count\": 2}", "grid.q.to", "", "narrow"},
    {GQ, "{\"from\": 0, \"to\": 4, \"count\": 9, \"scale\": ~\"log\"}", "grid.q.scale",
     "0 to 4", "same sign"},
    {GQ, "{\"from\": -1, \"to\": 4, \"count\": 9, \"scale\": ~\"log\"}", "grid.q.scale",
     "-1 to 4", "linear"},
    {GQ, "{\"from\": 1e-200, \"to\": 1e100, \"count\": 9, \"scale\": ~\"log\"}", "grid.q.scale",
     "too wide", "280"},
    {GQ, "{\"from\": 1, \"to\": 4, \"count\": 9, \"scale\": ~\"lin\"}", "grid.q.scale",
     "\"lin\"", "\"linear\", \"log\""},
    {GQ, "[0, 1, ~[2]]", "grid.q[2]", "", "numbers"},

    {"\"q\": " GQ, "\"q\": " GQ ", \"A\": [1]", "grid.a", "\"A\" and \"a\"", "a0"},
    {"\"q\": " GQ, "\"q\": " GQ ", ~\"t\": [1]", "grid.t", "\"t\"", "t_end"},
    {"\"q\": " GQ, "\"q\": " GQ ", ~\"2k\": [1]", "grid.2k", "\"2k\"", "a letter, continue with"},
    {"\"q\": " GQ, "\"q\": " GQ ", \"k\": {\"from\": ~\"q\", \"to\": 1, \"count\": 2}",
     "grid.k.from", "\"q\"", "2*pi"},
    {"\"q\": " GQ, "\"q\": " GQ ", \"b\": [1], \"c\": [1], \"d\": [1], \"g\": [1], \"h\": [1]",
     "grid.a", "6", "let"},
    {"\"name\"", "\"let\": {\"a\": 1}, \"name\"", "grid.a", "\"a\"", "remove one"},

    /* output */
    {"\"output\": {\"F\": \"1 + z(t[157])\"}", "\"output\": ~{}", "output",
     "", "\"F\": \"x(t[-1])\""},
    {"\"1 + z(t[157])\"", "\"~first(z > 1, t > 10)\"", "output.F", "time span", "from 0 to 10"},
    {base,
     "{\"index\": {\"j\": 33}, \"equations\": \"x[j]' = -x[j]\", \"start\": {\"x\": 1}, "
     "\"t\": {\"from\": 0, \"to\": 9, \"count\": 131072}, \"output\": ~{\"F\": \"x\"}}",
     "output", "4325376", "fewer times"},
    {base,
     "{\"equations\": \"z' = a - q*z\", \"start\": {\"z\": 1}, "
     "\"t\": {\"from\": 0, \"to\": 9, \"count\": 4096}, \"grid\": "
     "{\"q\": {\"from\": 0, \"to\": 9, \"count\": 300000}, \"a\": {\"from\": 0, \"to\": 9, "
     "\"count\": "
     "300000}}, \"output\": [\"z\"], \"tiles\": ~[1000, 1000]}",
     "tiles", "4 MiB", "the results would take 4423.8 TB in total"},
    {"\"F\"", "~\"status\"", "output.status", "\"status\"", "status_out"},
    {"\"F\"", "~\"q\"", "output.q", "\"q\"", "another name"},
    {"\"F\"", "~\"1st\"", "output.1st", "\"1st\"", "a letter, continue with"},
    {"\"F\"", "~\"z/2\"", "output.z/2", "", "letters, digits or _"},
    {"\"F\"", "~\"\"", "output.", "", "a letter, continue with"},
    {"\"F\"", "~\"F23456789012345678901234567890123\"", "output.F23456789012345678901234567890123",
     "", "at most 32"},
    {"t[157]", "~t[201]", "output.F", "t[200]", ""},
    {"t[157]", "~t[-202]", "output.F", "-201", ""},
    {"\"1 + z(t[157])\"", "\"1 + ~z'(-1)\"", "output.F", "initial time", ""},
    {"1 + z(t[157])", "1 + ~foo(t[157])", "output.F", "foo", ""},
    {"1 + z(t[157])", "1 + ~b", "output.F", "b", ""},
    {"1 + z(t[157])", "1 + z~(t[157]", "output.F", "never closed", "add the closing \")\""},
    {"1 + z(t[157])", "1 +~", "output.F", "", ""},
    {"\"1 + z(t[157])\"", "\"~\"", "output.F", "empty", ""},
    {"\"1 + z(t[157])\"", "~null", "output.F", "", "double quotes"},

    /* the rest */
    {"1e-9", "~0", "tolerance", "0", "1e-9 is the default"},
    {"1e-9", "~1", "tolerance", "1", "0.1"},
    {"1e-9", "~-1e-9", "tolerance", "", "default"},
    {"1e-9", "~1e-15", "tolerance", "", "default"},
    {"1e-9", "1e-9, \"solver\": ~\"fast\"", "solver", "", "\"auto\", \"point\", \"gsl\""},
    {"1e-9", "1e-9, \"errors\": ~1", "errors", "\"errors\"", "\"errors\": true"},
    {"1e-9", "1e-9, \"tiles\": ~[1]", "tiles", "", "[8, 8]"},
    {"1e-9", "1e-9, \"tiles\": [~0, 1]", "tiles[0]", "100 rows", "from 1 to 100"},
    {"1e-9", "1e-9, \"tiles\": [1, ~101]", "tiles[1]", "100 columns", "from 1 to 100"},
    {"1e-9", "1e-9, \"tiles\": [1, ~1.5]", "tiles[1]", "1.5 blocks", "from 1 to 100"},
};

/* Whether the error is as the table says; prints it when not. */
static int differs(const struct err *err, const struct wrong *w, int line, int column)
{
    bool place = line == 0 || (err->line == line && err->column == column);
    if (err->code == ERR_JOB_REFUSED && place && strcmp(err->path, w->path) == 0 &&
        strstr(err->text, w->fact) && strstr(err->hint, w->hint) && err->line > 0)
        return 0;
    print_error("%s\n  wanted %d:%d %s: %s; %s\n  got    %d:%d %s: %s; %s\n", w->replace, line,
                column, w->path, w->fact, w->hint, err->line, err->column, err->path, err->text,
                err->hint);
    return 1;
}

static void wrong_jobs_are_refused(void **state)
{
    (void)state;
    size_t count = sizeof wrongs / sizeof wrongs[0];
    int bad = 0;
    assert_true(count >= 100);
    for (size_t i = 0; i < count; i++) {
        int line = 0, column = 0;
        char *text = change(base, wrongs[i].find, wrongs[i].replace, &line, &column);
        struct job *job = NULL;
        struct err err = {0};
        if (job_parse(text, strlen(text), NULL, &job, &err) == 0) {
            print_error("accepted: %s\n", wrongs[i].replace);
            job_destroy(job);
            bad++;
        } else {
            assert_null(job);
            bad += differs(&err, &wrongs[i], line, column);
        }
        assert_int_equal(job_parse(text, strlen(text), NULL, &job, NULL) == 0, 0);
        free(text);
    }
    assert_int_equal(bad, 0);
}

/* Every refusal comes with advice, unless expr.c had none to give. */
static void long_expressions_are_refused(void **state)
{
    (void)state;
    struct buf deep = {0};
    buf_str(&deep, "\"");
    for (int i = 0; i < 10000; i++)
        buf_str(&deep, "(");
    buf_str(&deep, "z(1)");
    for (int i = 0; i < 10000; i++)
        buf_str(&deep, ")");
    buf_str(&deep, "\"");
    char *text = change(base, "\"1 + z(t[157])\"", buf_text(&deep), NULL, NULL);
    struct job *job;
    struct err err = {0};
    assert_int_equal(job_parse(text, strlen(text), NULL, &job, &err), -1);
    assert_int_equal(err.code, ERR_JOB_REFUSED);
    assert_string_equal(err.path, "output.F");
    assert_int_equal(err.line, 8);
    free(text);

    buf_clear(&deep);
    buf_str(&deep, "\"");
    for (int i = 0; i < 200; i++)
        buf_str(&deep, "(");
    buf_str(&deep, "\"");
    text = change(base, "\"1 + z(t[157])\"", buf_text(&deep), NULL, NULL);
    assert_int_equal(job_parse(text, strlen(text), NULL, &job, &err), -1);
    assert_non_null(strstr(err.text, "nested"));
    free(text);

    /* Three hundred definitions of 120,000 characters do not fit a document's JSON. */
    buf_clear(&deep);
    buf_str(&deep, "{\"equations\": \"x' = x\", \"output\": {\"F\": \"mu\"}, \"let\": {");
    for (int i = 0; i < 300; i++)
        buf_printf(&deep, "%s\"f%d\": \"1%*s+ 1\"", i ? ", " : "", i, 120000, "");
    buf_str(&deep, "}}");
    assert_int_equal(job_parse(buf_text(&deep), deep.len, NULL, &job, &err), -1);
    assert_non_null(strstr(err.text, "33554432"));

    buf_clear(&deep);
    for (int i = 0; i < 321; i++)
        buf_printf(&deep, "%s\"f%d\": \"z(1)\"", i ? ", " : "", i);
    text = change(base, "\"F\": \"1 + z(t[157])\"", buf_text(&deep), NULL, NULL);
    assert_int_equal(job_parse(text, strlen(text), NULL, &job, &err), -1);
    assert_string_equal(err.path, "output");
    assert_non_null(strstr(err.text, "320"));
    free(text);
    buf_fini(&deep);
}

/* ---- files ---- */

static char folder[] = "/tmp/job_test.XXXXXX";

static void write_file(const char *name, const char *content)
{
    char path[128];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fwrite(content, 1, strlen(content), f);
    assert_int_equal(fclose(f), 0);
}

static int parse_file(const char *content, struct job **job, struct err *err, int *line,
                      int *column)
{
    if (content)
        write_file("drive.txt", content);
    char *text = change(base, DRIVE, TABULATED("{\"file\": ~\"drive.txt\"}"), line, column);
    int rc = job_parse(text, strlen(text), folder, job, err);
    free(text);
    return rc;
}

static void wrong_files_are_refused(void **state)
{
    (void)state;
    static const struct wrong files[] = {
        {"", NULL, "data.W.file", "drive.txt: No such file", "relative to the folder"},
        {"", "", "data.W.file", "drive.txt", "row of numbers"},
        {"", "# nothing\n\n  \n", "data.W.file", "", "row of numbers"},
        {"", "0 1\n2 1\n1 1\n12 1\n", "data.W.file", "drive.txt:3:", "sort"},
        {"", "0 1\n#\n0 1\n", "data.W.file", "(1)", "add rows"},
        {"", "0 1\n#\n0 2\n", "data.W.file", "drive.txt:3:", "\"breaks\": [0]"},
        {"", "\x93NUMPY\x01 {'descr'", "data.W.file", ".npy", "numpy.save"},
        {"", "t w\n0 1\n", "data.W.file", "(1)", "add rows"},
        {"", "0 1\n\n1 one\n", "data.W.file", "drive.txt:3: \"one\"", "\"missing\""},
        {"", "0 1\n1 2x\n", "data.W.file", "drive.txt:2: \"2x\"", "#"},
        {"", "0 1\n1 nan\n2 3\n", "data.W.file", "drive.txt:2:", "\"missing\""},
        {"", "0 1\n1 1e999\n", "data.W.file", "drive.txt:2: \"1e999\"", "\"missing\""},
        {"", "0 1\n1\n", "data.W.file", "drive.txt:2:", "the same columns"},
        {"", "0 1\n1 2 3\n", "data.W.file", "1, 2, 3", "[TIMES, VALUES]"},
        {"", "0 1\n1 2\n2 \x1b[31m\n", "data.W.file", "drive.txt:3: \"[31m\"", "#"},
    };
    int bad = 0;
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        int line = 0, column = 0;
        struct job *job;
        struct err err = {0};
        assert_int_equal(parse_file(files[i].replace, &job, &err, &line, &column), -1);
        bad += differs(&err, &files[i], line, column);
    }
    assert_int_equal(bad, 0);

    /* Neither a folder nor a pipe nor what has no end is read. */
    static const char *const odd[] = {".", "/dev/zero", "pipe"};
    char pipe_path[64];
    snprintf(pipe_path, sizeof pipe_path, "%s/pipe", folder);
    assert_int_equal(mkfifo(pipe_path, 0600), 0);
    for (size_t i = 0; i < 3; i++) {
        char w[128];
        struct job *job;
        struct err err = {0};
        snprintf(w, sizeof w, TABULATED("{\"file\": \"%s\"}"), odd[i]);
        char *text = change(base, DRIVE, w, NULL, NULL);
        assert_int_equal(job_parse(text, strlen(text), folder, &job, &err), -1);
        assert_string_equal(err.path, "data.W.file");
        free(text);
    }
    unlink(pipe_path);
}

static void files_become_tables(void **state)
{
    (void)state;
    struct job *job;
    struct err err = {0};
    int line, column;
    if (parse_file("\xEF\xBB\xBF# t w\r\n0 1\r\n\r\n 0.5,\t-.5 # kink\n+2 ; 1e-3\n12\t7", &job,
                   &err, &line, &column))
        fail_msg("%s", err.text);
    char *text = text_of(job);
    assert_non_null(
        strstr(text, "\"table\": {\"t\": [0, 0.5, 2, 12], \"w\": [1, -0.5, 0.001, 7]}"));
    job_destroy(job);
    job_destroy(parse(text)); /* needs no file any more */
    free(text);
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
    snprintf(path, sizeof path, "%s/drive.txt", folder);
    unlink(path);
    return rmdir(folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wrong_jobs_are_refused),
        cmocka_unit_test(long_expressions_are_refused),
        cmocka_unit_test(wrong_files_are_refused),
        cmocka_unit_test(files_become_tables),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
