#ifndef CLIENT_ADVICE_ADVISER_H
#define CLIENT_ADVICE_ADVISER_H

#include "client/connection/status.h"

/* The advice that a job gets while it runs (common/sweep/running_advice.h). Each trial has a
 * thread of its own, so that the command goes on showing the progress. */

struct adviser;

/* Borrows the job. Returns owned. */
struct adviser *adviser_create(const struct job *job);
/* Stops a trial that is still running. */
void adviser_destroy(struct adviser *a);

/* Call it with each status of the job. Returns each advice once, borrowed, and otherwise NULL. The
 * adviser may be NULL. */
const char *adviser_poll(struct adviser *a, const struct job_status *view, int64_t now_ms);

#endif
