/* See file_names.h. */
#include "common/results/file_names.h"

#include <stdio.h>

const char *file_name_axis(const struct job *job, size_t axis, char name[FILE_NAME_ROOM])
{
    snprintf(name, FILE_NAME_ROOM, "%s" FILE_NAME_VALUES, job->axis[axis].name);
    return name;
}

const char *file_name_output(const struct job *job, size_t output, const char *ending,
                             char name[FILE_NAME_ROOM])
{
    snprintf(name, FILE_NAME_ROOM, "%s%s", job->outputs[output].name, ending);
    return name;
}

void file_name_each(const struct job *job, file_name_fn *fn, void *arg)
{
    char name[FILE_NAME_ROOM];
    fn(arg, FILE_NAME_JOB);
    for (size_t i = 0; i < job->axis_count; i++)
        fn(arg, file_name_axis(job, i, name));
    if (job->has_series)
        fn(arg, FILE_NAME_TIMES);
    if (file_name_has_drive(job)) {
        fn(arg, FILE_NAME_DRIVE);
        fn(arg, FILE_NAME_DRIVE ".tmp");
    }
    for (size_t i = 0; i < job->output_count; i++) {
        fn(arg, file_name_output(job, i, FILE_NAME_PARTIAL, name));
        fn(arg, file_name_output(job, i, FILE_NAME_VALUES, name));
        if (job->errors)
            fn(arg, file_name_output(job, i, FILE_NAME_ERRORS, name));
    }
    fn(arg, FILE_NAME_STATUS);
    fn(arg, FILE_NAME_RECORDS);
}
