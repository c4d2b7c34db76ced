/* cancel, pause, resume, delete, priority: commands that change each of the selected jobs. */
#include "client/commands/batch.h"
#include "client/commands/command.h"
#include "client/connection/change.h"
#include "client/results/caveats.h"
#include "client/results/run_view.h"
#include "client/terminal/text.h"

#include <unistd.h>

struct control {
    const char *op;
    bool (*in_all)(const struct job_status *job);                        /* see batch_choice */
    void (*say)(const struct session *s, const struct job_status *job);  /* after the change */
    bool (*confirm)(const struct session *s, const struct batch *batch); /* NULL: never asks */
    bool continues; /* the job adds to its stored results */
    const long *priority; /* NULL: every word selects jobs; else this is the last word */
};

static int change_job(struct connection *connection, const struct control *c, struct batch_job *job)
{
    struct buf request AUTO_FINI = {0}, answer AUTO_FINI = {0};
    cJSON *args = status_request_args(&job->view);
    if (c->priority)
        message_put_integer(args, "priority", *c->priority);
    message_print(args, &request);
    int rc = change_request(connection, c->op, buf_text(&request), &answer, &job->err);
    if (rc == 0) {
        job->err = (struct err){0}; /* the refusal of a repeated request is not a failure */
        rc = batch_update(job, &answer, &job->err);
    }
    return rc;
}

static void change_jobs(const struct session *s, struct connection *connection,
                        const struct control *c, struct batch *batch)
{
    for (size_t i = 0; i < batch->count; i++) {
        struct batch_job *job = &batch->jobs[i];
        if (change_job(connection, c, job) == 0) {
            c->say(s, &job->view);
            if (c->continues)
                caveats_say_job(s, connection, &job->view, CAVEATS_COUNT);
        } else if (!connection_answered(connection)) {
            batch_abandon(batch, job);
            return;
        }
    }
}

/* Jobs are selected once, before any question: "last" may be another job afterwards. */
static int control_jobs(struct session *s, const struct control *c, struct err *err)
{
    const struct batch_choice choice = {s->args->word_count - (c->priority != NULL), true,
                                        c->in_all};
    struct connection *connection;
    struct batch batch;
    if (session_link(s, &connection, err))
        return -1;
    int rc = batch_select(s, connection, &choice, &batch, err);
    for (size_t i = 0; rc && i < choice.words; i++)
        run_view_explain_control(s->args->words[i], err);
    if (rc == 0 && c->confirm && !c->confirm(s, &batch))
        rc = err_set(err, ERR_OTHER, "nothing was deleted");
    if (rc == 0) {
        change_jobs(s, connection, c, &batch);
        rc = batch_finish(s, &batch, err);
    }
    batch_fini(&batch);
    connection_close(connection);
    return rc;
}

static void say_cancelled(const struct session *s, const struct job_status *job)
{
    session_say(s, "%s is cancelled", STATUS_LABEL(job));
    if (job->points_done > 0)
        session_say(s, "  to export its results so far: hillsweep results %u --partial", job->id);
}

int command_cancel(struct session *s, struct err *err)
{
    const struct control c = {.op = "cancel", .in_all = batch_is_unfinished, .say = say_cancelled};
    return control_jobs(s, &c, err);
}

static bool is_active(const struct job_status *job)
{
    return job->state == JOB_QUEUED || job->state == JOB_RUNNING;
}

static void say_paused(const struct session *s, const struct job_status *job)
{
    session_say(s, "%s is paused; to continue it, run: hillsweep resume %u", STATUS_LABEL(job),
                job->id);
}

int command_pause(struct session *s, struct err *err)
{
    const struct control c = {.op = "pause", .in_all = is_active, .say = say_paused};
    return control_jobs(s, &c, err);
}

static bool is_paused(const struct job_status *job)
{
    return job->state == JOB_PAUSED;
}

static void say_resumed(const struct session *s, const struct job_status *job)
{
    session_say(s, "%s is resumed; to follow its progress, run: hillsweep watch %u",
                STATUS_LABEL(job), job->id);
}

int command_resume(struct session *s, struct err *err)
{
    const struct control c = {
        .op = "resume", .in_all = is_paused, .say = say_resumed, .continues = true};
    return control_jobs(s, &c, err);
}

static void say_priority(const struct session *s, const struct job_status *job)
{
    session_say(s, "%s now has priority %d", STATUS_LABEL(job), job->priority);
}

int command_priority(struct session *s, struct err *err)
{
    long priority;
    const char *text = s->args->words[s->args->word_count - 1];
    if (integer_parse(text, -1000, 1000, "the priority", &priority, err))
        return -1;
    const struct control c = {.op = "priority",
                              .in_all = batch_is_unfinished,
                              .say = say_priority,
                              .priority = &priority};
    return control_jobs(s, &c, err);
}

static bool confirm_one(const struct job_status *job)
{
    char total[TEXT_MAX], done[TEXT_MAX];
    return terminal_confirm("delete %s%s%s and its results (%s of %s points are solved)?",
                            STATUS_LABEL(job), *job->name ? " " : "", job->name,
                            count_format(job->points_done, done),
                            count_format(job->points_total, total));
}

/* The question names the unfinished jobs too: they may end while the user reads it. */
static bool confirm_several(const struct batch *batch)
{
    char text[TEXT_MAX];
    uint64_t points = 0;
    for (size_t i = 0; i < batch->count; i++) {
        const struct job_status *job = &batch->jobs[i].view;
        fprintf(stderr, "  %s%s%s: %s\n", STATUS_LABEL(job), *job->name ? "  " : "", job->name,
                job_state_name(job->state));
        points += job->points_done;
    }
    return terminal_confirm("delete these %zu jobs and their results (%s solved points)?",
                            batch->count, count_format(points, text));
}

/* On a terminal the user is asked once, unless the broker will refuse every job anyway. */
static bool confirm_deletion(const struct session *s, const struct batch *batch)
{
    bool any_ended = false;
    for (size_t i = 0; i < batch->count; i++)
        any_ended = any_ended || status_ended(&batch->jobs[i].view);
    if (!any_ended || args_has(s->args, "yes") || s->json || s->quiet || !isatty(STDIN_FILENO) ||
        !isatty(STDERR_FILENO))
        return true;
    return batch->count == 1 ? confirm_one(&batch->jobs->view) : confirm_several(batch);
}

static void say_deleted(const struct session *s, const struct job_status *job)
{
    session_say(s, "%s and its results have been deleted", STATUS_LABEL(job));
}

int command_delete(struct session *s, struct err *err)
{
    const struct control c = {
        .op = "delete", .in_all = status_ended, .say = say_deleted, .confirm = confirm_deletion};
    return control_jobs(s, &c, err);
}
