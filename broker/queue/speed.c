/* See speed.h. A reported time is the product of two unknowns, the tile's cost and the worker's
 * slowness, and each may vary by orders of magnitude. They are separated by comparing workers.
 *
 * The residual of a time is the logarithm of its ratio to the prediction. Twice a second, a
 * residual of each lease is compared with the job's latest one, the *reference*. An error of the
 * cost map is common to both, so their difference measures the worker alone. A small difference
 * corrects the slowness as in a Kalman filter, and raises the worker's trust. A large one may be a
 * step in the costs, so it only lowers the trust. A new worker has none, so its slowness takes the
 * whole difference. Until a further lease confirms it, that worker's times stay out of the cost
 * maps.
 *
 * Samples lie far from all measured tiles. Their residuals scatter more, and so count less. */
#include "broker/queue/speed.h"

#include "broker/queue/piece.h"

#include <math.h>

/* The number of large differences in a row that a well-known worker's slowness withstands. */
constexpr uint8_t TRUST_MAX = 3;
/* Even then, it changes only by a factor of 1.5, because a processor seldom changes at all. */
constexpr double SETTLED_SHIFT = 0.4;
/* A difference is large beyond this many standard deviations. */
constexpr double OUTLIER_SIGMAS = 3;
/* The following variances are those of natural logarithms. Processors mostly differ by less than a
 * factor of two. */
constexpr double NEW_WORKER_VARIANCE = 0.3;
/* A slowness may drift by a few per cent between two leases. */
constexpr double DRIFT_VARIANCE = 0.001;
/* Until the scatter of a job's residuals is measured, neighbouring tiles differ by about half. */
constexpr double NEW_JOB_VARIANCE = 0.25;
/* The first samples may differ from their estimates by orders of magnitude. */
constexpr double NEW_SAMPLE_VARIANCE = 16;
/* Even equal tiles differ by a quarter on a real machine, with the state of its caches. */
constexpr double LEAST_VARIANCE = 0.05;
/* The scatter is smoothed over this many leases. */
constexpr double SCATTER_LEASES = 8;
/* The unit of costs changes when the typical slowness is this far from 1. */
constexpr double UNIT_TOLERANCE = 1.5;
/* No processor is 10^9 times slower than another, and false reports must not overflow a cost. */
constexpr double LOG_SLOWNESS_MAX = 21;
/* Threads that have at least this part of the typical speed count as equal. */
constexpr double EQUAL_PART = 0.5;

/* --- slowness -------------------------------------------------------------------------------- */

static void scale_costs(struct job_entry *j, double factor)
{
    if (j->costs != nullptr)
        cost_map_scale(j->costs, factor);
    j->piece_points /= factor;
    for (struct split_tile *s = j->split_tiles; s < j->split_tiles + j->split_count; s++) {
        s->point_ns *= factor;
        s->piece_points /= factor;
    }
}

/* Adds to the logarithm of the slowness, and corrects the estimates that were derived from it. */
static void shift_slowness(struct job_entry *j, struct worker *w, double shift)
{
    const double before = log(w->rating.slowness);
    shift = fmin(fmax(before + shift, -LOG_SLOWNESS_MAX), LOG_SLOWNESS_MAX) - before;
    const double factor = exp(shift);
    w->rating.slowness *= factor;
    w->rating.residual -= shift;
    for (struct lease *l = w->first; l != nullptr; l = l->next)
        if (l->compared_ms == 0)
            l->tile_ns *= factor;
    if (j->reference.is_alone && j->reference.worker == w->number) {
        scale_costs(j, 1 / factor);
        w->rating.residual += shift;
    }
}

/* The scatter comes from successive residuals of one worker, so no slowness affects it. */
static void note_scatter(double *variance, struct rating *r, double residual)
{
    const double most = OUTLIER_SIGMAS * sqrt(fmax(*variance, LEAST_VARIANCE));
    const double change = fmin(fabs(residual - r->residual), most);
    if (r->job != 0)
        *variance += (change * change - *variance) / SCATTER_LEASES;
    r->residual = residual;
}

static void confirm(struct rating *r, double variance)
{
    r->variance *= variance / (r->variance + variance);
    if (r->trust < TRUST_MAX)
        r->trust++;
    r->is_settled |= r->trust == TRUST_MAX;
}

