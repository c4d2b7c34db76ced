/* The series that a tape computes, and those that it leaves out. */
#include "common/solver/taylor/tape_kernel.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define ORDER 12

/* The state x solves x' = x. */
struct fixture {
    struct graph graph;
    struct tape *tape;
    int x, parameter;
};

static struct graph *begin_graph(struct fixture *f)
{
    graph_init(&f->graph);
    f->x = graph_input(&f->graph, GRAPH_ENDLESS, true);
    f->parameter = graph_input(&f->graph, 0, false);
    return &f->graph;
}

static void build_tape(struct fixture *f, int node)
{
    const struct tape_spec spec = {.kernel = tape_kernel_for(isa_default()),
                                   .order = ORDER,
                                   .state = &(struct tape_state){f->x, f->x, GRAPH_NONE},
                                   .state_count = 1,
                                   .want = &(struct tape_want){node, TAPE_ALL},
                                   .want_count = 1,
                                   .time_unit = graph_constant(&f->graph, 1)};
    f->tape = tape_build(&f->graph, &spec);
}

static void run_tape(const struct fixture *f, double x, double parameter)
{
    for (size_t k = 0; k < LANES; k++) {
        tape_row_of(f->tape, f->x)[k] = x;
        tape_row_of(f->tape, f->parameter)[k] = parameter;
    }
    tape_run_start(f->tape);
    tape_run_full(f->tape);
}

static void release_fixture(struct fixture *f)
{
    tape_destroy(f->tape);
    graph_fini(&f->graph);
}

/* Expects the series of value * exp(rate t) on a lane. */
static void expect_exponential(const struct fixture *f, int node, size_t lane, double value,
                               double rate)
{
    double term = 1;
    for (size_t k = 0; k < ORDER; k++) {
        assert_true(fabs(tape_row_of(f->tape, node)[k * LANES + lane] / value - term) < 1e-14);
        term *= rate / (double)(k + 1);
    }
}

static void powers_have_their_series_at_any_scale(void **state)
{
    static const double base[] = {1e-200, 0.3, 1e200}, exponent[] = {-1.3, 0, 0.75, 1};
    struct fixture f;
    struct graph *g = begin_graph(&f);
    const int power = graph_apply(g, "pow", f.x, f.parameter);
    (void)state;
    build_tape(&f, power);
    for (size_t i = 0; i < sizeof base / sizeof *base; i++)
        for (size_t j = 0; j < sizeof exponent / sizeof *exponent; j++) {
            run_tape(&f, base[i], exponent[j]);
            expect_exponential(&f, power, 0, pow(base[i], exponent[j]), exponent[j]);
        }
    release_fixture(&f);
}

static void a_power_of_a_polynomial_has_the_binomial_series(void **state)
{
    struct fixture f;
    struct graph *g = begin_graph(&f);
    const int base = graph_add(g, GRAPH_T, f.parameter);
    const int power = graph_apply(g, "pow", base, graph_constant(g, 0.3));
    double term = 1;
    (void)state;
    build_tape(&f, power);
    run_tape(&f, 1, 1);
    for (size_t k = 0; k < ORDER; k++) {
        assert_true(fabs(tape_row_of(f.tape, power)[k * LANES] - term) < 1e-15);
        term *= (0.3 - (double)k) / (double)(k + 1);
    }
    run_tape(&f, 1, 0);
    assert_false(isfinite(tape_row_of(f.tape, power)[LANES]));
    release_fixture(&f);
}

static void nested_factors_and_divisors_are_combined(void **state)
{
    struct fixture f;
    struct graph *g = begin_graph(&f);
    const int third = graph_divide(g, f.x, graph_constant(g, 3));
    const int sum = graph_subtract(g, third, graph_multiply(g, f.parameter, f.x));
    const int node = graph_divide(g, sum, f.parameter);
    (void)state;
    build_tape(&f, node);
    run_tape(&f, 3, 5);
    expect_exponential(&f, node, 0, -14.0 / 5, 1);
    release_fixture(&f);
}

/* (p - 3 x) x^2 = p exp(2 t) - 3 exp(3 t), also where the value of the first factor is 0. */
static void a_product_has_the_series_of_its_expansion(void **state)
{
    struct fixture f;
    struct graph *g = begin_graph(&f);
    const int factor = graph_subtract(g, f.parameter, graph_multiply(g, graph_constant(g, 3), f.x));
    const int product = graph_multiply(g, factor, graph_multiply(g, f.x, f.x));
    (void)state;
    build_tape(&f, product);
    for (int p = 0; p <= 3; p++) {
        double slow = p, fast = 3;
        run_tape(&f, 1, p);
        for (size_t k = 0; k < ORDER; k++) {
            assert_true(fabs(tape_row_of(f.tape, product)[k * LANES] - (slow - fast)) <
                        1e-14 * fast);
            slow *= 2 / (double)(k + 1);
            fast *= 3 / (double)(k + 1);
        }
    }
    release_fixture(&f);
}

static void a_branch_is_computed_only_if_a_lane_takes_it(void **state)
{
    struct fixture f;
    struct graph *g = begin_graph(&f);
    const int square = graph_multiply(g, f.x, f.x), cube = graph_multiply(g, square, f.x);
    const int selection = graph_hold(g, f.parameter, square, cube);
    (void)state;
    build_tape(&f, selection);
    run_tape(&f, 2, 0);
    expect_exponential(&f, selection, 0, 4, 2);
    assert_true(tape_row_of(f.tape, cube)[0] == 8 && tape_row_of(f.tape, cube)[LANES] == 0);

    tape_row_of(f.tape, f.parameter)[LANES - 1] = 1;
    tape_run_start(f.tape);
    tape_run_full(f.tape);
    expect_exponential(&f, selection, 0, 4, 2);
    expect_exponential(&f, selection, LANES - 1, 8, 3);

    run_tape(&f, 3, 1);
    expect_exponential(&f, selection, 0, 27, 3);
    release_fixture(&f);
}

static void any_number_of_selections_may_be_nested(void **state)
{
    enum { DEPTH = 40 };
    struct fixture f;
    struct graph *g = begin_graph(&f);
    int node = f.x;
    (void)state;
    for (int i = 1; i <= DEPTH; i++) {
        const int power = graph_apply(g, "pow", f.x, graph_constant(g, i / 101.0));
        node = graph_hold(g, graph_subtract(g, f.parameter, graph_constant(g, i)), power, node);
    }
    build_tape(&f, node);
    for (int i = 1; i <= DEPTH; i++) {
        run_tape(&f, i, i);
        expect_exponential(&f, node, 0, pow(i, i / 101.0), i / 101.0);
    }
    release_fixture(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(powers_have_their_series_at_any_scale),
        cmocka_unit_test(a_power_of_a_polynomial_has_the_binomial_series),
        cmocka_unit_test(nested_factors_and_divisors_are_combined),
        cmocka_unit_test(a_product_has_the_series_of_its_expansion),
        cmocka_unit_test(a_branch_is_computed_only_if_a_lane_takes_it),
        cmocka_unit_test(any_number_of_selections_may_be_nested)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
