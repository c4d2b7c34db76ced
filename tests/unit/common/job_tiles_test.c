/* common/job: the tiles of a grid. */
#include "common/job/hill_form.h"
#include "common/migration/migration.h"
#include "tests/unit/common/job_rig.h"

#define START "\"start\": {\"z\": 1, \"z'\": 0}"

/* ---- tiles ---- */

/* Every point is in exactly one tile, numbered in band order, none is too large. */
static void check_partition(const struct job *job)
{
    uint64_t points = 0;
    size_t bytes = job->output_count * (job->errors ? 12 : 8) + 1;
    struct job_tile last = {0};
    for (uint32_t i = 0; i < job_tile_count(job); i++) {
        struct job_tile t = job_tile(job, i);
        assert_true(t.row0 < t.row1 && t.row1 <= job_rows(job) && t.column0 < t.column1 &&
                    t.column1 <= job_columns(job));
        assert_true((t.row1 - t.row0 <= JOB_TILE_ROWS_MAX || job->axis_count > 2 ||
                     job_columns(job) < JOB_NARROW_COLUMNS) &&
                    t.column1 - t.column0 <= JOB_TILE_COLUMNS_MAX);
        assert_true(job_tile_points(job, i) <= JOB_TILE_POINTS_MAX);
        assert_true(job_tile_points(job, i) * bytes <= JOB_TILE_BYTES);
        if (i > 0 && last.column1 < job_columns(job))
            assert_true(t.row0 == last.row0 && t.column0 == last.column1);
        else
            assert_true(t.column0 == 0 && t.row0 == (i ? last.row1 : 0));
        points += job_tile_points(job, i);
        last = t;
    }
    assert_true(last.row1 == job_rows(job) && last.column1 == job_columns(job));
    assert_true(points == job_points(job));
}

static struct buf grid_text(size_t q, size_t a, const char *more)
{
    struct buf b = {0};
    buf_printf(&b,
               "{\"equations\": \"z'' + (a + q*cos(2*t))*z = 0\", " START ","
               "\"grid\": {\"q\": {\"from\": 0, \"to\": 4, \"count\": %zu},"
               "\"a\": {\"from\": -2, \"to\": 7, \"count\": %zu}}, %s}",
               q, a, more);
    return b;
}

static struct job *parse_grid(size_t q, size_t a, const char *more)
{
    struct buf b = grid_text(q, a, more);
    struct job *job = parse(buf_text(&b));
    buf_fini(&b);
    return job;
}

static struct job *lean_grid(size_t q, size_t a, const char *more)
{
    struct buf b = grid_text(q, a, more), document = {0};
    uint32_t head[2] = {(uint32_t)b.len, 0};
    struct job *job;
    buf_add(&document, head, sizeof head);
    buf_add(&document, b.data, b.len);
    assert_int_equal(job_decode_lean(document.data, document.len, &job, NULL), 0);
    buf_fini(&b);
    buf_fini(&document);
    return job;
}

/* The cost of a point under the Hill methods, by which a chart is cut. */
static double estimate_hill_ns(const struct job *job)
{
    struct job view = *job;
    struct hill_form *form = job_find_form(job, job->model, NULL);
    view.system = NULL;
    job_survey(&view, form, (double[]){4, 7});
    hill_form_destroy(form);
    return job_point_cost_ns(&view);
}

