/* See brownian.h. The variates are drawn in *chunks*, for several steps at once, so that a single
 * lane also fills the vectors. */
#include "common/solver/noise/single_runs/brownian.h"

#include "common/solver/noise/paths/blocks.h"

enum {
    PAIR_VARIATES = 2 * PATH_LANES, /* the unit in which the kernel draws */
    CHUNK_VARIATES_MIN = 384,       /* a shorter chunk would waste much of its last unit */
};

/* One depth of a sequence. Above depth 0, each chunk of the depth below makes two chunks. */
struct layer {
    struct path_streams streams;
    double *variates; /* two chunks */
    bool has_second;  /* the second chunk has not been read yet */
};

struct source {
    double seed;
    uint64_t sequence;
    int depth;
    bool is_unread;
    path_set readers;
    struct layer *layer[BROWNIAN_DEPTH_MAX + 1]; /* NULL until it is needed */
};

struct brownian {
    const struct noise_kernel *kernel;
    size_t normal_count, pair_count, chunk_steps;
    size_t position; /* the steps that have read the present chunks */
    path_row *scratch;
    path_set used; /* the sources that have readers */
    struct source source[PATH_LANES];
    struct source *source_of[PATH_LANES]; /* by lane; may be NULL */
    const double *chunk[PATH_LANES];      /* by lane; any valid chunk if it has no source */
};

struct brownian *brownian_create(size_t normal_count, enum isa isa)
{
    struct brownian *b = mem_alloc(1, sizeof *b);
    b->kernel = noise_kernel_for(isa);
    b->normal_count = normal_count;
    b->chunk_steps = BROWNIAN_PERIOD;
    while (b->chunk_steps > 2 && b->chunk_steps / 2 * normal_count >= CHUNK_VARIATES_MIN)
        b->chunk_steps /= 2;
    b->pair_count = (b->chunk_steps * normal_count + PAIR_VARIATES - 1) / PAIR_VARIATES;
    b->scratch = path_rows_create(2 * b->pair_count);
    return b;
}

void brownian_destroy(struct brownian *b)
{
    for (struct source *s = b->source; s < b->source + PATH_LANES; s++)
        for (size_t depth = 0; depth <= BROWNIAN_DEPTH_MAX && s->layer[depth] != NULL; depth++) {
            mem_free(s->layer[depth]->variates);
            mem_free(s->layer[depth]);
        }
    mem_free(b->scratch);
    mem_free(b);
}

void brownian_reset(struct brownian *b)
{
    b->position = b->chunk_steps;
    for (size_t lane = 0; lane < PATH_LANES; lane++) {
        brownian_release(b, lane);
        b->chunk[lane] = *b->scratch;
    }
}

static void start_source(const struct brownian *b, struct source *s, const struct mesh *mesh)
{
    for (int depth = 0; depth <= s->depth; depth++) {
        if (s->layer[depth] == NULL) {
            s->layer[depth] = mem_alloc_aligned(64, sizeof(struct layer));
            s->layer[depth]->variates = *path_rows_create(4 * b->pair_count);
        }
        s->layer[depth]->has_second = false;
        blocks_seed_streams(&s->layer[depth]->streams, mesh,
                            s->sequence * (BROWNIAN_DEPTH_MAX + 1) + (uint64_t)depth);
    }
    s->is_unread = true;
}

void brownian_assign(struct brownian *b, uint64_t lane, const struct mesh *mesh, uint64_t sequence,
                     int depth)
{
    struct source *s = NULL;
    brownian_release(b, lane);
    FOR_PATHS (i, b->used) {
        struct source *other = &b->source[i];
        if (other->is_unread && other->seed == mesh->seed && other->sequence == sequence &&
            other->depth == depth)
            s = other;
    }
    if (s == NULL) {
        s = &b->source[__builtin_ctzll(~b->used)];
        s->seed = mesh->seed;
        s->sequence = sequence;
        s->depth = depth;
        start_source(b, s, mesh);
    }
    s->readers |= path_bit(lane);
    b->used |= path_bit((uint64_t)(s - b->source));
    b->source_of[lane] = s;
}

void brownian_release(struct brownian *b, uint64_t lane)
{
    struct source *s = b->source_of[lane];
    b->source_of[lane] = NULL;
    if (s == NULL)
        return;
    s->readers &= ~path_bit(lane);
    if (s->readers == 0)
        b->used &= ~path_bit((uint64_t)(s - b->source));
}

/* If z and w are independent normal variates, so are (z + w)/sqrt(2) and (z - w)/sqrt(2). These two
 * give half steps whose increments add up to that of z. */
static void split_steps(const struct brownian *b, const double *restrict whole,
                        double *restrict halves)
{
    const size_t n = b->normal_count;
    const double *restrict detail = *b->scratch;
    for (size_t step = 0; step < b->chunk_steps; step++, whole += n, detail += n, halves += 2 * n)
        for (size_t j = 0; j < n; j++) {
            halves[j] = M_SQRT1_2 * (whole[j] + detail[j]);
            halves[n + j] = M_SQRT1_2 * (whole[j] - detail[j]);
        }
}

static const double *draw_chunk(const struct brownian *b, const struct source *s, int depth)
{
    struct layer *layer = s->layer[depth];
    if (depth == 0) {
        b->kernel->draw_normal(&layer->streams, (path_row *)layer->variates, b->pair_count, 1);
        return layer->variates;
    }
    layer->has_second = !layer->has_second;
    if (!layer->has_second)
        return layer->variates + b->chunk_steps * b->normal_count;
    const double *whole = draw_chunk(b, s, depth - 1);
    b->kernel->draw_normal(&layer->streams, b->scratch, b->pair_count, 1);
    split_steps(b, whole, layer->variates);
    return layer->variates;
}

static void draw_chunks(struct brownian *b)
{
    FOR_PATHS (i, b->used) {
        struct source *s = &b->source[i];
        const double *chunk = draw_chunk(b, s, s->depth);
        s->is_unread = false;
        FOR_PATHS (lane, s->readers)
            b->chunk[lane] = chunk;
    }
    b->position = 0;
}

void brownian_draw(struct brownian *b, const double *root, size_t count, size_t width, double *to)
{
    if (b->position == b->chunk_steps)
        draw_chunks(b);
    const size_t first = b->position++ * b->normal_count, end = first + b->normal_count;
    double *restrict row = to;
    if (width == 1) {
        const double *restrict variate = b->chunk[0] + first;
        for (size_t j = 0; j < b->normal_count; j++)
            row[j] = *root * variate[j];
        return;
    }
    if (b->used != 0 && (b->used & (b->used - 1)) == 0) {
        const path_set readers = b->source[__builtin_ctzll(b->used)].readers;
        const double *shared = b->chunk[__builtin_ctzll(readers)];
        for (size_t j = first; j < end; j++, row += width)
            for (size_t k = 0; k < count; k++)
                row[k] = root[k] * shared[j];
        return;
    }
    for (size_t j = first; j < end; j++, row += width)
        for (size_t k = 0; k < count; k++)
            row[k] = root[k] * b->chunk[k][j];
}
