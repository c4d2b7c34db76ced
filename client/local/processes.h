#ifndef CLIENT_LOCAL_PROCESSES_H
#define CLIENT_LOCAL_PROCESSES_H

#include "client/local/child.h"
#include "client/local/cluster.h"
#include "common/base/err.h"
#include "client/local/socket_folder.h"
#include "client/local/signals.h"
#include <stdint.h>

/* The private broker and worker of a `run`: started in order, started again when they die, ended in
 * order. Whatever happens to this process, they leave when the lifeline pipe ends. */

struct processes {
    struct socket_folder dir;
    struct signals signals;
    struct child broker, worker;
    int lifeline[2]; /* its write end is held until the end */
    int events_fd;   /* epoll: signals and what the children say */
    const char *data, *results;
    const struct cluster *cluster;
    char threads[16], limit[40];           /* options of the worker; "" for its defaults */
    unsigned broker_deaths, worker_deaths; /* in a row without progress */
    uint64_t progress_seen;                /* points settled, as the caller last saw */
    bool quiet, full, has_machines, omits_worker;
    unsigned deaths_said;
    bool dismissed;
};

struct processes_plan {
    const char *data, *results; /* folders; borrowed until processes_end */
    const char *threads;        /* "4"; NULL: the worker's default */
    const char *limit;          /* "5%"; NULL: the worker's default */
    bool full;                  /* no standing back for others */
    bool verbose;               /* pass on what they say */
    bool quiet;                 /* nothing about deaths that are made good */
    bool has_machines;          /* the broker also listens on dir.worker_endpoint */
    bool omits_worker;          /* only other machines solve */
    /* If not NULL, the broker listens on the network instead of a Unix socket; borrowed. */
    const struct cluster *cluster;
};

enum { PROCESSES_THREADS_MAX = 1024 };

/* Starts the broker, waits until it serves, starts the worker. -1: nothing is left behind. */
[[nodiscard]] int processes_start(struct processes *processes, const struct processes_plan *plan,
                                  struct err *err);

/* Lists the options that all workers of the run share, borrowed. Returns the number of words. */
enum { PROCESSES_OPTIONS_MAX = 5 };
size_t processes_list_worker_options(const struct processes *processes, const char **argv);

/* For events_fd: signals, restarts. Afterwards the broker may have another endpoint (dir).
 * ERR_INTERRUPTED; or the error of a child that cannot be kept alive. */
[[nodiscard]] int processes_wake(struct processes *processes, struct err *err);

/* The caller tells how many points are settled, so that deaths with progress in between are borne.
 */
void processes_progress(struct processes *processes, uint64_t points);

/* All is done: tells both to leave, without waiting for it. processes_end follows. */
void processes_dismiss(struct processes *processes);

/* Ends first the worker, so that it gives back what it has, then the broker, each with a bounded
 * wait; `hurry` when the user is waiting at the prompt.
 */
void processes_end(struct processes *processes, bool hurry);

#endif
