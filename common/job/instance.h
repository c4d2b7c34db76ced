#ifndef COMMON_JOB_INSTANCE_H
#define COMMON_JOB_INSTANCE_H

#include "common/job/formulas.h"

/* The numbers of a job of the y/w/z form at one value of each outer axis: what a slice needs beside
 * the job's formulas. Transparent; it borrows from the job. */

struct job_instance {
    struct formula_binding axis[JOB_AXES_MAX]; /* the outer axes */
    size_t axis_count;
    double y_from, y_to, y_start[JOB_VARIABLES_MAX], w_from, w_to, period;
    double y_start_error[JOB_VARIABLES_MAX]; /* from rounding, if it depends on axes */
    struct job_values times;
    const double *table_t, *table_w, *table_error, *breaks;

    double *own_times;  /* NULL if they are the job's */
    struct job *reread; /* the job at these values, if its lists depend on them; else NULL */
};

/* at[i] is the value of axis i; NULL stands for the first values. Fails, with nothing to free, if
 * the job is invalid there. */
int job_instance_init(struct job_instance *x, const struct job *job, const double *at,
                      struct err *err);
void job_instance_fini(struct job_instance *x);

/* What the outputs ask of the solution; see the members of struct job with these names. */
struct job_demands {
    uint64_t series;
    double last_time, reduced_to;
    size_t stop_count;
    bool reduces, monodromy;
};

/* Returns false if an output asks for a time at which the instance has no solution. */
bool job_instance_survey(const struct job_instance *x, const struct job *job,
                         struct job_demands *out);

#endif
