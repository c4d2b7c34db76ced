/* wait and watch, and what other commands need of them. */
#include "client/commands/wait.h"

#include "common/base/clock.h"
#include "client/commands/command.h"
#include "client/connection/follow.h"
#include "client/local/signals.h"
#include "client/terminal/text.h"
#include "client/plot/live.h"
#include "client/results/caveats.h"
#include "client/results/run_start.h"
#include "client/results/run_view.h"
#include "client/results/source.h"
#include "common/results/point_failure.h"

#include <signal.h>

enum { AGAIN_MS = 2000 };

static void say_end(const struct session *s, struct connection *connection,
                    const struct job_status *view, int64_t until_ms)
{
    char total[TEXT_MAX], failed[TEXT_MAX];
    if (view->state == JOB_DONE && view->points_failed == 0)
        session_say(s, "%s is done (%s points); export with: hillsweep results %u -o FILE.npy",
                    STATUS_LABEL(view), count_format(view->points_total, total), view->id);
    else if (view->state == JOB_DONE)
        session_say(s, "%s is done, but of its %s points, %s failed; their values are nan",
                    STATUS_LABEL(view), count_format(view->points_total, total),
                    count_format(view->points_failed, failed));
    else
        session_say(s, "%s has %s%s%s", STATUS_LABEL(view),
                    view->state == JOB_CANCELLED ? "been cancelled" : "failed",
                    *view->reason ? ": " : "", view->reason);
    if (view->state == JOB_DONE && *view->first_failure)
        session_say(s, "  reason for the first failed point: %s", view->first_failure);
    if (view->state == JOB_DONE && point_failure_is_abandoned(view->first_failure))
        session_say(s, "  to try the failed points again, run: hillsweep resume %u", view->id);
    caveats_say_job(s, connection, view,
                    until_ms == CONNECTION_FOREVER ? CAVEATS_EXPLAIN : CAVEATS_COUNT);
}

static void add_hint(const struct job_status *view, const char *verb, struct err *err)
{
    if (err->code == ERR_INTERRUPTED) {
        err_set(err, ERR_INTERRUPTED, "stopped waiting for job %u, which continues to run",
                view->id);
        err_hint(err, "to follow it again, run: hillsweep %s %u", verb, view->id);
    }
    if (err->code == ERR_TIMED_OUT)
        err_hint(err, "the job is %.0f%% done and continues to run", status_percent(view));
}

/* Follows it with signals watched; *json is its last status. */
static int follow_watched(const struct follow *f, struct job_status *view, struct buf *json,
                          struct err *err)
{
    struct signals signals;
    if (signals_open(&signals, SIGNALS_ENDING, err))
        return -1;
    connection_watch(f->connection, signals.fd, signals_interrupt, &signals);
    int rc = follow_job(f, view, json, err);
    connection_watch(f->connection, -1, NULL, NULL);
    signals_close(&signals);
    return rc;
}

/* Follows the job view->id to its end. *view and *json are its last status. */
static int follow_to_end(struct session *s, struct connection *connection, int64_t until_ms,
                         const struct wait_show *show, struct job_status *view, struct buf *json,
                         struct err *err)
{
    struct progress progress;
    struct live_picture watch = {0};
    struct follow f = {.connection = connection,
                       .progress = &progress,
                       .seen_arg = &watch,
                       .until_ms = until_ms,
                       .again_ms = AGAIN_MS};
    session_progress(s, &progress);
    if (show) {
        if (live_open(&watch, s, connection, show->job, show->field, &progress, err))
            return -1;
        f.seen = live_seen;
        f.silent = live_silent;
    }
    int rc = follow_watched(&f, view, json, err);
    progress_clear(&progress);
    if (show)
        live_close(&watch);
    if (rc)
        add_hint(view, show ? "watch" : "wait", err);
    return rc;
}

int wait_follow(struct session *s, struct connection *connection, int64_t until_ms,
                const struct wait_show *show, struct job_status *view, struct err *err)
{
    struct buf json AUTO_FINI = {0};
    return follow_to_end(s, connection, until_ms, show, view, &json, err);
}

int wait_for_job(struct session *s, struct connection *connection, const struct job_status *job,
                 int64_t until_ms, const struct wait_show *show, struct err *err)
{
    struct job_status view = *job;
    struct buf json AUTO_FINI = {0};
    int rc = follow_to_end(s, connection, until_ms, show, &view, &json, err);
    if (rc == 0) {
        if (s->json)
            session_print_json(&json);
        say_end(s, connection, &view, until_ms);
        rc = status_exit_code(&view);
    }
    return rc;
}

