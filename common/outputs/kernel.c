/* Compiled once per instruction set:
 * GCC's vector extensions, no intrinsics. A lane's bits depend neither on the width nor on its
 * place. */
#include "common/outputs/kernel.h"

#include <float.h>
#include <string.h>

#include "common/simd/vector.h"

#define CHAINS 8 /* vectors in flight: they hide the latency of a sum */

static void evaluate(const double *row, int na, const double *x, size_t n, double *value)
{
    for (size_t i = 0; i < n; i += CHAINS * WIDTH) {
        const vector *at = (const vector *)(const void *)(x + i);
        vector *out = (vector *)(void *)(value + i), zero = {0}, sum[CHAINS];
        for (int k = 0; k < CHAINS; k++)
            sum[k] = zero + row[na];
        for (int j = na; j-- > 0;)
            for (int k = 0; k < CHAINS; k++)
                sum[k] = sum[k] * at[k] + row[j];
        for (int k = 0; k < CHAINS; k++)
            out[k] = sum[k];
    }
}

static const double eighths[KERNEL_KNOT]
    __attribute__((aligned(64))) = {0, 0.125, 0.25, 0.375, 0.5, 0.625, 0.75, 0.875};

static void spread(const double *knot, size_t first, size_t n, double *bound)
{
    const vector *ramp = (const vector *)(const void *)eighths;
    for (size_t i = 0; i < n; i += KERNEL_KNOT) {
        double from = knot[(first + i) / KERNEL_KNOT];
        double step = knot[(first + i) / KERNEL_KNOT + 1] - from;
        vector *out = (vector *)(void *)(bound + i);
        for (int k = 0; k < KERNEL_KNOT / WIDTH; k++)
            out[k] = ramp[k] * step + from;
    }
}

static int weigh(const double *value, size_t n, const double *stated, const double *doubt,
                 double tolerance, double least, double *error, int64_t *doubtful)
{
    const vector *ramp = (const vector *)(const void *)eighths;
    bits any = {0};
    for (size_t i = 0; i < n; i += KERNEL_KNOT) {
        double s = stated[i / KERNEL_KNOT], s_step = stated[i / KERNEL_KNOT + 1] - s;
        double d = doubt[i / KERNEL_KNOT], d_step = doubt[i / KERNEL_KNOT + 1] - d;
        const vector *v = (const vector *)(const void *)(value + i);
        vector *e = (vector *)(void *)(error + i), zero = {0};
        bits *out = (bits *)(void *)(doubtful + i);
        for (int k = 0; k < KERNEL_KNOT / WIDTH; k++) {
            vector allowed = larger(absolute(v[k]) + 1, zero + least) * tolerance;
            e[k] = ramp[k] * s_step + s;
            out[k] = ~(ramp[k] * d_step + d <= allowed);
            any |= out[k];
        }
    }
    int64_t found = 0;
    for (int k = 0; k < WIDTH; k++)
        found |= any[k];
    return found != 0;
}

typedef float narrow __attribute__((vector_size(VECTOR_BYTES / 2), aligned(4)));

/* One vector; a number that is not finite has all bits of its exponent set. */
static inline bits deliver_vector(const double *value, const double *error, double sign,
                                  double constant, double *field, float *errors)
{
    vector y = *(const loose *)(const void *)value * sign + constant, zero = {0};
    *(loose *)(void *)field = y;
    if (errors != NULL) {
        vector e = absolute(y) * (0x1p-53 * (1 + 0x1p-40)) + *(const loose *)(const void *)error;
        /* The least float is 2^-149. */
        e = e * (1 + 0x1p-23) + choose(e > zero, zero + 0x1p-149, zero);
        *(narrow *)(void *)errors = __builtin_convertvector(e, narrow);
    }
    return (bits)absolute(y) > (bits)(zero + DBL_MAX);
}

static int deliver(const double *value, const double *error, double sign, double constant, size_t n,
                   double *field, float *errors)
{
    bits any = {0};
    size_t i = 0;
    for (; i + WIDTH <= n; i += WIDTH)
        any |= deliver_vector(value + i, error + i, sign, constant, field + i,
                              errors != NULL ? errors + i : NULL);
    if (i < n) { /* the rest by way of whole vectors */
        double v[WIDTH] = {0}, e[WIDTH] = {0}, y[WIDTH];
        float f[WIDTH];
        memcpy(v, value + i, (n - i) * sizeof *v);
        memcpy(e, error + i, (n - i) * sizeof *e);
        any |= deliver_vector(v, e, sign, constant, y, f);
        memcpy(field + i, y, (n - i) * sizeof *y);
        if (errors != NULL)
            memcpy(errors + i, f, (n - i) * sizeof *f);
    }
    int64_t found = 0;
    for (int k = 0; k < WIDTH; k++)
        found |= any[k];
    return found == 0;
}

