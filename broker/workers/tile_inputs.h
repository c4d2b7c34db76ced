#ifndef BROKER_WORKERS_TILE_INPUTS_H
#define BROKER_WORKERS_TILE_INPUTS_H

#include "broker/net/context.h"

/* Sends workers the inputs of their tiles: rows of a table of points, and reused results. */

static inline bool tile_inputs_exist(const struct catalogue_job *job)
{
    return job->job->points != NULL || job->points_reused > 0;
}

/* Answers GET_INPUT, once libuv's thread pool has read the part. If the table of points cannot be
 * read, the job fails. */
void tile_inputs_send(struct server *s, const struct route *to, const struct wire_msg *request);

#endif
