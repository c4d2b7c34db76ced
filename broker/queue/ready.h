#ifndef BROKER_QUEUE_READY_H
#define BROKER_QUEUE_READY_H

#include "broker/queue/worker.h"

/* What is ready: jobs that may have something to give, in order of their turn, and workers that are
 * to be given work, in two lists. Work is given out after an event, not in the middle of it
 * (broker/scheduler/dispatch.c), and to the workers whose turn it is alone:
 *
 *          room or orders changed                  there was no work for it
 *   NONE ---------------------------------> SOON ---------------------------> IDLE
 *    ^  <-------- it has enough -------------+ ^ <-------- work appeared -------+
 */

void ready_init(struct queue *q);
void ready_init_share(struct share *s);

void ready_add_job(struct queue *q, struct job_entry *j);  /* it is live */
void ready_move_job(struct queue *q, struct job_entry *j); /* its turn may be another */
void ready_remove_job(struct queue *q, struct job_entry *j);
struct job_entry *ready_first_job(const struct queue *q); /* NULL: there is none */
/* Whether it is the turn of a before that of b. */
bool ready_job_before(const struct job_entry *a, const struct job_entry *b);

void ready_add_worker(struct queue *q, struct worker *w); /* it may have room for more now */
void ready_add_all_workers(struct queue *q);
void ready_move_worker(struct queue *q, struct worker *w, enum ready_list list);
void ready_remove_worker(struct queue *q, struct worker *w);
void ready_note_work(struct queue *q); /* there may be work for idle workers */

#endif