/* A series is transposed in blocks of four points and four times, whatever the vector width. */
enum { BLOCK = 4 };
typedef double block_row __attribute__((vector_size(BLOCK * sizeof(double)), aligned(8)));
typedef int64_t block_bits __attribute__((vector_size(BLOCK * sizeof(double)), aligned(8)));
typedef float block_floats __attribute__((vector_size(BLOCK * sizeof(float)), aligned(4)));

#define INLINE static inline __attribute__((always_inline))

/* Loads four points from each of four rows, and returns them point by point. */
INLINE void load_block(const double *from, const size_t row[BLOCK], block_row out[BLOCK])
{
    block_row in[BLOCK];
#pragma GCC unroll 4
    for (size_t k = 0; k < BLOCK; k++)
        in[k] = *(const block_row *)(const void *)(from + row[k]);
    const block_row even[] = {__builtin_shufflevector(in[0], in[1], 0, 4, 2, 6),
                              __builtin_shufflevector(in[2], in[3], 0, 4, 2, 6)};
    const block_row odd[] = {__builtin_shufflevector(in[0], in[1], 1, 5, 3, 7),
                             __builtin_shufflevector(in[2], in[3], 1, 5, 3, 7)};
    out[0] = __builtin_shufflevector(even[0], even[1], 0, 1, 4, 5);
    out[1] = __builtin_shufflevector(odd[0], odd[1], 0, 1, 4, 5);
    out[2] = __builtin_shufflevector(even[0], even[1], 2, 3, 6, 7);
    out[3] = __builtin_shufflevector(odd[0], odd[1], 2, 3, 6, 7);
}

/* As deliver_vector, for `count` points. Their errors, which include a part of their values, are
 * added to *sum. */
INLINE void deliver_block(const struct series_delivery *d, size_t point, size_t count, size_t time,
                          block_row *sum)
{
    block_row value[BLOCK], error[BLOCK];
    const block_row zero = {0};
    size_t row[BLOCK];
#pragma GCC unroll 4
    for (size_t k = 0; k < BLOCK; k++)
        row[k] = d->quantity[(time + k) * d->quantity_stride] * d->stride + point;
    load_block(d->value, row, value);
    load_block(d->error, row, error);
#pragma GCC unroll 4
    for (size_t i = 0; i < count; i++) {
        size_t at = (point + i) * d->times + time;
        block_row y = value[i] * d->sign + d->constant;
        block_row e = (block_row)((block_bits)y & INT64_MAX) * (0x1p-53 * (1 + 0x1p-40)) + error[i];
        *(block_row *)(void *)(d->field + at) = y;
        *sum += e;
        if (d->errors == NULL)
            continue;
        e = e * (1 + 0x1p-23) + (block_row)((e > zero) & (block_bits)(zero + 0x1p-149));
        *(block_floats *)(void *)(d->errors + at) = __builtin_convertvector(e, block_floats);
    }
}

/* The hardware does not foresee writes to eight short rows. */
INLINE void prefetch_block(const struct series_delivery *d, size_t at)
{
    __builtin_prefetch(d->field + at, 1);
    __builtin_prefetch(d->field + at + BLOCK * BLOCK / 2, 1);
    if (d->errors != NULL)
        __builtin_prefetch(d->errors + at, 1);
}

/* The last block of times overlaps the one before it. */
static bool deliver_series(const struct series_delivery *delivery)
{
    const struct series_delivery d = *delivery;
    block_row sum = {0};
    for (size_t point = 0; point < d.points; point += BLOCK)
        for (size_t next = 0; next < d.times; next += BLOCK) {
            size_t time = next + BLOCK <= d.times ? next : d.times - BLOCK;
            if (point + 2 * (size_t)BLOCK <= d.points)
                prefetch_block(&d, (point + BLOCK) * d.times + time * BLOCK);
            if (point + BLOCK <= d.points)
                deliver_block(&d, point, BLOCK, time, &sum);
            else
                deliver_block(&d, point, d.points - point, time, &sum);
        }
    return isfinite(sum[0] + sum[1] + sum[2] + sum[3]);
}

static bool store_values(const double *value, const double *error, size_t n, double *field,
                         float *errors)
{
    bits is_finite = ~(bits){0};
    size_t i = 0;
    for (; i + WIDTH <= n; i += WIDTH) {
        vector y = *(const loose *)(const void *)(value + i);
        vector e = *(const loose *)(const void *)(error + i);
        e = e * (1 + 0x1p-23) + choose(e > all(0), all(0x1p-149), all(0));
        *(loose *)(void *)(field + i) = y;
        *(narrow *)(void *)(errors + i) = __builtin_convertvector(e, narrow);
        is_finite &= (absolute(y) <= all(DBL_MAX)) & (e <= all(FLT_MAX));
    }
    bool are_finite = !any(~is_finite);
    for (; i < n; i++) {
        field[i] = value[i];
        errors[i] = (float)(error[i] * (1 + 0x1p-23) + (error[i] > 0 ? 0x1p-149 : 0));
        are_finite &= isfinite(field[i]) && isfinite(errors[i]);
    }
    return are_finite;
}

ISA_DEFINE(leaf_kernel) = {evaluate, weigh, spread, deliver, deliver_series, store_values};
