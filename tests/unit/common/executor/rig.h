#ifndef TESTS_UNIT_COMMON_EXECUTOR_RIG_H
#define TESTS_UNIT_COMMON_EXECUTOR_RIG_H

/* A job from its text, with a plan and an executor. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/executor/executor.h"
#include "common/solver/reference/integrator.h"
#include <cmocka.h>
#include <string.h>

struct rig {
    struct job *job;
    struct plan *plan;
    struct plan_report report;
    struct executor executor;
};

static inline void rig_init(struct rig *r, const char *text)
{
    struct err err;
    char message[1024];
    memset(r, 0, sizeof *r);
    if (job_parse(text, strlen(text), NULL, &r->job, &err) != 0 ||
        plan_create(r->job, &(struct plan_options){&reference_integrator, &r->report, false},
                    &r->plan, &err) != 0)
        fail_msg("%s: %s", text, err_format(&err, message, sizeof message));
    executor_init(&r->executor, r->plan);
}

static inline void rig_fini(struct rig *r)
{
    executor_fini(&r->executor);
    plan_destroy(r->plan);
    job_destroy(r->job);
}

#endif
