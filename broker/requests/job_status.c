/* The status of a job as JSON, and the facts of which the client concludes why a job does not run,
 * or not faster. See PROTOCOL.md section 5. */
#include "broker/requests/internal.h"

#include "common/job/search_keys.h"
#include "common/results/folder_size.h"
#include "common/protocol/message/job_shape.h"
#include <inttypes.h>
#include <limits.h>
#include <math.h>
#include <time.h>

static void put_time(cJSON *o, const char *key, int64_t unix_s)
{
    char text[32];
    time_t t = (time_t)unix_s;
    struct tm tm;
    if (unix_s > 0 && gmtime_r(&t, &tm) && strftime(text, sizeof text, "%FT%TZ", &tm))
        message_put_string(o, key, text);
    else
        message_put_null(o, key);
}

cJSON *job_status_format(struct server *s, const struct catalogue_job *job)
{
    struct queue_job_info info;
    cJSON *o = cJSON_CreateObject();
    int rc = scheduler_job_info(s->queue, s->now_ms, job->id, &info);
    if (rc)
        memset(&info, 0, sizeof info);
    char folder[PATH_MAX], uid[24];
    snprintf(uid, sizeof uid, "%016" PRIx64, job->key);
    storage_folder(s->storage, job->id, folder, sizeof folder);
    message_put_integer(o, "id", job->id);
    message_put_string(o, "name", job->job->name);
    message_put_string(o, "state", job_state_name(info.state));
    message_put_integer(o, "points_total", (int64_t)job_points(job->job));
    message_put_integer(o, "points_done", (int64_t)info.points_done);
    message_put_integer(o, "points_failed", (int64_t)info.points_failed);
    message_put_integer(o, "points_reused", (int64_t)job->points_reused);
    const double cpu_s = (double)scheduler_job_cpu_us(s->queue, job->id) / 1e6;
    message_put_number(o, "processor_s", cpu_s > 0 || info.points_done == 0 ? cpu_s : (double)NAN);
    if (job->failure && job->failure->reason[0] && info.points_failed > 0)
        message_put_string(o, "first_failure", job->failure->reason);
    if (job_has_unknowns(job->job))
        message_put_bool(o, "has_unknowns", true);
    message_put_integer(o, "rows_done", info.rows_done);
    message_put_integer(o, "tiles_total", info.tiles_total);
    message_put_integer(o, "tiles_done", info.tiles_done);
    message_put_integer(o, "tiles_recomputed_after_ack", info.tiles_recomputed_after_ack);
    message_put_number(o, "progress", info.progress);
    message_put_number(o, "rate", info.rate);
    message_put_number(o, "eta_s", info.eta_s);
    message_put_integer(o, "workers", info.workers);
    message_put_string(o, "reason", info.reason);
    if (scheduler_stall_reason(s->queue) && !job_state_is_over(info.state))
        message_put_string(o, "stalled", scheduler_stall_reason(s->queue));
    message_put_integer(o, "priority", info.priority);
    message_put_string(o, "folder", folder);
    message_put_string(o, "owner", job->owner);
    message_put_string(o, "uid", uid);
    job_shape_put(o, job->job);
    put_time(o, "submitted", job->submitted_s);
    put_time(o, "finished", job->finished_s);
    put_time(o, "kept_until", delete_time_s(s, job));
    message_put_integer(o, "bytes", (int64_t)folder_size_results(job->job));
    return o;
}

static void put_why_workers(cJSON *o, const struct queue_why *why)
{
    cJSON *w = message_put_object(o, "workers");
    message_put_integer(w, "connected", why->workers);
    message_put_integer(w, "silent", why->workers_silent);
    message_put_integer(w, "here", why->workers_here);
    message_put_integer(w, "elsewhere", why->workers_elsewhere);
    message_put_integer(w, "resting", why->workers_resting);
    message_put_integer(w, "paused", why->workers_paused);
    message_put_string(w, "rest_reason", why->rest_reason);
    message_put_integer(w, "queued", why->workers_queued);
    message_put_integer(w, "suspending", why->workers_suspending);
    message_put_integer(w, "blocked", why->workers_blocked);
    message_put_integer(w, "cannot_suspend", why->workers_cannot_suspend);
    message_put_integer(w, "staying", why->workers_staying);
    message_put_integer(w, "idle", why->workers_idle);
    message_put_integer(w, "banned", why->workers_banned);
    message_put_string(w, "ban_reason", why->ban_reason);
    message_put_integer(w, "without_window", why->workers_without_window);
    message_put_integer(w, "threads_here", why->threads_here);
    message_put_number(w, "cpu_threads", why->cpu_threads);
    message_put_integer(w, "sharing", why->workers_sharing);
    message_put_string(w, "sharing_reason", why->sharing);
    message_put_integer(w, "refused", why->hosts_refused);
    message_put_string(w, "refused_host", why->refused_host);
    message_put_string(w, "refusal", why->refusal);
}

