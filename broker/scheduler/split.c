/* Splits slow tiles into pieces by their measured cost, so that every thread has work and results
 * are stored every few seconds. A job's tiles are fixed at its submission, from an estimate that
 * may be wrong by orders of magnitude. The bytes of a result do not depend on how its tile was
 * split.
 *
 * The cost of n points is taken as setup + n point_ns. Heartbeats give both terms for work in
 * progress. Pieces shrink only on that evidence, and never below a multiple of the setup: sizing
 * them by their total time would shrink them without end wherever the setup dominates.
 *
 * A tile is split if it is slow on a typical processor (broker/queue/speed.h). Each worker then
 * gets pieces in proportion to its speed.
 *
 * With "carry", a piece consists of whole lines. Checkpoints store their progress, so lines are
 * separated only to give every thread work. */
#include "broker/scheduler/internal.h"

#include "broker/scheduler/race.h"
#include "common/job/tiles.h"
#include <math.h>

#define PIECE_NS 2e9            /* the processor time that a piece should take */
#define SLOW_NS  (2 * PIECE_NS) /* less remaining work than this is never split */

enum {
    SETUPS_MIN = 2, /* a piece's points take at least this multiple of its setup */
    LEFT_TIMES = 3, /* work is interrupted only if this multiple of what is lost remains */
    GROWTH_MIN = 2, /* of the size after a piece that ended before its rate was measured */
    GROWTH_MAX = 8,
};

/* Tiles are gathered if one of them needs this multiple of the time that a new beginning takes. */
constexpr double GATHER_GAIN = 1.3;
/* A lease that has no measured rate after this time is slow too. */
constexpr int64_t RATE_MS = 2500;

static uint32_t to_points(double points)
{
    return (uint32_t)fmin(fmax(points, 1), UINT32_MAX);
}

/* Returns the number of threads that the job can expect to get. */
static double count_own_threads(const struct queue *q, const struct job_entry *j)
{
    return fmax(q->pool.threads / (double)(q->jobs_leased + (j->lease_count == 0)), 1);
}

/* Returns how many of so many points belong together even if threads are left without work. In
 * lockstep, fewer points than the narrowest lanes have would take just as long. */
static double count_inseparable(const struct job_entry *j, double points)
{
    return j->is_lockstep ? ceil(points / ceil(points / JOB_NARROW_LANES)) : 1;
}

/* Returns the size of a piece: about `wanted` points, but enough to fill the solver's lanes, unless
 * threads would then be left without work. `weight` is that of the thread that gets it. */
static uint32_t choose_size(const struct queue *q, const struct job_entry *j, uint32_t wanted,
                            double weight)
{
    if (j->lanes == 0)
        return UINT32_MAX;
    const double unfinished =
        fmax((double)(j->points_total - j->points_done - piece_count_stored(j)), 1);
    const double share = ceil(weight * unfinished / count_own_threads(q, j));
    if (j->has_lines)
        return (uint32_t)fmin(ceil(share / j->column_count) * j->column_count, UINT32_MAX);
    const uint32_t full = wanted < j->lanes ? j->lanes : wanted - wanted % j->lanes;
    return (uint32_t)fmin(full, fmax(share, count_inseparable(j, unfinished)));
}

/* Whether pieces of this size would at least halve so many points. */
static bool is_halved(const struct job_entry *j, double points, uint32_t size)
{
    const double lines = points / job_line_points(j);
    return lines >= 2 && size <= ceil(lines / 2) * job_line_points(j);
}

uint32_t split_count_joint(const struct queue *q, const struct job_entry *j)
{
    const double share = ceil(j->tiles.count / count_own_threads(q, j));
    const uint32_t least = j->is_lockstep ? job_count_lane_tiles(j) : 1;
    return (uint32_t)fmin(j->joint_tiles, fmax(share, least));
}

uint32_t split_size(const struct queue *q, const struct job_entry *j, const struct split_tile *s,
                    const struct worker *w)
{
    const double wanted = s->piece_points > 0 ? s->piece_points : j->piece_points;
    return choose_size(q, j, wanted > 0 ? to_points(wanted / worker_slowness(w)) : UINT32_MAX,
                       speed_weigh_thread(q, w));
}

/* Until a piece has been measured, a tile is split only if threads would otherwise stay idle. */
bool split_open_tile(struct queue *q, struct job_entry *j, uint32_t tile)
{
    if (job_tile_ns(j, tile) < SLOW_NS || (j->piece_points == 0 && !j->cost_is_guess))
        return false;
    const uint32_t wanted = j->piece_points > 0 ? to_points(j->piece_points) : UINT32_MAX;
    if (!is_halved(j, job_points_in(j, tile), choose_size(q, j, wanted, 1)))
        return false;
    piece_cut_tile(q, j, tile);
    return true;
}

