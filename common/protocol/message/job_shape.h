#ifndef COMMON_PROTOCOL_MESSAGE_JOB_SHAPE_H
#define COMMON_PROTOCOL_MESSAGE_JOB_SHAPE_H

#include "common/job/job.h"
#include "common/protocol/message/message.h"

/* Describes a job's results in an object: "fields" (the names of the outputs), "shape" (the length
 * of each axis) and "axes" (their names). */
void job_shape_put(cJSON *object, const struct job *job);

#endif
