#ifndef CLIENT_LIBRARY_BROKER_H
#define CLIENT_LIBRARY_BROKER_H

#include "client/library/hillsweep.h"
#include "client/reuse/folder.h"
#include <stdbool.h>

/* Submissions of the Python package. This is not part of the public interface. */

struct broker_options {
    int priority;
    unsigned source;    /* the job whose results are reused; 0: none */
    uint64_t uid;       /* for the new job: random and odd */
    bool may_continue;  /* the broker may answer with an identical job, which has another uid */
    const char *labels; /* replace those of the job's text (common/job/point_labels.h); or NULL */
    struct reuse_folder folder; /* whose results are reused, unless its path is NULL */
};

/* Like hillsweep_broker_submit. *status is the job's status as JSON, borrowed until the next call.
 */
int broker_submit_with(struct hillsweep_broker *broker, const char *job, size_t length,
                       const char *folder, const struct broker_options *options,
                       const char **status, struct hillsweep_error *error);

#endif
