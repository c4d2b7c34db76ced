#include "client/library/tally.h"

#include "client/library/crew.h"
#include "client/library/entry.h"
#include "client/library/internal.h"
#include <math.h>
#include <stdio.h>

/* A trial is abandoned after the first time unless a quarter of it is done, and after the second
 * time in any case. */
#define TRIAL_MIN_NS 2e6
#define TRIAL_MAX_NS 30e6

#define POINT_PARTS 1048576.0

void tally_init(struct tally *t, size_t points, hillsweep_progress *progress, void *arg)
{
    *t = (struct tally){.progress = progress,
                        .arg = arg,
                        .points = points,
                        .has_failure = ATOMIC_FLAG_INIT,
                        .has_reason = ATOMIC_FLAG_INIT};
}

/* Like the whole points, it never falls, and is complete only at the end. */
static void write_exact_done(struct tally *t, size_t done)
{
    const double sum = (double)done + (double)atomic_load(&t->parts) / POINT_PARTS;
    const double most = (double)t->points - (done < t->points ? 1 / POINT_PARTS : 0);
    *t->exact_done = fmax(*t->exact_done, fmin(sum, most));
}

bool tally_ask(void *arg)
{
    struct tally *t = arg;
    const size_t done = atomic_load(&t->done);
    t->reported = done > t->reported ? done : t->reported;
    if (t->exact_done != NULL)
        write_exact_done(t, done);
    if (!atomic_load(&t->stop) &&
        ((t->progress && entry_report(t->progress, t->arg, t->reported, t->points)) ||
         entry_is_interrupted()))
        atomic_store(&t->stop, true);
    return atomic_load(&t->stop);
}

static void count_points(struct tally_piece *p, double position)
{
    const size_t done = (size_t)position, parts = (size_t)((position - (double)done) * POINT_PARTS);
    atomic_fetch_add(&p->tally->parts, parts - p->parts);
    atomic_fetch_add(&p->tally->done, done - p->counted);
    p->parts = parts;
    p->counted = done;
    if (p->thread == 0)
        tally_ask(p->tally);
}

/* Counting the cores reads files, which a short call must not do. */
static void review_trial(struct tally_trial *trial, double fraction)
{
    if ((double)(crew_cpu_ns() - trial->start_ns) > (fraction < 0.25 ? TRIAL_MIN_NS : TRIAL_MAX_NS))
        trial->state = trial->threads > 1 || crew_cores() > 1 ? TRIAL_ABANDONED : TRIAL_NONE;
}

/* Only the end of a piece counts its last point. */
static int on_yield(void *arg, size_t points_done)
{
    struct tally_piece *p = arg;
    struct tally *t = p->tally;
    const double position = (double)points_done + fmax(p->partial, 0);
    p->partial = 0;
    count_points(p, fmin(position, (double)p->points - 1 / POINT_PARTS));
    if (p->watcher.watch != NULL && p->watcher.watch(p->watcher.arg, position / (double)p->points))
        return 1;
    if (t->trial.state == TRIAL_RUNNING)
        review_trial(&t->trial, position / (double)p->points);
    return atomic_load(&t->stop) || t->trial.state == TRIAL_ABANDONED;
}

struct progress tally_begin(struct tally_piece *p, size_t points)
{
    p->counted = 0;
    p->points = points;
    return (struct progress){.yield = on_yield, .arg = p, .partial = &p->partial};
}

void tally_end(struct tally_piece *p, size_t point, const char *reason)
{
    struct tally *t = p->tally;
    count_points(p, (double)p->points);
    if (!*reason)
        return;
    while (atomic_flag_test_and_set(&t->has_reason))
        ;
    if (!*t->reason || point < t->reason_point) {
        snprintf(t->reason, sizeof t->reason, "%s", reason);
        t->reason_point = point;
    }
    atomic_flag_clear(&t->has_reason);
}

void tally_withdraw(struct tally_piece *p)
{
    count_points(p, 0);
}

bool tally_begin_trial(struct tally *t, unsigned threads, double point_ns)
{
    if (threads == 1 || (double)t->points * point_ns > TRIAL_MAX_NS)
        return false;
    t->trial = (struct tally_trial){TRIAL_RUNNING, threads, crew_cpu_ns()};
    return true;
}

bool tally_end_trial(struct tally *t)
{
    const bool is_abandoned = t->trial.state == TRIAL_ABANDONED;
    t->trial.state = TRIAL_NONE;
    if (is_abandoned) {
        atomic_store(&t->done, 0);
        atomic_store(&t->parts, 0);
    }
    return !is_abandoned;
}

void tally_fail(struct tally *t, const struct err *err)
{
    if (err->code == ERR_CANCELLED && t->trial.state == TRIAL_ABANDONED)
        return;
    if (err->code != ERR_CANCELLED && !atomic_flag_test_and_set(&t->has_failure))
        t->failure = *err;
    atomic_store(&t->stop, true);
}

int tally_result(struct tally *t, const uint8_t *status, struct hillsweep_error *error)
{
    tally_ask(t); /* it hears of the end, too */
    if (!atomic_load(&t->stop))
        return result_count(status, t->points, t->reason, atomic_load(&t->causes), error);
    if (t->failure.code == 0)
        err_set(&t->failure, ERR_CANCELLED, "cancelled");
    return result_give(-1, &t->failure, error);
}
