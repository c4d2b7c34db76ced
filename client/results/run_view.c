/* See run_view.h. */
#include "client/results/run_view.h"

#include "client/connection/call.h"
#include "client/results/folder_path.h"
#include "client/results/folder_status.h"
#include "client/results/job_outline.h"
#include "client/results/source.h"
#include "client/terminal/shell_word.h"
#include "client/terminal/text.h"
#include "common/base/disk.h"
#include <limits.h>
#include <string.h>
#include <unistd.h>

bool run_view_is_folder(const char *word)
{
    return run_record_exists(word) || source_is_folder(word);
}

bool run_view_is_path(const char *word)
{
    return strchr(word, '/') && run_view_is_folder(word);
}

void run_view_explain(const char *word, struct err *err)
{
    if (err->code != ERR_UNREACHABLE && err->code != ERR_NO_SUCH_JOB)
        return;
    if (run_view_is_path(word))
        err_hint(err, "a run has just created the folder %s; repeat the command", word);
    else if (run_view_is_folder(word))
        err_hint(err, "to see the status of the folder, write its path: ./%s", word);
    else if (strchr(word, '/'))
        source_explain(word, err);
}

void run_view_explain_control(const char *word, struct err *err)
{
    if (err->code != ERR_UNREACHABLE && err->code != ERR_NO_SUCH_JOB)
        return;
    struct run_record record;
    run_record_open(&record, word);
    const bool is_stoppable = record.state == RUN_ALIVE && record.is_own;
    const long long pid = message_get_integer(record.facts, "pid", 0);
    run_record_close(&record);
    if (!is_stoppable && !run_view_is_path(word))
        return;
    err_set(err, err->code, "%.200s is a folder of results, but this command needs a broker's job",
            word);
    if (is_stoppable)
        err_hint(err,
                 "to stop its run, press Ctrl-C there, or run: kill %lld; the stored points are "
                 "kept, and repeating the run's command resumes the job",
                 pid);
    else
        err_hint(err, "a run is stopped with Ctrl-C, and resumed by repeating its command; to "
                      "delete its results, remove the folder");
}

static void note_running(struct run_view *view)
{
    view->was_running |= view->record.state == RUN_ALIVE || view->record.state == RUN_ELSEWHERE;
}

int run_view_open(struct run_view *view, struct session *session, const char *folder,
                  struct err *err)
{
    *view = (struct run_view){.session = session, .folder = folder};
    if (session_read_connect_timeout(session, &view->connect_ms, err))
        return -1;
    run_record_open(&view->record, folder);
    note_running(view);
    return 0;
}

void run_view_close(struct run_view *view)
{
    connection_close(view->connection);
    run_record_close(&view->record);
}

static const char *get_fact(const struct run_view *view, const char *key)
{
    return message_get_string(view->record.facts, key, "");
}

/* ---- the broker ---- */

static bool is_on_network(const char *endpoint)
{
    static const char PREFIX[] = "tcp://127.0.0.1:";
    return strncmp(endpoint, PREFIX, strlen(PREFIX)) == 0;
}

int run_view_open_endpoint(const char *folder, const char *endpoint, int64_t connect_ms,
                           struct connection **out, struct err *err)
{
    struct key key;
    if (!is_on_network(endpoint))
        return connection_open(endpoint, folder, NULL, connect_ms, out, err);
    if (key_read(FOLDER_PATH(folder, SWEEP_NAME "/keys/me.key"), &key, err))
        return -1;
    const int rc = connection_open(endpoint, folder, &key, connect_ms, out, err);
    key_wipe(&key);
    return rc;
}

/* Returns NULL if the run has no broker for this user. In a container or a batch job, the run may
 * have a /tmp of its own. */
static const char *find_endpoint(struct run_view *view)
{
    static const char PREFIX[] = "ipc://";
    char folder[PATH_MAX];
    run_record_refresh(&view->record);
    note_running(view);
    const char *endpoint = get_fact(view, "endpoint");
    if (view->record.state != RUN_ALIVE || !view->record.is_own)
        return NULL;
    if (strncmp(endpoint, PREFIX, strlen(PREFIX)) != 0)
        return is_on_network(endpoint) ? endpoint : NULL;
    return access(disk_folder_of(endpoint + strlen(PREFIX), folder), X_OK) == 0 ? endpoint : NULL;
}

static int follow_record(void *arg, struct err *err)
{
    struct run_view *view = arg;
    const char *endpoint = find_endpoint(view);
    if (view->record.state != RUN_ALIVE)
        return err_set(err, ERR_UNREACHABLE, "the run in %s has ended", view->folder);
    return endpoint ? connection_move(view->connection, endpoint, err) : 0;
}

struct connection *run_view_connect(struct run_view *view)
{
    const struct args *args = view->session->args;
    const char *endpoint = find_endpoint(view);
    if (!endpoint)
        return NULL;
    if (view->connection)
        return view->connection;
    if (run_view_open_endpoint(view->folder, endpoint, view->connect_ms, &view->connection, NULL))
        return NULL;
    connection_set_check(view->connection, follow_record, view);
    view->session->is_link_settled |= !args_has(args, "broker") && !args_has(args, "keys");
    return view->connection;
}

/* ---- the stored status ---- */

static void replace_string(cJSON *object, const char *key, const char *value)
{
    cJSON_DeleteItemFromObjectCaseSensitive(object, key);
    message_put_string(object, key, value);
}

/* The record of a run that ended long ago may describe other results than the folder has now. */
static int read_files(const struct run_view *view, cJSON **json, struct err *err)
{
    struct job *outline = view->was_running || !source_is_folder(view->folder)
                              ? job_outline_parse(message_get(view->record.facts, "job"))
                              : NULL;
    if (!outline)
        return folder_status_read(view->folder, json, err);
    *json = folder_status_read_outlined(view->folder, outline);
    job_destroy(outline);
    return 0;
}

