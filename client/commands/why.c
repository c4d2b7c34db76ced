/* why: see why.h. */
#include "client/commands/why.h"

#include "client/connection/call.h"
#include "client/commands/command.h"
#include "client/commands/status.h"
#include "client/results/caveats.h"
#include "client/results/run_absences.h"
#include "client/results/run_start.h"
#include "client/terminal/shell_word.h"
#include "common/cli/wrap.h"
#include "client/terminal/text.h"
#include "common/results/point_failure.h"

#include <stdio.h>
#include <string.h>

/* Solver threads that use this share of their time are what limits a job. */
#define BUSY_SHARE 0.7
/* Storage has used up its budget, or nearly. */
#define FULL_SHARE 0.9
/* Seconds' worth of points that may be on their way without anybody waiting for the network: the
 * count is as old as the last heartbeat. */
#define ON_THEIR_WAY_S 1.0
#define LATE_S         5.0

struct facts {
    const cJSON *all, *workers, *tiles;
    const char *endpoint;
    struct why *why;
    const char *folder; /* of a run, which has no endpoint for further workers; or NULL */
};

static long long worker_fact(const struct facts *f, const char *key)
{
    return f->workers ? (long long)message_get_integer(f->workers, key, 0) : 0;
}

static long long tile_fact(const struct facts *f, const char *key)
{
    return f->tiles ? (long long)message_get_integer(f->tiles, key, 0) : 0;
}

