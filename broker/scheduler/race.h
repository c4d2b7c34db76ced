#ifndef BROKER_SCHEDULER_RACE_H
#define BROKER_SCHEDULER_RACE_H

#include "broker/queue/speed.h"

/* A *race* is a leased tile or piece with all its holders, of which the first to finish counts.
 * Most have one holder, until straggler.c adds copies. A *probe* is a copy whose worker has no
 * known speed yet. Two rates of progress on the same points compare their workers exactly, and a
 * copy that then proves to be behind is taken back. */

/* One pending tile or piece of a lease. */
struct holding {
    struct lease *lease;
    uint32_t tile;
    double wait_ms; /* until the lease should end */
};

struct race {
    struct holding leader; /* the first to end, apart from probes */
    struct lease *slowest; /* the holder that may be replaced, or NULL */
    uint32_t holders, probes;
    double wait_ms; /* the leader's, or that of a copy that was just leased */
};

struct races {
    struct race *list; /* owned; the latest first */
    size_t count;
};

/* Judges all races of live jobs, and lists them. Of a lease's tiles without other holders, only the
 * last is listed. A listed lease stays active for as long as that tile is not taken back. */
struct races race_review_all(struct queue *q);

/* Whether another holder of the lease's first pending points is measured to end within `ms`. */
bool race_has_rival_within(const struct queue *q, const struct job_entry *j, const struct lease *l,
                           double ms);
/* Whether such a holder is measured to end before the lease. */
bool race_is_behind(const struct queue *q, const struct job_entry *j, const struct lease *l);

/* Returns -1, 0 or 1, as qsort needs it. */
static inline int race_compare(double a, double b)
{
    return (a > b) - (a < b);
}

#endif
