/* common/solver/radau/iteration_matrix: the linear systems of a Radau step. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/solver/radau/iteration_matrix.h"

#include "common/numeric/eigen.h"
#include "common/solver/method/liveness.h"
#include "common/solver/radau/inverse_iteration.h"
#include "common/solver/radau/winding.h"
#include "common/model/analysis/fingerprint.h"
#include <cmocka.h>
#include <complex.h>
#include <math.h>

enum { STATES_MAX = 9, CONSUMERS = 100, LARGE = CONSUMERS + 5 };
enum { COLUMNS = 5, NODE = FROZEN_NODE };

enum layout { DENSE, TRIDIAGONAL, ARROW, RING, SCATTERED, EMPTY, LAYOUT_COUNT };

struct example {
    struct stage_values jacobian[8 * LARGE];
    struct jacobian_entry entry[8 * LARGE];
    struct sparsity sparsity;
    struct iteration_pattern pattern;
};

static double draw(uint64_t seed, uint64_t index)
{
    return (double)(fingerprint_mix(seed, index) % 2001) / 1000 - 1;
}

static bool has_entry(enum layout layout, size_t n, size_t i, size_t j)
{
    switch (layout) {
    case TRIDIAGONAL:
        return i <= j + 1 && j <= i + 1;
    case ARROW:
        return i == 0 || j == 0 || i == j;
    case RING:
        return j == (i + 1) % n;
    case SCATTERED:
        return draw(n, i * n + j) > 0.4;
    default:
        return layout == DENSE;
    }
}

/* The entries differ from node to node. Those on the diagonal are decays. */
static void create_example(struct example *x, enum layout layout, size_t n, double size)
{
    *x = (struct example){.sparsity = {n, 0, x->entry}};
    for (size_t at = 0; at < n * n; at++) {
        if (!has_entry(layout, n, at / n, at % n))
            continue;
        const double mean = at % (n + 1) == 0 ? -size * (2 + draw(1, at)) : size * draw(2, at);
        for (size_t j = 0; j < STAGES; j++)
            x->jacobian[x->sparsity.count].at[j] = mean * (1 + 0.2 * draw(at, j));
        x->entry[x->sparsity.count++] = (struct jacobian_entry){at / n, at % n};
    }
    iteration_pattern_init(&x->pattern, &x->sparsity);
}

static double complex read_number(const struct stage_values *x, size_t shift)
{
    return x->at[shift] + (double complex)I * x->at[SHIFTS + shift];
}

static struct stage_values draw_numbers(size_t index)
{
    struct stage_values x;
    for (size_t j = 0; j < STAGES; j++)
        x.at[j] = draw(index, j);
    return x;
}

/* Returns the largest residual of (shift - J) solution = the right-hand side of that column,
 * relative to the sum of the magnitudes of the terms in its equation. */
static double find_backward_error(const struct example *x, const struct stage_values *solution,
                                  size_t column)
{
    double largest = 0;
    for (size_t row = 0; row < x->sparsity.n * SHIFTS; row++) {
        const size_t i = row / SHIFTS, j = row % SHIFTS;
        const struct stage_values given = draw_numbers(i * COLUMNS + column);
        double complex residual =
            read_number(&given, j) - read_number(&collocation_eigenvalues, j) *
                                         read_number(&solution[i * COLUMNS + column], j);
        double size = 1 + cabs(residual);
        for (size_t e = 0; e < x->sparsity.count; e++) {
            const double complex unknown =
                read_number(&solution[x->entry[e].column * COLUMNS + column], j);
            const double complex term =
                x->entry[e].row == i ? x->jacobian[e].at[NODE] * unknown : 0;
            residual += term;
            size += cabs(term);
        }
        largest = cabs(residual) <= largest * size ? largest : cabs(residual) / size;
        assert_true(isfinite(largest));
    }
    return largest;
}

/* Writes solution[state][COLUMNS]. Returns the number of products in the factorisation. */
static size_t solve_example(const struct example *x, enum isa isa, struct stage_values *solution)
{
    struct iteration_matrix m;
    struct iteration_pattern own = {0};
    iteration_matrix_init(&m, x->sparsity.n, isa);
    iteration_matrix_renew(&m, &x->pattern, &own, x->jacobian);
    const size_t products = m.pattern->product_count;
    for (size_t i = 0; i < x->sparsity.n * COLUMNS; i++)
        solution[i] = draw_numbers(i);
    m.kernel->solve(&m, solution, COLUMNS);
    iteration_matrix_fini(&m);
    iteration_pattern_fini(&own);
    return products;
}

