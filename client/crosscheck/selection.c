#include "client/crosscheck/selection.h"

#include "common/base/search.h"
#include "common/simd/bits.h"
#include <math.h>
#include <string.h>

enum { RANDOM_PER_WORST = 5, BATCHES_MAX = 64 };

struct batch_buffers {
    struct buf status, values, errors;
};

static void free_buffers(struct batch_buffers *b)
{
    buf_fini(&b->status);
    buf_fini(&b->values);
    buf_fini(&b->errors);
}

static int read_output(const struct points *all, size_t k, uint64_t first, size_t count,
                       struct batch_buffers *b, struct err *err)
{
    if (points_values(all, k, first, count, b->status.data, &b->values, err) != 0)
        return -1;
    if (!all->source->job->errors)
        return 0;
    return points_errors(all, k, first, count, b->status.data, &b->errors, err);
}

/* ---- the largest errors ---- */

struct ranking {
    struct ranked {
        uint64_t point;
        double error;
    } *top; /* by decreasing error */
    size_t count, capacity;
};

static void rank_point(struct ranking *r, uint64_t point, double error)
{
    if (r->count == r->capacity && error <= r->top[r->count - 1].error)
        return;
    size_t place = r->count < r->capacity ? r->count++ : r->count - 1;
    for (; place > 0 && r->top[place - 1].error < error; place--)
        r->top[place] = r->top[place - 1];
    r->top[place] = (struct ranked){point, error};
}

static int rank_batch(struct ranking *r, const struct points *all, uint64_t first, size_t count,
                      struct batch_buffers *b, struct err *err)
{
    double *largest AUTO_FREE = mem_alloc(count, sizeof *largest);
    int rc = points_status(all, first, count, &b->status, err);
    for (size_t k = 0; rc == 0 && k < all->count; k++) {
        rc = read_output(all, k, first, count, b, err);
        const double *value = (const double *)(const void *)b->values.data;
        const float *error = (const float *)(const void *)b->errors.data;
        for (size_t i = 0; rc == 0 && i < count * all->values[k]; i++) {
            double relative = (double)error[i] / (1 + fabs(value[i]));
            if (isfinite(relative) && relative > largest[i / all->values[k]])
                largest[i / all->values[k]] = relative;
        }
    }
    for (size_t i = 0; rc == 0 && i < count; i++)
        if (largest[i] > 0)
            rank_point(r, first + i, largest[i]);
    return rc;
}

static int rank_points(struct ranking *r, const struct points *all, struct err *err)
{
    struct batch_buffers b = {0};
    uint64_t total = job_points(all->source->job), size = points_batch(all);
    uint64_t batches = (total + size - 1) / size;
    uint64_t stride = (batches + BATCHES_MAX - 1) / BATCHES_MAX * size;
    int rc = 0;
    for (uint64_t first = 0; rc == 0 && first < total; first += stride)
        rc = rank_batch(r, all, first, (size_t)(total - first < size ? total - first : size), &b,
                        err);
    free_buffers(&b);
    return rc;
}

/* ---- choosing ---- */

/* SplitMix64 (Steele, Lea and Flood, 2014). */
static uint64_t next_random(uint64_t *state)
{
    return bits_mix(*state += 0x9e3779b97f4a7c15U);
}

/* One point from each of `count` equal ranges, so that all differ and cover the grid. */
static void choose_random(struct selection *s, uint64_t total, size_t count, uint64_t seed)
{
    for (uint64_t i = 0; i < count; i++) {
        uint64_t from = total * i / count, to = total * (i + 1) / count;
        s->point[s->count++] = from + next_random(&seed) % (to - from);
    }
}

static int choose_worst(struct selection *s, const struct points *all, size_t count,
                        struct err *err)
{
    struct ranking r = {mem_alloc(count, sizeof *r.top), 0, count};
    size_t random = s->count;
    int rc = rank_points(&r, all, err);
    for (size_t i = 0; i < r.count; i++)
        if (bsearch(&r.top[i].point, s->point, random, sizeof *s->point, compare_u64) == NULL)
            s->point[s->count++] = r.top[i].point;
    s->by_error = s->count - random;
    qsort(s->point, s->count, sizeof *s->point, compare_u64);
    mem_free(r.top);
    return rc;
}

static int read_point(struct selection *s, const struct points *all, size_t i,
                      struct batch_buffers *b, struct err *err)
{
    if (points_status(all, s->point[i], 1, &b->status, err) != 0)
        return -1;
    s->stored.status[i] = b->status.data[0];
    for (size_t k = 0; k < all->count; k++) {
        size_t n = all->values[k];
        if (read_output(all, k, s->point[i], 1, b, err) != 0)
            return -1;
        memcpy(s->stored.value[k] + i * n, b->values.data, n * sizeof(double));
        if (all->source->job->errors)
            memcpy(s->stored.error[k] + i * n, b->errors.data, n * sizeof(float));
    }
    return 0;
}

int selection_read(struct selection *s, const struct points *all, size_t random, uint64_t seed,
                   struct err *err)
{
    const struct job *job = all->source->job;
    struct batch_buffers b = {0};
    uint64_t total = job_points(job);
    size_t worst = (random + RANDOM_PER_WORST - 1) / RANDOM_PER_WORST;
    *s = (struct selection){.point = mem_alloc(random + worst, sizeof *s->point)};
    choose_random(s, total, total < random ? (size_t)total : random, seed);
    int rc = job->errors && total > random ? choose_worst(s, all, worst, err) : 0;
    arrays_init(&s->stored, job, s->count, job->errors);
    for (size_t i = 0; rc == 0 && i < s->count; i++)
        rc = read_point(s, all, i, &b, err);
    free_buffers(&b);
    return rc;
}

void selection_fini(struct selection *s)
{
    mem_free(s->point);
    arrays_fini(&s->stored);
}
