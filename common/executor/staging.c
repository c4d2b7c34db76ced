/* See staging.h. */
#include "common/executor/staging.h"

#include "common/outputs/transpose.h"

enum {
    BYTES_MAX = 16 << 20,
    POINT_BYTES_MAX = 512, /* larger points fill cache lines by themselves */
    PARTS_MAX = 32,
};

void staging_begin(struct staging *s, const struct job *job, const struct arrays *out)
{
    s->job = job;
    s->out = out;
    s->part_count = 0;
}

/* ---- collecting ---- */

static size_t find_point_bytes(const struct job *job)
{
    return job_point_values(job) * (sizeof(double) + sizeof(float)) + 1;
}

static bool follows_staged(const struct staging *s, const struct slices_part *part)
{
    const struct slices_part *first = &s->first;
    return s->part_count < PARTS_MAX && part->place == first->place + s->part_count &&
           part->q0 == first->q0 && part->q1 == first->q1 && part->a0 == first->a0 &&
           part->a1 == first->a1 && (s->part_count + 1) * slices_part_points(part) <= s->capacity;
}

/* Makes room for as many parts as can lie between two points of this one. */
static void reserve_buffer(struct staging *s, const struct slices_part *part)
{
    const size_t points = slices_part_points(part), point_bytes = find_point_bytes(s->job);
    size_t parts = BYTES_MAX / point_bytes / points;
    parts = parts < PARTS_MAX ? parts : PARTS_MAX;
    if (part->q1 - part->q0 > 1 && part->down < parts)
        parts = part->down;
    if (part->a1 - part->a0 > 1 && part->right < parts)
        parts = part->right;
    if (parts * points <= s->capacity)
        return;
    arrays_fini(&s->buffer);
    s->capacity = parts * points;
    s->bytes = s->capacity * point_bytes;
    arrays_init(&s->buffer, s->job, s->capacity, true);
}

bool staging_add(struct staging *s, const struct slices_part *part, struct arrays *to)
{
    const size_t points = slices_part_points(part), point_bytes = find_point_bytes(s->job);
    if (point_bytes > POINT_BYTES_MAX || points > BYTES_MAX / point_bytes)
        return false;
    if (s->part_count == 0 || !follows_staged(s, part)) {
        staging_flush(s);
        reserve_buffer(s, part);
        s->first = *part;
    }
    *to = arrays_from(&s->buffer, s->job, s->part_count++ * points);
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
void staging_flush(struct staging *s)
{
    const struct slices_part *p = &s->first;
    const size_t height = p->q1 - p->q0, width = p->a1 - p->a0;
    if (s->part_count == 1)
        copy_matrix(s,
                    (struct transposition){0, p->place, height, width, width, p->down, p->right});
    for (size_t row = 0; s->part_count > 1 && row < height; row++)
        copy_matrix(s, (struct transposition){row * width, p->place + row * p->down, s->part_count,
                                              width, height * width, 1, p->right});
    s->part_count = 0;
}
