/* Values, series, logarithms and the end time, and the outputs that are made of them. */
#include "tests/unit/common/solver/observers/oscillator_rig.h"

#include "common/results/point_status.h"
#include "common/executor/model_outputs.h"
#include <string.h>

static size_t observe(struct rig *r, enum observable_kind kind, node_id node, node_id time)
{
    struct observable o = observable_of(kind);
    o.node = node;
    o.time = time;
    o.length = kind == OBSERVE_SERIES ? r->model->times.count : 1;
    return rig_observe(r, o);
}

static void series_match_in_both_directions(void **state)
{
    (void)state;
    for (int sign = -1; sign <= 1; sign += 2) {
        for (size_t count = 2; count < 1000; count = 7 * count - 1) {
            struct rig r;
            rig_init(&r, 1, 1, count);
            r.model->times.to = node_div(r.graph, node_constant(r.graph, 9 * sign + 14), r.omega);
            r.model->times.from = node_constant(r.graph, sign > 0 ? 1 : 8);
            const size_t x = observe(&r, OBSERVE_SERIES, r.x, NODE_NONE);
            const node_id kinked =
                node_mul(r.graph, r.time, node_apply(r.graph, NODE_ABS, r.y, -1));
            const size_t other = observe(&r, OBSERVE_SERIES, kinked, NODE_NONE);
            rig_solve(&r);
            for (size_t i = 0; i < RIG_POINTS; i++) {
                const long double from = sign > 0 ? 1 : 8, to = (9.0L * sign + 14) / rig_omega(i);
                for (size_t k = 0; k < count; k++) {
                    const long double t = from + (to - from) * k / (count - 1);
                    rig_expect(&r, x, i, k, creall(rig_state(&r, i, t)), 1e-12);
                    rig_expect(&r, other, i, k, t * fabsl(cimagl(rig_state(&r, i, t))), 1e-11);
                }
            }
            rig_fini(&r);
        }
    }
}

static void bits_depend_on_neither_lanes_nor_instructions(void **state)
{
    struct rig r;
    static double first[RIG_POINTS * 301];
    (void)state;
    rig_init(&r, 0, 10, 301);
    observe(&r, OBSERVE_SERIES, r.x, NODE_NONE);
    rig_solve(&r);
    memcpy(first, r.points.observed->value, sizeof first);
    for (r.isa = ISA_PORTABLE; r.isa < ISA_COUNT; r.isa++) {
        for (r.lanes = 4; r.lanes <= 32 && isa_is_supported(r.isa); r.lanes *= 8) {
            rig_solve(&r);
            assert_memory_equal(first, r.points.observed->value, sizeof first);
        }
    }
    rig_fini(&r);
}

static void a_stop_ends_the_trajectory(void **state)
{
    struct rig r;
    (void)state;
    rig_init(&r, 0, 10, 11);
    rig_add_event(&r, 4.5, true);
    const size_t series = observe(&r, OBSERVE_SERIES, r.x, NODE_NONE);
    struct observable at_end = observable_of(OBSERVE_VALUE_AT);
    at_end.index = observe(&r, OBSERVE_END, NODE_NONE, NODE_NONE);
    at_end.node = r.y;
    const size_t y = rig_observe(&r, at_end);
    rig_solve(&r);
    for (size_t i = 0; i < RIG_POINTS; i++) {
        rig_expect(&r, series, i, 4, creall(rig_state(&r, i, 4)), 1e-12);
        rig_expect(&r, series, i, 5, NAN, 0);
        rig_expect(&r, at_end.index, i, 0, 4.5, 1e-12);
        rig_expect(&r, y, i, 0, cimagl(rig_state(&r, i, 4.5)), 1e-11);
    }
    rig_fini(&r);
}

