/* Reductions in outputs, as in max(abs(z)) or first(z > 1, t > 300). */
#include "tests/unit/common/expr_rig.h"

static double find_end(const struct model *m, node_id end, double open)
{
    return end != NODE_NONE ? m->graph.node[end].value : open;
}

static void test_what_is_reduced(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        enum observable_kind kind;
        int is_passage;
        double from, to, value; /* of the function at t = 2, z = 3, z' = 5 */
    } cases[] = {
        {"max(abs(-z))", OBSERVE_MAX, 0, -INFINITY, INFINITY, 3},
        {"min(max(z, z'))", OBSERVE_MIN, 0, -INFINITY, INFINITY, 5},
        {"mean(z*z', t > 7)", OBSERVE_MEAN, 0, 7, INFINITY, 15},
        {"first(z > 1.25)", OBSERVE_FIRST, 0, -INFINITY, INFINITY, 1.75},
        {"last(z <= t + 2, 3 < t)", OBSERVE_LAST, 0, 3, INFINITY, 1},
        {"count(z' = t, t[2] <= t < 10/2)", OBSERVE_COUNT, 1, 0.1, 5, 3},
        {"count(z' == t, 5 >= t > 1)", OBSERVE_COUNT, 1, 1, 5, 3},
        {"mean(z > 1)", OBSERVE_MEAN, 0, -INFINITY, INFINITY, 1},
        {"first(1 < z < 4 or z' < 0, t ≥ 1)", OBSERVE_FIRST, 0, 1, INFINITY, 1},
        {"max(max(z(t), where(z > 1, 7, 0)))", OBSERVE_MAX, 0, -INFINITY, INFINITY, 7},
        {"max(t*z, t < 4)", OBSERVE_MAX, 0, -INFINITY, 4, 6},
    };
    const double in[] = {2, 3, 5};
    const struct variable_values z[] = {{.value = &in[1]}, {.value = &in[2]}};
    const struct evaluator_inputs inputs = {.time = {.value = in}, .state = z};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct job *job = compile_output(cases[i].text);
        const struct model *m = job->model;
        const struct observable *o = m->observable;
        assert_int_equal(m->observable_count, 1);
        assert_int_equal(o->kind, cases[i].kind);
        assert_int_equal(o->trigger.kind == TRIGGER_ZERO, cases[i].is_passage);
        assert_true(find_end(m, o->from, -INFINITY) == cases[i].from);
        assert_true(find_end(m, o->to, INFINITY) == cases[i].to);
        const node_id signal = o->trigger.kind != TRIGGER_NONE ? o->trigger.node : o->node;
        assert_true(evaluate_node(m, signal, inputs) == cases[i].value);
        job_destroy(job);
    }
}

static void test_side_by_side(void **state)
{
    (void)state;
    struct job *job = compile_output("max(z) - a*mean(z) + z(1) + max(a, q)");
    const double in[] = {7, 2, 100, 10, 1000};
    assert_int_equal(job->model->observable_count, 3);
    assert_true(evaluate_output(job, in) == 100 - 20 + 1000 + 7);
    job_destroy(job);
}

static void test_refusals(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int column;
        const char *says, *hint;
    } cases[] = {
        {"first(z)", 1, "condition", "first(x > 1)"},
        {"first(z = 0 and z' > 0)", 1, "equality", "inequalities"},
        {"count(z = 0, z > 1)", 14, "time window", "count((z = 0) and (z > 1))"},
        {"count(z = 0, z > 1)", 14, "time window", "count(z = 0, t > first(z > 1))"},
        {"max(z", 4, "this \"(\" is never closed", "add the closing \")\""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_output_error(cases[i].text, cases[i].column, cases[i].says, cases[i].hint);
    struct expr *e;
    assert_int_equal(expr_compile("max(a)", &bare, &e, NULL), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_is_reduced),
        cmocka_unit_test(test_side_by_side),
        cmocka_unit_test(test_refusals),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
