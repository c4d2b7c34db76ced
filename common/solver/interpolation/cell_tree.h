#ifndef COMMON_SOLVER_INTERPOLATION_CELL_TREE_H
#define COMMON_SOLVER_INTERPOLATION_CELL_TREE_H

#include "common/solver/interpolation/plane.h"

/* The division of each plane into rectangular *cells*, for linear charts and for Floquet charts. A
 * cell is fitted, left to direct solution, or split. The owner of the tree decides that when the
 * cell is first needed, from the problem alone, and the tree keeps the decision. One thread's
 * workspace; transparent. */

enum { CELL_TREE_BYTES_MAX = 128 << 20 };

struct cell {
    enum { CELL_UNDECIDED, CELL_DIRECT, CELL_FITTED, CELL_SPLIT } kind;
    uint64_t origin; /* of its plane */
    size_t first[2], count[2];
    double low[2], high[2]; /* of the coordinates */
    void *fit;              /* the owner's, or NULL */

    size_t direction, part_size; /* only the last part may be smaller */
    struct cell *part;           /* or NULL */
};

struct cell_tree {
    const struct plane *plane;
    /* Sets the kind of a cell. Returns -1 if the progress callback stopped it. */
    int (*decide)(void *owner, struct cell *c, const struct progress *progress);
    void (*destroy_fit)(void *fit);
    void *owner;

    struct cell **root; /* [plane_count]; NULL until it is needed */
    size_t bytes;       /* the owner adds those of its fits */
};

/* Forgets all cells. The tree remains usable. */
void cell_tree_clear(struct cell_tree *t);

/* Returns the fitted or direct cell of a point, borrowed until cell_tree_clear. Returns NULL if the
 * progress callback stopped it. */
struct cell *cell_tree_find(struct cell_tree *t, const struct plane_place *place,
                            const struct progress *progress);

/* Cuts a cell into undecided parts, which have `size` values in direction d. */
void cell_tree_split(struct cell_tree *t, struct cell *c, size_t d, size_t size);

static inline double cell_count_points(const struct cell *c)
{
    return (double)c->count[OUTER] * (double)c->count[INNER];
}

#endif
