/* verify: has the broker look at every stored byte of a job, and waits until what was damaged has
 * been computed again. For the folder of a run the private broker and worker are started for it. */
#include "common/base/clock.h"
#include "common/base/random.h"
#include "client/connection/call.h"
#include "client/commands/command.h"
#include "client/commands/verify_copy.h"
#include "client/connection/follow.h"
#include "client/local/processes.h"
#include "common/protocol/message/message.h"
#include "common/results/file_names.h"
#include "client/connection/connection.h"
#include "client/results/manifest.h"
#include "client/results/old_sweep.h"
#include "client/results/source.h"
#include "client/local/signals.h"
#include "client/terminal/text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    FIRST_MS = 10,
    LONGEST_MS = 500,
    LISTED = 10, /* damaged tiles that are named */
};

/* What the broker has found so far (PROTOCOL, section 5). */
struct report {
    char state[16], reason[512];
    int64_t total, checked, damaged, repaired, differ;
    int64_t forgotten; /* damaged ones that a broker which was started again does not know of */
    struct buf tiles, mended, kept; /* as words */
};

struct verification {
    struct session *session;
    struct connection *connection;
    struct processes *processes; /* for a folder */
    char label[128];             /* "job 7" or the folder */
    int64_t until_ms, open;      /* open: tiles that were not done when it began */
    bool said;
    struct progress progress; /* tells when the broker is away */
    struct buf json;
    struct report report;
};

static void list_tiles(const cJSON *damaged, struct buf *out)
{
    size_t n = 0;
    buf_clear(out);
    for (const cJSON *t = message_first(damaged); t; t = t->next, n++)
        if (n < LISTED)
            buf_printf(out, "%s%.0f", n ? ", " : "", cJSON_GetNumberValue(t));
    if (n > LISTED)
        buf_printf(out, " and %zu more", n - LISTED);
}

static void list_mended(const cJSON *mended, struct buf *out)
{
    buf_clear(out);
    for (const cJSON *m = message_first(mended); m; m = m->next) {
        int64_t n = message_get_integer(m, "count", 1);
        buf_printf(out, "%s%s", out->len ? ", " : "", message_get_string(m, "file", "?"));
        if (n > 1)
            buf_printf(out, " (%" PRId64 " tiles)", n);
    }
}

static void list_kept(const cJSON *mended, struct buf *out)
{
    buf_clear(out);
    for (const cJSON *m = message_first(mended); m; m = m->next)
        if (message_get(m, "kept_as"))
            buf_printf(out, "%s%s", out->len ? ", " : "", message_get_string(m, "kept_as", "?"));
}

static int read_report(const struct buf *json, struct report *r, struct err *err)
{
    cJSON *tree;
    if (call_parse_reply(json, &tree, err))
        return -1;
    snprintf(r->state, sizeof r->state, "%s", message_get_string(tree, "state", ""));
    snprintf(r->reason, sizeof r->reason, "%s", message_get_string(tree, "reason", ""));
    r->total = message_get_integer(tree, "tiles_total", 0);
    r->checked = message_get_integer(tree, "tiles_checked", 0);
    int64_t damaged = message_get_integer(tree, "tiles_damaged", 0);
    if (damaged >= r->damaged) {
        r->damaged = damaged;
        list_tiles(message_get(tree, "damaged"), &r->tiles);
    }
    r->forgotten = r->damaged - damaged;
    r->repaired = message_get_integer(tree, "tiles_repaired", 0);
    r->differ = message_get_integer(tree, "tiles_differ", 0);
    list_mended(message_get(tree, "mended"), &r->mended);
    list_kept(message_get(tree, "mended"), &r->kept);
    cJSON_Delete(tree);
    return 0;
}

/* Whether it is over. A broker that was started again calls it done while tiles that were found
 * damaged before are open, so the job is asked, too. */
static int look_for_end(struct verification *v, const char *job, bool *over, struct err *err)
{
    struct report *r = &v->report;
    struct job_status view;
    struct buf status AUTO_FINI = {0};
    *over = strcmp(r->state, "failed") == 0;
    if (strcmp(r->state, "done") != 0)
        return 0;
    int rc = follow_find_job(v->connection, job, &view, &status, err);
    bool whole = rc == 0 && (int64_t)view.tiles_total - view.tiles_done <= v->open;
    if (whole)
        r->repaired += r->forgotten;
    *over = whole || (rc == 0 && status_ended(&view));
    return rc;
}