/* Returns the state of a job whose run is recorded as alive, and appends why no more is known. */
static enum job_state describe_running(const struct run_view *view, struct buf *reason)
{
    const char *host = get_fact(view, "host");
    if (view->record.state == RUN_ELSEWHERE) {
        buf_printf(reason,
                   "the run was started on %s; this is its stored progress. To see whether it is "
                   "still working, repeat this command there",
                   host);
    } else if (!view->record.is_own) {
        buf_printf(reason, "another user's run is working on %s; this is its stored progress",
                   host);
    } else if (*get_fact(view, "endpoint")) {
        buf_printf(reason,
                   "the run on %s does not answer, and may be suspended; this is its stored "
                   "progress",
                   host);
    } else {
        buf_printf(reason, "the run on %s is preparing the job", host);
        return JOB_QUEUED;
    }
    return JOB_RUNNING;
}

/* The folder is named as the caller knows it, since it may have been moved or copied. */
static void format_resume(const struct run_view *view, struct buf *command)
{
    char here[PATH_MAX], path[PATH_MAX];
    const char *directory = get_fact(view, "directory"), *folder = view->folder;
    if (!view->record.is_own || !getcwd(here, sizeof here) || !realpath(folder, path))
        return;
    if (strcmp(directory, here) != 0) {
        buf_printf(command, "cd %s && ", SHELL_WORD(directory));
        folder = path;
    }
    buf_printf(command, "%s -o %s%s", get_fact(view, "command"), SHELL_WORD(folder),
               get_fact(view, "command_end"));
}

/* Returns the state of an unfinished job whose run is over, and appends what has happened. */
static enum job_state describe_stopped(const struct run_view *view, struct buf *reason)
{
    const cJSON *last = message_get(view->record.facts, "status");
    const char *host = get_fact(view, "host");
    if (view->record.state == RUN_KILLED)
        buf_printf(reason, "the run on %s was killed, or that machine was restarted", host);
    else
        buf_printf(reason, "the run on %s has ended: %s", host, get_fact(view, "message"));
    if (strcmp(get_fact(view, "caller"), "Python") == 0)
        buf_str(reason, "; it continues if its Python script is run again");
    else if (!view->record.is_own)
        buf_str(reason, "; its owner can resume it by repeating the command `hillsweep run`");
    return last ? job_state_parse(message_get_string(last, "state", "")) : JOB_PAUSED;
}

/* Corrects what the files say by what the record says. A folder that is locked although its
 * recorded run is over is in use by another program. */
static void apply_record(const struct run_view *view, struct run_status *s)
{
    const enum run_state run = view->record.state;
    const enum job_state stored = job_state_parse(message_get_string(s->json, "state", ""));
    const bool is_over = run == RUN_ENDED || run == RUN_KILLED;
    const bool has_just_failed = view->was_running && s->exit_code != 0 &&
                                 s->exit_code != ERR_POINTS_FAILED && run == RUN_ENDED;
    if (run == RUN_UNRECORDED ||
        (!has_just_failed && (stored == JOB_DONE || (is_over && stored == JOB_RUNNING))))
        return;
    struct buf reason = {0};
    const enum job_state state =
        is_over ? describe_stopped(view, &reason) : describe_running(view, &reason);
    char *text AUTO_FREE = buf_take(&reason);
    text_replace_controls(text);
    replace_string(s->json, "state", job_state_name(state));
    replace_string(s->json, "reason", text);
    if (is_over)
        format_resume(view, &s->resume);
}

static int finish_status(const struct run_view *view, struct run_status *s, struct err *err)
{
    if (status_read(s->json, &s->job, err)) {
        run_status_fini(s);
        return -1;
    }
    if (view->record.state != RUN_UNRECORDED)
        replace_string(s->json, "host", get_fact(view, "host"));
    if (s->resume.len > 0) {
        struct buf reason AUTO_FINI = {0};
        buf_printf(&reason, "%s; to resume it, run: %s", s->job.reason, buf_text(&s->resume));
        replace_string(s->json, "reason", buf_text(&reason));
    }
    s->is_running = view->record.state == RUN_ALIVE || s->job.state == JOB_RUNNING;
    if (s->job.state == JOB_DONE || view->record.state != RUN_ENDED)
        s->exit_code = status_exit_code(&s->job);
    return 0;
}

int run_view_read_stored(struct run_view *view, struct run_status *out, struct err *err)
{
    run_record_refresh(&view->record);
    note_running(view);
    const cJSON *facts = view->record.facts, *last = message_get(facts, "status");
    *out = (struct run_status){.exit_code = (uint8_t)message_get_integer(facts, "exit_code", 0)};
    if (last && view->was_running && view->record.is_own)
        out->json = cJSON_Duplicate(last, true);
    else if (read_files(view, &out->json, err))
        return -1;
    apply_record(view, out);
    return finish_status(view, out, err);
}

int run_view_read_status(struct run_view *view, struct run_status *out, struct err *err)
{
    struct connection *connection = run_view_connect(view);
    *out = (struct run_status){.is_live = true};
    if (connection &&
        call_broker(connection, "status", call_args_for_job(RUN_JOB_ID), &out->json, err) == 0)
        return finish_status(view, out, err);
    return run_view_read_stored(view, out, err);
}

void run_status_fini(struct run_status *status)
{
    cJSON_Delete(status->json);
    buf_fini(&status->resume);
    *status = (struct run_status){0};
}
