/* See follow.h. */
#include "client/connection/follow.h"

#include "client/connection/call.h"
#include "common/base/clock.h"

#include <inttypes.h>

enum { WATCH_MS = 5000 /* a watch lasts 10 s */ };

static int take_view(const struct follow *f, const struct buf *json, struct job_status *view,
                     struct err *err)
{
    struct job_status news;
    if (status_parse(json, &news, err))
        return -1;
    if (news.id == view->id) {
        *view = news;
        progress_show(f->progress, view, clock_now_ms());
        if (f->seen)
            return f->seen(f->seen_arg, view, json, err);
    }
    return 0;
}

/* Takes what is pushed until `until`, or until the job has ended. */
static int listen_until(const struct follow *f, int64_t until, struct job_status *view,
                        struct buf *json, struct err *err)
{
    while (!status_ended(view)) {
        int64_t left = until - clock_now_ms();
        int got = left > 0 ? connection_pause(f->connection, left, json, err) : 0;
        if (got <= 0)
            return got;
        if (take_view(f, json, view, err))
            return -1;
    }
    return 0;
}

static int follow(const struct follow *f, struct job_status *view, struct buf *json,
                  struct err *err)
{
    int64_t next_watch = clock_now_ms();
    for (;;) {
        int64_t now = clock_now_ms();
        bool watch = now >= next_watch;
        if (watch)
            next_watch = now + WATCH_MS;
        connection_set_end(f->connection, f->until_ms);
        if (call_send(f->connection, watch ? "watch" : "status", status_request_args(view), json,
                      err) ||
            take_view(f, json, view, err))
            return -1;
        now = clock_now_ms();
        if (!status_ended(view) && now >= f->until_ms)
            return err_set(err, ERR_TIMED_OUT, "the time limit expired while job %u was still %s",
                           view->id, job_state_name(view->state));
        int64_t until = now + f->again_ms;
        if (listen_until(f, until < f->until_ms ? until : f->until_ms, view, json, err))
            return -1;
        if (status_ended(view))
            return 0;
    }
}

struct silence {
    const struct follow *f;
    const struct job_status *last;
};

static void tell_silence(void *arg, int64_t ms)
{
    const struct silence *s = arg;
    struct job_status view = *s->last;
    progress_silence(s->f->progress, ms);
    if (ms == 0 || view.points_total == 0)
        return; /* it is over, or there has been no status */
    view.rate = 0;
    view.eta_s = -1;
    snprintf(view.reason, sizeof view.reason, "the broker has not answered for %" PRId64 " s",
             ms / 1000);
    if (s->f->progress->terminal.redraw)
        progress_show(s->f->progress, &view, clock_now_ms());
    if (s->f->silent)
        s->f->silent(s->f->seen_arg, &view);
}

int follow_job(const struct follow *f, struct job_status *view, struct buf *json, struct err *err)
{
    struct silence silence = {f, view};
    connection_on_silence(f->connection, tell_silence, &silence);
    int rc = follow(f, view, json, err);
    connection_on_silence(f->connection, NULL, NULL);
    if (rc && err->code == ERR_UNREACHABLE && clock_now_ms() >= f->until_ms)
        return err_set(err, ERR_TIMED_OUT,
                       "the time limit expired while the broker was unreachable; at the last "
                       "contact, job %u was %s",
                       view->id, job_state_name(view->state));
    return rc;
}

static int find_job(struct connection *connection, const char *word, bool to_change,
                    struct job_status *view, struct buf *json, struct err *err)
{
    cJSON *args = call_args_for_word(word);
    if (to_change)
        message_put_bool(args, "to_change", true);
    int rc = call_send(connection, "status", args, json, err);
    return rc ? rc : status_parse(json, view, err);
}

int follow_find_job(struct connection *connection, const char *word, struct job_status *view,
                    struct buf *json, struct err *err)
{
    return find_job(connection, word, false, view, json, err);
}

int follow_find_job_to_change(struct connection *connection, const char *word,
                              struct job_status *view, struct buf *json, struct err *err)
{
    return find_job(connection, word, true, view, json, err);
}
