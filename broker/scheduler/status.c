/* Figures for `status`, `workers` and `why`. */
#include "broker/scheduler/internal.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

static bool others_at_work(const struct queue *q, const struct job_entry *j)
{
    return q->lease_count > j->lease_count;
}

static bool everyone_rests(const struct queue *q)
{
    for (size_t i = 0; i < q->worker_count; i++) {
        const struct worker *w = q->workers[i];
        if (w->state != WORKER_GONE && !w->paused && (w->hold_bytes > 0 || w->lease_count > 0))
            return false;
    }
    return true;
}

static const struct host *find_quarantined(const struct queue *q)
{
    for (size_t k = 0; k < q->host_count; k++)
        if (q->hosts[k].quarantine_until_ms > q->now_ms)
            return &q->hosts[k];
    return NULL;
}

/* Explains why a job is solved slowly, if all its workers share their cores with other programs. */
static void explain_sharing(const struct queue *q, const struct job_entry *j, char *out,
                            size_t size)
{
    const struct worker *w = NULL;
    out[0] = '\0';
    for (const struct lease *l = j->leases; l; l = l->job_next) {
        w = worker_find(q, l->worker);
        if (!w || !w->sharing[0])
            return;
    }
    if (w && j->holders == 1)
        snprintf(out, size, "%s", w->sharing);
    else if (w)
        snprintf(out, size, "other programs are using the processors of all %u workers",
                 j->holders);
}

static void explain_job(const struct queue *q, const struct job_entry *j, char *out, size_t size)
{
    const struct host *h = q->workers_up == 0 ? find_quarantined(q) : NULL;
    const bool is_run = q->config.one_worker; /* commands find this broker only by its folder */
    if (j->reason[0])
        snprintf(out, size, "%s", j->reason);
    else if (!job_is_live(j))
        out[0] = '\0';
    else if (q->stalled)
        err_abridge(out, size, "the broker cannot store results: %s", q->stall_reason);
    else if (h)
        err_abridge(out, size, "the machine %s temporarily receives no work: %s", h->name,
                    h->reason);
    else if (q->workers_up == 0 && is_run)
        snprintf(out, size, "waiting for a worker to connect");
    else if (q->workers_up == 0)
        snprintf(out, size, "no worker is connected; run `hillsweep why` for advice");
    else if (j->holders == 0 && everyone_rests(q))
        snprintf(out, size, "no worker accepts work; run `hillsweep workers%s` to see why",
                 is_run ? " FOLDER" : "");
    else if (j->holders == 0 &&
             (j->tiles.in_state[TILE_HELD] > 0 || (j->split_count > 0 && j->hold_until_ms > 0)))
        snprintf(out, size,
                 "the broker has restarted, and is waiting for its workers to reconnect");
    else if (j->holders == 0 && j->tiles.in_state[TILE_OPEN] + j->tiles.in_state[TILE_CUT] > 0 &&
             others_at_work(q, j))
        snprintf(out, size, "the workers are busy with other jobs");
    else
        explain_sharing(q, j, out, size);
}

static uint32_t rows_done(const struct job_entry *j)
{
    return (uint32_t)((uint64_t)j->row_count * j->tiles.bands_done / j->row_blocks);
}

/* Returns the points, and parts of points, that are solved in tiles which are still pending. */
static double count_in_progress(const struct job_entry *j)
{
    double points = 0;
    for (const struct lease *l = j->leases; l; l = l->job_next)
        if (!l->adopted && !(l->flags & (WIRE_LEASE_VERIFY | WIRE_LEASE_STRAGGLER)))
            points += lease_solved_points(l);
    return points;
}

