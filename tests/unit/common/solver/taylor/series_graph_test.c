/* The nodes of the series graph. */
#include "common/solver/taylor/graph.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* The array of nodes moves when it grows. A stale pointer to it fails here under ASan. */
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

static void opposite_differences_share_their_functions(void **state)
{
    static const struct {
        const char *name;
        double second;
        bool is_odd;
    } cases[] = {{"sin", 0, true},
                 {"cos", 0, false},
                 {"tanh", 0, true},
                 {"powi", 2, false},
                 {"powi", 3, true}};
    (void)state;
    struct graph g;
    graph_init(&g);
    const int x = graph_input(&g, GRAPH_ENDLESS, true), y = graph_input(&g, GRAPH_ENDLESS, true);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const int second = graph_constant(&g, cases[i].second);
        const int action = graph_apply(&g, cases[i].name, graph_apply(&g, "sub", x, y), second);
        const int reaction = graph_apply(&g, cases[i].name, graph_apply(&g, "sub", y, x), second);
        assert_int_equal(reaction, cases[i].is_odd ? graph_negate(&g, action) : action);
    }
    graph_fini(&g);
}

static void a_selection_has_no_derivative_by_another_state(void **state)
{
    (void)state;
    struct graph g;
    graph_init(&g);
    const int x = graph_input(&g, GRAPH_ENDLESS, true), y = graph_input(&g, GRAPH_ENDLESS, true);
    const int condition = graph_input(&g, 0, false);
    const int selection = graph_hold(&g, condition, x, graph_negate(&g, x));
    assert_true(graph_is(&g, graph_slope(&g, selection, y), 0));
    graph_fini(&g);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(functions_are_built_while_the_nodes_move),
        cmocka_unit_test(a_selection_has_no_derivative_by_another_state),
        cmocka_unit_test(opposite_differences_share_their_functions)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
