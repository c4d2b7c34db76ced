/* See loop.h.
 *
 * Everything is done in run_turn, once per wake-up: it gives the session the time and arms the
 * timer with its answer. It runs in the check phase, after the socket's own check has handed out
 * what arrived: libuv runs the handle that was started first last. Sending at that point is safe
 * for ZeroMQ's edge-triggered descriptor, because the socket's prepare looks again before the loop
 * sleeps; that also wakes the loop when a connection comes up, so that HELLO needs no timer. */
#include "worker/loop.h"

#include "common/net/connector.h"
#include "common/net/default_broker.h"
#include "common/net/io_threads.h"
#include "common/base/random.h"
#include "worker/host/process.h"
#include "common/system/system.h"
#include "common/cli/hangup.h"
#include "worker/host/sandbox.h"
#include "common/system/seat.h"
#include "common/base/log.h"
#include "worker/selftest.h"
#include "common/net/systemd.h"
#include "worker/session/session.h"
#include "common/net/wakeup.h"
#include "common/net/zmq_loop.h"
#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    HOLD_BYTES = 16 << 20,
    HOLD_BYTES_PER_THREAD = 2 << 20,
    LEAVE_MS = 1000,          /* to get answers acknowledged after a signal */
    LIFELINE_LEAVE_MS = 500,  /* ... after the lifeline's end: all of it within a second */
    JOIN_MS = 200,            /* solver threads yield every millisecond */
    LINGER_MS = 200,          /* for BYE to leave the process */
    REPORT_WAITING_MS = 3000, /* then it says that it is still waiting for a broker */
};

struct loop {
    const struct loop_config *config;
    uv_loop_t uv;
    uv_check_t check;
    uv_idle_t idle;
    uv_timer_t timer, watch, watchdog, idle_exit;
    struct wakeup wake;
    uv_poll_t lifeline;
    uv_signal_t signals[3];
    struct zmq_loop *socket;
    struct pool *pool;
    struct session *session;
    struct activity_reader *activity;
    struct yield_policy rules;
    struct pool_use use; /* when it was last reported how cores are shared; */
    int looks, others;   /* since then, and the sum of what they saw */
    int64_t start_ms;
    struct connector *connector;
    enum connector_view view;
    bool heard, waiting_reported, leaving;
};

static const int signal_numbers[] = {SIGTERM, SIGINT, SIGHUP};

static int64_t now_ms(const struct loop *l)
{
    return (int64_t)uv_now(&l->uv);
}

static void on_idle(uv_idle_t *handle)
{
    (void)handle; /* keeps the loop from sleeping while there is more to send */
}

static void on_timer(uv_timer_t *handle);

static void arm_timer(struct loop *l, int64_t at_ms)
{
    int64_t now = now_ms(l);
    if (at_ms <= now)
        uv_idle_start(&l->idle, on_idle);
    else
        uv_idle_stop(&l->idle);
    if (at_ms == INT64_MAX || at_ms <= now)
        uv_timer_stop(&l->timer);
    else
        uv_timer_start(&l->timer, on_timer, (uint64_t)(at_ms - now), 0);
}

static void report_waiting(struct loop *l)
{
    if (l->heard || l->waiting_reported || now_ms(l) < l->start_ms + REPORT_WAITING_MS)
        return;
    l->waiting_reported = true;
    if (connector_is_accepted(l->connector)) {
        log_info("the broker at %s accepts connections but does not answer yet; it may be busy",
                 l->config->endpoint);
        return;
    }
    struct err why = {0};
    err_set(&why, ERR_UNREACHABLE, "no broker answers at %s yet; the worker keeps trying",
            l->config->endpoint);
    default_broker_name_other(l->config->endpoint, &why);
    log_info("%s", why.text);
}

/* A broker that cannot be joined is reported, once, and tried again: it may be mended. Only a key
 * that the broker does not know ends the worker. */
