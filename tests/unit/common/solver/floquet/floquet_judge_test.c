/* The judge of common/solver/floquet: random linear periodic systems against long double, on a grid
 * and at scattered points. No error may be uncovered and no verdict wrong, and a point's bits may
 * depend neither on its batch nor on the instruction set. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/solver/floquet/method.h"
#include "common/solver/taylor/integrator/method.h"
#include "tests/unit/common/solver/floquet/random_system.h"
#include "tests/unit/setting.h"

#include <cmocka.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

enum { SIDE = 100, POINTS = 8, N = RANDOM_ORDER_MAX };

/* Moduli that agree to this share count as equal. */
#define TIE 1e-15L

/* What is asked decides which of the method's ways is taken. */
enum request { ASK_GROWTH, ASK_ALL, ASK_TRACE, REQUESTS };

struct trial {
    struct random_system system;
    uint64_t seed;
    struct model *model;
    double values[2][SIDE];
    struct model_axis axis[2];
    struct model_problem problem;
    void *shared;
};

static struct tally {
    size_t numbers, uncovered, wrong_verdicts, infinite, verdicts, undecided, loose;
    double worst; /* true over stated error */
} tally;

/* ---- the solver ---- */

static void observe(struct model *m, enum observable_kind kind, size_t count)
{
    for (struct observable o = observable_of(kind); o.index < count; o.index++)
        model_add_observable(m, &o);
}

static struct model *build_model(const struct random_system *s, enum request request)
{
    struct model *m = random_system_build(s);
    observe(m, OBSERVE_MU, request != ASK_TRACE);
    observe(m, OBSERVE_TRACE, s->is_complex ? 2 : 1);
    observe(m, OBSERVE_STABLE, request != ASK_TRACE);
    for (enum observable_kind k = OBSERVE_MULTIPLIER_RE; k <= OBSERVE_QUASIENERGY; k++)
        observe(m, k, request == ASK_ALL ? s->n : 0);
    observe(m, OBSERVE_PERIODIC_STATE, s->family == RANDOM_FORCED ? s->n : 0);
    return m;
}

static void begin_trial(struct trial *t, enum random_family family, uint64_t seed)
{
    struct err err;
    t->seed = seed;
    random_system_init(&t->system, family, seed);
    t->model = build_model(&t->system, (enum request)(seed % 5 % REQUESTS));
    for (size_t j = 0; j < 2; j++) {
        const double *end = j == 0 ? t->system.a : t->system.q;
        for (size_t i = 0; i < SIDE; i++)
            t->values[j][i] = end[0] + (end[1] - end[0]) * (double)i / (SIDE - 1);
        t->axis[j] = (struct model_axis){t->values[j], SIDE};
    }
    t->problem = (struct model_problem){t->model, t->axis, .integrator = &taylor_method};
    if (floquet_method.setup(&t->problem, &t->shared, &err) != 0)
        fail_msg("family %d, seed %llu: %s", family, (unsigned long long)seed, err.text);
}

static void solve_points(const struct trial *t, void *workspace, const uint64_t *index,
                         size_t count, bool is_on_grid, struct point_table *table)
{
    point_table_init(table, t->model, count);
    point_table_reset(table, count);
    table->is_on_grid = is_on_grid;
    for (size_t i = 0; i < count; i++) {
        table->grid_index[i] = index[i];
        table->parameter[0][i] = t->values[0][index[i] / SIDE];
        table->parameter[1][i] = t->values[1][index[i] % SIDE];
    }
    assert_int_equal(floquet_method.solve(workspace, table, &(struct progress){0}), 0);
    assert_string_equal(table->reason, "");
}

/* ---- the comparison ---- */

/* A real system's multiplier is real unless another one is closer to its conjugate. */
static long double find_argument(const struct random_system *s, const struct reference *r,
                                 long double complex z)
{
    bool is_paired = false;
    for (size_t k = 0; k < s->n; k++)
        is_paired = is_paired || cabsl(r->multiplier[k] - conjl(z)) < fabsl(cimagl(z));
    const bool is_real = !s->is_complex && (!is_paired || fabsl(cimagl(z)) < 1e-13L * cabsl(z));
    return is_real ? cargl(creall(z)) : cargl(z);
}

static void sort_multipliers(const struct random_system *s, struct reference *r, long double tie,
                             long double *phase)
{
    for (size_t k = 0; k < s->n * s->n; k++) {
        long double complex *m = &r->multiplier[k % s->n], x = m[0];
        if (k % s->n + 1 < s->n && (fabsl(cabsl(x) - cabsl(m[1])) <= tie
                                        ? find_argument(s, r, x) < find_argument(s, r, m[1])
                                        : cabsl(x) < cabsl(m[1]))) {
            m[0] = m[1];
            m[1] = x;
        }
    }
    for (size_t i = 0; i < s->n; i++) {
        const long double x = -find_argument(s, r, r->multiplier[i]);
        size_t k = i;
        for (; k > 0 && phase[k - 1] > x; k--)
            phase[k] = phase[k - 1];
        phase[k] = x;
    }
}

static long double find_truth(const struct observable *o, const struct reference *r,
                              const long double *phase)
{
    switch (o->kind) {
    case OBSERVE_TRACE:
        return o->index == 0 ? creall(r->trace) : cimagl(r->trace);
    case OBSERVE_MULTIPLIER_RE:
        return creall(r->multiplier[o->index]);
    case OBSERVE_MULTIPLIER_IM:
        return cimagl(r->multiplier[o->index]);
    case OBSERVE_QUASIENERGY:
        return phase[o->index] / r->period;
    case OBSERVE_PERIODIC_STATE:
        return creall(r->periodic_state[o->index]);
    default:
        return logl(cabsl(r->multiplier[0])) / r->period;
    }
}

