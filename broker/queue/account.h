#ifndef BROKER_QUEUE_ACCOUNT_H
#define BROKER_QUEUE_ACCOUNT_H

#include "broker/queue/worker.h"

/* The processor time of leases. Workers report it twice: for each tile with its result, and for
 * each lease with every heartbeat, which includes the tiles in progress. This file counts it once,
 * and passes it on to the job's share, the speeds and costs (speed.h) and the queue's throughput.
 * No lease is believed to have used more time than its worker's threads had. */

/* Reserves the estimated cost of the lease's unsolved tiles; nothing once the lease has ended. Must
 * be called when a lease begins or ends, and when the number of its pending tiles changes. */
void account_reserve(struct queue *q, struct job_entry *j, struct lease *l);
/* The same after a pending tile has been taken from the lease, or the lease has ended. */
void account_drop(struct queue *q, struct job_entry *j, struct lease *l);

/* A result has arrived, and its tile is no longer pending. */
void account_result(struct queue *q, struct job_entry *j, struct worker *w, struct lease *l,
                    const struct wire_msg *result);

/* A heartbeat has updated the lease's cpu_ms and points_done. */
void account_progress(struct queue *q, struct job_entry *j, struct worker *w, struct lease *l);
/* All progress in a heartbeat has been counted, so the worker has no unreported time. */
void account_heartbeat(struct queue *q, struct worker *w);

#endif
