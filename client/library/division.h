#ifndef CLIENT_LIBRARY_DIVISION_H
#define CLIENT_LIBRARY_DIVISION_H

#include "client/library/internal.h"
#include "common/sweep/part.h"

/* Divides a grid into pieces that can be solved independently. No result depends on the division.
 *
 * A job's own tiles follow an estimate of its cost, which may be wrong by orders of magnitude. If
 * points are integrated one by one, the pieces therefore follow only the number of workers. */

struct division {
    size_t bands, columns; /* of rectangles */
    size_t parts, run;     /* of each rectangle, as in struct part */
};

/* For threads that write to the arrays of the whole grid. */
struct division division_for_threads(const struct hillsweep_plan *plan, size_t threads);

/* For workers that send their results, so that each piece must fit in a message. */
struct division division_for_workers(const struct hillsweep_plan *plan, size_t workers);

static inline size_t division_count(const struct division *d)
{
    return d->bands * d->columns * d->parts;
}

struct part division_get(const struct division *d, const struct job *job, size_t piece);

#endif
