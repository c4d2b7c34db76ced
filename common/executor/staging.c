/* See staging.h. */
#include "common/executor/staging.h"

#include "common/hill/outputs/transpose.h"

enum {
    BYTES_MAX = 16 << 20,
    POINT_BYTES_MAX = 512, /* larger points fill cache lines by themselves */
    LONG_ROW = 64,         /* so do this many adjacent points */
    PARTS_MAX = 32,
};

void staging_begin(struct staging *s, const struct job *job, const struct arrays *out)
{
    s->job = job;
    s->out = out;
    s->group_count = s->used = 0;
}

/* ---- collecting ---- */

static size_t find_point_bytes(const struct job *job)
{
    return job_point_values(job) * (sizeof(double) + sizeof(float)) + 1;
}

/* Returns the group whose parts have the same shape, or NULL. */
static struct staging_group *find_group(struct staging *s, const struct slices_part *part)
{
    for (struct staging_group *g = s->group; g < s->group + s->group_count; g++)
        if (part->q0 == g->first.q0 && part->q1 == g->first.q1 && part->a0 == g->first.a0 &&
            part->a1 == g->first.a1)
            return g;
    return NULL;
}

/* Returns how many parts can lie between two points of this one, and fit in the buffer. */
static size_t count_room(const struct staging *s, const struct slices_part *part)
{
    size_t parts = BYTES_MAX / find_point_bytes(s->job) / slices_part_points(part);
    parts = parts < PARTS_MAX ? parts : PARTS_MAX;
    if (part->q1 - part->q0 > 1 && part->down < parts)
        parts = part->down;
    if (part->a1 - part->a0 > 1 && part->right < parts)
        parts = part->right;
    return parts;
}

/* Flushes the buffer, and enlarges it so that `points` more would have fitted. */
static void grow_buffer(struct staging *s, size_t points)
{
    const size_t point_bytes = find_point_bytes(s->job), most = BYTES_MAX / point_bytes;
    const size_t capacity = s->used + points < most ? s->used + points : most;
    staging_flush(s);
    if (capacity <= s->capacity)
        return;
    arrays_fini(&s->buffer);
    s->capacity = capacity;
    s->bytes = capacity * point_bytes;
    arrays_init(&s->buffer, s->job, capacity, true);
}

static struct staging_group *open_group(struct staging *s, const struct slices_part *part)
{
    const size_t room = count_room(s, part), points = room * slices_part_points(part);
    if (s->group_count == STAGING_GROUPS || find_group(s, part) != NULL)
        staging_flush(s);
    if (s->used + points > s->capacity)
        grow_buffer(s, points);
    struct staging_group *g = &s->group[s->group_count++];
    *g = (struct staging_group){.first = *part, .room = room, .offset = s->used};
    s->used += points;
    return g;
}

bool staging_add(struct staging *s, const struct slices_part *part, struct arrays *to)
{
    const size_t points = slices_part_points(part), point_bytes = find_point_bytes(s->job);
    const bool has_long_rows = part->right == 1 && part->a1 - part->a0 >= LONG_ROW;
    if (has_long_rows || point_bytes > POINT_BYTES_MAX || points > BYTES_MAX / point_bytes)
        return false;
    struct staging_group *g = find_group(s, part);
    if (g == NULL || g->count == g->room || part->place != g->first.place + g->count)
        g = open_group(s, part);
    *to = arrays_from(&s->buffer, s->job, g->offset + g->count++ * points);
    for (size_t k = 0; s->out->error[0] == NULL && k < s->job->output_count; k++)
        to->error[k] = NULL;
    return true;
}

/* ---- copying ---- */

static void copy_matrix(const struct staging *s, const struct transposition m)
{
    for (size_t k = 0; k < s->job->output_count; k++) {
        const size_t n = job_output_values(s->job, k);
        transpose_plane(m, s->out->value[k], s->buffer.value[k], n * sizeof(double));
        if (s->out->error[k] != NULL)
            transpose_plane(m, s->out->error[k], s->buffer.error[k], n * sizeof(float));
    }
    transpose_plane(m, s->out->status, s->buffer.status, 1);
}

/* A matrix has the rows whose points are neighbours in the results: those of a single part, or
 * else the same row of all parts. */
static void copy_group(const struct staging *s, const struct staging_group *g)
{
    const struct slices_part *p = &g->first;
    const size_t height = p->q1 - p->q0, width = p->a1 - p->a0;
    if (g->count == 1)
        copy_matrix(s, (struct transposition){g->offset, p->place, height, width, width, p->down,
                                              p->right});
    for (size_t row = 0; g->count > 1 && row < height; row++)
        copy_matrix(s, (struct transposition){g->offset + row * width, p->place + row * p->down,
                                              g->count, width, height * width, 1, p->right});
}

void staging_flush(struct staging *s)
{
    for (size_t i = 0; i < s->group_count; i++)
        copy_group(s, &s->group[i]);
    s->group_count = s->used = 0;
}