int scheduler_job_info(const struct queue *q, int64_t now_ms, uint32_t job,
                       struct queue_job_info *info)
{
    const struct job_entry *j = job_find(q, job);
    if (!j)
        return -1;
    memset(info, 0, sizeof *info);
    info->state = j->state;
    explain_job(q, j, info->reason, sizeof info->reason);
    info->priority = j->priority;
    info->points_total = j->points_total;
    const uint64_t in_results = j->points_done + piece_count_stored(j);
    const uint64_t left = j->points_total - in_results;
    info->points_done = in_results + (j->checkpoint_points < left ? j->checkpoint_points : left);
    /* The progress of a lease includes its checkpoint. */
    const double solved =
        fmax((double)in_results + count_in_progress(j), (double)info->points_done);
    info->progress = fmin(solved / (double)j->points_total, 1);
    info->points_failed = j->points_failed;
    info->tiles_total = j->tiles.count;
    info->tiles_done = j->tiles.in_state[TILE_DONE];
    info->tiles_leased = j->tiles.in_state[TILE_LEASED];
    info->rows_done = rows_done(j);
    info->tiles_recomputed_after_ack = j->recomputed;
    info->workers = j->holders;
    bool moving = j->state == JOB_RUNNING && now_ms - j->rate_ms < 30000;
    info->rate = moving ? j->rate : 0;
    info->eta_s = eta_seconds(q, now_ms, j);
    return 0;
}

/* --- workers --------------------------------------------------------------------------------- */

uint64_t scheduler_worker_window(const struct queue *q, uint32_t worker)
{
    const struct worker *w = worker_find(q, worker);
    return w ? w->granted : 0;
}

static const char *worker_state_name(const struct worker *w)
{
    if (w->state == WORKER_GONE)
        return "lost";
    if (w->state == WORKER_DOUBTED)
        return "silent";
    if (w->is_stopping)
        return "stopping";
    const bool is_asleep =
        w->hold_bytes == 0 && (w->paused || w->rest_reason[0]) && worker_has_pending(w);
    if (w->lease_count > 0 && !is_asleep)
        return "working";
    if (w->paused)
        return "paused";
    return w->hold_bytes > 0 ? "idle" : "resting";
}

static const char *worker_reason(const struct worker *w)
{
    if (w->state == WORKER_GONE)
        return w->reason;
    if (w->paused)
        return "paused by an administrator";
    if (w->hold_bytes == 0 && w->rest_reason[0])
        return w->rest_reason;
    if (w->is_suspended && w->lease_count > 0)
        return "suspended, to keep its unfinished work while the job is paused";
    return w->lease_count > 0 && !w->reason[0] ? w->sharing : w->reason;
}

static void show_worker(const struct queue *q, const struct worker *w,
                        struct queue_worker_info *info)
{
    memset(info, 0, sizeof *info);
    info->worker = w->number;
    info->state = worker_state_name(w);
    memcpy(info->host, w->host, sizeof info->host);
    memcpy(info->version, w->version, sizeof info->version);
    memcpy(info->isa, w->isa, sizeof info->isa);
    snprintf(info->reason, sizeof info->reason, "%s", worker_reason(w));
    info->lost = w->state == WORKER_GONE;
    info->paused = w->paused;
    info->limit_percent = w->limit_percent;
    info->threads = w->threads;
    info->pid = w->pid;
    info->job = w->first ? w->first->job : 0;
    info->leases = w->lease_count;
    info->tiles_done = w->tiles_done;
    info->points_per_s = w->lease_count > 0 ? 1000 * meter_rate(&w->points) : 0;
    info->heard_ms_ago = q->now_ms - w->heard_ms;
}

static void show_host(const struct queue *q, const struct host *h, struct queue_worker_info *info)
{
    memset(info, 0, sizeof *info);
    info->state = "set aside";
    info->quarantine_ms = h->quarantine_until_ms - q->now_ms;
    info->limit_percent = 100;
    memcpy(info->host, h->name, sizeof info->host);
    memcpy(info->reason, h->reason, sizeof info->reason);
}

static void show_refusal(const struct queue *q, const struct host *h,
                         struct queue_worker_info *info)
{
    *info = (struct queue_worker_info){.state = "refused", .lost = true, .limit_percent = 100};
    info->heard_ms_ago = q->now_ms - h->refused_ms;
    memcpy(info->host, h->name, sizeof info->host);
    memcpy(info->version, h->refused_version, sizeof info->version);
    refusal_explain(h->refused_version, info->reason, sizeof info->reason);
}

