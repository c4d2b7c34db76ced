/* See staging.h. */
#include "common/executor/staging.h"

#include <string.h>

enum {
    BYTES_MAX = 16 << 20,
    POINT_BYTES_MAX = 512, /* larger points fill cache lines by themselves */
    PARTS_MAX = 32,
    ROWS_TOGETHER = 256, /* their current cache lines fit the first-level cache */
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

/* Some rows of the staged parts, by the places of their first points. */
struct rows {
    size_t from[ROWS_TOGETHER], to[ROWS_TOGETHER];
    size_t count, width, right;
};

static inline __attribute__((always_inline)) void
copy_columns(const struct rows *r, char *restrict to, const char *restrict from, size_t bytes)
{
    for (size_t column = 0; column < r->width; column++, to += r->right * bytes, from += bytes)
        for (size_t i = 0; i < r->count; i++)
            memcpy(to + r->to[i] * bytes, from + r->from[i] * bytes, bytes);
}

/* `bytes` are those of a point. The common sizes get loops without calls. */
static void copy_rows(const struct rows *r, void *to, const void *from, size_t bytes)
{
    if (r->right == 1)
        for (size_t i = 0; i < r->count; i++)
            memcpy((char *)to + r->to[i] * bytes, (const char *)from + r->from[i] * bytes,
                   r->width * bytes);
    else if (bytes == sizeof(double))
        copy_columns(r, to, from, sizeof(double));
    else if (bytes == sizeof(float))
        copy_columns(r, to, from, sizeof(float));
    else if (bytes == 1)
        copy_columns(r, to, from, 1);
    else
        copy_columns(r, to, from, bytes);
}

static void copy_results(const struct staging *s, const struct rows *r)
{
    for (size_t k = 0; k < s->job->output_count; k++) {
        const size_t n = job_output_values(s->job, k);
        copy_rows(r, s->out->value[k], s->buffer.value[k], n * sizeof(double));
        if (s->out->error[k] != NULL)
            copy_rows(r, s->out->error[k], s->buffer.error[k], n * sizeof(float));
    }
    copy_rows(r, s->out->status, s->buffer.status, 1);
}

void staging_flush(struct staging *s)
{
    const struct slices_part *first = &s->first;
    const size_t height = first->q1 - first->q0, total = height * s->part_count;
    struct rows r;
    r.width = first->a1 - first->a0;
    r.right = first->right;
    for (size_t next = 0; next < total;) {
        for (r.count = 0; r.count < ROWS_TOGETHER && next < total; r.count++, next++) {
            const size_t row = next / s->part_count, part = next % s->part_count;
            r.from[r.count] = (part * height + row) * r.width;
            r.to[r.count] = first->place + part + row * first->down;
        }
        copy_results(s, &r);
    }
    s->part_count = 0;
}
