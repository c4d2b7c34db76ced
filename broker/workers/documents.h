#ifndef BROKER_WORKERS_DOCUMENTS_H
#define BROKER_WORKERS_DOCUMENTS_H

#include "broker/net/context.h"

/* What workers need to know of a job: its document, and its drive table, which the first of them
 * sends. In parts; see PROTOCOL.md section 4. */

/* Answer GET_JOB, GET_TABLE and PUT_TABLE. */
void documents_get_job(struct server *s, uint32_t worker, const struct wire_msg *msg);
void documents_get_table(struct server *s, uint32_t worker, const struct wire_msg *msg);
void documents_put_table(struct server *s, uint32_t worker, const struct wire_msg *msg);

/* The job's drive table has become durable: tells the workers that wait for it. */
void documents_note_table(struct server *s, uint32_t id);

#endif
