#ifndef BROKER_REQUESTS_REQUEST_H
#define BROKER_REQUESTS_REQUEST_H

#include "broker/net/context.h"

/* What clients ask. See PROTOCOL.md section 5. */

/* Answers a message of a client. */
void request_receive(struct server *s, const struct route *from, const struct wire_msg *msg);

/* Deletes the jobs that ended longer ago than config->keep_s; looks once a minute. */
void delete_expired(struct server *s);

/* Drops the attachments of abandoned submissions, or all if the server is stopping. */
void attach_expire(struct server *s);

/* Drops the submissions that are not yet validated, when the server is stopping. */
void validation_cancel_all(struct server *s);

/* Answers that wait until storage has what they are about. */
void answer_order_changes(struct server *s); /* after the actions that changes of jobs led to */
void answer_changed(struct server *s, uint32_t turn); /* all changes up to this one are durable */
/* The job is durable; or err: why it is not, or is no more. */
void answer_submitted(struct server *s, uint32_t job, const struct err *err);
void answer_forget_all(struct server *s);

/* Clients that watch jobs. */
struct watchers *watch_create(void);
void watch_destroy(struct watchers *w);
int64_t watch_tick(struct server *s); /* sends what is due; returns the time of the next */

#endif
