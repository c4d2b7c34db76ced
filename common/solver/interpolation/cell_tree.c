/* See cell_tree.h. */
#include "common/solver/interpolation/cell_tree.h"

#include "common/base/extremes.h"

static void find_range(const struct plane *p, struct cell *c, size_t d)
{
    const double *value = p->coordinate[d] + c->first[d];
    c->low[d] = c->high[d] = value[0];
    for (size_t i = 1; i < c->count[d]; i++) {
        c->low[d] = find_lesser(c->low[d], value[i]);
        c->high[d] = find_greater(c->high[d], value[i]);
    }
}

static void forget_decision(const struct cell_tree *t, struct cell *c)
{
    for (size_t k = 0; c->part != NULL && k * c->part_size < c->count[c->direction]; k++)
        forget_decision(t, &c->part[k]);
    t->destroy_fit(c->fit);
    mem_free(c->part);
    c->kind = CELL_UNDECIDED, c->fit = c->part = NULL;
}

static struct cell *create_root(struct cell_tree *t, uint64_t origin)
{
    struct cell *root = mem_alloc(1, sizeof *root);
    root->origin = origin;
    for (size_t d = OUTER; d <= INNER; d++) {
        root->count[d] = t->plane->count[d];
        find_range(t->plane, root, d);
    }
    t->bytes += sizeof *root;
    return root;
}

void cell_tree_clear(struct cell_tree *t)
{
    for (size_t k = 0; t->root != NULL && k < t->plane->plane_count; k++) {
        if (t->root[k] != NULL)
            forget_decision(t, t->root[k]);
        mem_free(t->root[k]);
    }
    mem_free((void *)t->root);
    t->root = NULL, t->bytes = 0;
}

struct cell *cell_tree_find(struct cell_tree *t, const struct plane_place *place,
                            const struct progress *progress)
{
    if (t->root == NULL)
        t->root = (struct cell **)mem_alloc(t->plane->plane_count, sizeof *t->root);
    if (t->root[place->number] == NULL)
        t->root[place->number] = create_root(t, place->origin);
    for (struct cell *c = t->root[place->number];;) {
        if (c->kind == CELL_UNDECIDED && t->decide(t->owner, c, progress) != 0) {
            forget_decision(t, c);
            return NULL;
        }
        if (c->kind != CELL_SPLIT)
            return c;
        c = &c->part[(place->index[c->direction] - c->first[c->direction]) / c->part_size];
    }
}

void cell_tree_split(struct cell_tree *t, struct cell *c, size_t d, size_t size)
{
    const size_t count = divide_up(c->count[d], size);
    struct cell *part = mem_alloc(count, sizeof *part);
    for (size_t k = 0; k < count; k++) {
        part[k] = *c;
        part[k].kind = CELL_UNDECIDED, part[k].fit = NULL;
        part[k].first[d] += k * size;
        part[k].count[d] = find_min(c->count[d] - k * size, size);
        find_range(t->plane, &part[k], d);
    }
    c->kind = CELL_SPLIT;
    c->direction = d, c->part_size = size, c->part = part;
    t->bytes += count * sizeof *part;
}
