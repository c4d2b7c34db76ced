/* See processes.h. */
#include "client/local/processes.h"

#include "common/base/disk.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    /* A point that kills its worker is cut out of its tile by halves: 512 x 512 points are 18
     * halvings of up to three deaths each, perhaps without any point done in between. */
    WORKER_KILLS_MAX = 60,
    WORKER_EXITS_MAX = 3, /* one that ends by itself would do so again */
    BROKER_DEATHS_MAX = 3,
    DEATHS_SAID_MAX = 3,
    WORKER_END_MS = 2000,
    BROKER_END_MS = 5000,
    WORKER_HURRY_MS = 800,
    BROKER_HURRY_MS = 1200,
};

static void watch_process(struct processes *processes, int fd)
{
    struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};
    epoll_ctl(processes->events_fd, EPOLL_CTL_ADD, fd, &event);
}

static int start_broker(struct processes *processes, int ready_fd, struct err *err)
{
    const struct cluster *cluster = processes->cluster;
    const char *listen = cluster ? cluster->listen : processes->dir.endpoint;
    const char *argv[20] = {"hillsweep-broker", "--listen",      listen,
                            "--data",           processes->data, "--results",
                            processes->results, "--lifeline",    "3"};
    size_t n = 9;
    if (ready_fd >= 0) {
        argv[n++] = "--ready-fd";
        argv[n++] = "4";
    }
    if (!processes->full)
        argv[n++] = "--guest";
    if (processes->has_machines) {
        argv[n++] = "--worker-socket";
        argv[n++] = processes->dir.worker_endpoint;
    }
    if (cluster) {
        argv[n++] = "--keys";
        argv[n++] = cluster->keys;
    }
    struct child_files files = {processes->lifeline[0], ready_fd};
    if (child_start(&processes->broker, argv, &files, err))
        return -1;
    watch_process(processes, processes->broker.output_fd);
    return 0;
}

size_t processes_list_worker_options(const struct processes *processes, const char **argv)
{
    size_t n = 0;
    argv[n++] = "--stall-limit"; /* no other job waits for this worker */
    argv[n++] = "1h";
    if (*processes->limit) {
        argv[n++] = "--limit";
        argv[n++] = processes->limit;
    }
    if (processes->full)
        argv[n++] = "--full";
    return n;
}

static int start_worker(struct processes *processes, struct err *err)
{
    const char *argv[16] = {"hillsweep-worker", "--broker", processes->dir.endpoint, "--lifeline",
                            "3"};
    size_t n = 5;
    n += processes_list_worker_options(processes, argv + n);
    if (*processes->threads) {
        argv[n++] = "--threads";
        argv[n++] = processes->threads;
    }
    if (!processes->full) { /* a person waits for it, on battery, too */
        argv[n++] = "--yield";
        argv[n++] = "core=50%";
    }
    struct child_files files = {processes->lifeline[0], -1};
    if (child_start(&processes->worker, argv, &files, err))
        return -1;
    watch_process(processes, processes->worker.output_fd);
    return 0;
}

/* Ctrl-Z: the children must not go on burning what the user has just taken back. */
static void pause_all(struct processes *processes)
{
    child_signal(&processes->worker, SIGSTOP);
    child_signal(&processes->broker, SIGSTOP);
    raise(SIGSTOP);
    child_signal(&processes->broker, SIGCONT);
    child_signal(&processes->worker, SIGCONT);
}

static int take_signals(struct processes *processes, struct err *err)
{
    int signal;
    while ((signal = signals_take(&processes->signals))) {
        if (signal == SIGTSTP)
            pause_all(processes);
        else if (signal != SIGCHLD)
            return err_set(err, ERR_INTERRUPTED, "interrupted");
    }
    return 0;
}

static void say_death(struct processes *processes, const struct err *why)
{
    if (processes->quiet || processes->deaths_said > DEATHS_SAID_MAX)
        return;
    fprintf(stderr, "hillsweep: %s; starting it again%s\n", why->text,
            processes->deaths_said++ == DEATHS_SAID_MAX ? " (further restarts are not reported)"
                                                        : "");
}

static int replace_broker(struct processes *processes, struct err *err)
{
    if (++processes->broker_deaths > BROKER_DEATHS_MAX)
        return child_error(&processes->broker, err);
    struct err why;
    child_error(&processes->broker, &why);
    say_death(processes, &why);
    return start_broker(processes, -1, err);
}

static int replace_worker(struct processes *processes, struct err *err)
{
    struct err why;
    bool killed = WIFSIGNALED(processes->worker.wait_status);
    child_error(&processes->worker, &why);
    processes->worker_deaths += killed ? 1 : WORKER_KILLS_MAX / WORKER_EXITS_MAX;
    if (processes->worker_deaths >= WORKER_KILLS_MAX) {
        *err = why;
        return -1;
    }
    say_death(processes, &why);
    return start_worker(processes, err);
}

void processes_progress(struct processes *processes, uint64_t points)
{
    if (points != processes->progress_seen)
        processes->broker_deaths = processes->worker_deaths = 0;
    processes->progress_seen = points;
}