static void check_example(const struct example *x)
{
    struct stage_values solution[ISA_COUNT][STATES_MAX * COLUMNS] = {0};
    for (enum isa isa = ISA_PORTABLE; isa < ISA_COUNT && isa_is_supported(isa); isa++) {
        solve_example(x, isa, solution[isa]);
        for (size_t i = 0; i < x->sparsity.n * COLUMNS; i++)
            assert_memory_equal(solution[isa][i].at, solution[ISA_PORTABLE][i].at,
                                STAGES * sizeof(double));
    }
    for (size_t column = 0; column < COLUMNS; column++)
        assert_true(find_backward_error(x, solution[ISA_PORTABLE], column) < 1e-11);
}

/* A ring or a scattered matrix has growing modes, which no accepted step leaves unresolved. */
static void solutions_have_small_residuals_and_the_same_bits(void **state)
{
    (void)state;
    static struct example x;
    const double sizes[] = {1, 5, 1e8};
    for (enum layout layout = DENSE; layout < LAYOUT_COUNT; layout++)
        for (size_t n = 1; n <= STATES_MAX; n++)
            for (size_t s = 0; s < (layout == RING || layout == SCATTERED ? 2 : 3); s++) {
                create_example(&x, layout, n, sizes[s]);
                check_example(&x);
                iteration_pattern_fini(&x.pattern);
            }
}

/* In the order of its states, an arrow would fill up completely. */
static void the_order_avoids_fill_in(void **state)
{
    (void)state;
    static struct example x;
    for (enum layout layout = TRIDIAGONAL; layout <= ARROW; layout++) {
        create_example(&x, layout, STATES_MAX, 1);
        assert_int_equal(x.pattern.element_count, 3 * STATES_MAX - 2);
        assert_int_equal(x.pattern.product_count, 3 * STATES_MAX - 2);
        iteration_pattern_fini(&x.pattern);
    }
}

/* A fast damped oscillator whose first state has no decay of its own, beside a conserved sum. */
static void a_small_pivot_changes_the_order(void **state)
{
    (void)state;
    static struct example x;
    const double pattern[] = {0, 1, -1, -1, -1, 1, 1, 1, -1}, sizes[] = {1e3, 1e10};
    create_example(&x, DENSE, 3, 1);
    for (size_t s = 0; s < 2; s++) {
        for (size_t at = 0; at < (size_t)9 * STAGES; at++)
            x.jacobian[at / STAGES].at[at % STAGES] = sizes[s] * pattern[at / STAGES];
        check_example(&x);
    }
    iteration_pattern_fini(&x.pattern);
}

static void add_entry(struct example *x, size_t row, size_t column, double value)
{
    for (size_t j = 0; j < STAGES; j++)
        x->jacobian[x->sparsity.count].at[j] = value;
    x->entry[x->sparsity.count++] = (struct jacobian_entry){row, column};
}

/* The last `hubs` states decay at the given rate. Each drives all consumers, which do not decay,
 * and is depleted by them. */
static void add_consumers(struct example *x, size_t hubs, double rate)
{
    const size_t first = x->sparsity.n;
    x->sparsity.n += CONSUMERS + hubs;
    for (size_t hub = first + CONSUMERS; hub < x->sparsity.n; hub++) {
        add_entry(x, hub, hub, -rate);
        for (size_t i = first; i < first + CONSUMERS; i++) {
            const double coupling = rate * draw(hub, i) / 10;
            add_entry(x, i, hub, coupling);
            add_entry(x, hub, i, -coupling);
        }
    }
}

static void check_sparse(struct example *x)
{
    static struct stage_values solution[LARGE * COLUMNS];
    iteration_pattern_init(&x->pattern, &x->sparsity);
    assert_true(solve_example(x, isa_default(), solution) < 2 * x->pattern.product_count);
    assert_true(find_backward_error(x, solution, 0) < 1e-11);
    iteration_pattern_fini(&x->pattern);
}

/* Eliminating a hub first would make the factors dense. */
static void fast_hubs_come_last(void **state)
{
    (void)state;
    static struct example x;
    for (size_t hubs = 1; hubs <= 3; hubs++)
        for (int digits = 4; digits <= 10; digits += 2) {
            x.sparsity = (struct sparsity){0, 0, x.entry};
            add_consumers(&x, hubs, pow(10, digits));
            check_sparse(&x);
        }
}

