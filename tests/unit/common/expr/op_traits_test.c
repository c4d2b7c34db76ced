/* common/expr/op_traits and interval: samples of each operation obey the claims of its row. */
#include "common/expr/interval.h"
#include "common/expr/operation.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* The samples include the ends of all domains, and lie on both sides of each pole. */
static const double samples[] = {-30,  -7.5, -3,  -2, -1.6, -1.5, -1, -0.9, -0.5, -1e-3, 0,
                                 1e-3, 0.5,  0.9, 1,  1.5,  1.6,  2,  3,    7.5,  25};
enum { COUNT = sizeof samples / sizeof *samples };

#define OPERANDS(tag, name, operands) operands,
static const int operands[] = {NODE_OPERATIONS(OPERANDS)};

#define REQUIRE(op, claim)                                                                         \
    do {                                                                                           \
        if (!(claim))                                                                              \
            fail_msg("%s violates %s", node_op_name(op), #claim);                                  \
    } while (false)

static double evaluate(enum node_op op, double a, double b)
{
    double f;
    node_op_evaluate(op, 1, &a, &b, &f);
    return f;
}

static bool contains(struct value_range r, double x)
{
    return x >= r.low && x <= r.high;
}

static bool is_operand(enum node_op op, double b)
{
    return operands[op] == 1 ? b == 0 : op != NODE_POWI || b == floor(b);
}

/* A quotient of zeros has no value. */
static void domains_ranges_and_poles_hold(void **)
{
    for (enum node_op op = 0; op < NODE_WHERE; op++) {
        const struct op_traits *t = op_traits(op);
        bool is_huge = false, has_zero = false;
        for (size_t k = 0; k < (size_t)COUNT * COUNT; k++) {
            const double a = samples[k / COUNT], b = samples[k % COUNT], f = evaluate(op, a, b);
            if (!is_operand(op, b) || (b == 0 && (op == NODE_MOD || (op == NODE_DIV && a == 0))))
                continue;
            if (!contains(t->domain, a)) {
                REQUIRE(op, isnan(f) || (op == NODE_POW && b == floor(b)));
                continue;
            }
            REQUIRE(op, contains(t->range, f));
            is_huge |= isinf(f) != 0;
            has_zero |= f <= 0;
        }
        is_huge |= operands[op] == 1 && evaluate(op, M_PI_2, 0) > 1e15;
        REQUIRE(op, t->has_poles == is_huge);
        REQUIRE(op, t->is_positive == !has_zero);
    }
}

static void parities_and_inverses_hold(void **)
{
    for (enum node_op op = 0; op < NODE_WHERE; op++) {
        const struct op_traits *t = op_traits(op);
        bool is_even = operands[op] == 1, is_odd = is_even, keeps_sign = is_even;
        for (const double *x = samples; x < samples + COUNT; x++) {
            const double f = evaluate(op, *x, 0), mirrored = evaluate(op, -*x, 0);
            is_even &= f == mirrored || (isnan(f) && isnan(mirrored));
            is_odd &= f == -mirrored || (isnan(f) && isnan(mirrored));
            keeps_sign &= (f > 0) == (*x > 0) && (f < 0) == (*x < 0);
            if (!t->has_inverse)
                continue;
            if (isfinite(f) && fabs(*x) <= 3)
                REQUIRE(op, fabs(evaluate(t->inverse, f, 0) - *x) < 1e-12);
            REQUIRE(op, isnan(evaluate(t->inverse, *x, 0)) == !contains(t->range, *x));
        }
        REQUIRE(op, t->parity == is_even - is_odd);
        REQUIRE(op, op_traits_keeps_sign(op) == (keeps_sign && !node_op_jumps(op)));
    }
}

static int measure_direction(enum node_op op, int operand)
{
    bool rises = false, falls = false;
    for (size_t k = 0; k < (size_t)(COUNT - 1) * COUNT; k++) {
        const double *x = &samples[k / COUNT], other = samples[k % COUNT];
        const double f[] = {operand == 0 ? evaluate(op, x[0], other) : evaluate(op, other, x[0]),
                            operand == 0 ? evaluate(op, x[1], other) : evaluate(op, other, x[1])};
        rises |= f[1] > f[0];
        falls |= f[1] < f[0];
    }
    return rises - falls;
}

static void directions_hold(void **)
{
    for (enum node_op op = 0; op < NODE_WHERE; op++)
        for (int operand = 0; operand < 2; operand++)
            REQUIRE(op, op_traits(op)->direction[operand] == measure_direction(op, operand));
}

static void check_interval(enum node_op op, struct value_range a, struct value_range b)
{
    const struct value_range r = interval_apply(op, a, b);
    for (const double *x = samples; x < samples + COUNT; x++)
        for (const double *y = samples; contains(a, *x) && y < samples + COUNT; y++) {
            const double f = contains(b, *y) ? evaluate(op, *x, *y) : NAN;
            if (isfinite(f) && !contains(r, f))
                fail_msg("%s(%g, %g) is not within its range over [%g, %g] and [%g, %g]",
                         node_op_name(op), *x, *y, a.low, a.high, b.low, b.high);
        }
}

/* The first operand lies between any two samples, or is unbounded on one side or both. */
static void check_intervals(enum node_op op, struct value_range b)
{
    for (int i = -1; i < COUNT; i++)
        for (int j = i < 0 ? 0 : i; j <= COUNT; j++) {
            const double low = i < 0 ? -INFINITY : samples[i];
            check_interval(op, (struct value_range){low, j < COUNT ? samples[j] : INFINITY}, b);
        }
}

static void intervals_contain_the_values(void **)
{
    static const struct value_range second[] = {{0, 0},   {-3, -3}, {2, 2},
                                                {0.5, 3}, {-2, 1},  {-INFINITY, INFINITY}};
    for (enum node_op op = 0; op < NODE_WHERE; op++) {
        const size_t count = operands[op] == 1 ? 1 : op == NODE_POWI ? 3 : 6;
        for (size_t k = 0; k < count; k++)
            check_intervals(op, second[k]);
    }
}

static void open_bounds_gaps_and_plateaus_are_known(void **)
{
    struct expr_graph graph = {}, *g = &graph;
    const node_id x = node_variable(g, NODE_STATE, 0), one = node_constant(g, 1);
    const node_id decay = node_div(g, one, node_call(g, NODE_EXP, x));
    const struct node_bounds positive = interval_bound_node(g, decay);
    assert_true(positive.is_positive && positive.is_defined && positive.range.low == 0);
    assert_false(interval_bound_node(g, node_mul(g, x, x)).is_positive);
    assert_false(interval_bound_node(g, node_call(g, NODE_SQRT, x)).is_defined);
    assert_true(interval_bound_node(g, node_call(g, NODE_LOG, decay)).is_defined);
    const node_id clipped = node_apply(g, NODE_MIN, x, one);
    assert_true(interval_bound_node(g, clipped).range.high == 1);
    assert_true(isinf(interval_find_touches(g, clipped).high));
    assert_true(interval_find_touches(g, node_call(g, NODE_SIN, x)).high == 1);
    expr_graph_fini(g);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(domains_ranges_and_poles_hold),
        cmocka_unit_test(parities_and_inverses_hold),
        cmocka_unit_test(directions_hold),
        cmocka_unit_test(intervals_contain_the_values),
        cmocka_unit_test(open_bounds_gaps_and_plateaus_are_known),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
