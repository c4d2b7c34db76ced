#ifndef TESTS_UNIT_COMMON_EXECUTOR_RIG_H
#define TESTS_UNIT_COMMON_EXECUTOR_RIG_H

/* A job from its text, with a plan and an executor. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"
#include "common/executor/executor.h"
#include "common/results/point_status.h"
#include "common/solver/reference/integrator.h"
#include <cmocka.h>
#include <string.h>

struct rig {
    struct job *job;
    struct plan *plan;
    struct plan_report report;
    struct executor executor;
};

/* The text may have ` for ". */
static inline void rig_init(struct rig *r, const char *text)
{
    struct err err;
    char message[1024], *json = mem_strdup(text);
    memset(r, 0, sizeof *r);
    for (char *c = json; (c = strchr(c, '`')) != NULL;)
        *c = '"';
    if (job_parse(json, strlen(json), NULL, &r->job, &err) != 0 ||
        plan_create(r->job, &(struct plan_options){&reference_integrator, &r->report, false},
                    &r->plan, &err) != 0)
        fail_msg("%s: %s", json, err_format(&err, message, sizeof message));
    executor_init(&r->executor, r->plan);
    mem_free(json);
}

/* Solves the first variable of one point over time. `error` may be NULL. */
static inline void rig_solve_curve(struct rig *r, const double *point, size_t count,
                                   const double *t, double *z, float *error)
{
    double *const value[] = {z};
    float *const errors[] = {error};
    const struct trajectory_request request = {
        point, count, t, 1, &(size_t){0}, value, .error = error != NULL ? errors : NULL};
    struct err err;
    uint8_t status;
    assert_int_equal(executor_variables(&r->executor, &request, &status, &err), 0);
    assert_true(status == POINT_DONE || status == POINT_LIMITED);
}

static inline void rig_fini(struct rig *r)
{
    executor_fini(&r->executor);
    plan_destroy(r->plan);
    job_destroy(r->job);
}

#endif