/* The oscillator needs a new order, in which the hub still comes last. */
static void a_new_order_stays_sparse(void **state)
{
    (void)state;
    static struct example x;
    x.sparsity = (struct sparsity){2, 0, x.entry};
    add_entry(&x, 0, 1, 1e14);
    add_entry(&x, 1, 0, -1e14);
    add_entry(&x, 1, 1, -1e14);
    add_consumers(&x, 1, 1e6);
    check_sparse(&x);
}

/* Two hubs conserve their sum. In a sparse order, the last pivot would consist of rounding errors.
 */
static void hubs_come_first_if_accuracy_needs_it(void **state)
{
    (void)state;
    static struct example x;
    static struct stage_values solution[LARGE * COLUMNS];
    x.sparsity = (struct sparsity){2 + CONSUMERS, 0, x.entry};
    for (size_t i = 0; i < x.sparsity.n; i++) {
        const double rate = i < 2 ? (i == 0 ? 1e10 : -1e10) : 1e9 * draw(1, i);
        add_entry(&x, 0, i, -rate);
        add_entry(&x, 1, i, rate);
        if (i >= 2) {
            add_entry(&x, i, 0, rate);
            add_entry(&x, i, 1, -rate);
        }
    }
    iteration_pattern_init(&x.pattern, &x.sparsity);
    solve_example(&x, isa_default(), solution);
    const struct stage_values given[] = {draw_numbers(0), draw_numbers(COLUMNS)};
    const double complex sum = read_number(solution, 0) + read_number(solution + COLUMNS, 0);
    assert_true(cabs(read_number(&collocation_eigenvalues, 0) * sum - read_number(given, 0) -
                     read_number(given + 1, 0)) < 1e-4);
    iteration_pattern_fini(&x.pattern);
}

static void an_entry_that_is_not_a_number_shows_in_the_solution(void **state)
{
    (void)state;
    static struct example x;
    static struct stage_values solution[STATES_MAX * COLUMNS];
    for (size_t at = 0; at < 4; at++) {
        create_example(&x, DENSE, 2, 1e6);
        x.jacobian[at].at[NODE] = NAN;
        solve_example(&x, isa_default(), solution);
        assert_true(isnan(solution[0].at[STAGES - 1]));
        iteration_pattern_fini(&x.pattern);
    }
}

/* Gives the rows of an example very different rates, and writes its eigenvalues. */
static void draw_modes(struct example *x, uint64_t seed, struct disc *eigenvalue)
{
    static const double zeros[STATES_MAX * STATES_MAX];
    const size_t n = x->sparsity.n;
    double dense[STATES_MAX * STATES_MAX] = {0};
    for (size_t i = 0; i < x->sparsity.count; i++) {
        const struct jacobian_entry e = x->entry[i];
        const double rate = exp(6 + 6 * draw(seed, 100) * draw(seed, 101 + e.row));
        const double decay = e.row == e.column ? 1.5 + draw(seed, 99) : 0;
        dense[e.row * n + e.column] = x->jacobian[i].at[STAGES - 1] =
            rate * (draw(seed, i) - decay);
    }
    struct eigen *eigen = eigen_create(n);
    eigen_enclose(eigen, &(struct uncertain_matrix){n, dense, NULL, zeros}, eigenvalue);
    eigen_destroy(eigen);
}

static void the_winding_test_finds_unstable_modes_and_passes_damped_ones(void **state)
{
    (void)state;
    static struct example x;
    int unstable = 0, damped = 0, passed = 0;
    for (uint64_t seed = 0; seed < 20000; seed++) {
        const size_t n = 2 + seed % (STATES_MAX - 1);
        struct disc z[STATES_MAX];
        struct iteration_matrix m;
        double scratch[2 * STATES_MAX], cosine = -1;
        create_example(&x, (enum layout)(seed % EMPTY), n, 1);
        draw_modes(&x, seed, z);
        for (size_t i = 0; i < n; i++)
            if (hypot(z[i].re, z[i].im) > 6)
                cosine = fmax(z[i].re / hypot(z[i].re, z[i].im), cosine);
        iteration_matrix_init(&m, n, isa_default());
        m.pattern = &x.pattern;
        const bool passes = winding_excludes_modes(&m, x.jacobian, STAGES - 1, 5, scratch);
        assert_false(passes && cosine > -0.2);
        unstable += cosine > 0;
        damped += cosine < -0.9;
        passed += cosine < -0.9 && passes;
        iteration_matrix_fini(&m);
        iteration_pattern_fini(&x.pattern);
    }
    assert_true(unstable > 1000 && damped > 1000 && passed > 0.9 * damped);
}

