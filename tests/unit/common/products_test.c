/* Which sums over two indices a job's model holds as products or mean fields. The broker, `check`
 * and every worker build this model, so its nodes measure their setup. */
#include "common/job/job.h"
#include "common/model/compact.h"
#include "common/model/model.h"
#include "common/model/search.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { NODES_PER_STATE_MAX = 24 };

#define MATRIX     "cos(j*j + 7*j*k)"
#define MEAN_FIELD "sum(sin(x[k] - x[j]), k)"
#define FINAL      "\"output\": {\"F\": \"x[0](end)\"}"

static struct job *parse_network(int rows, int columns, const char *rate, const char *rest)
{
    char text[1024];
    struct job *job;
    struct err err = {0};
    snprintf(text, sizeof text,
             "{\"index\": {\"j\": %d, \"k\": %d, \"l\": %d}, \"equations\": \"x[j]' = g*%s\", "
             "\"start\": {\"x[j]\": \"sin(j)\"}, \"t\": 1, \"grid\": {\"g\": [1, 2]}, %s}",
             rows, columns, rows, rate, rest);
    if (job_parse(text, strlen(text), NULL, &job, &err) != 0)
        fail_msg("%s", err.text);
    return job;
}

static void check_model(const struct model *m, size_t matrices)
{
    assert_int_equal(m->graph.term_count, matrices);
    assert_in_range(m->graph.count, 1, NODES_PER_STATE_MAX * m->state_count);
}

static void check_network(int size, const char *rate, const char *rest, size_t matrices)
{
    struct job *job = parse_network(size, size, rate, rest);
    const struct model_search *search = job->model->search;
    check_model(search != NULL ? search->stage[SEARCH_RESULTS] : job->model, matrices);
    job_destroy(job);
}

static size_t count_matrices(int rows, int columns, const char *rate)
{
    struct job *job = parse_network(rows, columns, rate, FINAL);
    const size_t count = job->model->graph.term_count;
    job_destroy(job);
    return count;
}

static void the_nodes_are_proportional_to_the_states(void **state)
{
    static const int sizes[] = {32, 250, 260};
    (void)state;
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        check_network(sizes[i], "sum(" MATRIX "*tanh(x[k]), k)", FINAL, 1);
        check_network(sizes[i], MEAN_FIELD, FINAL, 0);
    }
    check_network(64, "sum(" MATRIX "*x[k], k)", FINAL ", \"carry\": \"g\"", 1);
    check_network(64, MEAN_FIELD " + xi[0]",
                  "\"noise\": \"xi[0]\", \"output\": {\"F\": \"sample(x[0](end))\"}", 0);
    check_network(32, MEAN_FIELD " + xi[0]",
                  "\"noise\": \"xi[0]\", \"output\": {\"F\": \"expect(x[0](end))\"}", 0);
}

static void small_and_sparse_matrices_are_written_out(void **state)
{
    (void)state;
    assert_int_equal(count_matrices(31, 31, "sum(" MATRIX "*x[k], k)"), 0);
    assert_int_equal(count_matrices(8, 256, "sum((j == k)*x[k % 8], k)"), 0);
    assert_int_equal(count_matrices(40, 40, "sum((j < k)*x[k], k)"), 1);
}

/* The expanded products would have 1.2 million nodes. */
static void products_that_would_cost_taylor_series_are_not_used(void **state)
{
    (void)state;
    assert_int_equal(count_matrices(128, 128,
                                    "sum(sin(x[k] - x[j] + j*k) + sin(2*(x[k] - x[j]) + j*k) + "
                                    "sin(3*(x[k] - x[j]) + j*k), k) + "
                                    "sum(sin(4*(x[k] - x[j]) + j*k) + sin(5*(x[k] - x[j]) + j*k) + "
                                    "sin(6*(x[k] - x[j]) + j*k), k)"),
                     0);
}

static void expansion_leaves_no_supplied_term(void **state)
{
    (void)state;
    struct job *job =
        parse_network(32, 32, "sum(" MATRIX "*tanh(sum(sin(k*l + 1)*x[l], l)), k)", FINAL);
    assert_int_equal(job->model->graph.term_count, 2);
    assert_true(model_can_expand_products(job->model));
    struct model *m = model_expand_products(job->model);
    assert_int_equal(m->graph.term_count, 0);
    assert_false(expr_graph_contains(&m->graph, NODE_BIND));
    model_destroy(m);
    job_destroy(job);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_nodes_are_proportional_to_the_states),
        cmocka_unit_test(small_and_sparse_matrices_are_written_out),
        cmocka_unit_test(products_that_would_cost_taylor_series_are_not_used),
        cmocka_unit_test(expansion_leaves_no_supplied_term),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
