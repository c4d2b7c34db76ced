#ifndef COMMON_EXECUTOR_POINT_SET_H
#define COMMON_EXECUTOR_POINT_SET_H

#include "common/base/err.h"
#include "common/hill/slices.h"

/* Points that need not lie on the job's grid: a selection from arrays of coordinates. Transparent.
 */

struct point_set {
    const double *const *coordinate; /* [axis][point] */
    const size_t *order;             /* a permutation of the points; NULL: their own order */
    size_t first, count;             /* the selection, in that order */
};

/* Returns the number of the i-th selected point in the coordinate arrays. */
static inline size_t point_set_index(const struct point_set *p, size_t i)
{
    return p->order != NULL ? p->order[p->first + i] : p->first + i;
}

/* Refuses (ERR_USAGE) coordinates that are not finite. */
int point_set_check(const struct point_set *p, const struct job *job, struct err *err);

/* Returns false only if no slice has `least` of the `count` points. It is much faster than sorting.
 */
bool point_set_may_share(const double *const *coordinate, size_t count, const struct slices *slices,
                         size_t least);

/* Returns an order of all `count` points, owned, in which those of one slice are adjacent and keep
 * their own order. Returns NULL if memory runs out. */
size_t *point_set_sort(const double *const *coordinate, size_t count, const struct slices *slices);

/* Returns the selected points from the i-th on that belong to its slice, at most `max`. */
struct point_set point_set_next_run(const struct point_set *p, const struct slices *slices,
                                    size_t i, size_t max);

#endif