static bool judge_number(const struct observable *o, double value, double error, long double truth,
                         long double slack)
{
    if (o->kind == OBSERVE_STABLE) {
        const bool is_wrong = (value > 0 && truth > slack) || (value < 0 && truth < 1e-17L);
        tally.verdicts++;
        tally.undecided += value == 0;
        tally.wrong_verdicts += is_wrong;
        return !is_wrong;
    }
    const double actual = (double)(fabsl(value - truth) - (error == 0 ? slack : 0));
    tally.numbers++;
    tally.infinite += isinf(error);
    tally.loose += error > 1e-9 * (1 + fabs(value)) && error > 1000 * actual;
    tally.uncovered += !(actual <= error);
    tally.worst = fmax(tally.worst, actual / error);
    return actual <= error;
}

static void judge_point(const struct trial *t, const struct point_table *table, size_t i,
                        struct reference r)
{
    long double phase[N], largest = 0;
    for (size_t k = 0; k < t->system.n; k++)
        largest = fmaxl(largest, cabsl(r.multiplier[k]));
    sort_multipliers(&t->system, &r, TIE * largest, phase);
    for (size_t j = 0; j < t->model->observable_count; j++) {
        const struct observable *o = &t->model->observable[j];
        const double value = table->observed[j].value[i], error = table->observed[j].error[i];
        const long double truth = find_truth(o, &r, phase);
        /* An error of 0 claims a symmetry, which the reference has up to its own rounding. */
        if (!judge_number(o, value, error, truth, 1e-14L * (1 + largest)))
            print_error(
                "family %d, seed %llu, %s point %llu, kind %d[%zu]: %.17g +- %.2g for %.17Lg\n",
                t->system.family, (unsigned long long)t->seed,
                table->is_on_grid ? "grid" : "scattered", (unsigned long long)table->grid_index[i],
                o->kind, o->index, value, error, truth);
    }
}

/* Solves one point again: alone, in a new workspace and without vector instructions. */
static void check_bits(const struct trial *t, const struct point_table *table, size_t i)
{
    struct point_table alone;
    void *workspace = floquet_method.workspace_create(t->shared, ISA_PORTABLE);
    solve_points(t, workspace, &table->grid_index[i], 1, true, &alone);
    for (size_t j = 0; j < t->model->observable_count; j++) {
        assert_memory_equal(alone.observed[j].value, &table->observed[j].value[i], sizeof(double));
        assert_memory_equal(alone.observed[j].error, &table->observed[j].error[i], sizeof(double));
    }
    point_table_fini(&alone);
    floquet_method.workspace_destroy(workspace);
}

static void judge_system(enum random_family family, uint64_t seed)
{
    static struct trial t;
    struct point_table table[2];
    uint64_t index[POINTS], state = seed;
    begin_trial(&t, family, seed);
    for (size_t i = 0; i < POINTS; i++) /* one in each band of rows; the ends are corners */
        index[i] = (uint64_t)(((double)i + random_draw(&state)) * SIDE * SIDE / POINTS);
    index[0] = SIDE - 1;
    index[POINTS - 1] = SIDE * (SIDE - 1);
    void *workspace = floquet_method.workspace_create(t.shared, isa_default());
    for (size_t k = 0; k < 2; k++)
        solve_points(&t, workspace, index, POINTS, k == 0, &table[k]);
    floquet_method.workspace_destroy(workspace);
    if (seed % 4 == 0)
        check_bits(&t, &table[0], POINTS / 2);
    for (size_t i = 0; i < POINTS; i++) {
        struct reference r;
        random_system_solve(&t.system, table[0].parameter[0][i], table[0].parameter[1][i], &r);
        for (size_t k = 0; k < 2; k++)
            judge_point(&t, &table[k], i, r);
    }
    point_table_fini(&table[0]);
    point_table_fini(&table[1]);
    floquet_method.destroy(t.shared);
    model_destroy(t.model);
}

static void errors_cover_the_truth(void **state)
{
    (void)state;
    const uint64_t first = (uint64_t)setting("LINEAR_FIRST", 0);
    const uint64_t seeds = (uint64_t)setting("LINEAR_SEEDS", 3);
    size_t faults = 0;
    for (enum random_family family = 0; family < RANDOM_FAMILIES; family++) {
        tally = (struct tally){0};
        for (uint64_t seed = first; seed < first + seeds; seed++)
            judge_system(family, seed);
        print_message(
            "family %d: %zu numbers, %zu uncovered (worst %.2g), %zu infinite, %zu loose; "
            "%zu verdicts, %zu wrong, %zu undecided\n",
            family, tally.numbers, tally.uncovered, tally.worst, tally.infinite, tally.loose,
            tally.verdicts, tally.wrong_verdicts, tally.undecided);
        faults += tally.uncovered + tally.wrong_verdicts;
        if (family != RANDOM_DEGENERATE) /* whose multipliers are ill-conditioned */
            faults += 100 * tally.infinite > tally.numbers ||
                      100 * tally.undecided > tally.verdicts || 10 * tally.loose > tally.numbers;
    }
    assert_int_equal(faults, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(errors_cover_the_truth)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
