/* common/solver/taylor/system/collocation: the linear systems of a Radau step, and its polynomial.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/solver/taylor/system/collocation.h"

#include "common/model/fingerprint.h"
#include <cmocka.h>
#include <math.h>

enum { STATES_MAX = 7, ROWS_MAX = STAGES * STATES_MAX, COLUMNS = 11, STRIDE = 16 };

static double draw(uint64_t seed, uint64_t index)
{
    return (double)(fingerprint_mix(seed, index) % 2001) / 1000 - 1;
}

/* Entries of very different sizes make the factorisation exchange rows. */
static void fill_jacobian(struct collocation *c, double spread)
{
    for (size_t k = 0; k < STAGES * c->n * c->n; k++)
        c->jacobian[k] = draw(c->n, k) * pow(spread, draw(c->n + 100, k) + 1);
}

/* Checks that (D - J) x is the right-hand side with that seed, to a small backward error. */
static void check_solution(const struct collocation *c, const double *x, uint64_t seed)
{
    const size_t n = c->n, size = STAGES * n;
    double residual[ROWS_MAX], largest_entry = 1, largest_unknown = 0;
    for (size_t row = 0; row < size; row++) {
        residual[row] = draw(seed, row);
        for (size_t i = 0; i < n; i++) {
            residual[row] += c->jacobian[row * n + i] * x[row / n * n + i];
            largest_entry = fmax(fabs(c->jacobian[row * n + i]), largest_entry);
        }
        largest_unknown = fmax(fabs(x[row]), largest_unknown);
    }
    collocation_subtract_derivative(c, x, residual);
    for (size_t row = 0; row < size; row++)
        assert_true(fabs(residual[row]) < 1e-13 * (largest_entry + 100) * largest_unknown);
}

/* Writes x[COLUMNS + 1][ROWS_MAX]: solutions that are found together, and one found alone. */
static void solve_systems(size_t n, double spread, enum isa isa, double x[][ROWS_MAX])
{
    struct collocation c;
    _Alignas(64) double several[ROWS_MAX][STRIDE] = {0};
    assert_int_equal(collocation_pad(COLUMNS), STRIDE);
    collocation_init(&c, n, isa);
    fill_jacobian(&c, spread);
    assert_true(collocation_factor(&c));
    for (size_t row = 0; row < STAGES * n; row++) {
        for (size_t m = 0; m < COLUMNS; m++)
            several[row][m] = draw(m, row);
        x[COLUMNS][row] = draw(COLUMNS, row);
    }
    collocation_solve_several(&c, several[0], COLUMNS);
    collocation_solve(&c, x[COLUMNS]);
    for (size_t m = 0; m <= COLUMNS; m++) {
        for (size_t row = 0; m < COLUMNS && row < STAGES * n; row++)
            x[m][row] = several[row][m];
        check_solution(&c, x[m], m);
    }
    collocation_fini(&c);
}

static void solutions_have_small_residuals_and_the_same_bits(void **state)
{
    (void)state;
    const double spreads[] = {1, 10, 1e4};
    for (size_t n = 1; n <= STATES_MAX; n++)
        for (size_t s = 0; s < sizeof spreads / sizeof *spreads; s++) {
            double x[ISA_COUNT][COLUMNS + 1][ROWS_MAX] = {0};
            for (enum isa isa = ISA_PORTABLE; isa < ISA_COUNT && isa_is_supported(isa); isa++) {
                solve_systems(n, spreads[s], isa, x[isa]);
                assert_memory_equal(x[isa], x[ISA_PORTABLE], sizeof x[isa]);
            }
        }
}

static void a_zero_on_the_diagonal_is_no_pivot(void **state)
{
    (void)state;
    struct collocation c;
    double x[STAGES];
    collocation_init(&c, 1, isa_default());
    c.jacobian[0] = c.derivative[0][0];
    assert_true(collocation_factor(&c));
    for (size_t j = 0; j < STAGES; j++)
        x[j] = draw(1, j);
    collocation_solve(&c, x);
    check_solution(&c, x, 1);
    collocation_fini(&c);
}

static void entries_that_are_not_finite_are_reported(void **state)
{
    (void)state;
    struct collocation c;
    collocation_init(&c, 2, isa_default());
    for (size_t k = 0; k < STAGES * c.n * c.n; k++) {
        fill_jacobian(&c, 1);
        c.jacobian[k] = k % 3 == 0 ? NAN : INFINITY;
        assert_false(collocation_factor(&c));
    }
    collocation_fini(&c);
}

static double evaluate_example(double s)
{
    return s * (2 - 3 * pow(s, 4) + pow(s, STAGES - 1));
}

static void polynomials_are_reproduced(void **state)
{
    (void)state;
    const double expected[STAGES + 1] = {[1] = 2, [5] = -3, [STAGES] = 1};
    double increment[STAGES], coefficient[STAGES + 1], weight[STAGES];
    struct collocation c;
    collocation_init(&c, 1, isa_default());
    for (size_t j = 0; j < STAGES; j++)
        increment[j] = evaluate_example(collocation_node[j]);
    collocation_interpolate(increment, 1, coefficient);
    for (size_t order = 0; order <= STAGES; order++)
        assert_true(fabs(coefficient[order] - expected[order]) < 1e-10);
    for (int i = 0; i <= 10; i++) {
        double sum = 0;
        collocation_find_weights(&c, i / 10.0, weight);
        for (size_t j = 0; j < STAGES; j++)
            sum += weight[j] * increment[j];
        assert_true(fabs(sum - evaluate_example(i / 10.0)) < 1e-14);
    }
    collocation_fini(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(solutions_have_small_residuals_and_the_same_bits),
        cmocka_unit_test(a_zero_on_the_diagonal_is_no_pivot),
        cmocka_unit_test(entries_that_are_not_finite_are_reported),
        cmocka_unit_test(polynomials_are_reproduced)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