struct split_tile *split_leased_tile(struct queue *q, struct job_entry *j, uint32_t tile)
{
    for (struct lease *l = j->leases, *next; l; l = next) {
        next = l->job_next;
        if (!lease_has(l, j->id, tile) || l->tile[tile - l->first_tile] != LEASE_PENDING)
            continue;
        action_drop(q, worker_find(q, l->worker), j->id, tile, 1);
        lease_settle(q, l, tile);
    }
    return piece_cut_tile(q, j, tile);
}

void split_recall_piece(struct queue *q, const struct job_entry *j, struct queue_piece piece)
{
    for (struct lease *l = j->leases, *next; l; l = next) {
        next = l->job_next;
        if (l->first_tile == piece.tile && l->first == piece.first && l->count == piece.count &&
            l->pending > 0)
            lease_recall_tile(q, l, piece.tile);
    }
}

/* --- measurements ---------------------------------------------------------------------------- */

static void set_size(struct queue *q, struct job_entry *j, struct split_tile *s, double points)
{
    if (j->piece_points == 0)
        ready_note_work(q); /* idle workers may now have suspect pieces */
    j->piece_points = s->piece_points = points;
}

/* A piece that has advanced for seconds gets the benefit of the doubt. It is split at once, so that
 * the same points are never interrupted twice. */
static void interrupt_piece(struct queue *q, struct job_entry *j, struct lease *l)
{
    struct split_tile *s = piece_find_tile(j, l->first_tile);
    struct piece *p = piece_find(s, l->first, l->count);
    split_recall_piece(q, j, (struct queue_piece){s->tile, p->first, p->count});
    p->is_suspect = false;
    p->deaths = 0;
    piece_split(q, s, p, split_size(q, j, s, worker_find(q, l->worker)));
}

/* Splits the first `running` tiles of the lease, and takes the others back. */
static void interrupt_tiles(struct queue *q, struct job_entry *j, struct lease *l, uint32_t running,
                            double piece_points)
{
    for (uint32_t i = 0; l->pending > 0; i++) {
        const uint32_t tile = lease_first_pending(l);
        if (i >= running || tile_get(&j->tiles, tile) != TILE_LEASED) {
            lease_recall_tile(q, l, tile);
            continue;
        }
        struct split_tile *s = split_leased_tile(q, j, tile);
        s->point_ns = l->point_ns / worker_slowness(worker_find(q, l->worker));
        set_size(q, j, s, piece_points);
    }
}

/* The worker's next tiles of the job were leased on the same wrong estimate. */
static void recall_unstarted(struct queue *q, const struct worker *w, const struct job_entry *j)
{
    for (struct lease *l = w->first, *next; l; l = next) {
        next = l->next;
        while (l->job == j->id && l->count == 0 && l->pending > 0 && l->used_ns <= 0 && !l->adopted)
            lease_recall_tile(q, l, lease_first_pending(l));
    }
}

/* Of several holders, only the one that will end first may split their work. */
static bool may_split(const struct queue *q, const struct job_entry *j, const struct lease *l)
{
    if (l->pending == 0 || l->point_ns <= 0 || !job_is_live(j) || l->flags & WIRE_LEASE_VERIFY)
        return false;
    return !race_is_behind(q, j, l);
}

static void recall_pending(struct queue *q, struct lease *l)
{
    while (l->pending > 0)
        lease_recall_tile(q, l, lease_first_pending(l));
}

/* Takes a slow joint lease back if workers have joined since, which could share its tiles. */
static bool dissolve_joint(struct queue *q, struct job_entry *j, struct lease *l)
{
    const double left_ns = lease_unsolved_points(l) * l->point_ns;
    if (!lease_is_joint(l) || lease_is_copy(l) || split_count_joint(q, j) > l->pending / 2 ||
        left_ns < fmax(SLOW_NS, LEFT_TIMES * lease_unsaved_ns(l, j)))
        return false;
    recall_pending(q, l);
    return true;
}

/* Whether the lease is a copy or leaves lanes empty, and would lose little if it began again. */
static bool may_gather(const struct job_entry *j, const struct lease *l)
{
    if (l->count > 0 || l->adopted || (l->flags & WIRE_LEASE_VERIFY) ||
        lease_count_unsolved(l) == 0)
        return false;
    return (lease_is_copy(l) || l->tile_count < job_count_lane_tiles(j)) &&
           (lease_started_ns(l) < SLOW_NS || lease_solved_points(l) < lease_unsolved_points(l));
}

/* Whether no holder of the lease's first pending tile is measured to end within `ms`. */
static bool is_late(const struct queue *q, const struct job_entry *j, const struct lease *l,
                    double ms)
{
    if (l->point_ns > 0 ? 1000 * eta_lease_seconds(q, l) <= ms : q->now_ms - l->out_ms < RATE_MS)
        return false;
    return !race_has_rival_within(q, j, l, ms);
}

/* Few tiles are spread over all threads, in case their points do not advance in lockstep. If they
 * do, a fast thread can solve the tiles of slow ones in its empty lanes, but only from the start.
 * The spread tiles are then taken back, once in a job, and go out again in full joint leases. */