static void check_connector(struct loop *l)
{
    struct err err;
    char text[1024];
    enum connector_view view = connector_look(l->connector, now_ms(l));
    if (view == l->view)
        return;
    l->view = view;
    if (view == CONNECTOR_WAITING || view == CONNECTOR_IN)
        return;
    connector_explain(l->connector, view, &err);
    if (view == CONNECTOR_REFUSED)
        session_refuse(l->session, &err);
    else
        log_warnx("%s", err_format(&err, text, sizeof text));
}

static void on_idle_exit(uv_timer_t *handle);

/* Keeps the timer of --idle-exit running while the solver threads have no task. */
static void track_idle_time(struct loop *l)
{
    if (l->config->idle_exit_ms == 0 || l->leaving)
        return;
    if (pool_out(l->pool) > 0)
        uv_timer_stop(&l->idle_exit);
    else if (!uv_is_active((uv_handle_t *)&l->idle_exit))
        uv_timer_start(&l->idle_exit, on_idle_exit, (uint64_t)l->config->idle_exit_ms, 0);
}

static void run_turn(struct loop *l)
{
    struct err err;
    check_connector(l);
    arm_timer(l, session_tick(l->session, now_ms(l)));
    connector_suspend(l->connector, session_is_refused(l->session));
    if (session_has_ended(l->session, &err))
        uv_stop(&l->uv);
    report_waiting(l);
    track_idle_time(l);
}

/* --- what wakes the loop -------------------------------------------------------------------- */

static void on_check(uv_check_t *handle)
{
    run_turn(handle->data);
}

/* Timers run before the loop sleeps, not after: nothing else would look in between. */
static void on_timer(uv_timer_t *handle)
{
    run_turn(handle->data);
}

/* Tells the broker every two seconds who else has the cores, if they have more than a tenth. */
static void report_sharing(struct loop *l)
{
    enum { LOOKS = 2000 / ACTIVITY_PERIOD_MS };
    char sentence[128];
    struct pool_use use = pool_use(l->pool);
    l->others += use.others;
    if (++l->looks < LOOKS)
        return;
    double wanted = (double)(use.wanted_ns - l->use.wanted_ns);
    double share = wanted > 0 ? (double)(use.had_ns - l->use.had_ns) / wanted : 1;
    session_share(l->session, yield_policy_explain_share(share, (double)l->others / LOOKS, sentence,
                                                         sizeof sentence));
    l->use = use;
    l->looks = l->others = 0;
}

/* Rests while others need the machine. */
static void on_watch(uv_timer_t *handle)
{
    struct loop *l = handle->data;
    if (l->rules.used[RULE_CORE])
        report_sharing(l);
    if (!yield_policy_needs_activity(&l->rules)) {
        run_turn(l);
        return;
    }
    struct activity activity = activity_read(l->activity, now_ms(l));
    session_rest(l->session, yield_policy_judge(&l->rules, &activity, now_ms(l)));
    run_turn(l);
}

static void on_wake(void *arg)
{
    (void)arg; /* a task is finished; the check phase comes next */
}

static void on_message(void *arg, const void *route, size_t route_len, zmq_msg_t *frame, int frames)
{
    struct loop *l = arg;
    (void)route, (void)route_len;
    if (frames != 1)
        return; /* no message of the protocol */
    l->heard = true;
    session_receive(l->session, zmq_msg_data(frame), zmq_msg_size(frame), now_ms(l));
}

static int on_send(void *arg, const void *frame, size_t len)
{
    struct loop *l = arg;
    return zmq_loop_send(l->socket, NULL, 0, frame, len);
}

static void begin_leaving(struct loop *l, int64_t wait_ms, const char *reason)
{
    process_end_within((unsigned)(wait_ms / 1000) + 1);
    session_leave(l->session, now_ms(l), wait_ms, reason);
}

/* The first signal ends in order, the second one at once. */
static void on_signal(uv_signal_t *handle, int number)
{
    struct loop *l = handle->data;
    systemd_notify("STOPPING=1");
    begin_leaving(l, l->leaving ? 0 : LEAVE_MS, strsignal(number));
    l->leaving = true;
}

