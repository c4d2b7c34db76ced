/* See runs.h. */
#include "common/solver/interpolation/runs.h"

#include <string.h>

#define FIRST_CAPACITY 256

struct runs {
    struct run *run;
    size_t count, capacity;
};

static struct run *add_run(struct runs *r, uint64_t grid_index)
{
    MEM_RESERVE(r->run, r->capacity, r->count + 1);
    struct run *run = &r->run[r->count++];
    run->grid_index = grid_index;
    run->length = 0;
    memset(run->point, 0xff, sizeof run->point);
    return run;
}

/* Returns the run with this first position, which is added if it is new. `slot` is a hash table of
 * the numbers of the runs, counted from 1; its size is a power of two. Without it, only the last
 * run can recur. */
static struct run *find_run(struct runs *r, uint32_t *slot, size_t slots, uint64_t grid_index)
{
    if (r->count > 0 && r->run[r->count - 1].grid_index == grid_index)
        return &r->run[r->count - 1];
    if (slot == NULL)
        return add_run(r, grid_index);
    size_t k = (size_t)(grid_index * 0x9e3779b97f4a7c15 >> 32) & (slots - 1);
    while (slot[k] != 0 && r->run[slot[k] - 1].grid_index != grid_index)
        k = (k + 1) & (slots - 1);
    if (slot[k] != 0)
        return &r->run[slot[k] - 1];
    slot[k] = (uint32_t)r->count + 1;
    return add_run(r, grid_index);
}

/* Counts the points from `first` on that follow each other on the inner axis, up to `max`. */
static size_t count_neighbours(const struct point_table *t, size_t first, size_t max,
                               uint64_t stride)
{
    const uint64_t *index = &t->grid_index[first];
    size_t count = 1;
    uint64_t gaps = 0;
    max = max < t->count - first ? max : t->count - first;
    for (size_t k = 1; k < max; k++) /* vectorised; there are seldom any */
        gaps |= index[k] - index[k - 1] - stride;
    if (gaps == 0)
        return max;
    while (count < max && index[count] == index[count - 1] + stride)
        count++;
    return count;
}

/* Returns the position of a point in the last run if it fits there, and otherwise 0. */
static size_t find_free_position(const struct runs *r, uint64_t grid_index, size_t inner_index)
{
    const uint64_t distance = r->count > 0 ? grid_index - r->run[r->count - 1].grid_index : 0;
    return distance < RUN_LENGTH && distance <= inner_index ? (size_t)distance : 0;
}

static struct run *find_runs(const struct plane *plane, const struct point_table *t,
                             bool is_aligned)
{
    const uint64_t stride = plane->stride[plane->axis[INNER]];
    size_t slots = 1;
    while (slots < 2 * t->count)
        slots *= 2;
    uint32_t *slot AUTO_FREE = stride > 1 ? mem_alloc(slots, sizeof *slot) : NULL;
    struct runs r = {mem_resize(NULL, FIRST_CAPACITY, sizeof *r.run), .capacity = FIRST_CAPACITY};
    struct plane_place place = {0};
    for (size_t i = 0; i < t->count;) {
        /* Most points follow the one before, which saves the divisions. */
        if (i == 0 || place.index[INNER] == plane->count[INNER] ||
            t->grid_index[i] != t->grid_index[i - 1] + stride)
            place = plane_locate(plane, t->grid_index[i]);
        const size_t position = is_aligned || stride > 1
                                    ? place.index[INNER] % RUN_LENGTH
                                    : find_free_position(&r, t->grid_index[i], place.index[INNER]);
        struct run *run = find_run(&r, slot, slots, t->grid_index[i] - position * stride);
        run->place = place;
        run->place.index[INNER] -= position;
        const size_t rest = plane->count[INNER] - run->place.index[INNER];
        const size_t end = rest < RUN_LENGTH ? rest : RUN_LENGTH;
        const size_t count = count_neighbours(t, i, end - position, stride);
        run->is_consecutive = run->length == 0 && position == 0;
        for (size_t k = 0; k < count; k++)
            run->point[position + k] = (uint32_t)(i + k);
        run->length = position + count > run->length ? position + count : run->length;
        i += count;
        place.index[INNER] += count;
    }
    add_run(&r, 0);
    return r.run;
}

struct run *runs_find(const struct plane *plane, const struct point_table *t)
{
    return find_runs(plane, t, true);
}

struct run *runs_find_unaligned(const struct plane *plane, const struct point_table *t)
{
    return find_runs(plane, t, false);
}
