/* Validates submitted jobs in libuv's thread pool, because building a model can take many seconds.
 *
 * Validations occupy at most two of its threads, which leaves the others for reading results. One
 * validation runs without a time limit. While it does, each further job gets a short trial, so that
 * small jobs never wait for large ones. A job that needs longer waits for its turn.
 *
 * A client that has disconnected can no longer learn the number of its job, so its submission is
 * dropped. If the client has only lost its connection, it submits the job again. */
#include "broker/requests/internal.h"

#include "common/base/arena.h"
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/job/inputs.h"
#include "common/migration/migration.h"
#include <errno.h>

enum {
    VALIDATIONS_OF_USER = 64,
    TRIAL_NS = 200000000, /* of processor time */
};

struct validation {
    struct validation *next; /* in the order of arrival */
    struct server *server;
    struct submit_terms terms;
    struct buf inputs;  /* the record that came with the request (common/job/inputs.h) */
    struct route route; /* of the latest request, which gets the answer */
    uint64_t sender, tag;
    bool is_running, is_trial, has_had_trial;
    atomic_bool is_cancelled;

    /* These belong to the thread pool while it is running. */
    uv_work_t work;
    struct buf document;
    int64_t start_ns, end_ns;
    unsigned polls;
    struct job *job;
    struct err err;
};

/* ---- in the thread pool ---- */

static bool must_stop(void *arg)
{
    enum { POLLS_PER_LOOK = 16 }; /* reading the clock is a system call */
    struct validation *v = arg;
    if (atomic_load_explicit(&v->is_cancelled, memory_order_relaxed))
        return true;
    return v->is_trial && ++v->polls % POLLS_PER_LOOK == 0 &&
           clock_cpu_ns() - v->start_ns > TRIAL_NS;
}

static int decode_job(void *arg, struct err *err)
{
    struct validation *v = arg;
    const struct migration_input document = {v->document.data, v->document.len, .is_stored = true,
                                             .is_lean = true};
    return migration_decode(document, &v->job, err);
}

static void validate(uv_work_t *work)
{
    struct validation *v = work->data;
    struct cancel_scope scope;
    struct arena arena = {0};
    v->start_ns = clock_cpu_ns();
    v->err = (struct err){0};
    cancel_begin(&scope, must_stop, v);
    if (arena_run(&arena, decode_job, v, &v->err) != 0)
        v->job = NULL;
    cancel_end(&scope);
    arena_release(&arena);
    v->end_ns = clock_cpu_ns();
}

/* ---- in the event loop ---- */

static void remove_validation(struct validation *v)
{
    struct validation **at = &v->server->validations;
    while (*at != v)
        at = &(*at)->next;
    *at = v->next;
    job_destroy(v->job);
    buf_fini(&v->document);
    buf_fini(&v->inputs);
    mem_free(v);
}

/* Clients ignore a PONG, but sending one fails if the connection is gone. */
static bool has_client(struct validation *v)
{
    if (v->server->stopping)
        return false;
    struct wire_msg probe = {.type = WIRE_PONG};
    if (send_message(v->server, &v->route, &probe) == 0 || errno != EHOSTUNREACH)
        return true;
    log_info("a submission was dropped, because its client has disconnected");
    return false;
}

static void store_validated(struct validation *v)
{
    struct request r = {.s = v->server, .from = &v->route, .sender = v->sender, .tag = v->tag};
    struct job *job = v->job;
    v->job = NULL;
    v->terms.setup_ns = (double)(v->end_ns - v->start_ns);
    uploads_remove(r.s->uploads, access_own_id(r.from, v->terms.key));
    if (job != NULL)
        inputs_merge(&job->inputs, &v->inputs);
    if (job == NULL)
        reply_error(r.s, r.from, r.tag, &v->err);
    else if (submit_store(&r, &v->terms, job) != 0)
        reply_error(r.s, r.from, r.tag, &r.err);
}

static void start_waiting(struct server *s);

static void finish_validation(uv_work_t *work, int status)
{
    struct validation *v = work->data;
    struct server *s = v->server;
    (void)status; /* the work is never taken out of the pool's queue */
    v->is_running = false;
    v->has_had_trial = true;
    if (s->stopping || v->err.code != ERR_CANCELLED) {
        s->now_ms = (int64_t)uv_now(&s->loop);
        if (has_client(v))
            store_validated(v);
        remove_validation(v);
    }
    start_waiting(s);
}

static bool is_running(const struct server *s, bool is_trial)
{
    const struct validation *v = s->validations;
    while (v != NULL && !(v->is_running && v->is_trial == is_trial))
        v = v->next;
    return v != NULL;
}

static void start_waiting(struct server *s)
{
    for (struct validation *v = s->validations, *next; v != NULL; v = next) {
        const bool is_trial = is_running(s, false);
        next = v->next;
        if (v->is_running || (is_trial && (v->has_had_trial || is_running(s, true))))
            continue;
        if (!has_client(v)) {
            remove_validation(v);
            continue;
        }
        log_debug("validating a job bytes=%zu trial=%d", v->document.len, is_trial);
        v->is_running = true;
        v->is_trial = is_trial;
        uv_queue_work(&s->loop, &v->work, validate, finish_validation);
    }
}

static void note_request(struct validation *v, const struct request *r)
{
    v->route = *r->from;
    v->sender = r->sender;
    v->tag = r->tag;
}

bool validation_is_pending(const struct request *r, uint64_t key)
{
    struct validation *v = r->s->validations;
    while (v != NULL && (v->terms.key != key || v->route.user != r->from->user))
        v = v->next;
    if (v != NULL)
        note_request(v, r);
    return v != NULL;
}

int validation_begin(struct request *r, const struct submit_terms *terms, const void *document,
                     size_t bytes)
{
    struct validation **end = &r->s->validations;
    size_t own = 0, held_bytes = bytes;
    for (; *end != NULL; end = &(*end)->next) {
        own += (*end)->route.user == r->from->user;
        held_bytes += (*end)->route.user == r->from->user ? (*end)->document.len : 0;
    }
    if (own >= VALIDATIONS_OF_USER || held_bytes > UPLOADS_BYTES_MAX) {
        err_set(&r->err, ERR_OTHER, "the broker is receiving too many jobs at once");
        return err_hint(&r->err, "try again in a moment");
    }
    struct validation *v = *end = mem_alloc(1, sizeof *v);
    v->server = r->s;
    v->terms = *terms;
    v->work.data = v;
    buf_add(&v->document, document, bytes);
    buf_str(&v->inputs, message_get_string(r->args, "inputs", ""));
    note_request(v, r);
    if (read_check_pool(r->s, &(struct err){0}) == 0) {
        start_waiting(r->s);
        return 0;
    }
    validate(&v->work); /* the system allows no further threads */
    finish_validation(&v->work, 0);
    return 0;
}

void validation_cancel_all(struct server *s)
{
    for (struct validation *v = s->validations, *next; v != NULL; v = next) {
        next = v->next;
        if (v->is_running)
            atomic_store(&v->is_cancelled, true);
        else
            remove_validation(v);
    }
}