static struct why_finding *find(const struct facts *f, const char *kind, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

static struct why_finding *find(const struct facts *f, const char *kind, const char *fmt, ...)
{
    struct why *why = f->why;
    struct why_finding *found = &why->findings[why->count < WHY_MAX ? why->count++ : WHY_MAX - 1];
    *found = (struct why_finding){.kind = kind};
    FORMAT_ARGUMENTS(found->text, sizeof found->text, fmt);
    return found;
}

static void advise(struct why_finding *found, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

static void advise(struct why_finding *found, const char *fmt, ...)
{
    FORMAT_ARGUMENTS(found->advice, sizeof found->advice, fmt);
}

static void advise_listing(const struct facts *f, struct why_finding *found)
{
    advise(found, "hillsweep workers%s%s", f->folder ? " " : "",
           f->folder ? SHELL_WORD(f->folder) : "");
}

static void advise_more_workers(const struct facts *f, struct why_finding *found)
{
    if (f->folder && strncmp(f->endpoint, "tcp:", 4) == 0) /* only a sweep uses the network */
        advise(found, "`squeue` lists the workers, and why any of them wait; if none do, interrupt the sweep, and repeat it with more --nodes");
    else if (f->folder)
        advise(found, "to add machines, interrupt the run, and repeat it with more names in --on");
    else
        advise(found, "hillsweep-worker --broker %s", f->endpoint);
}

static void advise_resuming(const struct facts *f, struct why_finding *found)
{
    if (f->folder)
        advise(found, "once the run has ended, repeat its command");
    else
        advise(found, "hillsweep resume %u", f->why->view.id);
}

static const char *plural(long long n)
{
    return n == 1 ? "" : "s";
}

/* "1 worker", "3 workers" */
static char *workers(long long n, char out[TEXT_MAX])
{
    snprintf(out, TEXT_MAX, "%lld worker%s", n, plural(n));
    return out;
}

static void judge_ended(const struct facts *f)
{
    const struct job_status *v = &f->why->view;
    char number[TEXT_MAX];
    snprintf(number, sizeof number, "%u", v->id);
    if (v->state == JOB_DONE)
        advise(find(f, "done", "the job is done"), "hillsweep results %s -o FILE.npy",
               f->folder ? SHELL_WORD(f->folder) : number);
    else if (v->state == JOB_CANCELLED)
        advise_resuming(
            f, find(f, "cancelled", "the job was cancelled; the points stored so far are kept"));
    else
        find(f, "failed", "the job has failed: %s",
             *v->reason ? v->reason : "the broker gave no reason");
}

static void judge_storage(const struct facts *f)
{
    const char *reason = message_get_string(f->all, "storage", "");
    if (*reason)
        advise(find(f, "storage", "the broker cannot write the results: %s", reason),
               "free space on the broker's disk; the job then resumes within seconds");
}

/* A broker of 0.2 does not say why its workers rest. */
static void judge_resting(const struct facts *f)
{
    char text[TEXT_MAX];
    long long paused = worker_fact(f, "paused"), resting = worker_fact(f, "resting") - paused;
    const char *reason = message_get_string(f->workers, "rest_reason", "");
    if (paused > 0)
        advise(find(f, "resting", "%s %s paused by an administrator", workers(paused, text),
                    paused == 1 ? "is" : "are"),
               "hillsweep workers resume all");
    if (resting > 0)
        advise_listing(f, find(f, "resting", "%s currently accept%s no work%s%s",
                               workers(resting, text), resting == 1 ? "s" : "", *reason ? ": " : "",
                               reason));
}

static void judge_refused(const struct facts *f)
{
    const long long others = worker_fact(f, "refused") - 1;
    char more[64] = "";
    if (others > 0)
        snprintf(more, sizeof more, " and on %lld other machine%s", others, plural(others));
    if (others >= 0)
        advise_listing(f, find(f, "refused", "a worker was refused on %s%s: %s",
                               message_get_string(f->workers, "refused_host", ""), more,
                               message_get_string(f->workers, "refusal", "")));
}

/* What keeps workers away. */
static void judge_workers(const struct facts *f)
{
    char text[TEXT_MAX];
    long long banned = worker_fact(f, "banned"), silent = worker_fact(f, "silent");
    long long sharing = worker_fact(f, "sharing");
    if (worker_fact(f, "connected") == 0)
        advise_more_workers(f, find(f, "no_workers", "no worker is connected"));
    judge_refused(f);
    if (banned > 0)
        advise_listing(f, find(f, "banned", "%s no longer receive%s work from this job: %s",
                               workers(banned, text), banned == 1 ? "s" : "",
                               message_get_string(f->workers, "ban_reason", "")));
    if (silent > 0)
        find(f, "silent", "%s stopped answering; the unfinished work is reassigned within 4 s",
             workers(silent, text));
    judge_resting(f);
    if (sharing > 0)
        find(f, "others", "%s share%s the processor with other programs: %s",
             workers(sharing, text), sharing == 1 ? "s" : "",
             message_get_string(f->workers, "sharing_reason", ""));
}

/* Processor time is divided between owners first, then between an owner's jobs. */
static void judge_share(const struct facts *f, long long beside)
{
    long long owners = (long long)message_get_integer(f->all, "owners_beside", 0);
    long long own = (long long)message_get_integer(f->all, "own_jobs_beside", beside);
    const struct job_status *v = &f->why->view;
    char with_owners[64] = "", with_jobs[64] = "";
    if (owners > 0)
        snprintf(with_owners, sizeof with_owners, "%lld other user%s%s", owners, plural(owners),
                 own > 0 ? " and " : "");
    if (own > 0)
        snprintf(with_jobs, sizeof with_jobs, "%lld other job%s%s", own, plural(own),
                 owners > 0 ? " of the same owner" : "");
    advise(find(f, "shared",
                "the job gets only 1/%lld of the workers' time, because it shares the workers with "
                "%s%s at the same priority",
                (owners + 1) * (own + 1), with_owners, with_jobs),
           "hillsweep priority %u %d", v->id, v->priority + 1);
}

/* Returns whether long points or costly setups keep the job from its share of the workers. */
static bool judge_obstacles(const struct facts *f)
{
    char text[TEXT_MAX];
    const long long suspending = worker_fact(f, "suspending"), staying = worker_fact(f, "staying");
    const long long unable = worker_fact(f, "cannot_suspend"), blocked = worker_fact(f, "blocked");
    if (suspending > 0)
        find(f, "suspended",
             "long points of this job are suspended on %s while other jobs have their turn; "
             "they will continue where they stopped",
             workers(suspending, text));
    if (unable > 0)
        advise_more_workers(
            f, find(f, "long_points",
                    "long points of other jobs occupy %s with too little memory or too few spare "
                    "threads to suspend them; this job may have to wait until they end",
                    workers(unable, text)));
    if (blocked > unable)
        find(f, "long_points",
             "long points of other jobs occupy %s; this job waits there for its turn, or until "
             "they end",
             workers(blocked - unable, text));
    if (staying > 0)
        find(f, "setups",
             "%s will first continue with other jobs, because switching between large models "
             "would repeat their setup",
             workers(staying, text));
    return blocked + staying > 0;
}

/* What other jobs take. */
static void judge_others(const struct facts *f)
{
    long long before = (long long)message_get_integer(f->all, "jobs_before", 0);
    long long beside = (long long)message_get_integer(f->all, "jobs_beside", 0);
    long long above = (long long)message_get_integer(f->all, "priority_before", 0);
    const struct job_status *v = &f->why->view;
    if (worker_fact(f, "connected") == 0)
        return;
    if (before > 0)
        advise(
            find(
                f, "priority",
                "job %lld%s runs first, because its priority (%lld) is higher than this job's (%d)",
                (long long)message_get_integer(f->all, "job_before", 0),
                before > 1 ? ", among others," : "", above, v->priority),
            "hillsweep priority %u %lld", v->id, above < 1000 ? above + 1 : 1000);
    if (judge_obstacles(f))
        return;
    if (beside > 0)
        judge_share(f, beside);
    long long here = worker_fact(f, "here"), queued = worker_fact(f, "queued");
    long long busy = queued + (tile_fact(f, "open") > 0 ? worker_fact(f, "elsewhere") : 0);
    char text[TEXT_MAX];
    if (before == 0 && beside == 0 && here == queued && busy > 0)
        find(f, "busy", "%s %s still busy with other jobs", workers(busy, text),
             busy == 1 ? "is" : "are");
}

static void judge_restart(const struct facts *f)
{
    char text[TEXT_MAX];
    long long held = tile_fact(f, "held");
    if (held > 0)
        find(f, "restart",
             "the broker was restarted; it keeps %lld block%s of the grid reserved for up to %s, "
             "so that the workers that were solving them can reconnect",
             held, plural(held), duration_format(message_get_number(f->all, "hold_s", 0), text));
}

static void judge_line(const struct facts *f)
{
    const cJSON *line = message_get(f->all, "interrupted_line");
    char longest[TEXT_MAX], needed[TEXT_MAX];
    if (line == NULL)
        return;
    const char *at = message_get_string(line, "at", "");
    const long long count = (long long)message_get_integer(line, "count", 0);
    advise(find(f, "long_line",
                "the line of \"carry\"%s%.150s was interrupted %lld time%s before it stored "
                "its next point; a point needs about %s, and the longest attempt lasted %s",
                *at ? " at " : "", at, count, plural(count),
                duration_format(message_get_number(line, "needed_s", 0), needed),
                duration_format(message_get_number(line, "longest_s", 0), longest)),
           "the line continues from its stored points; a worker must run for one whole point and "
           "a few more seconds");
}

/* Returns whether a point was named. */
static bool judge_slow_points(const struct facts *f)
{
    const cJSON *list = message_get(f->all, "slow_points");
    struct why_finding *found = NULL;
    for (const cJSON *point = list ? list->child : NULL; point; point = point->next) {
        char used[TEXT_MAX];
        const char *at = message_get_string(point, "at", "");
        found = find(f, "slow_point",
                     "the point%s%s is still unfinished after %s of processor time",
                     *at ? " at " : "", at,
                     duration_format(message_get_number(point, "processor_s", 0), used));
    }
    if (found && !message_get_bool(f->all, "has_carry", false) && f->why->view.points_done > 0)
        advise(found, "to give up on slow points, solve the job with a lower \"max_steps\", and "
                      "reuse the stored points with --from");
    return found != NULL;
}

/* Towards the end there is less to hand out than there are hands. */
static void judge_end(const struct facts *f)
{
    char text[TEXT_MAX];
    double oldest = message_get_number(f->all, "oldest_lease_s", 0);
    long long leased = tile_fact(f, "leased"), cut = tile_fact(f, "cut");
    if (cut > 0)
        find(f, "killers",
             "workers crashed while solving %lld block%s of the grid; the broker is splitting %s "
             "to find the faulty points",
             cut, plural(cut), cut == 1 ? "it" : "them");
    if (tile_fact(f, "open") + tile_fact(f, "split") == 0 && leased > 0 &&
        worker_fact(f, "here") > 0 && worker_fact(f, "queued") == worker_fact(f, "here"))
        find(f, "stragglers",
             "all remaining points are assigned to workers, but those workers must first finish "
             "work for other jobs");
    else if (tile_fact(f, "open") + tile_fact(f, "split") == 0 && leased > 0)
        find(f, "stragglers",
             "the job's last %lld block%s of the grid %s being solved%s", leased,
             plural(leased), leased == 1 ? "is" : "are",
             oldest > LATE_S ? ", and idle workers may duplicate the slowest" : "");
    if (!judge_slow_points(f) && oldest > LATE_S)
        find(f, "straggler",
             "the slowest block of the grid was assigned to a worker %s ago, and is still "
             "unfinished",
             duration_format(oldest, text));
}

/* What limits a job that is being solved. Points of tiles that wait half-way for the processor are
 * not on their way. */
static void judge_pace(const struct facts *f)
{
    char text[TEXT_MAX], more[TEXT_MAX];
    const struct job_status *v = &f->why->view;
    long long here = worker_fact(f, "here"), threads = worker_fact(f, "threads_here");
    if (here == 0 || v->rate <= 0)
        return;
    double share =
        threads > 0 ? message_get_number(f->workers, "cpu_threads", 0) / (double)threads : 0;
    double waiting = message_get_number(f->all, "points_on_their_way", 0);
    if (worker_fact(f, "without_window") > 0 ||
        message_get_number(f->all, "sink_share", 0) > FULL_SHARE)
        find(f, "disk",
             "the disk is the bottleneck: the broker writes results more slowly than %s compute%s "
             "them; more workers would not help",
             workers(here, text), here == 1 ? "s" : "");
    else if (share >= BUSY_SHARE)
        advise_more_workers(
            f, find(f, "solver",
                    "computing is the bottleneck: %lld thread%s on %s %s busy %.0f%% of the time; "
                    "more workers would make the job faster",
                    threads, plural(threads), workers(here, text), threads == 1 ? "is" : "are",
                    100 * share));
    else if (worker_fact(f, "sharing") == 0 && waiting > ON_THEIR_WAY_S * v->rate)
        find(f, "wire",
             "the network is the bottleneck: %s solved points are waiting to be transferred to the "
             "broker, which will take %s at the current rate",
             count_format((uint64_t)waiting, text), duration_format(waiting / v->rate, more));
    else
        advise_listing(
            f, find(f, "processors",
                    "the workers are not running at full speed: %lld solver thread%s on %s "
                    "computed for only %.0f%% of %s time, because of other programs, the option "
                    "--limit, or waiting for work",
                    threads, plural(threads), workers(here, text), 100 * share,
                    threads == 1 ? "its" : "their"));
}

static void judge_live(const struct facts *f)
{
    const struct job_status *v = &f->why->view;
    if (v->state == JOB_PAUSED)
        advise_resuming(f, find(f, "paused", "the job was paused by a user"));
    judge_storage(f);
    judge_line(f);
    judge_workers(f);
    if (v->state != JOB_PAUSED) {
        judge_others(f);
        judge_restart(f);
        judge_end(f);
        judge_pace(f);
    }
    if (f->why->count > 0)
        return;
    if (tile_fact(f, "open") + tile_fact(f, "split") == 0 && tile_fact(f, "arrived") > 0)
        find(f, "writing", "all points are solved; the last results are being written");
    else if (worker_fact(f, "here") > 0)
        find(f, "beginning", "the workers have just started on the job");
    else
        find(f, "beginning", "the job is about to start");
}

static int judge_all(const cJSON *facts, const char *endpoint, const char *folder, struct why *out,
                     struct err *err)
{
    const cJSON *status = message_get(facts, "status");
    struct facts f = {
        facts, message_get(facts, "workers"), message_get(facts, "tiles"), endpoint, out, folder};
    out->count = 0;
    if (!status || status_read(status, &out->view, err))
        return err_set(err, ERR_OTHER,
                       "the broker's answer does not contain the status of the job");
    if (status_ended(&out->view))
        judge_ended(&f);
    else
        judge_live(&f);
    if (*out->view.first_failure)
        find(&f, "failed_points", "reason for the first failed point: %s", out->view.first_failure);
    if (point_failure_is_abandoned(out->view.first_failure))
        advise_resuming(&f, &out->findings[out->count - 1]);
    return 0;
}

int why_judge(const cJSON *facts, const char *endpoint, struct why *out, struct err *err)
{
    return judge_all(facts, endpoint, NULL, out, err);
}

/* --- the command ----------------------------------------------------------------------------- */

static void print_why(const struct why *why)
{
    char done[TEXT_MAX], total[TEXT_MAX], rate[TEXT_MAX];
    const struct job_status *v = &why->view;
    struct buf line AUTO_FINI = {0};
    buf_str(&line, STATUS_LABEL(v));
    if (*v->name)
        buf_printf(&line, " \"%s\"", v->name);
    buf_printf(&line, " is %s, %s of %s points", job_state_name(v->state),
               count_format(v->points_done, done), count_format(v->points_total, total));
    if (v->state == JOB_RUNNING && v->rate > 0)
        buf_printf(&line, ", %s", rate_format(v->rate, rate));
    wrap_line(stdout, buf_text(&line), 4);
    for (size_t i = 0; i < why->count; i++) {
        const struct why_finding *found = &why->findings[i];
        buf_clear(&line);
        buf_printf(&line, "- %s", found->text);
        wrap_line(stdout, buf_text(&line), 2);
        buf_clear(&line);
        buf_printf(&line, "    %s", found->advice);
        if (strncmp(found->advice, "hillsweep", 9) == 0) /* to be copied */
            printf("%s\n", buf_text(&line));
        else if (*found->advice)
            wrap_line(stdout, buf_text(&line), 4);
    }
}

static void print_why_json(const struct session *s, const cJSON *facts, const struct why *why)
{
    cJSON *out = cJSON_CreateObject();
    message_put_integer(out, "id", why->view.id);
    message_put_string(out, "owner", why->view.owner);
    message_put(out, "facts", cJSON_Duplicate(facts, true));
    cJSON *findings = message_put_array(out, "findings");
    for (size_t i = 0; i < why->count; i++) {
        cJSON *o = message_add_object(findings);
        message_put_string(o, "kind", why->findings[i].kind);
        message_put_string(o, "text", why->findings[i].text);
        message_put_string(o, "advice", why->findings[i].advice);
    }
    session_answer(s, out);
}

static void add_infinite_errors(void *why, const char *text)
{
    find(&(struct facts){.why = why}, "infinite_errors", "%s", text);
}

static void judge_solutions(struct connection *connection, struct why *why)
{
    struct buf text AUTO_FINI = {0};
    if (caveats_describe_job(connection, &why->view, CAVEATS_EXPLAIN, &text) > 0)
        find(&(struct facts){.why = why}, "no_solution", "%s", buf_text(&text));
    caveats_describe_infinite_errors(connection, &why->view, add_infinite_errors, why);
}

static void print_answer(const struct session *s, const cJSON *facts, const struct why *why)
{
    if (s->json)
        print_why_json(s, facts, why);
    else
        print_why(why);
}

static void judge_stored_solutions(const char *folder, struct why *why)
{
    struct source results;
    struct buf text AUTO_FINI = {0};
    if (source_open_folder(folder, &results, NULL) != 0)
        return;
    if (caveats_describe_missing(&results, CAVEATS_EXPLAIN, &text) > 0)
        find(&(struct facts){.why = why}, "no_solution", "%s", buf_text(&text));
    infinite_errors_describe(&results, add_infinite_errors, why);
    source_close(&results);
}

/* Without the run's broker, the only facts are those of the status. */
static int explain_stored(struct run_view *run, struct err *err)
{
    struct run_status status;
    if (run_view_read_stored(run, &status, err))
        return -1;
    struct why why = {.view = status.job};
    cJSON *facts = cJSON_CreateObject();
    message_put(facts, "status", cJSON_Duplicate(status.json, true));
    message_put_object(facts, "workers");
    message_put_object(facts, "tiles");
    int rc = 0;
    if (status.job.state != JOB_DONE)
        find(&(struct facts){.why = &why}, "run", "%s",
             *status.job.reason ? status.job.reason : "another command is working in the folder");
    else if ((rc = judge_all(facts, "", run->folder, &why, err)) == 0)
        judge_stored_solutions(run->folder, &why);
    if (rc == 0)
        print_answer(run->session, facts, &why);
    if (!run->session->json)
        status_print_resume(&status, stdout);
    cJSON_Delete(facts);
    run_status_fini(&status);
    return rc;
}

/* Names the first few machines of a run that have no worker. */
static void judge_absences(const struct run_view *run, struct why *why)
{
    enum { NAMED_MAX = 3 };
    const struct facts f = {.why = why, .folder = run->folder};
    cJSON *list = cJSON_CreateArray();
    run_absences_list(&run->record, list);
    int count = 0;
    for (const cJSON *m = message_first(list); m; m = m->next)
        if (++count <= NAMED_MAX)
            find(&f, "absent", "the run continues without %s: %s",
                 message_get_string(m, "host", ""), message_get_string(m, "reason", ""));
    if (count > NAMED_MAX)
        advise_listing(&f, find(&f, "absent", "%d machines are absent in all", count));
    cJSON_Delete(list);
}

static int explain_run(struct session *s, const char *folder, struct err *err)
{
    struct run_view run;
    struct why why;
    cJSON *facts = NULL;
    if (run_view_open(&run, s, folder, err))
        return -1;
    struct connection *connection = run_view_connect(&run);
    int rc;
    if (!connection || call_broker(connection, "why", call_args_for_job(RUN_JOB_ID), &facts, err)) {
        rc = explain_stored(&run, err);
    } else if ((rc = judge_all(facts, message_get_string(run.record.facts, "endpoint", ""), folder,
                               &why, err)) == 0) {
        judge_absences(&run, &why);
        print_answer(s, facts, &why);
    }
    cJSON_Delete(facts);
    run_view_close(&run);
    return rc;
}

int command_why(struct session *s, struct err *err)
{
    struct connection *connection;
    cJSON *facts = NULL;
    char options[SESSION_OPTIONS_MAX];
    struct why why;
    const char *word = s->args->word_count ? s->args->words[0] : "last";
    run_start_await_briefly(word);
    if (run_view_is_path(word))
        return explain_run(s, word, err);
    if (session_link(s, &connection, err))
        return -1;
    int rc = call_broker(connection, "why", call_args_for_word(word), &facts, err);
    if (rc)
        run_view_explain(word, err);
    if (rc == 0)
        rc = session_worker_options(s, options, err);
    if (rc == 0)
        rc = why_judge(facts, options, &why, err);
    if (rc == 0)
        judge_solutions(connection, &why);
    connection_close(connection);
    if (rc == 0)
        print_answer(s, facts, &why);
    cJSON_Delete(facts);
    return rc;
}
