/* cancel, pause, resume, delete, priority: requests that change a job and answer with its status.
 */
#include "client/connection/change.h"
#include "client/connection/status.h"
#include "client/connection/follow.h"
#include "client/commands/command.h"
#include "common/json/json.h"
#include "client/terminal/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* {"job": number} and, for priority, the new one. */
static int make_request(const struct args *args, uint32_t job, bool priority, struct buf *out,
                        struct err *err)
{
    long value = 0;
    if (priority && integer_parse(args->words[1], -1000, 1000, "a priority", &value, err))
        return -1;
    buf_printf(out, priority ? "{\"job\":%u,\"priority\":%ld}" : "{\"job\":%u}", job, value);
    return 0;
}

/* What the broker has answered. As JSON it is one document: the job's status, or where several were
 * named those of all, as `list` has them. */
struct answers {
    struct buf first, all;
    size_t count;
};

static void add_answer(struct answers *a, const struct buf *json)
{
    if (a->count++ == 0)
        buf_add(&a->first, json->data, json->len);
    buf_printf(&a->all, "%s%.*s", a->count > 1 ? "," : "", (int)json->len,
               (const char *)json->data);
}

static void finish_answers(const struct session *s, struct answers *a)
{
    struct buf list = {0};
    buf_printf(&list, "{\"jobs\":[%s],\"left_off\":0}", buf_text(&a->all));
    if (s->json && a->count > 0)
        session_print_json(a->count == 1 ? &a->first : &list);
    buf_fini(&list);
    buf_fini(&a->first);
    buf_fini(&a->all);
}

/* *view: of the job; then what has become of it. */
static int request_change(struct connection *connection, const char *op, const struct args *args,
                          struct job_status *view, struct answers *answers, struct err *err)
{
    struct buf text = {0}, json = {0};
    int rc = make_request(args, view->id, strcmp(op, "priority") == 0, &text, err);
    if (rc == 0)
        rc = change_request(connection, op, buf_text(&text), &json, err);
    if (rc == 0)
        rc = status_parse(&json, view, err);
    if (rc == 0)
        add_answer(answers, &json);
    buf_fini(&text);
    buf_fini(&json);
    return rc;
}

/* Finds the jobs that were named; *views is returned owned. Each word is looked up once: "last" may
 * be another job after a question. */
static int find_named(const struct session *s, struct connection *connection, size_t words,
                      struct job_status **views, struct err *err)
{
    struct buf json = {0};
    int rc = 0;
    *views = mem_alloc(words, sizeof **views);
    for (size_t i = 0; i < words && rc == 0; i++) {
        buf_clear(&json);
        rc = follow_find_job_to_change(connection, s->args->words[i], &(*views)[i], &json, err);
    }
    buf_fini(&json);
    return rc;
}

typedef void said_fn(const struct session *s, const struct job_status *view);
typedef bool may_fn(const struct session *s, const struct job_status *views);

/* The same request about each of the jobs that were named, if all are there and the user does not
 * object; `said` tells what has become of each. */
static int control_jobs(struct session *s, const char *op, size_t words, may_fn *may, said_fn *said,
                        struct err *err)
{
    struct connection *connection;
    struct job_status *views;
    struct answers answers = {0};
    if (session_link(s, &connection, err))
        return -1;
    int rc = find_named(s, connection, words, &views, err);
    if (rc == 0 && may && !may(s, views))
        rc = err_set(err, ERR_OTHER, "nothing was deleted");
    for (size_t i = 0; i < words && rc == 0; i++) {
        rc = request_change(connection, op, s->args, &views[i], &answers, err);
        if (rc == 0)
            said(s, &views[i]);
    }
    connection_close(connection);
    finish_answers(s, &answers);
    free(views);
    return rc;
}

static void say_cancelled(const struct session *s, const struct job_status *view)
{
    if (view->points_done > 0)
        session_say(s, "%s is cancelled; what is done stays: hillsweep results %u --partial",
                    STATUS_LABEL(view), view->id);
    else
        session_say(s, "%s is cancelled", STATUS_LABEL(view));
}

int command_cancel(struct session *s, struct err *err)
{
    return control_jobs(s, "cancel", s->args->word_count, NULL, say_cancelled, err);
}

static void say_paused(const struct session *s, const struct job_status *view)
{
    session_say(s, "%s rests; to let it go on: hillsweep resume %u", STATUS_LABEL(view), view->id);
}

int command_pause(struct session *s, struct err *err)
{
    return control_jobs(s, "pause", s->args->word_count, NULL, say_paused, err);
}

static void say_resumed(const struct session *s, const struct job_status *view)
{
    session_say(s, "%s goes on; to follow it: hillsweep watch %u", STATUS_LABEL(view), view->id);
}

int command_resume(struct session *s, struct err *err)
{
    return control_jobs(s, "resume", s->args->word_count, NULL, say_resumed, err);
}

static void say_priority(const struct session *s, const struct job_status *view)
{
    session_say(s, "%s has the priority %d", STATUS_LABEL(view), view->priority);
}

int command_priority(struct session *s, struct err *err)
{
    return control_jobs(s, "priority", 1, NULL, say_priority, err);
}

/* On a terminal the user is asked, once. Jobs that have not ended are refused anyway. */
static bool may_delete(const struct session *s, const struct job_status *views)
{
    char total[TEXT_MAX], done[TEXT_MAX];
    const struct job_status *v = &views[0];
    struct buf numbers = {0};
    uint64_t points = 0;
    if (args_has(s->args, "yes") || s->json || s->quiet || !isatty(STDIN_FILENO) ||
        !isatty(STDERR_FILENO))
        return true;
    for (size_t i = 0; i < s->args->word_count; i++) {
        if (!status_ended(&views[i]))
            return true;
        buf_printf(&numbers, "%s%u", i ? ", " : "", views[i].id);
        points += views[i].points_done;
    }
    bool yes =
        s->args->word_count == 1
            ? terminal_confirm("delete %s%s%s, %s of %s points, and its results?", STATUS_LABEL(v),
                               *v->name ? " " : "", v->name, count_format(v->points_done, done),
                               count_format(v->points_total, total))
            : terminal_confirm("delete the jobs %s with their results, %s points?",
                               buf_text(&numbers), count_format(points, done));
    buf_fini(&numbers);
    return yes;
}

static void say_deleted(const struct session *s, const struct job_status *view)
{
    session_say(s, "%s is deleted, and its results", STATUS_LABEL(view));
}

int command_delete(struct session *s, struct err *err)
{
    return control_jobs(s, "delete", s->args->word_count, may_delete, say_deleted, err);
}
