/* See job_shape.h. */
#include "common/protocol/message/job_shape.h"

void job_shape_put(cJSON *object, const struct job *job)
{
    cJSON *fields = message_put_array(object, "fields");
    for (size_t i = 0; i < job->output_count; i++)
        message_add_string(fields, job->outputs[i].name);
    cJSON *shape = message_put_array(object, "shape"), *axes = message_put_array(object, "axes");
    for (size_t i = 0; i < job->axis_count; i++) {
        message_add_integer(shape, (int64_t)job->axis[i].values.count);
        message_add_string(axes, job->axis[i].name);
    }
}
