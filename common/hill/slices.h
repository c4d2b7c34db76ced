#ifndef COMMON_HILL_SLICES_H
#define COMMON_HILL_SLICES_H

#include "common/job/job.h"
#include <stdbool.h>

/* A job as sweeps of the solver. A sweep has points that differ in the job's inner axes
 * (hill_form/form.h); each choice of values of all others, the outer ones, is a slice with a sweep
 * of its own. A job without outer axes is one slice.
 *
 * Results are stored in rows and columns, which know nothing of that: here is what part of a
 * rectangle of them belongs to which slice, and where its points lie. Transparent. */

struct slices {
    const struct job *job;
    int inner[2];              /* the axes of q and a, or -1 */
    size_t step[MODEL_PARAMETERS_MAX]; /* rows between two values of an axis; 0 for the last */
    bool outer[MODEL_PARAMETERS_MAX];
    size_t count;
    bool are_interleaved; /* an outer axis varies faster than an inner one */
};

void slices_init(struct slices *s, const struct job *job, const int inner[2]);

/* The values of all axes in a slice, of an inner one its first. */
void slices_values(const struct slices *s, size_t slice, double at[MODEL_PARAMETERS_MAX]);

/* Points of one slice: a block of its sweep, and the place of its first point in the rectangle's
 * arrays. Its next row lies `down` elements further on, its next column `right`. */
struct slices_part {
    size_t slice;
    size_t q0, q1, a0, a1;
    size_t place, down, right;
};

static inline size_t slices_part_points(const struct slices_part *part)
{
    return (part->q1 - part->q0) * (part->a1 - part->a0);
}

/* Calls take(arg, part) for all parts of the rectangle, slice by slice, until it returns other than
 * 0, which is then returned. */
int slices_cut(const struct slices *s, const struct job_tile *rectangle,
               int (*take)(void *arg, const struct slices_part *part), void *arg);

#endif
