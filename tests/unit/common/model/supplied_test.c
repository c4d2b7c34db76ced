/* A supplied product must behave like the sums that it stands for. */
#include "common/expr/supplied.h"

#include "common/model/evaluator.h"
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { ROWS = 3, COLUMNS = 4, ROOTS = 2 * ROWS };

static double entries[ROWS * COLUMNS] = {1, 0.3, 0, -2, 0.5, 4, 0.7, 0.1, 2, 3, 0, 5};

/* The first roots are the rows of the product, and the others are the same sums written out. */
struct example {
    struct expr_graph graph;
    node_id state[COLUMNS], root[ROOTS];
};

static void example_init(struct example *e)
{
    struct expr_graph *g = &e->graph;
    *g = (struct expr_graph){0};
    for (size_t k = 0; k < COLUMNS; k++)
        e->state[k] = node_variable(g, NODE_STATE, k);
    const node_id operand[] = {node_constant(g, 2), node_mul(g, e->state[0], e->state[1]),
                               node_apply(g, NODE_SQRT, e->state[2], NODE_NONE), e->state[3]};
    const struct supplied_term term = {SUPPLIED_PRODUCT, ROWS, COLUMNS, entries};
    const node_id vector = supplied_bind_vector(g, supplied_add_term(g, &term), operand);
    for (size_t j = 0; j < ROWS; j++) {
        e->root[j] = node_apply(g, NODE_BIND, vector, node_constant(g, (double)j));
        node_id *sum = &e->root[ROWS + j];
        *sum = node_constant(g, 0);
        for (size_t k = 0; k < COLUMNS; k++) {
            const node_id entry = node_constant(g, entries[j * COLUMNS + k]);
            *sum = node_add(g, *sum, node_mul(g, entry, operand[k]));
        }
    }
}

static void check_and_finish(struct example *e, double radicand)
{
    const double x[] = {0.3, -1.1, radicand, 2.5}, x_error = 1e-9;
    struct variable_values state[COLUMNS];
    double value[ROOTS], error[ROOTS], *value_at[ROOTS], *error_at[ROOTS];
    for (size_t k = 0; k < COLUMNS; k++)
        state[k] = (struct variable_values){&x[k], &x_error, 0};
    for (size_t j = 0; j < ROOTS; j++) {
        value_at[j] = &value[j];
        error_at[j] = &error[j];
    }
    struct evaluator *evaluator = evaluator_create_for_graph(&e->graph, e->root, ROOTS);
    evaluator_run(evaluator, &(struct evaluator_inputs){.state = state}, 1, value_at, error_at);
    for (size_t j = 0; j < ROWS; j++) {
        assert_int_equal(isnan(value[j]) != 0, radicand < 0 && j == 1);
        assert_false(fabs(value[j] - value[ROWS + j]) > 1e-14);
        assert_false(fabs(error[j] - error[ROWS + j]) > 1e-13);
    }
    evaluator_destroy(evaluator);
    expr_graph_fini(&e->graph);
}

static void rows_have_the_values_and_errors_of_their_sums(void **state)
{
    (void)state;
    for (int sign = -1; sign <= 1; sign += 2) {
        struct example e;
        example_init(&e);
        check_and_finish(&e, sign * 0.8);
    }
}

static void derivatives_are_products(void **state)
{
    (void)state;
    for (size_t first = 0; first < COLUMNS; first++) {
        struct example e;
        example_init(&e);
        node_differentiate(&e.graph, e.root, ROOTS, e.state + first, e.state, COLUMNS - first,
                           e.root);
        assert_true(supplied_is_row(&e.graph, e.root[0]));
        check_and_finish(&e, 0.8);
    }
}

static void products_of_constants_are_folded(void **state)
{
    struct example e;
    (void)state;
    example_init(&e);
    const node_id time = node_variable(&e.graph, NODE_TIME, 0), four = node_constant(&e.graph, 4);
    assert_true(node_is(&e.graph, node_derivative(&e.graph, e.root[0], time), 0));
    node_substitute(&e.graph, e.root, ROOTS, e.state, (node_id[]){four, four, four, four}, COLUMNS,
                    e.root);
    assert_true(node_is(&e.graph, e.root[2], 72));
    assert_true(e.graph.node[e.root[1]].rounding > 0);
    check_and_finish(&e, 0.8);
}

static void other_graphs_get_the_term(void **state)
{
    struct example e, copy, moved = {0};
    node_id image[100];
    (void)state;
    example_init(&e);
    copy = e;
    expr_graph_copy(&copy.graph, &e.graph);
    supplied_add_term(&moved.graph, &(struct supplied_term){SUPPLIED_PRODUCT, 1, 2, entries});
    for (size_t n = 0; n < e.graph.count; n++)
        image[n] = NODE_NONE;
    node_transfer(&moved.graph, &e.graph, e.root, ROOTS, image, moved.root);
    expr_graph_fini(&e.graph);
    assert_int_equal(moved.graph.term_count, 2);
    check_and_finish(&copy, 0.8);
    check_and_finish(&moved, 0.8);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_have_the_values_and_errors_of_their_sums),
        cmocka_unit_test(derivatives_are_products),
        cmocka_unit_test(products_of_constants_are_folded),
        cmocka_unit_test(other_graphs_get_the_term),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