static void tiles_partition_the_grid(void **state)
{
    (void)state;
    static const char *const more[] = {
        "\"t\": 7.85, \"output\": {\"F\": \"z(7.85)\"}",
        "\"t\": 7.85, \"output\": {\"F\": \"z(7.85)\"}, \"errors\": false",
        "\"t\": 40, \"output\": {\"F\": \"z(40)\"}, \"tolerance\": 1e-14",
        "\"t\": 1e5, \"output\": {\"F\": \"z(1e5)\"}",
        "\"t\": 1e4, \"output\": {\"F\": \"z(1e4)\"}, \"solver\": \"point\"",
        "\"t\": 3, \"output\": [\"z(1)\", \"z(2)\", \"z(3)\", \"z'(3)\"]",
    };
    static const size_t sides[] = {1, 2, 31, 100, 511, 512, 513, 1000, 1025};
    for (size_t m = 0; m < sizeof more / sizeof more[0]; m++)
        for (size_t i = 0; i < 9; i++)
            for (size_t k = 0; k < 9; k++) {
                struct job *job = parse_grid(sides[i], sides[k], more[m]);
                check_partition(job);
                if (job_points(job) <= 1000) { /* see costly_points_fill_the_lanes */
                    assert_true(job_tile_count(job) == 1 || job_points(job) > 512 ||
                                job_point_cost_ns(job) * (double)job_points(job) >= 5e6);
                    job_destroy(job);
                    continue;
                }
                double ns = estimate_hill_ns(job), work = ns * (double)job_points(job);
                uint32_t tiles = job_tile_count(job);
                for (uint32_t t = 0; t < tiles; t++)
                    assert_true((double)job_tile_points(job, t) * ns <= 250e6 ||
                                job_tile_points(job, t) == 1);
                /* Shared by 64, but tiles that are solved as a whole are not cut below 256 x 256.
                 */
                if (work >= 64 * 5e6 && job_points(job) >= 64 && job->solver == JOB_POINT)
                    assert_true(tiles >= 64);
                struct job_tile first = job_tile(job, 0);
                if (work >= 64 * 5e6 && tiles < 64 && job->solver != JOB_POINT)
                    assert_true(first.row1 * first.column1 <= 256 * 256);
                job_destroy(job);
            }
}

/* Tiles of a wide grid lie in bands that are there at once; those of all others are square. */
static void bands_of_wide_grids_are_flat(void **state)
{
    (void)state;
    static const struct {
        size_t a, rows, columns;
    } grids[] = {{500, 512, 512},   {1000, 512, 512},  {2000, 322, 814},
                 {4000, 161, 1628}, {10000, 64, 4096}, {40000, 32, 8192}};
    for (size_t i = 0; i < sizeof grids / sizeof grids[0]; i++) {
        struct job *job = parse_grid(40000, grids[i].a, "\"t\": 1, \"output\": {\"F\": \"z(1)\"}");
        assert_int_equal(job->row_blocks, (40000 + grids[i].rows - 1) / grids[i].rows);
        assert_int_equal(job->column_blocks,
                         (grids[i].a + grids[i].columns - 1) / grids[i].columns);
        if (grids[i].a <= 10000) /* beyond that a band is longer, not flatter */
            assert_true(job_tile(job, 0).row1 * grids[i].a * 13 < 9u << 20);
        check_partition(job);
        job_destroy(job);
    }
}

static void large_grids_have_few_tiles(void **state)
{
    (void)state;
    struct job *job = parse_grid(JOB_AXIS_MAX, 23841,
                                 "\"t\": 1, \"output\": {\"F\": \"z(1)\"}, \"errors\": false");
    assert_true(job_tile_count(job) <= JOB_TILES_MAX);
    assert_int_equal(job_points(job), (uint64_t)JOB_AXIS_MAX * 23841);
    struct job_tile last = job_tile(job, job_tile_count(job) - 1);
    assert_true(last.row1 == JOB_AXIS_MAX && last.column1 == 23841);
    job_destroy(job);
    job = parse_grid(JOB_AXIS_MAX, 1000, "\"t\": 1e5, \"output\": {\"F\": \"z(1e5)\"}");
    assert_true(job_tile_count(job) <= JOB_TILES_MAX);
    job_destroy(job);
}