static void on_idle_exit(uv_timer_t *handle)
{
    struct loop *l = handle->data;
    systemd_notify("STOPPING=1");
    l->leaving = true;
    begin_leaving(l, LEAVE_MS, "the worker has been idle for longer than --idle-exit allows");
    run_turn(l);
}

static void on_lifeline(uv_poll_t *handle, int status, int events)
{
    struct loop *l = handle->data;
    char bytes[64];
    (void)status, (void)events;
    ssize_t n = read(l->config->lifeline, bytes, sizeof bytes);
    if (n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR)))
        return;
    uv_poll_stop(handle);
    begin_leaving(l, LIFELINE_LEAVE_MS, "the program that started this worker has ended");
}

/* --- beginning and end ---------------------------------------------------------------------- */

static int watch_lifeline(struct loop *l, struct err *err)
{
    int fd = l->config->lifeline;
    if (fd < 0)
        return 0;
    if (uv_poll_init(&l->uv, &l->lifeline, fd)) /* makes it non-blocking, too */
        return err_set(err, ERR_USAGE,
                       "the file descriptor %d, given with --lifeline, is not an open pipe", fd);
    l->lifeline.data = l;
    uv_poll_start(&l->lifeline, UV_READABLE | UV_DISCONNECT, on_lifeline);
    if (!process_follow_parent())
        return err_set(err, ERR_INTERRUPTED, "the program that started this worker has ended");
    return 0;
}

static void open_watch(struct loop *l)
{
    l->rules = l->config->rules;
    uv_timer_init(&l->uv, &l->watch);
    l->watch.data = l;
    if (!yield_policy_needs_activity(&l->rules) && !l->rules.used[RULE_CORE])
        return;
    if (yield_policy_needs_activity(&l->rules))
        l->activity = activity_open(l->config->root ? l->config->root : "", seat_is_in_use);
    uv_timer_start(&l->watch, on_watch, 0, ACTIVITY_PERIOD_MS);
}

static int open_handles(struct loop *l, struct err *err)
{
    uv_check_init(&l->uv, &l->check);
    uv_idle_init(&l->uv, &l->idle);
    uv_timer_init(&l->uv, &l->timer);
    uv_timer_init(&l->uv, &l->idle_exit);
    systemd_watchdog(&l->uv, &l->watchdog);
    l->check.data = l->timer.data = l->idle_exit.data = l;
    uv_check_start(&l->check, on_check); /* before the socket's, see above */
    l->socket = zmq_loop_create(&l->uv, connector_socket(l->connector), false, on_message, NULL, l);
    for (size_t i = 0; i < sizeof signal_numbers / sizeof *signal_numbers; i++) {
        uv_signal_init(&l->uv, &l->signals[i]);
        l->signals[i].data = l;
        if (signal_numbers[i] != SIGHUP || !hangup_is_ignored())
            uv_signal_start(&l->signals[i], on_signal, signal_numbers[i]);
    }
    open_watch(l);
    return watch_lifeline(l, err);
}

static uint64_t default_hold(unsigned threads)
{
    uint64_t bytes = (uint64_t)threads * HOLD_BYTES_PER_THREAD;
    return bytes > HOLD_BYTES ? bytes : HOLD_BYTES;
}

