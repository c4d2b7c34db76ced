#ifndef COMMON_SOLVER_FLOQUET_REMAINDERS_H
#define COMMON_SOLVER_FLOQUET_REMAINDERS_H

#include <stddef.h>

/* Writes each time as t0 + N P + r, and groups the times by their *remainder* r. Those of a
 * stroboscopic series differ only by rounding, and can then share one fundamental matrix.
 * Transparent; zeros are an empty list. */

struct reduced_time {
    size_t number; /* the caller's */
    double periods;
    double rest, error; /* the rest is NaN if the time is out of range */
    double slack;       /* by which a merger may move the rest */
};

struct remainder {
    double rest, error;  /* the error covers all its times */
    size_t first, count; /* in the list of times */
};

struct remainders {
    struct reduced_time *time;
    struct remainder *list;
    size_t time_count, count;
    size_t time_capacity, capacity, grouped_times;
};

/* What the times of one point have in common. */
struct period_clock {
    double from, from_error, period, period_error;
    bool merges; /* remainders that agree to machine precision, which enlarges their errors */
};

void remainders_fini(struct remainders *r);
void remainders_clear(struct remainders *r);

void remainders_add_time(struct remainders *r, const struct period_clock *c, size_t number,
                         double time, double error);

/* Appends the remainders of the times that were added since the last call, in ascending order and
 * with NaN last. Returns the index of the first. */
size_t remainders_group(struct remainders *r);

#endif
