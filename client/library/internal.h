#ifndef CLIENT_LIBRARY_INTERNAL_H
#define CLIENT_LIBRARY_INTERNAL_H

#include "client/library/hillsweep.h"
#include "client/library/executors.h"
#include "client/library/plan.h"

/* Between the files of the library. */

struct hillsweep_plan {
    struct job *job;
    double *times; /* of series */
    size_t time_shape[JOB_PLAN_AXES_MAX];
    struct plan *core;
    struct executors *executors;
    struct hillsweep_layout layout;
    struct hillsweep_axis axis[JOB_PLAN_AXES_MAX];
    struct hillsweep_output output[JOB_OUTPUTS_MAX];
};

/* As result_give, for solved points: reason is why the first one of those that failed did, and
 * `causes` are kept for plan_get_last_causes. */
int result_count(const uint8_t *status, size_t count, const char *reason, cause_set causes,
                 struct hillsweep_error *error);

#endif
