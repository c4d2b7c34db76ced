#ifndef BROKER_WORKERS_FAILURES_H
#define BROKER_WORKERS_FAILURES_H

#include "broker/net/context.h"

/* Keeps, for each job, why the failed point with the lowest index failed. */

/* Takes a reason from a worker (POINT_FAIL) or from storage. */
void failures_note(struct server *s, uint32_t id, uint64_t point, struct wire_span reason);

/* Notes a point, by its index in the tile, that was given up because it ended or hung workers. */
void failures_note_fatal(struct server *s, struct catalogue_job *job, uint32_t tile,
                         uint32_t index);

/* The job's failed points are being tried again, so their reason no longer holds. */
void failures_forget(struct server *s, struct catalogue_job *job);

#endif
