#ifndef TESTS_UNIT_SOLVER_JOB_H
#define TESTS_UNIT_SOLVER_JOB_H

/* Jobs for the solver's tests: a spec with everything filled in, to be changed by the test, and the
 * whole grid solved in one call. */

#include "common/executor/executor.h"
#include "common/hill/methods/internal.h"
#include "common/hill/methods/solver.h"
#include "common/job/hill_form.h"
#include "tests/unit/text_spec.h"
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* Solves a block into plain arrays. */
static inline int solver_block(struct solver *s, const struct block *b, double *const *fields,
                 float *const *errors, uint8_t *status, solver_yield_fn *yield, void *arg)
{
    const struct target to = {.fields = fields, .errors = errors, .status = status};
    return solver_fill_block(s, b, &to, yield, arg);
}

#define JOB_FIELDS 8

struct solver_job {
    struct text_spec spec;
    struct output_text outputs[JOB_FIELDS];
    double *q, *a, *times, *table;
    struct text_slice source;
    struct slice_plan *sweep; /* belongs to the source */
    double *field[JOB_FIELDS];
    float *error[JOB_FIELDS];
    uint8_t *status;
};

/* numpy.linspace's doubles. */
static inline double *linspace(double from, double to, size_t count)
{
    double *v = malloc((count + 1) * sizeof *v);
    for (size_t i = 0; i < count; i++)
        v[i] = count > 1 && i + 1 == count ? to
                                           : (double)i * ((to - from) / (double)(count - 1)) + from;
    if (count == 1)
        v[0] = from;
    return v;
}

/* w = cos(2t), times 0 .. 10 in 201 steps, z = 1, z' = 0, one output z(t[157]). */
static inline void job_init(struct solver_job *j, double q0, double q1, size_t qs, double a0,
                            double a1, size_t as)
{
    memset(j, 0, sizeof *j);
    j->q = linspace(q0, q1, qs);
    j->a = linspace(a0, a1, as);
    j->times = linspace(0, 10, 201);
    j->outputs[0] = (struct output_text){"F", "z(t[157])"};
    j->spec = (struct text_spec){
        .w = "cos(2*t)",
        .z_start = {"1", "0"},
        .times = j->times,
        .time_count = 201,
        .q = j->q,
        .q_count = qs,
        .a = j->a,
        .a_count = as,
        .outputs = j->outputs,
        .output_count = 1,
        .tolerance = 1e-9,
    };
}

/* As text_spec_tabulate, once the rest of the spec is complete. */
static inline void job_tabulate(struct solver_job *j, enum interpolation kind, size_t count,
                                double end)
{
    j->table = text_spec_tabulate(&j->spec, kind, count, end);
}

static inline void job_allocate(struct solver_job *j)
{
    size_t n = j->spec.q_count * j->spec.a_count;
    for (size_t k = 0; k < j->spec.output_count; k++) {
        size_t values = n * job_output_values(j->source.job, k);
        j->field[k] = malloc(values * sizeof(double));
        j->error[k] = malloc(values * sizeof(float));
    }
    j->status = malloc(n);
}

static inline void job_create(struct solver_job *j)
{
    struct err err;
    char text[1024];
    if (text_plan_create(&j->spec, &j->source, &j->sweep, &err) != 0)
        fail_msg("%s", err_format(&err, text, sizeof text));
    job_allocate(j);
}

/* Solves the whole grid with the given instruction set. */
static inline void job_solve_with(struct solver_job *j, enum isa isa)
{
    struct solver *s = solver_create(j->sweep, isa);
    struct block all = {0, j->spec.q_count, 0, j->spec.a_count};
    assert_int_equal(solver_block(s, &all, j->field, j->error, j->status, NULL, NULL), 0);
    solver_destroy(s);
}

/* Solves the whole grid by the methods that the planner chooses. */
static inline void job_run_planned(struct solver_job *j)
{
    const struct job_tile all = {0, j->spec.q_count, 0, j->spec.a_count};
    struct plan *plan = NULL;
    struct executor e;
    struct err err;
    char text[1024];
    if (text_spec_parse(&j->spec, &j->source.job, &err) != 0 ||
        plan_create(j->source.job, NULL, &plan, &err) != 0)
        fail_msg("%s", err_format(&err, text, sizeof text));
    job_allocate(j);
    struct arrays out = {.status = j->status};
    memcpy(out.value, j->field, sizeof j->field);
    memcpy(out.error, j->error, sizeof j->error);
    executor_init(&e, plan);
    assert_int_equal(executor_block(&e, &all, &out, &(struct progress){0}, &err), 0);
    executor_fini(&e);
    plan_destroy(plan);
}

static inline bool spec_suits_slice(const struct text_spec *spec)
{
    struct job *job;
    if (spec->equation != NULL || spec->period > 0 || text_spec_parse(spec, &job, NULL) != 0)
        return false;
    struct hill_form *form = job_find_form(job, job->model, NULL);
    const bool suits = form != NULL && !form->has_reductions && !form->terms.is_forced;
    hill_form_destroy(form);
    job_destroy(job);
    return suits;
}

/* Values of Hill's equation without a period are solved as one slice, by the method of the spec. */
static inline void job_run(struct solver_job *j)
{
    if (!spec_suits_slice(&j->spec)) {
        job_run_planned(j);
        return;
    }
    job_create(j);
    job_solve_with(j, isa_default());
}

/* Output k at a point against its truth. */
static inline void job_check(const struct solver_job *j, size_t k, size_t i, double truth,
                             double allowed)
{
    double got = j->field[k][i], error = fabs(got - truth), stated = (double)j->error[k][i];
    if (!(error <= allowed) || !(error <= stated))
        fail_msg("%s at q %.17g a %.17g: %.17g, not %.17g: error %.3g, allowed %.3g, stated %.3g",
                 j->spec.outputs[k].text, j->q[i / j->spec.a_count], j->a[i % j->spec.a_count], got,
                 truth, error, allowed, stated);
}

/* The same output of two jobs: apart by no more than both state. */
static inline void job_check_apart(const struct solver_job *x, const struct solver_job *y, size_t k,
                                   size_t i)
{
    double apart = fabs(x->field[k][i] - y->field[k][i]);
    double stated = (double)x->error[k][i] + (double)y->error[k][i];
    if (!(apart <= stated) && x->field[k][i] != y->field[k][i])
        fail_msg("%s at q %.17g a %.17g: %.17g and %.17g, apart %.3g, stated %.3g",
                 x->spec.outputs[k].text, x->q[i / x->spec.a_count], x->a[i % x->spec.a_count],
                 x->field[k][i], y->field[k][i], apart, stated);
}

static inline void job_fini(struct solver_job *j)
{
    text_slice_fini(&j->source);
    for (size_t k = 0; k < JOB_FIELDS; k++) {
        free(j->field[k]);
        free(j->error[k]);
    }
    free(j->status);
    free(j->q);
    free(j->a);
    free(j->times);
    mem_free(j->table);
}

#endif
