#ifndef BROKER_NET_CONTEXT_H
#define BROKER_NET_CONTEXT_H

#include "broker/job/assembly.h"
#include "broker/job/catalogue.h"
#include "broker/job/uploads.h"
#include "broker/net/auth.h"
#include "broker/net/config.h"
#include "broker/net/latency.h"
#include "broker/net/route.h"
#include "broker/net/steady.h"
#include "broker/scheduler/scheduler.h"
#include "broker/storage/storage.h"
#include "common/net/wakeup.h"
#include "common/net/zmq_loop.h"

/* What all that answers messages shares: the state of the loop's thread. server.c owns it. */

struct server {
    const struct server_config *config;
    uv_loop_t loop;
    uv_timer_t timer, watchdog, socket_timer;
    bool holding; /* new connections wait: there are too many */
    uint64_t crowd_warning_ms; /* when that may be logged again */
    struct wakeup storage_wake, auth_wake;
    uv_idle_t more_work; /* there was no time to dispatch all work */
    struct loop_latency latency;
    uv_signal_t signals[3];
    uv_poll_t lifeline;
    bool stopping;
    void *zmq_ctx, *socket;
    struct auth *auth;
    unsigned key_turn; /* of the broker's key that the socket is bound under */
    struct zmq_loop *zloop;
    uint64_t boot, store;
    int64_t expired_ms; /* when to look for jobs that are kept long enough */
    int64_t cpu_save_ms; /* when to save the processor times of jobs */
    int64_t checkpoint_ms; /* when to look for checkpoints that must be stored */
    struct steady clock;
    int64_t now_ms; /* read once per message or wake-up */
    struct queue *queue;
    struct storage *storage;
    struct assembly *assembly;
    struct routes *routes;
    struct catalogue *catalogue;
    struct uploads *uploads;
    struct attachment *attachments;       /* requests/attach.c */
    struct validation *validations;       /* requests/validation.c */
    unsigned input_reads;                 /* in progress; workers/tile_inputs.c */
    struct answer *answers;               /* requests/answer.c */
    uint32_t answer_turn, answer_ordered; /* the last change of a job; that storage was told of */
    struct watchers *watchers;            /* requests/watch.c */
    struct verifications *verifications;
    struct reading *readings; /* requests/read.c */
    bool pool_runs;           /* libuv's, since the first of them */
    struct buf out;           /* a frame being sent */
};

#endif