/* Waits for the byte that says "bound and recovered"; recovery may take as long as it takes. */
static int await_ready(struct processes *processes, int ready_fd, struct err *err)
{
    for (;;) {
        char byte;
        struct pollfd fds[2] = {{.fd = ready_fd, .events = POLLIN},
                                {.fd = processes->events_fd, .events = POLLIN}};
        if (poll(fds, 2, -1) < 0 && errno != EINTR)
            return err_errno(err, ERR_OTHER,
                             "an error occurred while waiting for the broker to start");
        if (take_signals(processes, err))
            return -1;
        child_listen(&processes->broker);
        if (fds[0].revents && read(ready_fd, &byte, 1) == 1)
            return 0;
        if (child_ended(&processes->broker))
            return child_error(&processes->broker, err);
        if (fds[0].revents & POLLHUP) {
            child_await(&processes->broker, BROKER_END_MS);
            return child_error(&processes->broker, err);
        }
    }
}

static int start_both(struct processes *processes, struct err *err)
{
    int ready[2];
    if (processes->cluster)
        snprintf(processes->dir.endpoint, sizeof processes->dir.endpoint, "tcp://127.0.0.1:%u",
                 processes->cluster->port);
    else if (socket_folder_create(&processes->dir, err))
        return -1;
    else
        watch_process(processes, processes->dir.watch_fd);
    if (pipe2(ready, O_CLOEXEC))
        return err_errno(err, ERR_OTHER,
                         "cannot create a pipe to communicate with a helper program");
    int rc = start_broker(processes, ready[1], err);
    close(ready[1]);
    if (rc == 0)
        rc = await_ready(processes, ready[0], err);
    close(ready[0]);
    return rc || processes->omits_worker ? rc : start_worker(processes, err);
}

/* Nobody can connect any more: both are started again beside a socket elsewhere. The results lie in
 * the folder of the run. */
static int move_socket(struct processes *processes, struct err *err)
{
    if (!processes->quiet)
        fprintf(stderr,
                "hillsweep: the temporary folder %s was removed; restarting the broker and the "
                "worker with a new one\n",
                processes->dir.path);
    child_signal(&processes->worker, SIGTERM);
    child_await(&processes->worker, WORKER_HURRY_MS);
    child_signal(&processes->broker, SIGTERM);
    child_await(&processes->broker, BROKER_END_MS);
    socket_folder_remove(&processes->dir);
    return start_both(processes, err);
}

int processes_wake(struct processes *processes, struct err *err)
{
    if (take_signals(processes, err))
        return -1;
    if (socket_folder_is_lost(&processes->dir))
        return move_socket(processes, err);
    child_listen(&processes->broker);
    child_listen(&processes->worker);
    if (child_ended(&processes->broker) && replace_broker(processes, err))
        return -1;
    if (!processes->omits_worker && child_ended(&processes->worker) &&
        replace_worker(processes, err))
        return -1;
    return 0;
}

int processes_start(struct processes *processes, const struct processes_plan *plan, struct err *err)
{
    static const int SIGNALS[] = {SIGINT, SIGTERM, SIGHUP, SIGTSTP, SIGCHLD, 0};
    *processes = (struct processes){.dir = {.lock_fd = -1, .watch_fd = -1},
                                    .cluster = plan->cluster,
                                    .signals.fd = -1,
                                    .lifeline = {-1, -1},
                                    .data = plan->data,
                                    .results = plan->results};
    processes->broker.output_fd = processes->worker.output_fd = -1;
    processes->quiet = plan->quiet;
    processes->full = plan->full;
    processes->has_machines = plan->has_machines;
    processes->omits_worker = plan->omits_worker;
    processes->broker.echo = processes->worker.echo = plan->verbose;
    snprintf(processes->threads, sizeof processes->threads, "%s",
             plan->threads ? plan->threads : "");
    snprintf(processes->limit, sizeof processes->limit, "%s", plan->limit ? plan->limit : "");
    processes->events_fd = epoll_create1(EPOLL_CLOEXEC);
    int rc =
        processes->events_fd < 0 || pipe2(processes->lifeline, O_CLOEXEC)
            ? err_errno(err, ERR_OTHER, "cannot create a pipe to communicate with a helper program")
            : signals_open(&processes->signals, SIGNALS, err);
    if (rc == 0) {
        watch_process(processes, processes->signals.fd);
        rc = start_both(processes, err);
    }
    if (rc)
        processes_end(processes, true);
    return rc;
}

void processes_dismiss(struct processes *processes)
{
    child_signal(&processes->worker, SIGTERM);
    child_signal(&processes->broker, SIGTERM);
    processes->dismissed = true;
}

void processes_end(struct processes *processes, bool hurry)
{
    if (!processes->dismissed)
        child_signal(&processes->worker, SIGTERM);
    child_await(&processes->worker, hurry ? WORKER_HURRY_MS : WORKER_END_MS);
    if (!processes->dismissed)
        child_signal(&processes->broker, SIGTERM);
    child_await(&processes->broker, hurry ? BROKER_HURRY_MS : BROKER_END_MS);
    socket_folder_remove(&processes->dir);
    signals_close(&processes->signals);
    disk_close(&processes->events_fd);
    disk_close(&processes->lifeline[0]);
    disk_close(&processes->lifeline[1]);
}