/* The partition is written down, and what is written is taken. */
static void tiles_can_be_given(void **state)
{
    (void)state;
    struct job *job =
        parse_grid(1000, 700, "\"t\": 1, \"output\": {\"F\": \"z(1)\"}, \"tiles\": [3, 2]");
    assert_int_equal(job->row_blocks, 3);
    assert_int_equal(job->column_blocks, 2);
    check_partition(job);
    struct job_tile t = job_tile(job, 3);
    assert_true(t.row0 == 333 && t.row1 == 666 && t.column0 == 350 && t.column1 == 700);
    job_destroy(job);

    static const char *const wrong[] = {"[1, 2]", "[3, 0]", "[1001, 2]", "[2, 1]"};
    for (size_t i = 0; i < 4; i++) {
        char text[512];
        struct err err = {0};
        snprintf(
            text, sizeof text,
            "{\"equations\": \"z'' + (a + q)*z = 0\", " START ", \"t\": [0], \"grid\": "
            "{\"q\": {\"from\": 0, \"to\": 1, \"count\": 1000}, \"a\": {\"from\": 0, \"to\": 1, "
            "\"count\": 700}}, \"output\": {\"F\": \"z(1)\"}, \"tiles\": %s}",
            wrong[i]);
        assert_int_equal(job_parse(text, strlen(text), NULL, &job, &err), -1);
        if (i < 3)
            assert_memory_equal(err.path, "tiles[", 6);
        else
            assert_non_null(strstr(err.text, "\"tiles\" divides the grid into blocks of 350000 "
                                             "points, but a block may have at most 262144"));
    }

    /* Two outputs with their errors: 512 x 512 points of 25 bytes are more than a lease carries. */
    char *text = change(base, "1e-9", "1e-9, \"tiles\": ~[1, 1]", &(int){0}, &(int){0});
    char *more =
        change(text, "\"F\": \"1 + z(t[157])\"", "\"F\": \"z(1)\", \"G\": \"z'(1)\"", NULL, NULL);
    char *q = change(more, GQ, "{\"from\": 0, \"to\": 1, \"count\": 512}", NULL, NULL);
    char *a = change(q, GA, "{\"from\": 0, \"to\": 1, \"count\": 512}", NULL, NULL);
    struct err err = {0};
    assert_int_equal(job_parse(a, strlen(a), NULL, &job, &err), -1);
    assert_string_equal(err.path, "tiles");
    assert_non_null(strstr(err.text, "limit of 4 MiB"));
    free(text);
    free(more);
    free(q);
    free(a);
}

/* Cutting takes large steps where many blocks make no difference. The hash is that of cutting one
 * block after the other. */
static void cuts_are_those_of_single_steps(void **state)
{
    (void)state;
    static const char *const times[] = {"1e-3", "1", "30", "1000", "99999"};
    static const char *const solvers[] = {"auto", "point"};
    static const size_t sides[] = {1, 3, 64, 65, 257, 1000, 1023, 4099, 23841, 100003, 4194304};
    double cuts[2 * 11 * 11 * 5 * 2];
    size_t n = 0;
    for (size_t k = 0; k < 11 * 11 * 5 * 2; k++) {
        size_t q = sides[k / 10 % 11], a = sides[k / 110];
        char more[128];
        if ((uint64_t)q * a > JOB_POINTS_MAX || q * a <= 1000) /* not cut as Hill's equation */
            continue;
        snprintf(more, sizeof more, "\"t\": %s, \"output\": {\"F\": \"z(%s)\"}, \"solver\": \"%s\"",
                 times[k % 5], times[k % 5], solvers[k / 5 % 2]);
        struct job *job = lean_grid(q, a, more);
        cuts[n++] = job->row_blocks;
        cuts[n++] = job->column_blocks;
        job_destroy(job);
    }
    assert_true(hash(cuts, n) == 0x2b8dba79586cdf65);
}

/* All that is known of a job but the values of its ranges, which can be asked for. */
static void lean_jobs_say_the_same(void **state)
{
    (void)state;
    static const char *const axes[] = {
        "[1, 2, 3]", "{\"from\": 1, \"count\": 1}", "{\"from\": -7, \"to\": 3, \"count\": 5000}",
        "{\"from\": 1, \"to\": 9, \"count\": 70, \"scale\": \"log\"}"};
    for (size_t i = 0; i < 16; i++) {
        char *text = change(base, GQ, axes[i % 4], NULL, NULL);
        char *both = change(text, GA, axes[i / 4], NULL, NULL);
        struct job *job = parse(both), *lean = NULL;
        struct buf document = {0}, again = {0};
        job_encode(job, &document);
        assert_int_equal(job_decode_lean(document.data, document.len, &lean, NULL), 0);
        job_encode(lean, &again);
        assert_true(again.len == document.len);
        assert_memory_equal(again.data, document.data, document.len);
        assert_true(job_point_cost_ns(lean) == job_point_cost_ns(job));
        assert_int_equal(job_tile_count(lean), job_tile_count(job));
        assert_true((lean->axis[0].values.values != NULL) == lean->axis[0].values.listed &&
                    !lean->times.values);
        double *q = malloc(lean->axis[0].values.count * sizeof *q);
        job_values_write(&lean->axis[0].values, q);
        assert_memory_equal(q, job->axis[0].values.values, job_rows(job) * sizeof *q);
        free(q);
        buf_fini(&document);
        buf_fini(&again);
        job_destroy(job);
        job_destroy(lean);
        free(both);
        free(text);
    }
}

