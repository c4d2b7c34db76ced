/* `wait` and `watch` for the folder of a run; see wait.h. They follow the run's broker whenever it
 * can be asked, and otherwise poll the folder. They end only when the run has, so that its files
 * are final and its exit code is known. */
#include "client/commands/wait.h"

#include "client/commands/status.h"
#include "client/local/signals.h"
#include "client/results/caveats.h"
#include "client/results/job_outline.h"
#include "client/terminal/shell_word.h"
#include "client/terminal/text.h"
#include "common/base/clock.h"
#include <poll.h>

enum {
    POLL_MS = 100,       /* of the run's record */
    READ_MS = 2000,      /* between two counts of the stored points, at least */
    PAUSE_PER_READ = 20, /* so that counting takes a twentieth of the time at most */
};

struct waiter {
    struct run_view run;
    const struct wait_show *show; /* its job is not set; NULL for `wait` */
    int64_t until_ms;
    bool has_job_ended; /* on the broker */
    struct run_status stored;
    enum run_state stored_state; /* of the record, when `stored` was read */
    int64_t next_read_ms;
    struct progress progress;
};

static int follow_with_picture(struct waiter *w, struct connection *connection,
                               struct job_status *view, struct err *err)
{
    struct job *outline = job_outline_parse(message_get(w->run.record.facts, "job"));
    if (!outline)
        return wait_follow(w->run.session, connection, w->until_ms, NULL, view, err);
    int rc = job_outline_load_axes(outline, w->run.folder, err);
    if (rc == 0)
        rc = wait_follow(w->run.session, connection, w->until_ms,
                         &(struct wait_show){outline, w->show->field}, view, err);
    job_destroy(outline);
    return rc;
}

/* Returns 0 when there is nothing more to learn from a broker for now. */
static int follow_broker(struct waiter *w, struct err *err)
{
    struct connection *connection = run_view_connect(&w->run);
    struct job_status view = {.id = RUN_JOB_ID};
    if (!connection || w->has_job_ended)
        return 0;
    progress_clear(&w->progress);
    const int rc = w->show ? follow_with_picture(w, connection, &view, err)
                           : wait_follow(w->run.session, connection, w->until_ms, NULL, &view, err);
    w->has_job_ended = rc == 0;
    return rc && err->code != ERR_UNREACHABLE ? -1 : 0;
}

static int read_when_due(struct waiter *w, struct err *err)
{
    const int64_t start_ms = clock_now_ms();
    if (start_ms < w->next_read_ms && w->run.record.state == w->stored_state)
        return 0;
    run_status_fini(&w->stored);
    if (run_view_read_stored(&w->run, &w->stored, err))
        return -1;
    const int64_t now_ms = clock_now_ms();
    w->stored_state = w->run.record.state;
    w->next_read_ms = now_ms + READ_MS + PAUSE_PER_READ * (now_ms - start_ms);
    if (w->stored.is_running && !w->has_job_ended)
        progress_show(&w->progress, &w->stored.job, now_ms);
    return 0;
}

static int pause_briefly(const struct waiter *w, struct err *err)
{
    struct signals signals;
    if (clock_now_ms() >= w->until_ms)
        return err_set(err, ERR_TIMED_OUT, "the time limit expired");
    if (signals_open(&signals, SIGNALS_ENDING, err))
        return -1;
    poll(&(struct pollfd){.fd = signals.fd, .events = POLLIN}, 1, POLL_MS);
    const int rc = signals_interrupt(&signals, err);
    signals_close(&signals);
    return rc;
}

static int await_end(struct waiter *w, struct err *err)
{
    do {
        if (follow_broker(w, err) || read_when_due(w, err))
            return -1;
        if (!w->stored.is_running)
            return 0;
    } while (pause_briefly(w, err) == 0);
    return -1;
}

static void explain_early_end(const struct waiter *w, struct err *err)
{
    if (err->code != ERR_INTERRUPTED && err->code != ERR_TIMED_OUT)
        return;
    err_set(err, err->code, "%s the run in %s, which continues",
            err->code == ERR_TIMED_OUT ? "the time limit expired before the end of"
                                       : "stopped waiting for",
            w->run.folder);
    err_hint(err, "to follow it again, run: hillsweep %s %s", w->show ? "watch" : "wait",
             SHELL_WORD(w->run.folder));
}

static void say_done(const struct session *s, const char *folder, const struct job_status *job)
{
    char total[TEXT_MAX], failed[TEXT_MAX];
    struct source results;
    count_format(job->points_total, total);
    if (job->points_failed == 0)
        session_say(s,
                    "the job in %s is done (%s points); export with: hillsweep results %s -o "
                    "FILE.npy",
                    folder, total, SHELL_WORD(folder));
    else
        session_say(s,
                    "the job in %s is done, but of its %s points, %s failed; their values are nan",
                    folder, total, count_format(job->points_failed, failed));
    if (*job->first_failure)
        session_say(s, "  reason for the first failed point: %s", job->first_failure);
    if (source_open_folder(folder, &results, NULL) != 0)
        return;
    caveats_say_missing(s, &results, CAVEATS_EXPLAIN);
    caveats_say_interpolated(s, &results);
    caveats_say_accuracy(s, &results);
    source_close(&results);
}

static void report_end(const struct waiter *w)
{
    const struct session *s = w->run.session;
    if (s->json)
        session_answer(s, cJSON_Duplicate(w->stored.json, true));
    if (s->json || s->quiet)
        return;
    if (w->stored.job.state == JOB_DONE)
        say_done(s, w->run.folder, &w->stored.job);
    else
        session_say(s, "%s", w->stored.job.reason);
    status_print_resume(&w->stored, stderr);
}

int wait_for_run(struct session *s, const char *folder, int64_t until_ms,
                 const struct wait_show *show, struct err *err)
{
    struct waiter w = {.show = show, .until_ms = until_ms};
    if (run_view_open(&w.run, s, folder, err))
        return -1;
    session_progress(s, &w.progress);
    int rc = await_end(&w, err);
    progress_clear(&w.progress);
    if (rc == 0) {
        report_end(&w);
        rc = w.stored.exit_code;
    } else {
        explain_early_end(&w, err);
    }
    run_status_fini(&w.stored);
    run_view_close(&w.run);
    return rc;
}
