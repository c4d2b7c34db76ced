/* The products that separation_find returns add up to the expression, and keep their factors apart.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/expr/scope.h"
#include "common/model/hill_form/separation.h"

#include <cmocka.h>
#include <math.h>

enum { T, PHI, K, G, Z, DZ, INPUTS };
static const char *const names[INPUTS] = {"t", "phi", "k", "g", "z", "dz"};
static const double values[INPUTS] = {0.7, 1.3, 2.1, 0.4, 0.9, -1.7};

struct result {
    struct expr_graph graph;
    node_id root;
    struct separation sum;
};

/* Returns the number of products, or 0. The graph needs expr_graph_fini. */
static size_t separate(const char *text, struct result *r)
{
    const struct expr_scope scope = {.variables = names, .variable_count = INPUTS};
    node_id variable[INPUTS];
    r->graph = (struct expr_graph){.is_literal = true};
    r->root = scope_parse(text, &scope, &r->graph, NULL);
    assert_int_not_equal(r->root, NODE_NONE);
    for (size_t i = 0; i < INPUTS; i++)
        variable[i] = node_variable(&r->graph, NODE_PARAMETER, i);
    const struct separated_variables v = {variable[Z], variable[DZ], {variable[K], variable[G]}};
    return separation_find(&r->graph, r->root, &v, &r->sum) ? r->sum.count : 0;
}

/* NaN if the node needs other variables than `count` from `first` on. */
static double evaluate(const struct result *r, node_id n, size_t first, size_t count)
{
    const uint64_t allowed = ((UINT64_C(1) << count) - 1) << first;
    if ((node_find_variables(&r->graph, &n, 1, NODE_PARAMETER) & ~allowed) != 0)
        return NAN;
    return node_evaluate(&r->graph, n, values).value;
}

static void check_sum(const char *text, size_t count)
{
    struct result r;
    size_t found = separate(text, &r);
    double sum = 0, right = evaluate(&r, r.root, 0, INPUTS);
    if (found != count)
        fail_msg("%s has %zu terms, not %zu", text, found, count);
    for (size_t i = 0; i < found; i++) {
        const struct product *x = &r.sum.term[i];
        double z = x->kind == PRODUCT_FREE ? 1 : values[x->kind == PRODUCT_Z ? Z : DZ];
        sum += evaluate(&r, x->parameter, K, 2) * evaluate(&r, x->time, T, 2) * z;
    }
    if (!(fabs(sum - right) <= 1e-14 * (1 + fabs(right))))
        fail_msg("%s is %.17g, its terms %.17g", text, right, sum);
    expr_graph_fini(&r.graph);
}

static void products_add_up(void **state)
{
    (void)state;
    check_sum("-z", 1);
    check_sum("-(k^2 + cos(phi))*z", 2);
    check_sum("-3*exp(-t)*dz - (k^2*exp(-2*t) + (g*phi)^2)*z", 3);
    check_sum("-0.1*dz - z + cos(1.2*t)", 3);
    check_sum("-(k + 3)^2*sqrt(g*2 + 1)*z/(1 + t^2)", 1);
    check_sum("-k*(1 + g*cos(t))*z - k*z", 2);
    check_sum("z*(k - phi)*(k + phi)/(2*t)", 3);
    check_sum("max(k, 1)*pi^2*z", 1);
    check_sum("-(k^2 + g + 2 - phi)*z", 3);
    check_sum("-sqrt(k + g + 1)*(phi + 1)*z/(k - 2)", 1);
    check_sum("(k*t)^3*z + (g*phi)^-1*dz", 2);
    check_sum("where(k > 2, k, 1)*where(t > 1, 2, phi)*z", 1);
    check_sum("k*(k*k)*z + (k*k)*k*t*z", 1);
}

static void parameters_stay_apart(void **state)
{
    struct result r;
    (void)state;
    assert_int_equal(separate("-(k^2 + 2*g + 2)*z", &r), 3);
    assert_int_equal(r.sum.term[1].parameter, node_variable(&r.graph, NODE_PARAMETER, G));
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(r.sum.term[i].uses, (i + 1) % 3);
    expr_graph_fini(&r.graph);
}

static void other_expressions_are_refused(void **state)
{
    static const char *const texts[] = {
        "-sin(z)", "-z^2", "z*dz", "cos(k*t)*z", "1/z", "z/(k + t)", "abs(dz)", "exp(k + phi)*z",
        "where(t > 1, k, 0)*z", "(k*z)^3",
        /* 2^19 factors */
        "(((((((((((((((((((k*t)^2)^2)^2)^2)^2)^2)^2)^2)^2)^2)^2)^2)^2)^2)^2)^2)^2)^2)^2*z"};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct result r;
        if (separate(texts[i], &r) != 0)
            fail_msg("%s was separated", texts[i]);
        expr_graph_fini(&r.graph);
    }
}

static void constants_keep_their_rounding(void **state)
{
    struct result r;
    (void)state;
    assert_int_equal(separate("pi^2*z", &r), 1);
    assert_true(r.graph.node[r.sum.term[0].time].rounding >= 9.8 * 0x1p-53);
    expr_graph_fini(&r.graph);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(products_add_up),
                                       cmocka_unit_test(parameters_stay_apart),
                                       cmocka_unit_test(other_expressions_are_refused),
                                       cmocka_unit_test(constants_keep_their_rounding)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