static void expensive_points_make_small_tiles(void **state)
{
    (void)state;
    struct job *cheap = parse_grid(2000, 2000, "\"t\": 1, \"output\": {\"F\": \"z(1)\"}");
    struct job *dear = parse_grid(2000, 2000, "\"t\": 1000, \"output\": {\"F\": \"z(1000)\"}");
    assert_true(job_point_cost_ns(dear) > 20 * job_point_cost_ns(cheap));
    assert_true(job_tile_count(dear) > 4 * job_tile_count(cheap));
    job_destroy(cheap);
    job_destroy(dear);
}

/* Several cores share what takes a second, no tile takes longer than a moment, and each is worth
 * its lease, and the lanes that idle at its end. */
static void tiles_of_any_equation_take_a_moment(void **state)
{
    static const struct {
        const char *rhs, *start[2];
        double t;
        const char *output;
        double k, m, ms; /* of one core, for all points, as measured */
    } jobs[] = {
        {"-m*z' - sin(z)", {"0", "\"k\""}, 40, "z(40)", 10, 0.4, 217},
        {"-0.1*z' + z - z^3 + k*cos(m*t)", {"1", "0"}, 100, "z(100)", 1, 2, 1402},
        {"-0.5*z' - sin(z) + k*cos(m*t)", {"1", "0"}, 2000, "z(2000)", 1.5, 1, 19512},
        {"-0.1*z' - z - z^3 + k*cos(m*t)", {"0", "0"}, 300, "max(abs(z))", 1, 3, 1869},
        {"-1e6*(1 + m)*sin(z) - k*z'", {"1", "0"}, 1, "z(1)", 100, 1, 1893},
        {"-(k^2 + m^2*cos(2*t))*z", {"1", "0"}, 100, "lnabs(z(100))", 10, 60, 217}, /* Hill's */
    };
    (void)state;
    for (size_t i = 0; i < sizeof jobs / sizeof *jobs; i++) {
        char text[1024];
        snprintf(text, sizeof text,
                 "{\"equations\": \"z'' = %s\", \"start\": {\"z\": %s, \"z'\": %s},"
                 "\"t\": %g, \"tolerance\": 1e-6,"
                 "\"output\": {\"F\": \"%s\"}, \"grid\": {\"k\": {\"from\": 0, \"to\": %g, "
                 "\"count\": 200}, \"m\": {\"from\": 0, \"to\": %g, \"count\": 200}}}",
                 jobs[i].rhs, jobs[i].start[0], jobs[i].start[1], jobs[i].t, jobs[i].output,
                 jobs[i].k, jobs[i].m);
        struct job *job = parse(text);
        check_partition(job);
        double tiles = job_tile_count(job), ms = jobs[i].ms / tiles;
        if (ms < 10 || ms > 250 || (jobs[i].ms > 1000 && tiles < 32))
            fail_msg("%s: %g tiles, %g ms each", jobs[i].rhs, tiles, ms);
        job_destroy(job);
    }
}

/* The solver has 32 lanes, and points of chaos end at very different times. */
static void costly_points_fill_the_lanes(void **state)
{
    static const struct {
        int k, m;
        uint32_t tiles;
    } grids[] = {{1, 31, 1}, {1, 201, 7}, {40, 40, 25}, {100, 100, 120}};
    (void)state;
    for (size_t i = 0; i < sizeof grids / sizeof *grids; i++) {
        char text[512];
        snprintf(text, sizeof text,
                 "{\"equations\": \"z'' = -0.5*z' - sin(z) + k*cos(m*t)\", " START ","
                 "\"t\": 5000, \"output\": {\"F\": \"z(5000)\"}, \"grid\": {\"k\": {\"from\": 1, "
                 "\"to\": 2, \"count\": %d}, \"m\": {\"from\": 1, \"to\": 2, \"count\": %d}}}",
                 grids[i].k, grids[i].m);
        struct job *job = parse(text);
        assert_int_equal(job_tile_count(job), grids[i].tiles);
        job_destroy(job);
    }
}

