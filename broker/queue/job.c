/* The states of a job:
 *
 *            LEASE              COMPLETE             FILED
 *   QUEUED ---------> RUNNING -----------> FINISHING -------> DONE
 *     |  ^               |  ^                  ^                |
 *     |  +-REQUEUE--+    |  +----RESUME---+    |
 *     +---PAUSE-->  PAUSED <---PAUSE------+    |
 *                     +---- COMPLETE ----------+
 *   FAIL, CANCEL: from all but DONE, FAILED, CANCELLED; CORRUPT: from FINISHING and DONE back to
 *   RUNNING */
#include "broker/queue/job.h"

#include "broker/queue/action.h"
#include "broker/queue/piece.h"
#include "broker/queue/ready.h"
#include "broker/queue/verify_list.h"

#include <stdio.h>
#include <string.h>

enum { NO = 0xff };

/* clang-format off */
static const uint8_t next_state[JOB_CANCELLED + 1][JOB_EVENTS] = {
    /*                 LEASE        PAUSE       RESUME       COMPLETE       FILED     FAIL        CANCEL         CORRUPT      REQUEUE */
    [JOB_QUEUED]    = {JOB_RUNNING, JOB_PAUSED, NO,          JOB_FINISHING, NO,       JOB_FAILED, JOB_CANCELLED, JOB_QUEUED,  NO},
    [JOB_RUNNING]   = {JOB_RUNNING, JOB_PAUSED, NO,          JOB_FINISHING, NO,       JOB_FAILED, JOB_CANCELLED, JOB_RUNNING, NO},
    [JOB_PAUSED]    = {NO,          NO,         JOB_RUNNING, JOB_FINISHING, NO,       JOB_FAILED, JOB_CANCELLED, JOB_PAUSED,  JOB_QUEUED},
    [JOB_FINISHING] = {NO,          NO,         NO,          NO,            JOB_DONE, JOB_FAILED, NO,            JOB_RUNNING, NO},
    [JOB_DONE]      = {NO,          NO,         NO,          NO,            NO,       NO,         NO,            JOB_RUNNING, NO},
    [JOB_FAILED]    = {NO,          NO,         NO,          NO,            NO,       NO,         NO,            NO,          NO},
    [JOB_CANCELLED] = {NO,          NO,         NO,          NO,            NO,       NO,         NO,            NO,          NO},
};
/* clang-format on */

static bool allows_event(unsigned state, unsigned event)
{
    return next_state[state][event] != NO;
}

static const char *const event_names[] = {"lease", "pause", "resume",  "complete", "filed",
                                          "fail",  "cancel", "corrupt", "requeue"};
const struct queue_table_view job_view = {"job",           JOB_CANCELLED + 1, JOB_EVENTS,
                                          job_state_names, event_names,       allows_event};

struct job_entry *job_add(struct queue *q, const struct queue_job *spec)
{
    assert(!job_find(q, spec->id));
    struct job_entry *j = mem_alloc(1, sizeof *j);
    j->id = spec->id;
    j->uid = spec->uid;
    share_join(q, j, spec->owner ? spec->owner : "", spec->priority);
    j->state = spec->state;
    j->row_count = spec->row_count;
    j->column_count = spec->column_count;
    j->row_blocks = spec->row_blocks;
    j->column_blocks = spec->column_blocks;
    j->point_bytes = spec->point_bytes;
    j->point_cost_ns = spec->point_cost_ns;
    j->setup_ns = spec->setup_ns;
    j->bits_vary = spec->bits_vary;
    j->reuses = spec->reuses;
    j->lanes = spec->lanes;
    j->has_lines = spec->has_lines;
    j->joint_tiles = spec->joint_tiles > 1 ? spec->joint_tiles : 1;
    j->cost_is_guess = spec->cost_is_guess;
    j->points_total = (uint64_t)spec->row_count * spec->column_count;
    j->points_failed = spec->points_failed;
    j->cpu_ns = (double)spec->cpu_us * 1e3;
    snprintf(j->reason, sizeof j->reason, "%s", spec->reason ? spec->reason : "");
    j->frontier = j->frontier_asked = spec->frontier;
    j->rate_ms = q->now_ms;
    tile_table_init(&j->tiles, &q->config, spec->row_blocks, spec->column_blocks);
    q->jobs = mem_resize(q->jobs, q->job_count + 1, sizeof *q->jobs);
    size_t at = q->job_count++;
    for (; at > 0 && q->jobs[at - 1]->id > j->id; at--)
        q->jobs[at] = q->jobs[at - 1];
    q->jobs[at] = j;
    return j;
}

void job_remove(struct queue *q, struct job_entry *j)
{
    size_t at = 0;
    while (q->jobs[at] != j)
        at++;
    memmove(q->jobs + at, q->jobs + at + 1, (--q->job_count - at) * sizeof *q->jobs);
    piece_free_all(j);
    q->jobs_in_pieces -= j->has_pieces;
    ready_remove_job(q, j);
    share_leave(q, j);
    cost_map_destroy(j->costs);
    verify_list_clear(q, j);
    tile_table_fini(&j->tiles);
    free(j);
}

