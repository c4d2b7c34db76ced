#ifndef COMMON_EXECUTOR_OUTPUT_GROUPS_H
#define COMMON_EXECUTOR_OUTPUT_GROUPS_H

#include "common/job/job.h"

/* The outputs of a job in two groups, which different methods can solve: those that read the
 * trajectory, and the others, which include a Floquet quantity. Transparent and read-only. */

enum output_group_kind { GROUP_TRAJECTORY, GROUP_FLOQUET, OUTPUT_GROUPS };

struct output_group {
    /* The job with only these outputs. It owns `outputs` and `model`, and borrows all else. It must
     * be neither shared nor destroyed. */
    struct job job;
    size_t place[JOB_OUTPUTS_MAX]; /* of each output among those of the whole job */
};

/* Returns an owned array of OUTPUT_GROUPS groups, which borrow the job. Returns NULL if one of them
 * would be missing. */
struct output_group *output_groups_create(const struct job *job);
void output_groups_destroy(struct output_group *groups);

#endif