/* With a table, the solver's lanes run along k, whichever axis follows it. The tiles must
 * survive being stored. */
static void interleaved_slices_fill_the_lanes(void **state)
{
    static const struct {
        const char *names;
        int counts[3];
    } cases[] = {{"kcb", {200, 20, 200}}, {"kbc", {200, 200, 20}}, {"kbc", {64, 60, 300}}, {"kcb", {100, 300, 100}}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct buf text = {0};
        buf_printf(&text, "{\"equations\": \"z'' = -c*z' - (k + b*W(t))*z\", " START ", \"t\": 20,"
                          "\"data\": {\"W\": {\"table\": {\"t\": [0, 9, 20], \"w\": [1, -1, 1]}}},"
                          "\"output\": {\"x\": \"z(20)\"}, \"grid\": {");
        for (int k = 0; k < 3; k++)
            buf_printf(&text, "\"%c\": {\"from\": 1, \"to\": 2, \"count\": %d}%s",
                       cases[i].names[k], cases[i].counts[k], k < 2 ? ", " : "}}");
        struct job *job = parse(buf_text(&text));
        check_partition(job);
        assert_true(job_rows(job) / job->row_blocks >= 32 * (size_t)cases[i].counts[1]);
        buf_clear(&text);
        job_format(job, &text);
        struct job *stored = parse(buf_text(&text));
        assert_int_equal(stored->row_blocks, job->row_blocks);
        job_destroy(stored);
        job_destroy(job);
        buf_fini(&text);
    }
}

static struct job *parse_damped(const char *names, const int counts[3])
{
    struct buf text = {0};
    buf_printf(&text, "{\"equations\": \"z'' = -c*z' - (k + b*cos(2*t))*z\", " START ", \"t\": 20,"
                      "\"output\": {\"x\": \"z(20)\"}, \"grid\": {");
    for (int k = 0; k < 3; k++)
        buf_printf(&text, "\"%c\": {\"from\": 1, \"to\": 2, \"count\": %d}%s", names[k], counts[k],
                   k < 2 ? ", " : "}}");
    struct job *job = parse(buf_text(&text));
    buf_fini(&text);
    check_partition(job);
    return job;
}

static void large_slices_get_large_tiles_in_any_order(void **state)
{
    static const struct {
        const char *names;
        int counts[3];
    } cases[] = {{"kcb", {500, 30, 500}}, {"kbc", {500, 500, 30}}, {"bck", {1500, 1, 1500}}, {"bkc", {1500, 1500, 1}}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct job *job = parse_damped(cases[i].names, cases[i].counts);
        assert_true(job_tile_count(job) <= 64);
        assert_true(job->column_blocks == 1 || cases[i].counts[1] == 1);
        job_destroy(job);
    }
}

static void narrow_charts_get_tall_tiles(void **state)
{
    (void)state;
    struct job *narrow = parse_grid(500000, 4, "\"t\": 1, \"output\": {\"F\": \"z(1)\"}");
    struct buf text = {0};
    check_partition(narrow);
    assert_true(job_tile_count(narrow) <= 64);
    job_format(narrow, &text);
    job_destroy(parse(buf_text(&text)));
    job_destroy(narrow);
    buf_fini(&text);
}

static void a_chart_in_one_column_is_cut_between_its_rows(void **state)
{
    (void)state;
    struct job *job = parse_damped("kbc", (const int[]){2001, 2000, 1});
    assert_int_equal(job->row_blocks, 23);
    job_destroy(job);
}

