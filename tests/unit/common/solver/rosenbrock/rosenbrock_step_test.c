/* Single steps for x' = cos(t) + a u - b v and y' = -sin(t) + b u + a v, where u = x - sin(t) and
 * v = y - cos(t). The solution is u = v = 0, and the eigenvalues are a + i b and a - i b. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/simd/lanes.h"
#include "common/solver/rosenbrock/step.h"
#include <math.h>

enum { X, Y, STATES, TIME = STATES, REAL_PART, IMAGINARY_PART, OWN_ROWS, SAMPLES = 16 };

#define START 0.7

struct trial {
    double a, b, length;
};

struct outcome {
    double end_error, dense_error, estimate, negative_pivots;
    bool has_harmless_modes;
};

static struct rosenbrock_system *create_system(struct expr_graph *g, struct row_map *map)
{
    node_id row[OWN_ROWS];
    for (size_t i = 0; i < OWN_ROWS; i++)
        row[i] = node_variable(g, NODE_STATE, i);
    const node_id sine = node_apply(g, NODE_SIN, row[TIME], NODE_NONE);
    const node_id cosine = node_apply(g, NODE_COS, row[TIME], NODE_NONE);
    const node_id u = node_sub(g, row[X], sine), v = node_sub(g, row[Y], cosine);
    const node_id a = row[REAL_PART], b = row[IMAGINARY_PART];
    const node_id rate[] = {node_add(g, node_sub(g, node_mul(g, a, u), node_mul(g, b, v)), cosine),
                            node_sub(g, node_add(g, node_mul(g, b, u), node_mul(g, a, v)), sine)};
    map->count = OWN_ROWS;
    return rosenbrock_system_create(g, map, &(struct code_part){rate, STATES, NULL, 0});
}

static struct outcome measure_step(struct rosenbrock_step *s, size_t k)
{
    const double *rows = s->start.code_rows;
    _Alignas(64) double error[STATES * ROSENBROCK_LANES_MAX];
    struct outcome o = {.has_harmless_modes = rosenbrock_step_has_harmless_modes(s, k, 2, NULL)};
    rosenbrock_step_estimate_error(s, error);
    rosenbrock_step_compare_pivots(s);
    o.negative_pivots = s->negative_pivots[k];
    o.estimate = fabs(s->start.length[k]) * hypot(error[k], error[s->lanes + k]);
    for (int j = 1; j <= SAMPLES; j++) {
        rosenbrock_step_load(s, (double)j / SAMPLES);
        const double t = rows[TIME * s->lanes + k];
        o.end_error = hypot(rows[k] - sin(t), rows[s->lanes + k] - cos(t));
        o.dense_error = fmax(o.end_error, o.dense_error);
    }
    return o;
}

/* The trial takes the last lane. The others are zeros. */
static struct outcome take_step_with(struct trial trial, enum isa isa, size_t lanes)
{
    struct expr_graph g = {0};
    struct row_map map = {0};
    struct rosenbrock_system *system = create_system(&g, &map);
    struct rosenbrock_step *s = rosenbrock_step_create(system, isa, lanes);
    _Alignas(64) double state[STATES * ROSENBROCK_LANES_MAX] = {0};
    _Alignas(64) double time[ROSENBROCK_LANES_MAX] = {0}, length[ROSENBROCK_LANES_MAX] = {0};
    double *rows = lanes_array(map.count * lanes);
    const size_t k = lanes - 1;
    for (size_t j = 0; j < map.input_count; j++)
        rows[map.input_row[j] * lanes + k] = g.node[map.input[j]].value;
    rows[REAL_PART * lanes + k] = trial.a;
    rows[IMAGINARY_PART * lanes + k] = trial.b;
    state[k] = sin(time[k] = START);
    state[lanes + k] = cos(START);
    length[k] = trial.length;
    rosenbrock_step_take(s, &(struct rosenbrock_start){state, time, length, rows, NULL, true});
    const struct outcome o = measure_step(s, k);
    mem_free(rows);
    rosenbrock_step_destroy(s);
    rosenbrock_system_destroy(system);
    row_map_fini(&map);
    expr_graph_fini(&g);
    return o;
}

static struct outcome take_step(double a, double b, double length)
{
    return take_step_with((struct trial){a, b, length}, ISA_PORTABLE, 4);
}

static void test_orders_in_both_directions(void **state)
{
    (void)state;
    for (int sign = -1; sign <= 1; sign += 2) {
        const struct outcome whole = take_step(-1, 2, sign * 0.04);
        const struct outcome half = take_step(-1, 2, sign * 0.02);
        assert_true(fabs(log2(whole.end_error / half.end_error) - 6) < 0.3);
        assert_true(fabs(log2(whole.dense_error / half.dense_error) - 5) < 0.3);
    }
}

static void test_the_estimate_covers_the_dense_output(void **state)
{
    (void)state;
    for (int exponent = 0; exponent <= 9; exponent++) {
        const struct outcome o = take_step(-pow(10, exponent), 1, 0.25);
        assert_true(o.dense_error < o.estimate && o.estimate < 10 * o.dense_error);
    }
}

static void test_a_step_of_length_0_changes_nothing(void **state)
{
    const struct outcome o = take_step(-1e6, 1, 0);
    (void)state;
    assert_true(o.dense_error == 0 && o.estimate == 0);
}

static void test_unresolved_modes_must_be_damped(void **state)
{
    (void)state;
    assert_true(take_step(0.5, 0.5, 1).has_harmless_modes);
    assert_true(take_step(-1e6, 1e5, 1).has_harmless_modes);
    assert_false(take_step(-1e6, 1e5, -1).has_harmless_modes);
    assert_false(take_step(3, 0, 1).has_harmless_modes);
    assert_false(take_step(1, 1e4, 1).has_harmless_modes);
    assert_false(take_step(-1, 1e4, 1).has_harmless_modes);
    assert_true(take_step(0.9, 0, 1).negative_pivots == 0);
    assert_true(take_step(1.1, 0, 1).negative_pivots == 2);
}

static void test_bits_depend_neither_on_lanes_nor_on_instructions(void **state)
{
    const struct trial trial = {-1e3, 30, 0.3};
    const struct outcome first = take_step_with(trial, ISA_PORTABLE, 4);
    (void)state;
    for (enum isa isa = 0; isa < ISA_COUNT; isa++)
        for (size_t lanes = isa == ISA_AVX512 ? 8 : 4; isa_is_supported(isa) && lanes <= 16;
             lanes *= 2) {
            const struct outcome o = take_step_with(trial, isa, lanes);
            assert_true(o.end_error == first.end_error && o.estimate == first.estimate);
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_orders_in_both_directions),
        cmocka_unit_test(test_the_estimate_covers_the_dense_output),
        cmocka_unit_test(test_a_step_of_length_0_changes_nothing),
        cmocka_unit_test(test_unresolved_modes_must_be_damped),
        cmocka_unit_test(test_bits_depend_neither_on_lanes_nor_on_instructions)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