uint64_t scheduler_host_points(const struct queue *q, const char *host)
{
    uint64_t points = 0;
    for (size_t i = 0; i < q->host_count; i++)
        if (!host || strcmp(q->hosts[i].name, host) == 0)
            points += q->hosts[i].points;
    return points;
}

/* Places of hosts in the list; workers have those below. */
#define HOSTS_FROM ((uint64_t)1 << 32)

bool scheduler_worker_next(struct queue *q, int64_t now_ms, uint64_t *place,
                           struct queue_worker_info *info)
{
    q->now_ms = now_ms;
    for (; *place < q->worker_count; ++*place) {
        const struct worker *w = q->workers[*place];
        if (w->state == WORKER_GONE && !worker_is_lost(w, now_ms))
            continue;
        show_worker(q, w, info);
        ++*place;
        return true;
    }
    if (*place < HOSTS_FROM)
        *place = HOSTS_FROM;
    for (; *place - HOSTS_FROM < q->host_count; ++*place) {
        const struct host *h = &q->hosts[*place - HOSTS_FROM];
        if (h->quarantine_until_ms > now_ms)
            show_host(q, h, info);
        else if (refusal_is_shown(q, h))
            show_refusal(q, h, info);
        else
            continue;
        ++*place;
        return true;
    }
    return false;
}

/* --- why ------------------------------------------------------------------------------------- */

/* Returns how many points of a lease wait for the network, as of the worker's last heartbeat. The
 * solved points of an unfinished lease do not count, because they may wait for the rest of their
 * tiles instead. */
static uint64_t points_on_their_way(const struct lease *l)
{
    return lease_is_solved(l) ? l->pending_points : 0;
}

static void count_leases(const struct queue *q, const struct job_entry *j, const struct worker *w,
                         struct queue_why *why)
{
    bool here = false;
    uint32_t ahead = 0; /* tiles of other jobs that the worker solves first */
    for (const struct lease *l = w->first; l; l = l->next) {
        if (l->job != j->id) {
            ahead += here ? 0 : l->pending;
            continue;
        }
        here = true;
        why->points_on_their_way += points_on_their_way(l);
        int64_t out_ms = q->now_ms - l->out_ms;
        if (l->pending > 0 && out_ms > why->oldest_lease_ms)
            why->oldest_lease_ms = out_ms;
    }
    if (!here)
        return;
    why->workers_here++;
    why->workers_queued += ahead >= w->threads;
    why->threads_here += w->threads;
    why->cpu_threads += worker_busy_threads(w);
    if (!w->sharing[0])
        return;
    why->workers_sharing++;
    memcpy(why->sharing, w->sharing, sizeof why->sharing);
}

static void count_long_tasks(const struct job_entry *j, const struct worker *w,
                             struct queue_why *why)
{
    uint32_t suspended = 0, running_others = 0;
    for (const struct lease *l = w->first; l; l = l->next) {
        if (l->job == j->id)
            suspended += lease_count_suspended(l, w->threads);
        else
            running_others += lease_count_long(l) - lease_count_suspended(l, w->threads);
    }
    const bool is_wanted = job_has_open_work(j) || worker_holds_job(w, j->id);
    const bool is_blocked = is_wanted && suspended == 0 && running_others >= w->threads;
    why->workers_suspending += suspended > 0;
    why->workers_blocked += is_blocked;
    why->workers_cannot_suspend += is_blocked && !w->can_suspend;
}

