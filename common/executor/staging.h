#ifndef COMMON_EXECUTOR_STAGING_H
#define COMMON_EXECUTOR_STAGING_H

#include "common/results/arrays.h"
#include "common/hill/slices.h"

/* A buffer for parts of slices whose points are not adjacent in the results. Writing such points
 * one by one would fetch a cache line for each number. Parts that are interleaved point by point
 * are therefore collected, and are then transposed together. Zeros are a valid initial state; its
 * memory belongs to the executor's arena. */

/* A tile that begins and ends within a value of its first axis has three parts of each slice. */
enum { STAGING_GROUPS = 3 };

struct staging_group {
    struct slices_part first; /* the others have the same shape, and the places after it */
    size_t count, room;       /* of parts */
    size_t offset;            /* in the buffer */
};

struct staging {
    const struct job *job;
    const struct arrays *out;
    struct arrays buffer;
    size_t capacity, bytes; /* of the buffer, which has room for errors, too */
    size_t used;            /* points of it that the groups have taken */
    struct staging_group group[STAGING_GROUPS];
    size_t group_count;
};

/* Discards what is staged. Borrows both until the last staging_flush. */
void staging_begin(struct staging *s, const struct job *job, const struct arrays *out);

/* Sets *to to the contiguous arrays that the part must be solved into before the next call. Returns
 * false, and leaves *to, if the part is better solved in place. */
bool staging_add(struct staging *s, const struct slices_part *part, struct arrays *to);

/* Copies the staged parts to their places in the results. */
void staging_flush(struct staging *s);

#endif