static int timed_out(const struct verification *v, struct err *err)
{
    const struct report *r = &v->report;
    err_set(err, ERR_TIMED_OUT,
            "the time limit expired while verifying %s: %" PRId64 " of %" PRId64
            " tiles (blocks of the grid) are checked, and %" PRId64 " of the %" PRId64
            " damaged tiles are recomputed",
            v->label, r->checked, r->total, r->repaired, r->damaged);
    return err_hint(err, "the broker continues the check; repeat the command to follow it");
}

static void say_damage(struct verification *v)
{
    const struct report *r = &v->report;
    if (v->said || strcmp(r->state, "repairing") != 0)
        return;
    v->said = true;
    session_say(v->session, "%s: recomputing %" PRId64 " damaged block%s of the grid", v->label,
                r->damaged, r->damaged == 1 ? "" : "s");
}

/* Asks under one key until the broker says that it is over. */
static int follow(struct verification *v, uint32_t id, struct err *err)
{
    char key[24], job[16];
    bool over = false;
    struct buf notice AUTO_FINI = {0};
    int64_t pause = FIRST_MS;
    snprintf(job, sizeof job, "%" PRIu32, id);
    snprintf(key, sizeof key, "%016" PRIx64, random_u64() | 1);
    int rc;
    for (;;) {
        cJSON *args = call_args_for_job(id);
        message_put_string(args, "key", key);
        rc = call_send(v->connection, "verify", args, &v->json, err);
        if (rc == 0)
            rc = read_report(&v->json, &v->report, err);
        if (rc == 0)
            rc = look_for_end(v, job, &over, err);
        if (rc != 0 || over)
            break;
        say_damage(v);
        if (clock_now_ms() >= v->until_ms) {
            rc = timed_out(v, err);
            break;
        }
        rc = connection_pause(v->connection, pause, &notice, err) < 0 ? -1 : 0;
        if (rc != 0)
            break;
        pause = 2 * pause < LONGEST_MS ? 2 * pause : LONGEST_MS;
    }
    if (rc != 0 && err->code == ERR_UNREACHABLE && clock_now_ms() >= v->until_ms)
        rc = timed_out(v, err);
    return rc;
}

/* --- the answer ------------------------------------------------------------------------------ */

static void print_report(struct verification *v)
{
    struct report *r = &v->report;
    char tiles[TEXT_MAX];
    int64_t checked = r->checked > v->open ? r->checked - v->open : 0;
    printf("%s: %s tile%s checked", v->label, count_format((uint64_t)checked, tiles),
           checked == 1 ? "" : "s");
    if (r->damaged == 0 && r->mended.len == 0)
        printf(", and all are intact");
    if (r->damaged > 0)
        printf("; %s: tile%s %s", r->repaired == r->damaged ? "damaged and recomputed" : "damaged",
               r->damaged == 1 ? "" : "s", buf_text(&r->tiles));
    if (r->mended.len > 0)
        printf("; repaired: %s", buf_text(&r->mended));
    if (v->open > 0)
        printf("; not solved yet: %s", count_format((uint64_t)v->open, tiles));
    printf("\n");
    if (r->kept.len > 0)
        printf("some files may contain your own changes, so they were kept as %s\n",
               buf_text(&r->kept));
}

static int conclude(struct verification *v, struct err *err)
{
    const struct report *r = &v->report;
    if (v->session->json)
        session_print_json(&v->json);
    else if (strcmp(r->state, "done") == 0)
        print_report(v);
    if (strcmp(r->state, "failed") == 0) {
        err_set(err, ERR_STORAGE, "%s could not be checked: %s", v->label, r->reason);
        return err_hint(
            err, "restore the file, or %s",
            v->processes != NULL
                ? "solve the job again in a new folder with `hillsweep run JOB.json -o DIR`"
                : "delete the job and submit it again");
    }
    if (r->repaired < r->damaged) {
        err_set(err, ERR_STORAGE,
                "%s was cancelled, has failed or is read-only, so %" PRId64
                " damaged tiles (blocks of the grid) cannot be recomputed",
                v->label, r->damaged - r->repaired);
        return err_hint(err, "the points in those tiles are marked as unsolved (0) in status.npy");
    }
    if (r->differ > 0) {
        err_set(err, ERR_OTHER,
                "in %s, the recomputed results of %" PRId64
                " tiles (blocks of the grid) differ from the original results",
                v->label, r->differ);
        return err_hint(err,
                        "either the old or the new results came from a faulty machine or from "
                        "another version of hillsweep; `hillsweep workers` lists the machines");
    }
    return 0;
}

