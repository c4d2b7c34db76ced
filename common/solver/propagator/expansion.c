/* See expansion.h. */
#include "common/solver/propagator/expansion.h"

#include "common/base/extremes.h"
#include <string.h>

static size_t align(size_t count)
{
    return divide_up(count, PRODUCT_ALIGNMENT) * PRODUCT_ALIGNMENT;
}

void node_grid_init(struct node_grid *g, struct rectangle r, const double nodes[2], enum isa isa)
{
    const size_t inner = (size_t)nodes[INNER];
    memset(g, 0, sizeof *g);
    g->count = (size_t)nodes[OUTER] * inner;
    g->stride = divide_up(g->count, ROW_LANES) * ROW_LANES;
    g->kernel = propagator_kernel_for(isa);
    for (size_t d = OUTER; d <= INNER; d++) {
        chebyshev_init(&g->axis[d], (int)nodes[d]);
        g->at[d] = mem_alloc(2 * g->stride, sizeof(double));
        g->at_error[d] = g->at[d] + g->stride;
        for (size_t k = 0; k < g->stride; k++) {
            const size_t node = find_min(k, g->count - 1);
            const double offset =
                r.half[d] * g->axis[d].x[d == OUTER ? node / inner : node % inner];
            g->at[d][k] = r.middle[d] + offset;
            g->at_error[d][k] = offset != 0 ? ROUNDING * (fabs(g->at[d][k]) + fabs(offset)) : 0;
        }
    }
}

void node_grid_fini(struct node_grid *g)
{
    mem_free(g->at[OUTER]);
    mem_free(g->at[INNER]);
    buf_fini(&g->room);
}

void node_grid_write_parameters(const struct node_grid *g, const struct course *c,
                                struct variable_values *parameter)
{
    for (size_t j = 0; j < c->system->model->parameter_count; j++)
        parameter[j] = (struct variable_values){&c->point[j], nullptr, 0};
    for (size_t d = OUTER; d <= INNER; d++)
        parameter[c->system->axis[d]] = (struct variable_values){g->at[d], g->at_error[d], 1};
}

/* Four maxima at once hide the latency of each. */
double measure_values(const double *x, size_t count)
{
    double most[4] = {}, check[4] = {};
    size_t i = 0;
    for (; i + 4 <= count; i += 4)
        for (size_t k = 0; k < 4; k++)
            most[k] = find_greater(fabs(x[i + k]), most[k]), check[k] += 0 * x[i + k];
    for (; i < count; i++)
        most[0] = find_greater(fabs(x[i]), most[0]), check[0] += 0 * x[i];
    return find_largest_size(most, 4) + (check[0] + check[1] + check[2] + check[3]);
}

/* The coefficients of all functions, while they are being truncated. */
struct full_series {
    size_t count, outer, inner, width;
    double *coefficient;    /* [count][outer][width] */
    double *budget, *error; /* [count] what may still be dropped, and the errors so far */
};

/* One value is subtracted first, so that a constant stays exact. `room` has twice the size of the
 * result. */
static void transform(const struct node_grid *g, const struct node_functions *f, size_t k,
                      struct full_series *s, double *room)
{
    const size_t numbers = s->outer * s->width;
    const double *value = f->value + k * g->stride, base = value[g->count / 2];
    double *c = s->coefficient + k * numbers, *half = room + numbers + PRODUCT_ALIGNMENT;
    for (size_t i = 0; i < g->count; i++)
        room[i] = value[i] - base;
    const double spread = measure_values(room, g->count);
    g->kernel->multiply(
        half, g->axis[OUTER].series[0], room,
        (struct product_shape){s->outer, s->outer, s->width, s->width, 1, CHEBYSHEV_MAX, s->inner});
    g->kernel->multiply(
        c, half, g->axis[INNER].series[0],
        (struct product_shape){s->outer, s->inner, s->width, s->width, s->width, 1, CHEBYSHEV_MAX});
    c[0] += base;
    s->error[k] = f->error[k] + 4 * ROUNDING * NOISE_GAIN * spread;
    s->budget[k] = f->allowance[k] + f->accuracy * find_greater(fabs(base), spread / 2);
}