static void put_interrupted_line(cJSON *to, const struct job *job,
                                 const struct queue_interruptions *x)
{
    size_t place[JOB_AXES_MAX];
    struct buf at AUTO_FINI = {0};
    job_row_place(job, job_tile(job, x->tile).row0 + x->line, place);
    for (size_t i = 0; i + 1 < job->axis_count; i++) {
        double *values AUTO_FREE = mem_alloc(job->axis[i].values.count, sizeof *values);
        job_values_write(&job->axis[i].values, values);
        buf_printf(&at, "%s%s = %.10g", i > 0 ? ", " : "", job->axis[i].name, values[place[i]]);
    }
    cJSON *o = message_put_object(to, "interrupted_line");
    message_put_string(o, "at", buf_text(&at));
    message_put_integer(o, "count", x->count);
    message_put_number(o, "longest_s", x->longest_ns / 1e9);
    message_put_number(o, "needed_s", x->needed_ns / 1e9);
}

static void put_slow_points(cJSON *to, struct slow_points *slow, int64_t now_ms)
{
    cJSON *list = message_put_array(to, "slow_points");
    slow_points_expire(slow, now_ms);
    for (const struct slow_point *p = slow->list; p < slow->list + slow->count; p++) {
        cJSON *o = message_add_object(list);
        message_put_integer(o, "point", (int64_t)p->point);
        message_put_string(o, "at", p->parameters);
        message_put_number(o, "processor_s", p->cpu_ms / 1000.0);
    }
}

cJSON *job_status_explain(struct server *s, const struct catalogue_job *job)
{
    cJSON *o = cJSON_CreateObject();
    struct queue_why why;
    if (scheduler_job_why(s->queue, s->now_ms, job->id, &why))
        memset(&why, 0, sizeof why);
    message_put(o, "status", job_status_format(s, job));
    put_why_workers(o, &why);
    cJSON *tiles = message_put_object(o, "tiles");
    message_put_integer(tiles, "open", why.tiles[TILE_OPEN]);
    message_put_integer(tiles, "held", why.tiles[TILE_HELD]);
    message_put_integer(tiles, "leased", why.tiles[TILE_LEASED]);
    message_put_integer(tiles, "arrived", why.tiles[TILE_ARRIVED]);
    message_put_integer(tiles, "done", why.tiles[TILE_DONE]);
    message_put_integer(tiles, "cut", why.tiles_suspect);
    message_put_integer(tiles, "split", why.tiles[TILE_CUT] - why.tiles_suspect);
    message_put_number(o, "hold_s", (double)why.hold_ms / 1000);
    message_put_string(o, "storage", why.stall_reason);
    message_put_number(o, "sink_share", why.storage_share);
    message_put_integer(o, "points_on_their_way", (int64_t)why.points_on_their_way);
    message_put_number(o, "oldest_lease_s", (double)why.oldest_lease_ms / 1000);
    if (why.interruptions.count > 0 && job_has_carry(job->job))
        put_interrupted_line(o, job->job, &why.interruptions);
    if (job_has_carry(job->job))
        message_put_bool(o, "has_carry", true);
    if (job->slow_points)
        put_slow_points(o, job->slow_points, s->now_ms);
    message_put_integer(o, "jobs_before", why.jobs_before);
    message_put_integer(o, "job_before", why.job_before);
    message_put_integer(o, "priority_before", why.priority_before);
    message_put_integer(o, "jobs_beside", why.jobs_beside);
    message_put_integer(o, "own_jobs_beside", why.own_jobs_beside);
    message_put_integer(o, "owners_beside", why.owners_beside);
    return o;
}
