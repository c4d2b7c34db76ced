#include "client/library/tally.h"

#include "client/library/entry.h"
#include "client/library/internal.h"
#include <stdio.h>

void tally_init(struct tally *t, size_t points, hillsweep_progress *progress, void *arg)
{
    *t = (struct tally){.progress = progress,
                        .arg = arg,
                        .points = points,
                        .has_failure = ATOMIC_FLAG_INIT,
                        .has_reason = ATOMIC_FLAG_INIT};
}

bool tally_ask(void *arg)
{
    struct tally *t = arg;
    if (!atomic_load(&t->stop) &&
        ((t->progress && entry_report(t->progress, t->arg, atomic_load(&t->done), t->points)) ||
         entry_is_interrupted()))
        atomic_store(&t->stop, true);
    return atomic_load(&t->stop);
}

int tally_yield(void *arg, size_t points_done)
{
    struct tally_piece *p = arg;
    atomic_fetch_add(&p->tally->done, points_done - p->counted);
    p->counted = points_done;
    if (p->thread == 0)
        tally_ask(p->tally);
    return atomic_load(&p->tally->stop);
}

void tally_end(struct tally_piece *p, size_t piece, size_t points, const char *reason)
{
    struct tally *t = p->tally;
    tally_yield(p, points);
    p->counted = 0;
    if (!*reason)
        return;
    while (atomic_flag_test_and_set(&t->has_reason))
        ;
    if (!*t->reason || piece < t->reason_piece) {
        snprintf(t->reason, sizeof t->reason, "%s", reason);
        t->reason_piece = piece;
    }
    atomic_flag_clear(&t->has_reason);
}

void tally_fail(struct tally *t, const struct err *err)
{
    if (err->code != ERR_CANCELLED && !atomic_flag_test_and_set(&t->has_failure))
        t->failure = *err;
    atomic_store(&t->stop, true);
}

int tally_result(struct tally *t, const uint8_t *status, struct hillsweep_error *error)
{
    tally_ask(t); /* it hears of the end, too */
    if (!atomic_load(&t->stop))
        return result_count(status, t->points, t->reason, error);
    if (t->failure.code == 0)
        err_set(&t->failure, ERR_CANCELLED, "cancelled");
    return result_give(-1, &t->failure, error);
}
