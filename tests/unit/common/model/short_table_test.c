/* common/model/rewrite/lookup: a short table is evaluated without reading lists. */
#include "common/model/rewrite/lookup.h"

#include "tests/unit/common/model/rig.h"
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void a_short_table_becomes_comparisons(void **state)
{
    (void)state;
    struct model *m;
    assert_int_equal(rig_build("x' = W(x) + J(x); start x: 1; to: 1; out: x(1)", &m, NULL), 0);
    lookup_rewrite_model(m, NULL, 0);
    assert_int_equal(m->graph.node[m->state[0].rhs].uses & USES_TABLE, 0);
    assert_false(expr_graph_contains(&m->graph, NODE_BIND));
    model_destroy(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_short_table_becomes_comparisons)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