static void the_logarithm_survives_overflow(void **state)
{
    struct rig r;
    (void)state;
    rig_init(&r, 0, 0, 1);
    r.damping = -0.9;
    r.is_scaled = true;
    r.error = 1e-12;
    const size_t ln = observe(&r, OBSERVE_LNABS, r.x, node_constant(r.graph, 800));
    const size_t x = observe(&r, OBSERVE_VALUE, r.x, node_constant(r.graph, 800));
    rig_solve(&r);
    for (size_t i = 0; i < RIG_POINTS; i++) {
        rig_expect(&r, ln, i, 0, logl(fabsl(creall(rig_state(&r, i, 800)))), 1e-8);
        assert_true(isinf(r.points.observed[x].value[i]));
    }
    rig_fini(&r);
}

static void a_time_before_the_start_fails_its_point(void **state)
{
    struct rig r;
    (void)state;
    rig_init(&r, 0, 10, 2);
    const size_t x =
        observe(&r, OBSERVE_VALUE, r.x, node_sub(r.graph, node_constant(r.graph, 2.95), r.omega));
    rig_solve(&r);
    for (size_t i = 0; i < RIG_POINTS; i++) {
        assert_int_equal(r.points.has_failed[i], i >= 20);
        assert_int_equal(isnan(r.points.observed[x].error[i]) != 0, i >= 20);
    }
    assert_int_equal(r.points.first_failure, 20);
    assert_string_equal(r.points.reason, "the output time -0.05 is before the initial time 0");
    rig_fini(&r);
}

static void outputs_decide_the_status(void **state)
{
    struct rig r;
    (void)state;
    rig_init(&r, 0, 2, 3);
    const size_t series = observe(&r, OBSERVE_SERIES, r.x, NODE_NONE);
    const node_id x = node_variable(r.graph, NODE_OBSERVABLE, series);
    model_add_output(r.model, "x", x, 3);
    model_add_output(r.model, "f", node_div(r.graph, r.time, node_apply(r.graph, NODE_SQRT, x, -1)),
                     3);
    const double value[] = {4, NAN, 1e-9, INFINITY, -1, NAN}, error[] = {0, 0, 1e-8, 0, 0, NAN};
    const uint8_t expected[] = {POINT_DONE,     POINT_DONE,   POINT_LIMITED,
                                POINT_OVERFLOW, POINT_FAILED, POINT_FAILED};
    point_table_init(&r.points, r.model, 6);
    point_table_reset(&r.points, 6);
    for (size_t i = 0; i < 18; i++) {
        r.points.observed->value[i] = i % 3 == 2 ? value[i / 3] : 1;
        r.points.observed->error[i] = i % 3 == 2 ? error[i / 3] : 0;
    }
    double values[2][18];
    float errors[2][18];
    uint8_t status[6];
    const struct arrays with = {{values[0], values[1]}, {errors[0], errors[1]}, status};
    const struct arrays without = {{values[0], values[1]}, {NULL}, status};
    struct model_outputs *o = model_outputs_create(r.model, r.isa);
    model_outputs_evaluate(o, &r.points, &without);
    assert_memory_equal(status, expected, sizeof status);
    model_outputs_evaluate(o, &r.points, &with);
    assert_memory_equal(status, expected, sizeof status);
    assert_true(values[1][2] == 1 && errors[1][2] < 1e-15 && errors[0][2] == 0);
    assert_true(isnan(values[1][5]) && errors[1][5] == 0);
    assert_true(isfinite(values[1][8]) && isinf(errors[1][8]));
    assert_true(isnan(values[1][14]) && isnan(errors[1][14]) && values[0][14] == -1);
    assert_int_equal(r.points.first_failure, 4);
    assert_string_equal(r.points.reason, "the output f evaluates to NaN");
    model_outputs_destroy(o);
    rig_fini(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(series_match_in_both_directions),
        cmocka_unit_test(bits_depend_on_neither_lanes_nor_instructions),
        cmocka_unit_test(a_stop_ends_the_trajectory),
        cmocka_unit_test(the_logarithm_survives_overflow),
        cmocka_unit_test(a_time_before_the_start_fails_its_point),
        cmocka_unit_test(outputs_decide_the_status),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