static void count_worker(const struct queue *q, const struct job_entry *j, const struct worker *w,
                         struct queue_why *why)
{
    if (w->state == WORKER_GONE)
        return;
    why->workers++;
    why->workers_silent += w->state == WORKER_DOUBTED;
    why->workers_without_window += w->waits_for_window;
    if (!worker_can_work(w, j->id)) {
        why->workers_banned++;
        snprintf(why->ban_reason, sizeof why->ban_reason, "%s", w->reason);
        return;
    }
    why->workers_elsewhere += w->lease_count > 0 && !worker_holds_job(w, j->id);
    bool rests = w->lease_count == 0 && (w->paused || w->hold_bytes == 0);
    why->workers_resting += rests;
    why->workers_paused += rests && w->paused;
    if (rests && !w->paused && w->rest_reason[0])
        memcpy(why->rest_reason, w->rest_reason, sizeof why->rest_reason);
    why->workers_idle += w->lease_count == 0 && !rests;
    why->workers_staying += w->lease_count > 0 && job_has_open_work(j) && !affinity_allows(q, w, j);
    count_long_tasks(j, w, why);
    count_leases(q, j, w, why);
}

static bool has_suspect(const struct split_tile *s)
{
    for (size_t i = 0; i < s->piece_count; i++)
        if (s->pieces[i].is_suspect && s->pieces[i].state <= PIECE_LEASED)
            return true;
    return false;
}

static void count_refusals(const struct queue *q, struct queue_why *why)
{
    for (size_t i = 0; i < q->host_count; i++) {
        const struct host *h = &q->hosts[i];
        if (!refusal_is_shown(q, h) || why->hosts_refused++ > 0)
            continue;
        memcpy(why->refused_host, h->name, sizeof why->refused_host);
        refusal_explain(h->refused_version, why->refusal, sizeof why->refusal);
    }
}

static bool wants_workers(const struct job_entry *j)
{
    return job_is_live(j) && j->tiles.in_state[TILE_DONE] < j->tiles.count;
}

static bool share_wants_workers(const struct share *s)
{
    for (const struct job_entry *j = s->jobs; j; j = j->share_next)
        if (wants_workers(j))
            return true;
    return false;
}

static void count_jobs(const struct queue *q, const struct job_entry *j, struct queue_why *why)
{
    for (size_t i = 0; i < q->job_count; i++) {
        const struct job_entry *other = q->jobs[i];
        if (other == j || !wants_workers(other))
            continue;
        why->jobs_before += other->priority > j->priority;
        why->jobs_beside += other->priority == j->priority;
        why->own_jobs_beside += other->share == j->share;
        if (other->priority > j->priority &&
            (why->job_before == 0 || other->priority > why->priority_before)) {
            why->job_before = other->id;
            why->priority_before = other->priority;
        }
    }
    for (const struct share *s = q->shares; s; s = s->next)
        why->owners_beside += s != j->share && s->priority == j->priority && share_wants_workers(s);
}

int scheduler_job_why(struct queue *q, int64_t now_ms, uint32_t job, struct queue_why *why)
{
    q->now_ms = now_ms;
    const struct job_entry *j = job_find(q, job);
    if (!j)
        return -1;
    memset(why, 0, sizeof *why);
    for (int state = TILE_OPEN; state <= TILE_CUT; state++)
        why->tiles[state] = j->tiles.in_state[state];
    for (size_t i = 0; i < j->split_count; i++)
        why->tiles_suspect += has_suspect(&j->split_tiles[i]);
    if (!job_state_is_over(j->state) && tile_get(&j->tiles, j->interruptions.tile) != TILE_DONE)
        why->interruptions = j->interruptions;
    why->hold_ms = j->hold_until_ms > now_ms ? j->hold_until_ms - now_ms : 0;
    if (q->stalled)
        snprintf(why->stall_reason, sizeof why->stall_reason, "%s", q->stall_reason);
    why->storage_share =
        q->config.storage_bytes ? (double)q->granted_sum / (double)q->config.storage_bytes : 0;
    for (size_t i = 0; i < q->worker_count; i++)
        count_worker(q, j, q->workers[i], why);
    count_refusals(q, why);
    count_jobs(q, j, why);
    return 0;
}

uint64_t scheduler_job_cpu_us(const struct queue *q, uint32_t job)
{
    const struct job_entry *j = job_find(q, job);
    return j ? (uint64_t)(j->cpu_ns / 1e3) : 0;
}
