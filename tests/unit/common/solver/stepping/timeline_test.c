/* Where the segments of a timeline end, and how much work finding them takes. */
#include "tests/unit/common/executor/rig.h"

#include "common/solver/stepping/timeline.h"
#include <math.h>

#define FINAL_TIME 10

struct walk {
    size_t ends, switches, evaluations;
    double first_end;
};

/* Walks through the segments of `cells` copies of a drive. In each copy, u is a shifted time.
 * The parameter c is 0.3. */
static struct walk walk_through(const char *drive, size_t cells)
{
    struct buf text = {0};
    struct rig r;
    buf_printf(&text,
               "{\"equations\": [\"u[j] = t + 0.1 + j/%zu\", \"x[j]' = c + %s\"], \"t\": %d,"
               " \"grid\": {\"c\": [0.3, 1]},"
               " \"index\": {\"j\": %zu}, \"start\": {\"x\": 0}, \"output\": \"x[0](end)\"}",
               2 * cells, drive, FINAL_TIME, cells);
    rig_init(&r, buf_text(&text));
    struct model *m = model_copy(r.job->model);
    node_id *rate = mem_alloc(cells, sizeof *rate);
    for (size_t j = 0; j < cells; j++)
        rate[j] = m->state[j].rhs;
    struct time_switches switches;
    struct timeline l;
    time_switches_init(&switches, m, &(struct conditions){0}, cells, rate, cells);
    timeline_init(&l, &switches);
    l.point.parameter = &(struct variable_values){.value = &(double){0.3}};
    l.final_time = FINAL_TIME;
    struct segment s = timeline_next(&l, 0);
    struct walk w = {.switches = switches.count, .first_end = s.end};
    for (; s.end < FINAL_TIME; w.ends++)
        s = timeline_next(&l, s.end);
    w.evaluations = l.evaluations;
    timeline_fini(&l);
    time_switches_fini(&switches);
    mem_free(rate);
    model_destroy(m);
    rig_fini(&r);
    buf_fini(&text);
    return w;
}

static void test_a_segment_evaluates_only_a_part_of_the_switches(void **state)
{
    (void)state;
    static const struct example {
        const char *drive;
        size_t ends;       /* of each cell */
        double last_phase; /* u at the first end, which belongs to the last cell */
    } examples[] = {
        {"max(0, sin(u[j]))", 3, M_PI},
        {"where(sin(u[j]) > 0, 1, 2)", 3, M_PI},
        {"min(exp(-(u[j] - 3)^2), exp(-1))", 2, 2},
        {"abs(abs(sin(u[j])) - sin(1.3))", 9, 1.3},
        {"min(1/(1 + 10*(u[j] - 3)^2), 1/11)", 2, 2},
        {"max(0, 1 - abs(u[j] - 3))", 3, 2},
    };
    for (const struct example *e = examples; e < examples + sizeof examples / sizeof *e; e++) {
        const struct walk w = walk_through(e->drive, 100);
        assert_int_equal(w.ends, 100 * e->ends);
        assert_true(fabs(w.first_end + 0.595 - e->last_phase) < 1e-13);
        assert_in_range(w.evaluations, 1, w.ends * w.switches);
    }
}

static void test_a_shared_switch_restarts_the_searches_that_read_it(void **state)
{
    (void)state;
    assert_int_equal(walk_through("abs(u[j] - 3*floor(t/3) - 0.7)", 100).ends, 4 * 100 + 3);
}

static void test_the_work_for_a_touch_does_not_grow_with_the_cells(void **state)
{
    (void)state;
    static const char *const drives[] = {"max(2*sin(u[j]), 1 + sin(u[j])^2)",
                                         "where(exp(u[j] - 2) > u[j] - 1, exp(u[j] - 2), u[j] - 1)",
                                         "abs(1 - cos(u[j]))", "min(sin(u[j]), 1)"};
    for (size_t i = 0; i < sizeof drives / sizeof *drives; i++)
        for (size_t cells = 1; cells <= 64; cells *= 8) {
            const struct walk w = walk_through(drives[i], cells);
            assert_int_equal(w.ends, 0);
            assert_in_range(w.evaluations, 1, 500 * cells);
        }
}

static void test_a_shallow_crossing_is_no_touch(void **state)
{
    (void)state;
    const struct walk w = walk_through("min(sin(u[j]), 1 - 1e-13)", 1);
    assert_int_equal(w.ends, 4);
    assert_true(fabs(w.first_end + 0.1 - (M_PI_2 - sqrt(2e-13))) < 2e-8);
}

/* The error bound of the argument is 1, because floor is evaluated on its jump. */
static void test_an_uncertain_parameter_is_no_rounding_error(void **state)
{
    (void)state;
    const struct walk w = walk_through("max(0, sin(u[j]) + floor(10*c) - 3)", 1);
    assert_int_equal(w.ends, 3);
    assert_true(fabs(w.first_end + 0.1 - M_PI) < 1e-13);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_segment_evaluates_only_a_part_of_the_switches),
        cmocka_unit_test(test_a_shared_switch_restarts_the_searches_that_read_it),
        cmocka_unit_test(test_the_work_for_a_touch_does_not_grow_with_the_cells),
        cmocka_unit_test(test_a_shallow_crossing_is_no_touch),
        cmocka_unit_test(test_an_uncertain_parameter_is_no_rounding_error)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
