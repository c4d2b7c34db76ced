/* The array of nodes moves when it grows. A stale pointer to it fails here under ASan. */
#include "common/solver/taylor/graph.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void functions_are_built_while_the_nodes_move(void **state)
{
    static const char *const name[] = {"sin",  "cos",  "tan", "sinh", "cosh", "tanh", "asin",
                                       "acos", "atan", "exp", "log",  "sqrt", "abs"};
    (void)state;
    for (size_t i = 0; i < sizeof name / sizeof *name; i++)
        for (int room = 0; room < 8; room++) {
            struct graph g;
            graph_init(&g);
            while (g.count + room < g.cap)
                graph_input(&g, 0, false);
            const int first = graph_apply(&g, name[i], GRAPH_T, GRAPH_T);
            assert_int_equal(first, graph_apply(&g, name[i], GRAPH_T, GRAPH_T));
            graph_fini(&g);
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(functions_are_built_while_the_nodes_move)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
