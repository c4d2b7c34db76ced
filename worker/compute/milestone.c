/* See milestone.h. */
#include "worker/compute/milestone.h"

#include <math.h>
#include <stdbool.h>

/* A large system yields after every attempted step, and many attempts in a row may be rejected. */
enum { REPEATS_MAX = 1000 };

void milestone_note_yield(struct milestone_counter *counter, size_t points_done, double partial)
{
    const bool is_repeat = points_done == counter->points_done && partial == counter->partial;
    counter->repeats = is_repeat ? counter->repeats + 1 : 0;
    counter->count += counter->repeats <= REPEATS_MAX;
    if (!isnan(partial) || points_done != counter->points_done)
        counter->partial = partial > 0 ? partial : 0;
    counter->points_done = points_done;
}