static int verify(struct verification *v, const char *word, struct err *err)
{
    struct job_status view;
    int rc = follow_find_job_to_change(v->connection, word, &view, &v->json, err);
    if (rc == 0 && !*v->label)
        status_label(&view, v->label);
    if (rc == 0) {
        v->open = (int64_t)view.tiles_total - view.tiles_done;
        rc = follow(v, view.id, err);
    }
    return rc ? rc : conclude(v, err);
}

/* --- where the job lies ---------------------------------------------------------------------- */

static int verify_job(struct verification *v, const char *word, struct err *err)
{
    struct signals signals;
    if (signals_open(&signals, SIGNALS_ENDING, err))
        return -1;
    int rc = session_link(v->session, &v->connection, err);
    if (rc == 0) {
        connection_watch(v->connection, signals.fd, signals_interrupt, &signals);
        connection_set_end(v->connection, v->until_ms);
        connection_on_silence(v->connection, progress_silence, &v->progress);
        rc = verify(v, word, err);
        connection_close(v->connection);
    }
    signals_close(&signals);
    return rc;
}

static int wake_processes(void *arg, struct err *err)
{
    struct verification *v = arg;
    if (processes_wake(v->processes, err))
        return -1;
    return connection_move(v->connection, v->processes->dir.endpoint, err);
}

static int verify_folder(struct verification *v, const char *path, struct err *err)
{
    struct run_folder folder;
    struct processes processes;
    if (run_folder_open_whole(path, &folder, err))
        return -1;
    old_sweep_report(v->session, folder.path, &folder.displaced);
    struct processes_plan plan = {.data = folder.data,
                                  .results = folder.path,
                                  .quiet = v->session->quiet || v->session->json};
    v->processes = &processes;
    snprintf(v->label, sizeof v->label, "%.127s", folder.path);
    int rc = processes_start(&processes, &plan, err);
    if (rc == 0) {
        rc = connection_open(processes.dir.endpoint, "hillsweep verify", NULL, CONNECTION_FOREVER,
                             &v->connection, err);
        if (rc == 0) {
            connection_set_end(v->connection, CONNECTION_FOREVER);
            connection_watch(v->connection, processes.events_fd, wake_processes, v);
            rc = verify(v, "1", err);
            connection_close(v->connection);
        }
        processes_end(&processes, rc != 0);
    }
    /* A recomputed tile has a new record, which must not be taken for a change by the user. The
     * manifest of an unfinished run does not list the records. */
    if (v->open == 0 && (v->report.damaged > 0 || v->report.mended.len > 0))
        manifest_extend(folder.path, FILE_NAME_RECORDS);
    run_folder_close(&folder);
    return rc;
}

int command_verify(struct session *s, struct err *err)
{
    const char *word = s->args->words[0], *timeout = args_value(s->args, "timeout");
    int64_t ms = 0;
    if (timeout && duration_parse(timeout, &ms, err))
        return -1;
    struct verification v = {.session = s,
                             .until_ms = timeout ? clock_now_ms() + ms : CONNECTION_FOREVER};
    session_progress(s, &v.progress);
    char beside[RUN_FOLDER_PATH_MAX];
    if (source_has_results(word, beside))
        word = beside;
    if (verify_copy_applies(word))
        return verify_copy_run(s, word, err);
    bool folder = word == beside || run_folder_is(word);
    int rc = folder ? verify_folder(&v, word, err) : verify_job(&v, word, err);
    if (rc && !folder)
        source_explain(word, err);
    buf_fini(&v.json);
    buf_fini(&v.report.tiles);
    buf_fini(&v.report.mended);
    buf_fini(&v.report.kept);
    return rc;
}
