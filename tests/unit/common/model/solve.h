#ifndef TESTS_UNIT_COMMON_MODEL_SOLVE_H
#define TESTS_UNIT_COMMON_MODEL_SOLVE_H

/* Builds and solves the models of rig.h at one point, for cmocka tests. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/solver/taylor/integrator/method.h"
#include "tests/unit/common/model/rig.h"
#include <math.h>
#include <string.h>

#define VALUES_MAX 11

struct solution {
    size_t length;
    double value[VALUES_MAX], error[VALUES_MAX];
};

static inline struct model *build(const char *line)
{
    struct model *m = NULL;
    struct err err;
    if (rig_build(line, &m, &err))
        fail_msg("%s: %s:%d: %s", line, err.path, err.column, err.text);
    return m;
}

static inline void integrate(const struct model *m, struct point_table *table)
{
    const struct model_axis axis[] = {{table->parameter[0], 1}, {table->parameter[1], 1}};
    void *shared = NULL;
    struct err err;
    if (taylor_method.setup(&(struct model_problem){m, .axis = axis}, &shared, &err))
        fail_msg("%s", err.text);
    void *workspace = taylor_method.workspace_create(shared, isa_default());
    assert_int_equal(taylor_method.solve(workspace, table, &(struct progress){0}), 0);
    taylor_method.workspace_destroy(workspace);
    taylor_method.destroy(shared);
}

/* The first output. */
static inline struct solution solve(const char *line, double a, double q)
{
    struct model *m = build(line);
    struct point_table table;
    struct solution s = {.length = m->output[0].length};
    point_table_init(&table, m, 1);
    point_table_reset(&table, 1);
    table.parameter[0][0] = a;
    table.parameter[1][0] = q;
    if (m->observable_count > 0)
        integrate(m, &table);
    if (table.has_failed[0])
        fail_msg("%s: %s", line, table.reason);
    struct variable_values parameter[] = {{&a, NULL, 0}, {&q, NULL, 0}};
    struct variable_values *observed = mem_alloc(m->observable_count + 1, sizeof *observed);
    for (size_t i = 0; i < m->observable_count; i++)
        observed[i] = (struct variable_values){table.observed[i].value, table.observed[i].error,
                                               m->observable[i].length > 1};
    const node_id roots[] = {m->times.from, m->times.to, m->output[0].node};
    double time[VALUES_MAX] = {0}, span[2];
    struct evaluator_inputs in = {{time, NULL, 1}, NULL, parameter, observed};
    struct evaluator *e = evaluator_create(m, roots, 2);
    evaluator_run(e, &in, 1, (double *[]){&span[0], &span[1]}, NULL);
    evaluator_destroy(e);
    for (size_t k = 0; k < VALUES_MAX; k++)
        time[k] = span[0] + (span[1] - span[0]) * (double)k / (VALUES_MAX - 1);
    e = evaluator_create(m, &roots[2], 1);
    assert_true(s.length <= VALUES_MAX);
    evaluator_run(e, &in, s.length, (double *[]){s.value}, (double *[]){s.error});
    evaluator_destroy(e);
    mem_free(observed);
    point_table_fini(&table);
    model_destroy(m);
    return s;
}

/* The line is refused at this place, with a message and a hint that contain these texts. */
static inline void assert_refused(const char *line, const char *path, int column, const char *fault,
                                  const char *remedy)
{
    struct model *m = NULL;
    struct err err = {0};
    if (rig_build(line, &m, &err) == 0)
        fail_msg("accepted: %.200s", line);
    assert_null(m);
    assert_int_equal(err.code, ERR_JOB_REFUSED);
    if (strcmp(err.path, path) != 0 || err.column != column || strstr(err.text, fault) == NULL ||
        strstr(err.hint, remedy) == NULL)
        fail_msg("%.200s\n%s:%d: %s; %s", line, err.path, err.column, err.text, err.hint);
}

#endif