bool job_is_live(const struct job_entry *j)
{
    return j->state == JOB_QUEUED || j->state == JOB_RUNNING;
}

bool job_has_open_work(const struct job_entry *j)
{
    bool is_open = j->tiles.in_state[TILE_OPEN] > 0;
    for (size_t i = 0; i < j->split_count && !is_open; i++)
        is_open = j->split_tiles[i].open_points > 0;
    return is_open && job_is_live(j);
}

bool job_can(const struct job_entry *j, enum job_event event)
{
    return next_state[j->state][event] != NO;
}

static void note_pieces(struct queue *q, struct job_entry *j)
{
    bool has = job_is_live(j) && j->tiles.in_state[TILE_CUT] > 0;
    q->jobs_in_pieces += has;
    q->jobs_in_pieces -= j->has_pieces;
    j->has_pieces = has;
}

void job_event(struct queue *q, struct job_entry *j, enum job_event event, const char *reason)
{
    uint8_t to = next_state[j->state][event];
    assert(to != NO);
    queue_note_event(&q->config, QUEUE_JOBS, j->state, event);
    if (to == j->state)
        return;
    j->state = (enum job_state)to;
    note_pieces(q, j);
    if (job_state_is_over(j->state)) {
        cost_map_destroy(j->costs);
        j->costs = NULL;
        j->reference.worker = 0;
    }
    ready_move_job(q, j);
    if (job_is_live(j))
        ready_add_job(q, j);
    else
        ready_remove_job(q, j);
    err_abridge(j->reason, sizeof j->reason, "%s", reason);
    struct queue_action *a = action_add(q, ACTION_JOB_STATE);
    a->job = j->id;
    a->state = j->state;
    snprintf(a->text, sizeof a->text, "%s", j->reason);
}

void job_tile_event(struct queue *q, struct job_entry *j, uint32_t tile, enum tile_event event)
{
    bool waited = cost_map_is_waiting(tile_get(&j->tiles, tile));
    tile_event(&j->tiles, j->column_blocks, tile, event);
    enum tile_state state = tile_get(&j->tiles, tile);
    if (j->costs && cost_map_is_waiting(state) != waited)
        cost_map_note_waiting(j->costs, tile, !waited);
    if ((state == TILE_OPEN || state == TILE_CUT) && job_is_live(j))
        ready_add_job(q, j);
    note_pieces(q, j);
}

void job_check_complete(struct queue *q, struct job_entry *j)
{
    if (j->tiles.in_state[TILE_DONE] == j->tiles.count && job_can(j, JOB_EV_COMPLETE))
        job_event(q, j, JOB_EV_COMPLETE, "");
}

void job_open_costs(struct job_entry *j)
{
    enum {
        LARGE_BYTES = 64 << 10, /* storage writes such tiles together with their band */
        BYTE_NS = 5,            /* to write one of them alone, in short rows */
    };
    if (j->costs || job_state_is_over(j->state))
        return;
    uint64_t bytes = job_bytes_in(j, 0);
    const struct cost_map_spec spec = {
        .column_blocks = j->column_blocks,
        .prior_ns = job_tile_ns(j, 0),
        .prior_is_guess = j->cost_is_guess,
        .write_ns = bytes >= LARGE_BYTES ? (double)bytes * BYTE_NS : 0,
    };
    j->costs = cost_map_create(&j->tiles, &spec);
}

bool job_awaits_frontier(const struct job_entry *j)
{
    return job_is_live(j) && j->tiles.cursor >= j->frontier && j->frontier < j->frontier_asked;
}

/* The frontier runs ahead of the cursor by as many tiles as are out and not yet durable, so that
 * the next ones may go as soon as these are done, and not much further: what lies below it waits
 * after a restart. Twice as many where that was not enough: tiles that are answered faster than the
 * disk commits. */
void job_ask_frontier(struct queue *q, struct job_entry *j)
{
    if (job_state_is_over(j->state) || j->frontier_asked >= j->tiles.count)
        return;
    uint32_t out = j->tiles.in_state[TILE_LEASED] + j->tiles.in_state[TILE_ARRIVED];
    uint32_t ahead = 2 * (uint32_t)q->workers_up * j->joint_tiles; /* their first requests */
    ahead = ahead > q->config.frontier_ahead ? ahead : q->config.frontier_ahead;
    ahead = ahead > out ? ahead : out;
    if (j->frontier_short)
        ahead *= 2;
    if (j->frontier_asked >= j->tiles.cursor + ahead / 2)
        return;
    j->frontier_short = false;
    ahead += j->joint_tiles - 1 - (j->tiles.cursor + ahead - 1) % j->joint_tiles; /* whole leases */
    uint32_t left = j->tiles.count - j->tiles.cursor;
    j->frontier_asked = j->tiles.cursor + (left < ahead ? left : ahead);
    struct queue_action *a = action_add(q, ACTION_FRONTIER);
    a->job = j->id;
    a->frontier = j->frontier_asked;
}
