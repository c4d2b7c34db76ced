#ifndef CLIENT_TOP_OVERVIEW_H
#define CLIENT_TOP_OVERVIEW_H

#include "client/connection/connection.h"
#include "client/connection/status.h"
#include "common/protocol/message/message.h"

/* A snapshot of a broker's jobs and workers, as `top` shows it. An overview of zeros is empty. */

struct overview_worker {
    uint32_t number; /* 0: a host that is set aside */
    uint32_t job;    /* 0: none */
    unsigned threads;
    double rate; /* points per second */
    char host[64], state[16];
    char reason[256]; /* why it is not working, or is slowed down; may be empty */
};

struct overview {
    struct job_status *jobs; /* running, queued and paused jobs, then ended ones, newest first */
    size_t job_count;
    struct overview_worker *workers; /* lost ones last */
    size_t worker_count;
    const char *idle_reason;         /* why idle workers get no work; NULL: none is idle */
    cJSON *jobs_json, *workers_json; /* as the broker sent them (lists.h) */
};

/* Replaces *overview by the present state. On failure, and while it waits, *overview is unchanged.
 */
[[nodiscard]] int overview_fetch(struct connection *connection, struct overview *overview,
                                 struct err *err);
void overview_fini(struct overview *overview);

/* Returns, owned, {"jobs": [...], "workers": [...], "lost": [...], "idle_reason": ...}. */
cJSON *overview_to_json(const struct overview *overview);

#endif