/* Follows one job after the other. After the deadline each is still asked for once. */
static void follow_batch(struct session *s, struct connection *connection, int64_t until_ms,
                         struct batch *batch)
{
    struct buf json AUTO_FINI = {0};
    for (size_t i = 0; i < batch->count; i++) {
        struct batch_job *job = &batch->jobs[i];
        buf_clear(&json);
        int rc = follow_to_end(s, connection, until_ms, NULL, &job->view, &json, &job->err);
        if (json.len > 0)
            (void)batch_update(job, &json, NULL); /* follow_job has read this text already */
        if (rc == 0) {
            say_end(s, connection, &job->view, until_ms);
        } else if (job->err.code == ERR_INTERRUPTED || !connection_answered(connection)) {
            batch_abandon(batch, job);
            break;
        }
    }
}

/* Returns the exit code of the worst end among the jobs. */
static int worst_exit_code(const struct batch *batch)
{
    static const int WORST_FIRST[] = {ERR_OTHER, ERR_CANCELLED, ERR_POINTS_FAILED};
    for (size_t k = 0; k < sizeof WORST_FIRST / sizeof *WORST_FIRST; k++)
        for (size_t i = 0; i < batch->count; i++)
            if (status_exit_code(&batch->jobs[i].view) == WORST_FIRST[k])
                return WORST_FIRST[k];
    return 0;
}

int wait_for_batch(struct session *s, struct connection *connection, struct batch *batch,
                   int64_t until_ms, struct err *err)
{
    follow_batch(s, connection, until_ms, batch);
    return batch_finish(s, batch, err) ? -1 : worst_exit_code(batch);
}

/* *folder becomes the argument that names the folder of a run, or NULL. */
static int find_folder(const struct args *args, const char **folder, struct err *err)
{
    *folder = NULL;
    for (size_t i = 0; i < args->word_count && !*folder; i++)
        *folder = run_view_is_path(args->words[i]) ? args->words[i] : NULL;
    if (!*folder || (args->word_count == 1 && !args_has(args, "all")))
        return 0;
    err_set(err, ERR_USAGE, "the folder %.200s cannot be combined with other jobs", *folder);
    return err_hint(err, "use a separate `hillsweep wait` for each folder");
}

int command_wait(struct session *s, struct err *err)
{
    const struct batch_choice choice = {s->args->word_count, false, batch_is_unfinished};
    struct connection *connection;
    struct batch batch;
    int64_t ms = 0, start = clock_now_ms();
    const char *timeout = args_value(s->args, "timeout");
    if (timeout && duration_parse(timeout, &ms, err))
        return -1;
    const int64_t until_ms = timeout ? start + ms : CONNECTION_FOREVER;
    if (s->args->word_count == 1 && run_start_await(s->args->words[0], until_ms, err))
        return -1;
    const char *folder;
    if (find_folder(s->args, &folder, err))
        return -1;
    if (folder)
        return wait_for_run(s, folder, until_ms, NULL, err);
    if (session_link(s, &connection, err))
        return -1;
    int rc = batch_select(s, connection, &choice, &batch, err);
    if (rc && s->args->word_count == 1)
        run_view_explain(s->args->words[0], err);
    if (rc == 0)
        rc = wait_for_batch(s, connection, &batch, until_ms, err);
    batch_fini(&batch);
    connection_close(connection);
    return rc;
}

int command_watch(struct session *s, struct err *err)
{
    struct connection *connection;
    struct source source;
    int64_t ms = 0, start = clock_now_ms();
    const char *timeout = args_value(s->args, "timeout");
    if (timeout && duration_parse(timeout, &ms, err))
        return -1;
    const char *word = s->args->word_count ? s->args->words[0] : "last";
    struct wait_show show = {.field = args_value(s->args, "field")};
    const int64_t until_ms = timeout ? start + ms : CONNECTION_FOREVER;
    if (run_start_await(word, until_ms, err))
        return -1;
    if (run_view_is_path(word))
        return wait_for_run(s, word, until_ms, &show, err);
    if (session_link(s, &connection, err))
        return -1;
    int rc = source_open_job(connection, word, &source, err);
    if (rc) {
        run_view_explain(word, err);
    } else {
        show.job = source.job;
        rc = wait_for_job(s, connection, &source.view, until_ms, &show, err);
        source_close(&source);
    }
    connection_close(connection);
    return rc;
}