/* Each found mode must be an eigenvalue, and none that is clearly harmful may be missing. */
static void compare_modes(const struct disc *z, size_t n, const struct mode_pairs *found,
                          double radius)
{
    size_t matches = 0;
    for (size_t i = 0; i < n; i++) {
        const double modulus = hypot(z[i].re, z[i].im);
        bool is_found = false;
        for (const struct disc *x = found->z; x < found->z + found->count; x++)
            is_found |= hypot(x->re - z[i].re, x->im - fabs(z[i].im)) < 1e-5 * modulus;
        assert_true(is_found || modulus < 1.2 * radius || z[i].re < -0.2 * modulus);
        matches += is_found;
    }
    assert_int_equal(matches, 2 * found->count);
}

static void inverse_iteration_finds_all_counted_modes_or_none(void **state)
{
    (void)state;
    static struct example x;
    int successes = 0;
    for (uint64_t seed = 0; seed < 20000; seed++) {
        const size_t n = 2 + seed % (STATES_MAX - 1);
        struct disc z[STATES_MAX];
        struct iteration_matrix m;
        struct stage_values vectors[2 * STATES_MAX];
        double scratch[2 * STATES_MAX];
        create_example(&x, (enum layout)(seed % EMPTY), n, 1);
        draw_modes(&x, seed, z);
        iteration_matrix_init(&m, n, isa_default());
        m.pattern = &x.pattern;
        auto count = seed % 7 < 3 ? winding_count_modes : winding_count_modes_densely;
        const struct mode_count counted = count(&m, x.jacobian, STAGES - 1, 5, scratch);
        struct mode_pairs pairs = {};
        if (counted.pairs == 0)
            compare_modes(z, n, &pairs, counted.radius);
        for (size_t i = 0; seed % 3 != 0 && i < n && pairs.count < SHIFTS; i++)
            if (z[i].im > 0)
                pairs.z[pairs.count++] = (struct disc){z[i].re, 1.05 * z[i].im, 0};
        if (inverse_iteration_find_modes(&m, x.jacobian, STAGES - 1, counted, &pairs, vectors)) {
            compare_modes(z, n, &pairs, counted.radius);
            successes++;
        }
        iteration_matrix_fini(&m);
        iteration_pattern_fini(&x.pattern);
    }
    assert_in_range(successes, 500, 20000);
}

static void count_report(void *count)
{
    ++*(size_t *)count;
}

/* A worker would otherwise take them for a stalled solver. */
static void large_factorisations_report_progress(void **state)
{
    enum { SIZE = 260 };
    static struct stage_values jacobian[SIZE * SIZE];
    static struct jacobian_entry entry[SIZE * SIZE];
    const struct sparsity sparsity = {SIZE, (size_t)SIZE * SIZE, entry};
    const struct shifted_jacobian a = {jacobian, &collocation_eigenvalues, NODE};
    struct iteration_pattern pattern;
    struct iteration_matrix m;
    size_t reports = 0;
    (void)state;
    for (size_t at = 0; at < sparsity.count; at++) {
        entry[at] = (struct jacobian_entry){at / SIZE, at % SIZE};
        jacobian[at].at[NODE] = draw(2, at) / SIZE;
    }
    iteration_pattern_init(&pattern, &sparsity);
    iteration_matrix_init(&m, SIZE, ISA_PORTABLE);
    liveness_observe(count_report, &reports);
    iteration_matrix_factor(&m, &pattern, a);
    liveness_observe(NULL, NULL);
    assert_int_equal(reports, SIZE);
    iteration_matrix_fini(&m);
    iteration_pattern_fini(&pattern);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(solutions_have_small_residuals_and_the_same_bits),
        cmocka_unit_test(the_winding_test_finds_unstable_modes_and_passes_damped_ones),
        cmocka_unit_test(inverse_iteration_finds_all_counted_modes_or_none),
        cmocka_unit_test(the_order_avoids_fill_in),
        cmocka_unit_test(large_factorisations_report_progress),
        cmocka_unit_test(a_small_pivot_changes_the_order),
        cmocka_unit_test(fast_hubs_come_last),
        cmocka_unit_test(hubs_come_first_if_accuracy_needs_it),
        cmocka_unit_test(a_new_order_stays_sparse),
        cmocka_unit_test(an_entry_that_is_not_a_number_shows_in_the_solution)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