/* Drops the outer terms [first, end) of inner term j, if they take at most this share of the budget
 * of every function. */
static bool try_dropping(struct full_series *s, size_t j, struct index_range terms, double share)
{
    for (int pass = 0; pass < 2; pass++)
        for (size_t k = 0; k < s->count; k++) {
            double sum = 0;
            for (size_t i = terms.first; i < terms.end; i++)
                sum += fabs(s->coefficient[(k * s->outer + i) * s->width + j]);
            if (pass == 0 && !(sum <= share * s->budget[k]))
                return false;
            if (pass == 1)
                s->budget[k] -= sum, s->error[k] += sum;
        }
    return true;
}

/* An inner term costs time at every point, and an outer term only in every row. */
static void truncate_series(struct full_series *s, struct expansion *e)
{
    e->terms = s->inner;
    while (e->terms > 1 && try_dropping(s, e->terms - 1, (struct index_range){0, s->outer}, 0.7))
        e->terms--;
    for (size_t j = 0; j < e->terms; j++) {
        size_t kept = s->outer;
        while (kept > 1 && try_dropping(s, j, (struct index_range){kept - 1, kept},
                                        0.5 / (double)(e->terms - j)))
            kept--;
        e->outer_terms[j] = (uint8_t)kept;
        e->bytes += kept * e->stride * sizeof(double);
    }
}

/* The rounding errors of T_i, and the effect of those of its argument, grow about like i. */
static bool store_series(const struct full_series *s, struct expansion *e)
{
    bool is_finite = true;
    for (size_t k = 0; k < s->count; k++) {
        double *to = e->number + 2 * e->stride + k, size = 0, weighted = 0;
        for (size_t j = 0; j < e->terms; j++)
            for (size_t i = 0; i < e->outer_terms[j]; i++, to += e->stride) {
                *to = s->coefficient[(k * s->outer + i) * s->width + j];
                size += fabs(*to), weighted += (double)(i + j) * fabs(*to);
            }
        e->number[k] = s->error[k] + ROUNDING * (4 * size + weighted);
        e->number[e->stride + k] = size;
        is_finite &= e->number[k] < INFINITY;
    }
    return is_finite;
}

bool expansion_append(struct buf *out, struct node_grid *g, const struct node_functions *f)
{
    struct full_series s = {.count = f->count,
                            .outer = (size_t)g->axis[OUTER].n,
                            .inner = (size_t)g->axis[INNER].n,
                            .width = align((size_t)g->axis[INNER].n)};
    const size_t numbers = s.outer * s.width, spare = 2 * numbers + PRODUCT_ALIGNMENT;
    buf_clear(&g->room);
    double *room = buf_grow(&g->room, (spare + (numbers + 2) * s.count) * sizeof *room);
    memset(room + g->count, 0, PRODUCT_ALIGNMENT * sizeof *room);
    s.coefficient = room + spare;
    s.budget = s.coefficient + numbers * s.count, s.error = s.budget + s.count;
    for (size_t k = 0; k < s.count; k++)
        transform(g, f, k, &s, room);
    struct expansion head = {.count = s.count, .stride = align(s.count)};
    head.bytes = sizeof head + 2 * head.stride * sizeof(double);
    truncate_series(&s, &head);
    struct expansion *e = memset(buf_grow(out, head.bytes), 0, head.bytes);
    *e = head;
    return store_series(&s, e);
}

void expansion_sum_outer(const struct expansion *e, const struct propagator_kernel *kernel,
                         const double *basis, double *out)
{
    const double *c = e->number + 2 * e->stride;
    for (size_t j = 0; j < e->terms; c += e->outer_terms[j++] * e->stride)
        kernel->multiply(out + j * e->stride, basis, c,
                         (struct product_shape){EXPANSION_BAND, e->outer_terms[j], e->stride,
                                                e->terms * e->stride, PIECES_NODES_MAX, 1,
                                                e->stride});
}