static void a_column_is_no_tile(void **state)
{
    (void)state;
    struct job *job = parse("{\"equations\": \"z'' = -(k + cos(f*t))*z\", " START ", \"t\": 20,"
                            "\"output\": {\"x\": \"z(20)\"},"
                            "\"grid\": {\"k\": {\"from\": 1, \"to\": 2, \"count\": 3000},"
                            "\"f\": {\"from\": 1, \"to\": 3, \"count\": 100}}}");
    check_partition(job);
    assert_int_equal(job->column_blocks, 1);
    job_destroy(job);
}

/* A tile has whole slices where these are small, and parts of one where they are large. */
static void tiles_have_whole_slices(void **state)
{
    static const struct {
        const char *grid;
        size_t rows; /* of a slice */
    } cases[] = {
        {"\"c\": {\"from\": 0, \"to\": 1, \"count\": 100}, \"q\": {\"from\": 0, \"to\": 4, "
         "\"count\": 100},"
         "\"a\": {\"from\": -2, \"to\": 7, \"count\": 100}",
         100},
        {"\"c\": {\"from\": 0, \"to\": 1, \"count\": 7}, \"q\": {\"from\": 0, \"to\": 4, "
         "\"count\": 3000},"
         "\"a\": {\"from\": -2, \"to\": 7, \"count\": 2000}",
         3000},
        {"\"c\": {\"from\": 0, \"to\": 1, \"count\": 30000}, \"q\": [1, 2],"
         "\"a\": {\"from\": -2, \"to\": 7, \"count\": 1000}",
         2},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[1024];
        snprintf(text, sizeof text,
                 "{\"equations\": \"z'' + (a + q*cos((2 + c)*t))*z = 0\", " START ", \"t\": 10,"
                 "\"grid\": {%s}, \"output\": {\"F\": \"z(10)\"}}",
                 cases[i].grid);
        struct job *job = parse(text);
        check_partition(job);
        size_t rows = cases[i].rows;
        for (uint32_t k = 0; k < job_tile_count(job) && job_tile_count(job) < JOB_TILES_MAX; k++) {
            struct job_tile t = job_tile(job, k);
            assert_true((t.row0 % rows == 0 && t.row1 % rows == 0) ||
                        t.row0 / rows == (t.row1 - 1) / rows);
        }
        job_destroy(job);
    }
}

/* The Hill methods have k on their lanes, because the last axis is too short to fill them. */
static void costly_rows_fill_the_lanes_of_the_hill_methods(void **state)
{
    (void)state;
    struct job *job =
        parse("{\"equations\": \"z'' = -(k + b*cos(t))*z\", " START ", \"t\": 1e6,"
              "\"grid\": {\"k\": {\"from\": 1, \"to\": 3, \"count\": 64},"
              "\"b\": {\"from\": 0, \"to\": 1, \"count\": 17}}, \"output\": \"z(1e6)\"}");
    check_partition(job);
    assert_true(job->column_blocks == 17 && job->row_blocks < 64);
    job_destroy(job);
}

static struct job *parse_network(int nodes, const char *keys)
{
    char text[512];
    snprintf(text, sizeof text,
             "{\"index\": {\"j\": %d}, \"equations\": \"x[j]' = cos(j*t) - k*sin(x[j])\", "
             "\"start\": {\"x[j]\": 1}, \"t\": 1e5, %s}",
             nodes, keys);
    return parse(text);
}

/* Returns the lanes that the tiles occupy for each point, including the idle ones. */
static double count_lanes(const struct job *job, size_t lanes)
{
    size_t occupied = 0;
    for (uint32_t i = 0; i < job_tile_count(job); i++)
        occupied += (job_tile_points(job, i) + lanes - 1) / lanes * lanes;
    return (double)occupied / (double)job_points(job);
}

#define SCAN   "\"grid\": {\"k\": {\"from\": 1, \"to\": 2, \"count\": 1000}}"
#define OUTPUT "\"output\": {\"F\": \"x[0](end)\"}"

static double count_scan_lanes(struct job *job, size_t points)
{
    job->axis[0].values.count = points;
    job_cut_tiles(job);
    check_partition(job);
    assert_true(job_tile_count(job) >= 2);
    return count_lanes(job, 16);
}

