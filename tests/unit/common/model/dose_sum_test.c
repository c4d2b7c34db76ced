/* common/model/rewrite/dose_sum: the number of exponentials that each step must evaluate. */
#include "common/model/rewrite/dose_sum.h"

#include "common/base/buf.h"
#include "tests/unit/common/model/rig.h"
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { DOSES = 14 };

/* Repeats `dose` with its number in place of each #, and then repeats `closing` as often. */
static size_t count_exponentials(const char *dose, const char *closing, double tolerance)
{
    struct buf text = {0};
    buf_printf(&text, "x' = -x");
    for (int j = 0; j < DOSES; j++)
        for (const char *c = dose; *c != '\0'; c++)
            buf_printf(&text, *c == '#' ? "%d" : "%c", *c == '#' ? j : *c);
    for (int j = 0; j < DOSES; j++)
        buf_printf(&text, "%s", closing);
    buf_printf(&text, "; start x: 1; to: 20; out: x(20)");
    struct model *m;
    assert_int_equal(rig_build((const char *)text.data, &m, NULL), 0);
    m->tolerance = tolerance;
    dose_sum_rewrite(m);
    bool *is_used = node_reachable(&m->graph, &m->state[0].rhs, 1);
    size_t count = 0;
    for (node_id n = 0; n < (node_id)m->graph.count; n++)
        count += is_used[n] && m->graph.node[n].op == NODE_EXP && node_varies(&m->graph, n);
    mem_free(is_used);
    model_destroy(m);
    buf_fini(&text);
    return count;
}

static void doses_with_one_rate_become_one_exponential(void **state)
{
    (void)state;
    const char *const doses[] = {
        " + where(t >= #, 2*exp(-2*(t - #)), 0)",
        " + where(t > 0.7*#, (a + #)*exp(-(t - 0.7*#)/q), 0)",
        " - a*step(t - #^2)*exp(-q*(t - #^2))/3",
        " + exp((20 - # - t)*q)*(t > 20 - #)",
        " + where(0 < t - #, 1, where(t - # < 0, 0, 0.5))*exp(-(t - #))", /* NumPy's heaviside */
    };
    for (size_t i = 0; i < sizeof doses / sizeof *doses; i++)
        assert_int_equal(count_exponentials(doses[i], "", 1e-9), 1);
    /* A traced Python loop has nested conditions. */
    assert_int_equal(count_exponentials(" + where(t < #, 0, exp(-q*(t - #))", ")", 1e-9), 1);
}

static void other_sums_remain(void **state)
{
    (void)state;
    const char *const doses[] = {
        " + step(t - #)*exp(-(1 + #)*(t - #))",
        " + step(t - #)*exp(-(t - #)^2)",
        " + step(t - #)*exp(-x*(t - #))",
        " + step(t - a*#)*exp(-(t - a*#))",
        " + step(t - #)*exp(t - 2*#)",
        " + step(# - t)*exp(t - #)",
        " + where(# < t < # + 2, exp(-(t - #)), 0)",
    };
    for (size_t i = 0; i < sizeof doses / sizeof *doses; i++)
        assert_int_equal(count_exponentials(doses[i], "", 1e-9), DOSES);
    assert_int_equal(count_exponentials(" + step(t - #)*exp(-(t - #))", "", 1e-13), DOSES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(doses_with_one_rate_become_one_exponential),
                                       cmocka_unit_test(other_sums_remain)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