static bool gather_tiles(struct queue *q, struct job_entry *j, const struct lease *fast)
{
    if (!j->is_lockstep || j->is_gathered || lease_is_copy(fast) || !may_gather(j, fast))
        return false;
    const double again_ms = 1e-6 * fast->point_ns * (double)fast->points /
                            worker_thread_share(worker_of_lease(q, fast));
    for (const struct lease *l = j->leases; l != nullptr && !j->is_gathered; l = l->job_next)
        j->is_gathered = l->worker != fast->worker && may_gather(j, l) &&
                         is_late(q, j, l, GATHER_GAIN * again_ms);
    for (struct lease *l = j->leases, *next; l != nullptr && j->is_gathered; l = next) {
        next = l->job_next;
        if (may_gather(j, l))
            recall_pending(q, l);
    }
    return j->is_gathered;
}

/* Returns whether the lease was interrupted. */
static bool review_lease(struct queue *q, const struct worker *w, struct lease *l)
{
    struct job_entry *j = job_find(q, l->job);
    if (!may_split(q, j, l))
        return false;
    j->is_lockstep = l->is_lockstep;
    if (dissolve_joint(q, j, l) || gather_tiles(q, j, l))
        return true;
    const uint32_t running = lease_count_tiles(l, w->threads);
    const double points = (double)l->pending_points / l->pending; /* all of these are per tile */
    const double solved = lease_solved_points(l) / running;
    const double used_ns = (l->cpu_ms * 1e6 - l->results_ns) / running;
    const double setup_ns = used_ns - solved * l->point_ns;
    const double slowness = worker_slowness(w);
    const double wanted = fmax(PIECE_NS * slowness, SETUPS_MIN * setup_ns) / l->point_ns;
    if (l->count) {
        struct split_tile *s = piece_find_tile(j, l->first_tile);
        s->point_ns = l->tile_ns / l->count / slowness;
        set_size(q, j, s, wanted);
    }
    /* Until the slowness is confirmed, the tile may be the slow one. */
    const double slow_ns = SLOW_NS * (speed_is_calibrated(q, w, j) ? slowness : 1);
    const double lost_ns = lease_unsaved_ns(l, j) / running;
    const uint32_t size = choose_size(q, j, to_points(wanted / slowness), speed_weigh_thread(q, w));
    if ((points - solved) * l->point_ns < fmax(slow_ns, LEFT_TIMES * lost_ns) ||
        !is_halved(j, points, size))
        return false;
    if (l->count)
        interrupt_piece(q, j, l);
    else
        interrupt_tiles(q, j, l, running, wanted);
    recall_unstarted(q, w, j);
    return true;
}

/* An interruption may end other leases of the worker, so the walk starts again. */
void split_review(struct queue *q, struct worker *w)
{
    for (struct lease *l = w->first; l && !w->waits_for_window;)
        l = review_lease(q, w, l) ? w->first : l->next;
}

void split_note_result(struct queue *q, struct job_entry *j, struct split_tile *s,
                       const struct lease *l)
{
    if (tile_is_shared(&j->tiles, s->tile))
        split_recall_piece(q, j, (struct queue_piece){s->tile, l->first, l->count});
    if (l->adopted)
        return;
    const double slowness = worker_slowness(worker_find(q, l->worker));
    s->point_ns = l->used_ns / l->count / slowness;
    if (l->is_suspect || j->piece_points == 0)
        return;
    const double growth = fmin(fmax(PIECE_NS / l->used_ns, GROWTH_MIN), GROWTH_MAX);
    if (l->point_ns <= 0 && growth * l->count * slowness > s->piece_points)
        set_size(q, j, s, growth * l->count * slowness);
}

/* --- pieces that outlive a broker ------------------------------------------------------------ */

struct lease *split_adopt(struct queue *q, struct worker *w, struct job_entry *j,
                          const struct wire_holding *h)
{
    struct piece *p = piece_carve(q, j, h->first_tile, h->first, h->count);
    if (!p)
        return NULL;
    piece_event(q, piece_find_tile(j, h->first_tile), p, PIECE_LEASE);
    struct lease *l = lease_add(q, h->token, w, j, h->first_tile, 1);
    lease_hold_points(l, w, j, h->count);
    l->first = h->first;
    l->count = h->count;
    return l;
}

bool scheduler_piece_found(struct queue *q, int64_t now_ms, uint32_t job, struct queue_piece piece)
{
    q->now_ms = now_ms;
    struct job_entry *j = job_find(q, job);
    struct piece *p = j ? piece_carve(q, j, piece.tile, piece.first, piece.count) : NULL;
    if (!p)
        return false;
    struct split_tile *s = piece_find_tile(j, piece.tile);
    piece_event(q, s, p, PIECE_STORE);
    if (job_state_is_over(j->state))
        return false;
    failure_check_pieces(q, j, s);
    return true;
}
