#ifndef COMMON_PROBLEM_PROBLEM_H
#define COMMON_PROBLEM_PROBLEM_H

#include "common/job/instance.h"
#include "common/solver/drive/spec.h"

/* A job in the solver's terms: what the worker, the library and the commands that solve by
 * themselves have in common. */

/* A job from its text (JSON) or its document, whichever it is. `folder` is that of a text's w.file;
 * NULL refuses w.file. *out is returned owned. */
int problem_read(const void *text, size_t len, const char *folder, struct job **out,
                 struct err *err);
/* The same with the wider limits of job_parse_plan. */
int problem_read_plan(const void *text, size_t len, const char *folder, struct job **out,
                      struct err *err);

/* A sweep of the solver for a job; borrows from it, and from itself. */
struct problem {
    struct sweep_spec spec;
    struct sweep_spec as_written; /* spec before the equation was brought into Hill's form */
    struct job_instance instance;
    struct output_formula outputs[JOB_OUTPUTS_MAX];
    struct formula_binding bindings[JOB_AXES_MAX + 1];
    double number; /* of a parameter that is no axis */
};

/* at[i] is the value of axis i in all of the sweep, where it is an outer one (slices.h). NULL: the
 * first one. Fails where the job's numbers are impossible there. */
int problem_init(struct problem *p, const struct job *job, const double *at, struct err *err);
void problem_fini(struct problem *p);

#endif
