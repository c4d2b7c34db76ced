#ifndef BROKER_JOB_SLOW_POINTS_H
#define BROKER_JOB_SLOW_POINTS_H

#include "common/protocol/wire.h"

/* The points of a job that have been in progress for the longest time, for `why`. Workers repeat
 * their reports, so a point is forgotten soon after it has ended. */

enum { SLOW_POINTS_MAX = 3 };

struct slow_points {
    struct slow_point {
        uint64_t point; /* its index in the result files */
        uint32_t cpu_ms;
        int64_t reported_ms;
        char parameters[160];
    } list[SLOW_POINTS_MAX + 1]; /* the slowest first */
    size_t count;
};

/* Handles a SLOW_POINT. */
void slow_points_add(struct slow_points *s, int64_t now_ms, const struct wire_msg *report);

/* Removes the points that are no longer reported. */
void slow_points_expire(struct slow_points *s, int64_t now_ms);

#endif