/* A few short scans exceed the limit even as one tile: 65 points occupy 80 lanes. */
static void scans_leave_few_lanes_idle(void **state)
{
    (void)state;
    for (int nodes = 2; nodes <= 48; nodes += 46) {
        struct job *job = parse_network(nodes, SCAN ", " OUTPUT);
        for (size_t n = 64; n <= 1000; n++) {
            const size_t filled = (n + 15) / 16 * 16;
            const double lanes = count_scan_lanes(job, n);
            const double limit = fmax(1.15, (double)filled / (double)n + 1e-9);
            if (lanes > limit * count_scan_lanes(job, filled) || (n > 200 && lanes > 1.15))
                fail_msg("%d nodes, %zu points: %g lanes for each", nodes, n, lanes);
        }
        job_destroy(job);
    }
}

static void grids_and_tables_leave_few_lanes_idle(void **state)
{
    (void)state;
    struct job *grid = parse_network(48, "\"grid\": {\"m\": [1, 2], \"k\": [1, 2]}, "
                                         "\"output\": {\"F\": \"m*x[0](end)\"}");
    for (size_t rows = 11; rows <= 40; rows++)
        for (size_t columns = 12; columns <= 40; columns++) {
            grid->axis[0].values.count = rows;
            grid->axis[1].values.count = columns;
            job_cut_tiles(grid);
            check_partition(grid);
            if (count_lanes(grid, 16) > 1.25)
                fail_msg("%zu x %zu points: %g lanes", rows, columns, count_lanes(grid, 16));
        }
    job_destroy(grid);
    struct job *table = parse_network(48, "\"points\": {\"k\": [1, 2]}, " OUTPUT);
    table->axis[0].values.count = 400;
    job_cut_tiles(table);
    assert_true(count_lanes(table, 16) < 1.05);
    job_destroy(table);
}

/* Release 0.7.0 stored this job with 12 tiles, and solved every point. */
static void an_old_unrefined_job_is_recognised_by_its_tiles(void **state)
{
    static const char text[] =
        "{\"index\": {\"j\": 48}, \"equations\": \"x[j]' = cos(j*t) - k*sin(x[j])\", "
        "\"start\": {\"x[j]\": 1}, \"t\": 1e5, \"solver\": \"refine\", \"tiles\": [1, 12], "
        "\"grid\": {\"k\": {\"from\": 1, \"to\": 2, \"count\": 400}}, \"output\": {\"F\": "
        "\"max(x[0])\"}}";
    const struct migration_input stored = {text, sizeof text - 1, .is_stored = true};
    struct job *job;
    (void)state;
    assert_int_equal(migration_parse(stored, &job, NULL), 0);
    assert_int_equal(job->column_blocks, 12);
    assert_non_null(strstr(job->why_unrefined, "tiles"));
    job_cut_tiles(job);
    assert_int_equal(job->column_blocks, 13);
    job_destroy(job);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tiles_partition_the_grid),
        cmocka_unit_test(bands_of_wide_grids_are_flat),
        cmocka_unit_test(large_grids_have_few_tiles),
        cmocka_unit_test(tiles_can_be_given),
        cmocka_unit_test(cuts_are_those_of_single_steps),
        cmocka_unit_test(lean_jobs_say_the_same),
        cmocka_unit_test(expensive_points_make_small_tiles),
        cmocka_unit_test(tiles_of_any_equation_take_a_moment),
        cmocka_unit_test(costly_points_fill_the_lanes),
        cmocka_unit_test(scans_leave_few_lanes_idle),
        cmocka_unit_test(grids_and_tables_leave_few_lanes_idle),
        cmocka_unit_test(an_old_unrefined_job_is_recognised_by_its_tiles),
        cmocka_unit_test(interleaved_slices_fill_the_lanes),
        cmocka_unit_test(large_slices_get_large_tiles_in_any_order),
        cmocka_unit_test(costly_rows_fill_the_lanes_of_the_hill_methods),
        cmocka_unit_test(narrow_charts_get_tall_tiles),
        cmocka_unit_test(a_chart_in_one_column_is_cut_between_its_rows),
        cmocka_unit_test(a_column_is_no_tile),
        cmocka_unit_test(tiles_have_whole_slices),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
