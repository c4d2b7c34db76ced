#ifndef COMMON_JOB_POINT_SET_H
#define COMMON_JOB_POINT_SET_H

#include "common/base/err.h"
#include "common/job/job.h"

/* Points that need not lie on the job's grid: a selection from arrays of coordinates. Transparent.
 */

struct point_set {
    const double *const *coordinate; /* [axis][point] */
    const size_t *order;             /* a permutation of the points; NULL: their own order */
    size_t first, count;             /* the selection, in that order */
    const uint64_t *grid_index;      /* [point] in the job's results, for "carry"; may be NULL */
};

/* Returns the number of the i-th selected point in the coordinate arrays. */
static inline size_t point_set_index(const struct point_set *p, size_t i)
{
    return p->order != NULL ? p->order[p->first + i] : p->first + i;
}

/* Refuses (ERR_USAGE) coordinates that are not finite. */
[[nodiscard]] int point_set_check(const struct point_set *p, const struct job *job,
                                  struct err *err);

/* Some axes of a job, in ascending order. Points that agree in all of them form a group. */
struct axis_list {
    size_t count;
    size_t axis[JOB_AXES_MAX];
};

/* Returns false only if no group has `least` of the `count` points. It is much faster than sorting.
 */
bool point_set_may_share(const double *const *coordinate, size_t count,
                         const struct axis_list *keys, size_t least);

/* Returns an order of all `count` points, owned, in which those of one group are adjacent and keep
 * their own order. Returns NULL if memory runs out. */
size_t *point_set_sort(const double *const *coordinate, size_t count, const struct axis_list *keys);

/* Returns the selected points from the i-th on that belong to its group, at most `max`. */
struct point_set point_set_next_run(const struct point_set *p, const struct axis_list *keys,
                                    size_t i, size_t max);

#endif