/* The connection comes up while the known answers are solved. */
static int open_session(struct loop *l, struct err *err)
{
    const struct loop_config *c = l->config;
    struct err failure;
    struct session_config session = {
        .id = random_u64() | 1,
        .host = c->host,
        .pid = (uint32_t)getpid(),
        .hold_bytes = c->hold_bytes ? c->hold_bytes : default_hold(c->threads),
        .memory_bytes = c->limits.memory_bytes,
        .self_test = selftest_run(&failure),
        .share = c->share,
        .silence_ms = c->silence_ms,
    };
    /* A lack of memory is no fault of the arithmetic, so it must not put the host in quarantine. */
    if (session.self_test == 0 && failure.code == ERR_NO_MEMORY)
        return err_set(err, ERR_OTHER, "out of memory while solving the test problems");
    if (session.self_test == 0)
        log_warnx("this machine computed a wrong result for a test problem: %s", failure.text);
    /* On Windows, idle priority is strict, so a thread need not vacate its core. */
    bool leaves_core = SYSTEM_IS_LINUX && c->rules.used[RULE_CORE];
    enum pool_yielding yielding = c->full ? POOL_NORMAL : leaves_core ? POOL_YIELDING : POOL_IDLE;
    l->pool = pool_create(c->threads, yielding, yield_policy_core_share(&c->rules), &c->limits,
                          wakeup_send, &l->wake, err);
    if (!l->pool)
        return -1;
    l->session = session_create(&session, l->pool, on_send, l);
    return 0;
}

static void close_one(uv_handle_t *handle, void *arg)
{
    (void)arg;
    if (!uv_is_closing(handle))
        uv_close(handle, NULL);
}

/* False: a solver thread is still running, so that nothing may be freed. */
static bool close_all(struct loop *l)
{
    if (!pool_destroy(l->pool, JOIN_MS))
        return false;
    session_destroy(l->session);
    activity_close(l->activity);
    zmq_loop_close(l->socket);
    uv_walk(&l->uv, close_one, NULL);
    uv_run(&l->uv, UV_RUN_DEFAULT);
    int rc = uv_loop_close(&l->uv);
    assert(rc == 0);
    wakeup_fini(&l->wake);
    return true;
}

static int run_session(struct loop *l, struct err *err)
{
    if (open_session(l, err) || open_handles(l, err))
        return -1;
    l->start_ms = now_ms(l);
    log_times();
    systemd_notify("READY=1\nSTATUS=solving on %u threads for %s", l->config->threads,
                   l->config->endpoint);
    run_turn(l);
    uv_run(&l->uv, UV_RUN_DEFAULT);
    session_has_ended(l->session, err);
    return err->code == ERR_NONE ? 0 : -1;
}

static int open_connector(struct loop *l, void *zmq, struct err *err)
{
    struct key key;
    bool have;
    const char *to = l->config->endpoint;
    int rc = key_for(to, l->config->keys, ROLE_WORKER, &key, &have, err);
    if (rc == 0)
        rc = connector_open(zmq, to, have ? &key : NULL, &l->connector, err);
    if (rc == 0)
        connector_give_way(l->connector);
    key_wipe(&key);
    return rc;
}

static void enter_sandbox(const struct loop_config *config)
{
    struct err why;
    if (!config->sandbox)
        return;
    if (sandbox_enter(&why) == SANDBOX_ON)
        log_debug("sandbox enabled: cannot run programs, write files or listen on sockets");
    else
        log_warnx("the worker is running without its security sandbox: %s", why.text);
}

int loop_run(const struct loop_config *config, struct err *err)
{
    struct loop l = {.config = config};
#ifdef SIGPIPE
    signal(SIGPIPE, SIG_IGN);
#endif
    if (io_threads_check(IO_THREADS_ZMQ, err))
        return -1;
    void *zmq = zmq_ctx_new();
    if (open_connector(&l, zmq, err)) {
        zmq_ctx_term(zmq);
        return -1;
    }
    enter_sandbox(config);
    uv_loop_init(&l.uv);
    int rc = wakeup_open(&l.wake, &l.uv, on_wake, NULL, err) || run_session(&l, err) ? -1 : 0;
    bool ended = close_all(&l);
    connector_close(l.connector, LINGER_MS);
    zmq_ctx_term(zmq);
    if (!ended) {
        log_debug("a solver thread did not stop within %d ms", JOIN_MS);
        _exit(rc ? (int)err->code : 0);
    }
    return rc;
}
