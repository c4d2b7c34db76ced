#ifndef BROKER_WORKERS_FAILURES_H
#define BROKER_WORKERS_FAILURES_H

#include "broker/net/context.h"

/* Keeps, for each job, why the failed point with the lowest index failed. */

/* Takes a worker's POINT_FAIL. */
void failures_receive(struct server *s, const struct wire_msg *msg);

/* Notes a point, by its index in the tile, that was given up because it ended or hung workers. */
void failures_note_fatal(struct server *s, struct catalogue_job *job, uint32_t tile,
                         uint32_t index);

#endif
