#ifndef COMMON_JOB_PLAN_PARAMETERS_H
#define COMMON_JOB_PLAN_PARAMETERS_H

#include "common/job/internal.h"

/* Whether an axis stands for a parameter of a plan, which is written as a list of one value. Such
 * an axis has no result file, so its name may differ from another one in letter case alone. `v` is
 * any part of the job. */
static inline bool plan_parameters_include(const struct job_reader *r, const struct json *v,
                                           const char *axis)
{
    while (json_parent(v) != NULL)
        v = json_parent(v);
    const struct json *values = json_get(json_get(v, "grid"), axis);
    return r->is_plan && values != NULL && json_type(values) == JSON_ARRAY &&
           json_length(values) == 1;
}

#endif