static void compare_with_reference(const struct queue *q, struct job_entry *j, struct lease *l,
                                   double residual)
{
    struct worker *w = worker_find(q, l->worker);
    struct worker *other = worker_find(q, j->reference.worker);
    struct rating *r = &w->rating;
    const bool is_sample = (l->flags & WIRE_LEASE_SAMPLE) != 0;
    double *scatter = &j->reference.variance[is_sample];
    const double variance = fmax(*scatter, LEAST_VARIANCE);
    const double difference = residual - log(j->reference.ratio);
    note_scatter(scatter, r, residual);
    r->job = j->id;
    if (other == w)
        return;
    r->variance += DRIFT_VARIANCE;
    r->doubt = fabs(difference);
    if (r->doubt <= OUTLIER_SIGMAS * sqrt(variance)) {
        const double gain = r->variance / (r->variance + variance);
        shift_slowness(j, w, gain * difference);
        r->doubt *= 1 - gain;
        if (!lease_is_copy(l)) /* its tile was late, so the map is probably wrong there */
            confirm(r, variance);
        if (other->rating.trust == 0 && !is_sample)
            confirm(&other->rating, variance);
    } else if (r->trust == 0 && r->is_settled) {
        shift_slowness(j, w, copysign(SETTLED_SHIFT, difference));
    } else if (r->trust == 0) {
        shift_slowness(j, w, difference);
        r->variance = difference * difference; /* the tile may have been the cause */
    } else if (j->reference.is_alone && other->rating.trust == 0) {
        shift_slowness(j, other, -difference);
        r->residual -= difference;
    } else {
        r->trust--;
    }
}

/* Neighbouring tiles tell little more than one of them, and the same tile nothing at all. */
static void note_measurement(const struct queue *q, struct job_entry *j, struct lease *l,
                             uint32_t tile, double ns)
{
    struct worker *w = worker_find(q, l->worker);
    if (l->compared_ms > 0 &&
        (l->results == 0 || l->point_ns > 0 || q->now_ms - l->compared_ms < q->config.lease_ms))
        return;
    l->compared_ms = q->now_ms + 1;
    w->rating.is_measured = true;
    if (j->reference.worker == 0)
        j->reference =
            (struct reference){w->number, true, 1, {NEW_JOB_VARIANCE, NEW_SAMPLE_VARIANCE}};
    else
        compare_with_reference(q, j, l, log(ns / worker_slowness(w) / job_tile_ns(j, tile)));
}

static void set_reference(struct job_entry *j, const struct worker *w, uint32_t tile, double cost)
{
    j->reference.is_alone &= j->reference.worker == w->number;
    j->reference.worker = w->number;
    j->reference.ratio = cost / job_tile_ns(j, tile);
}

bool speed_is_calibrated(const struct queue *q, const struct worker *w, const struct job_entry *j)
{
    return w->rating.trust > 0 || j->reference.worker == w->number ||
           (j->reference.worker == 0 && q->workers_up == 1);
}

void speed_note_result(struct queue *q, struct job_entry *j, struct lease *l, uint32_t tile,
                       double ns)
{
    const struct worker *w = worker_find(q, l->worker);
    const bool was_calibrated = w->rating.trust > 0;
    note_measurement(q, j, l, tile, ns);
    if (!was_calibrated && !speed_is_calibrated(q, w, j))
        return;
    cost_map_note_cost(j->costs, tile, ns / worker_slowness(w));
    set_reference(j, w, tile, ns / worker_slowness(w));
}

/* An estimate without a measured rate is a rough bound. It waits if a rate is about to follow,
 * because the lease would then be compared with its own estimate. */
void speed_note_progress(struct queue *q, struct job_entry *j, struct lease *l, uint32_t tile,
                         double ns)
{
    const struct worker *w = worker_find(q, l->worker);
    const bool was_calibrated = w->rating.trust > 0;
    if (l->point_ns > 0)
        note_measurement(q, j, l, tile, ns);
    const bool awaits_rate = l->compared_ms == 0 && !(l->flags & WIRE_LEASE_SAMPLE) &&
                             lease_position(l) > 0 && q->workers_up > 1;
    if (awaits_rate || (!was_calibrated && !speed_is_calibrated(q, w, j)))
        return;
    cost_map_note_progress(j->costs, tile, ns / worker_slowness(w));
    if (l->point_ns > 0)
        set_reference(j, w, tile, ns / worker_slowness(w));
}

void speed_note_race(struct queue *q, struct job_entry *j, struct lease *original,
                     struct lease *copy)
{
    struct worker *a = worker_find(q, original->worker), *b = worker_find(q, copy->worker);
    const double difference =
        log(copy->point_ns * lease_count_width(copy) / worker_slowness(b)) -
        log(original->point_ns * lease_count_width(original) / worker_slowness(a));
    if (a->rating.trust < b->rating.trust)
        shift_slowness(j, a, -difference);
    else
        shift_slowness(j, b, difference);
    confirm(&a->rating, DRIFT_VARIANCE);
    confirm(&b->rating, DRIFT_VARIANCE);
    a->rating.doubt = b->rating.doubt = 0;
}

