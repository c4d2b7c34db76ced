#ifndef BROKER_QUEUE_METER_H
#define BROKER_QUEUE_METER_H

#include <stdint.h>

/* An exponentially smoothed rate: an amount per millisecond. Amount and time decay together, so the
 * first values carry no bias from the start. A zeroed meter has measured nothing. */
struct meter {
    double amount, ms; /* decayed sums; ms is 0 until the first interval has ended */
    double fresh;      /* the amount since from_ms */
    int64_t from_ms;
};

/* Starts a new interval and discards the current one. */
static inline void meter_restart(struct meter *m, int64_t now_ms)
{
    m->fresh = 0;
    m->from_ms = now_ms;
}

/* Adds an amount. smooth_ms is the time constant. */
static inline void meter_add(struct meter *m, int64_t now_ms, double amount, double smooth_ms)
{
    enum { FIRST_INTERVAL_MS = 2, INTERVAL_MS = 100 };
    m->fresh += amount;
    int64_t span = now_ms - m->from_ms;
    if (span < (m->ms > 0 ? INTERVAL_MS : FIRST_INTERVAL_MS))
        return;
    double keep = smooth_ms / (smooth_ms + (double)span);
    m->amount = (m->amount + m->fresh) * keep;
    m->ms = (m->ms + (double)span) * keep;
    meter_restart(m, now_ms);
}

/* Returns the rate per millisecond, or 0 if it is not known. */
static inline double meter_rate(const struct meter *m)
{
    return m->ms > 0 ? m->amount / m->ms : 0;
}

#endif
