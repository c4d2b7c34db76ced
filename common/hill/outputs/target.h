#ifndef COMMON_HILL_OUTPUTS_TARGET_H
#define COMMON_HILL_OUTPUTS_TARGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Where the points of a block lie in the arrays of results. They are numbered row by row, with
 * `width` in each. Rows are `down` places apart, and columns `right`. All zeros mean that point i
 * is at place i. */
struct layout {
    size_t width, down, right;
};

static inline bool layout_is_strided(const struct layout *l)
{
    return l->width > 0;
}

static inline size_t layout_place(const struct layout *l, size_t point)
{
    return layout_is_strided(l) ? point / l->width * l->down + point % l->width * l->right : point;
}

/* Whether `count` points from `first` on have consecutive places. */
static inline bool layout_has_adjacent(const struct layout *l, size_t first, size_t count)
{
    return !layout_is_strided(l) || (l->right == 1 && first % l->width + count <= l->width);
}

/* Where the numbers of the block at hand go: those of output k to fields[k], all values of a point
 * next to each other. */
struct target {
    double *const *fields;
    float *const *errors; /* may be NULL */
    uint8_t *status;
    struct layout layout;
};

#endif