/* --- the pool -------------------------------------------------------------------------------- */

/* Returns how many processors the worker gets while it has work, or 0 if that is not known. */
static double count_processors(const struct worker *w)
{
    const double busy = worker_busy_threads(w), most = w->threads * worker_thread_share(w);
    if (busy > 0)
        return fmin(busy, most);
    return most < w->threads ? most : 0;
}

static bool accepts_work(const struct worker *w)
{
    return w->state == WORKER_UP && !w->paused && w->hold_bytes > 0;
}

/* Returns the geometric mean of the trusted workers' slowness, weighted by their speed. */
static double compute_typical_slowness(const struct queue *q)
{
    double sum = 0, weights = 0;
    for (size_t i = 0; i < q->worker_count; i++) {
        const struct worker *w = q->workers[i];
        if (w->state == WORKER_GONE || w->rating.trust == 0)
            continue;
        const double weight = w->threads * speed_of_thread(w);
        sum += weight * log(worker_slowness(w));
        weights += weight;
    }
    return weights > 0 ? exp(sum / weights) : 1;
}

/* Keeps the typical slowness near 1, since estimated costs and all thresholds assume that. */
static void update_unit(struct queue *q)
{
    const double typical = compute_typical_slowness(q);
    if (typical < UNIT_TOLERANCE && typical > 1 / UNIT_TOLERANCE)
        return;
    for (size_t i = 0; i < q->worker_count; i++)
        if (q->workers[i]->rating.is_measured)
            q->workers[i]->rating.slowness /= typical;
    for (size_t i = 0; i < q->job_count; i++)
        scale_costs(q->jobs[i], typical);
}

/* A worker that has not been measured is assumed to have the mean speed of the others. */
static void update_workers(struct queue *q)
{
    double sum = 0, measured = 0, working_speed = 0, working_processors = 0;
    for (size_t i = 0; i < q->worker_count; i++) {
        struct worker *w = q->workers[i];
        const double processors = w->state == WORKER_GONE ? 0 : count_processors(w);
        w->speed = processors / worker_slowness(w);
        sum += w->speed;
        measured += w->speed > 0;
        working_speed += w->lease_count > 0 ? w->speed : 0;
        working_processors += w->lease_count > 0 ? processors : 0;
    }
    const double mean = measured > 0 ? sum / measured : 1;
    for (size_t i = 0; i < q->worker_count; i++)
        if (q->workers[i]->state != WORKER_GONE && q->workers[i]->speed <= 0)
            q->workers[i]->speed = mean;
    q->pool.speed = mean * (double)q->workers_up;
    q->pool.slowness = working_speed > 0 ? working_processors / working_speed : 1;
}

static void update_threads(struct queue *q)
{
    double sum = 0, squares = 0;
    q->pool.fastest_thread = q->pool.threads = 0;
    for (size_t i = 0; i < q->worker_count; i++) {
        const struct worker *w = q->workers[i];
        const double speed = accepts_work(w) ? speed_of_thread(w) : 0;
        sum += w->threads * speed;
        squares += w->threads * speed * speed;
        q->pool.fastest_thread = fmax(q->pool.fastest_thread, speed);
    }
    q->pool.typical_thread = sum > 0 ? squares / sum : 0;
    for (size_t i = 0; i < q->worker_count; i++)
        if (accepts_work(q->workers[i]))
            q->pool.threads += q->workers[i]->threads * speed_weigh_thread(q, q->workers[i]);
}

void speed_update(struct queue *q)
{
    update_unit(q);
    update_workers(q);
    update_threads(q);
}

void speed_join(struct queue *q, struct worker *w)
{
    if (!w->rating.is_measured)
        w->rating = (struct rating){.slowness = 1, .variance = NEW_WORKER_VARIANCE};
    w->speed = q->workers_up > 1 ? q->pool.speed / (double)(q->workers_up - 1) : 1;
    q->pool.speed = w->speed * (double)q->workers_up;
}

void speed_leave(struct queue *q, struct worker *w)
{
    /* The difference may be lost to rounding if the worker had nearly all the speed. */
    constexpr double least_part = 1e-9;
    q->pool.speed = fmax(q->pool.speed - w->speed, least_part * q->pool.speed);
    w->speed = 0;
}

double speed_weigh_thread(const struct queue *q, const struct worker *w)
{
    const double enough = EQUAL_PART * q->pool.typical_thread;
    return speed_of_thread(w) < enough ? speed_of_thread(w) / enough : 1;
}
