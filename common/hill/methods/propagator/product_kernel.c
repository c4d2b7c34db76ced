/* See product_kernel.h. Compiled once per instruction set.
 *
 * An error E of one part changes the product by R E C, where C is the product of the earlier parts
 * and R that of the later ones. Entry (i, j) thus changes by at most the weight of the part, times
 * the 1-norms of row i of R and of column j of C. */
#include "common/hill/methods/propagator/product_kernel.h"

#include "common/simd/vector.h"

#define INLINE static inline __attribute__((always_inline))

/* A product is rescaled once it leaves the range from the inverse of this size to this size. */
constexpr double MODERATE_MAX = 0x1p100;

/* The conversion to the model's units rounds twice. */
constexpr double CONVERSION_ERROR = 0x1p-52;

struct matrix {
    vector entry[4];
};

INLINE struct matrix make_identity(void)
{
    return (struct matrix){{all(1), all(0), all(0), all(1)}};
}

INLINE struct matrix load_matrix(const double *list, size_t n, size_t at)
{
    const double *m = list + n * 4 * LANES + at;
    return (struct matrix){
        {load(m, 0), load(m, LANES), load(m, (size_t)2 * LANES), load(m, (size_t)3 * LANES)}};
}

INLINE struct matrix multiply_matrices(struct matrix late, struct matrix early)
{
    const vector *a = late.entry;
    const vector *b = early.entry;
    return (struct matrix){{a[0] * b[0] + a[1] * b[2], a[0] * b[1] + a[1] * b[3],
                            a[2] * b[0] + a[3] * b[2], a[2] * b[1] + a[3] * b[3]}};
}

INLINE struct matrix scale_matrix(struct matrix m, vector scale)
{
    return (struct matrix){
        {m.entry[0] * scale, m.entry[1] * scale, m.entry[2] * scale, m.entry[3] * scale}};
}

INLINE vector measure_row(struct matrix m, size_t i)
{
    return absolute(m.entry[2 * i]) + absolute(m.entry[2 * i + 1]);
}

INLINE vector measure_column(struct matrix m, size_t j)
{
    return absolute(m.entry[j]) + absolute(m.entry[2 + j]);
}

/* Returns 1 for a moderate matrix, and otherwise the power of two that brings it near 1. */
INLINE vector choose_scale(struct matrix m)
{
    const vector size = measure_row(m, 0) + measure_row(m, 1);
    const vector inverse = (vector)(0x7fe0000000000000 - ((bits)size & 0x7ff0000000000000));
    return choose((size > MODERATE_MAX) | (size < 1 / MODERATE_MAX), inverse, all(1));
}

INLINE vector read_exponent(vector power)
{
    return (vector)((bits)power >> 52 | 0x4330000000000000) - (0x1p52 + 1023);
}

static void multiply(const struct product_pass *pass)
{
    const struct product_pass own = *pass; /* which no store can change */
    const size_t count = own.parts->count;
    const size_t every = own.parts->every;
    for (size_t at = 0; at < own.lanes; at += WIDTH) {
        struct matrix c = make_identity();
        for (size_t n = 0, scalings = 0;; n++) {
            if (n == (scalings + 1) * every) {
                const vector scale = choose_scale(c);
                store(own.scale, ++scalings * LANES + at, scale);
                c = scale_matrix(c, scale);
            }
            for (size_t k = 0; k < 4; k++)
                store(own.product, (4 * n + k) * LANES + at, c.entry[k]);
            if (n == count)
                break;
            c = multiply_matrices(load_matrix(own.matrix, n, at), c);
        }
    }
}

/* The errors of a product on their way back to the start. */
struct adjoint {
    struct matrix later, error;
    vector exponent;
};

INLINE void add_errors(struct adjoint *a, const vector row[2], struct matrix earlier)
{
    for (size_t k = 0; k < 4; k++)
        a->error.entry[k] += row[k / 2] * measure_column(earlier, k % 2);
}

INLINE struct adjoint trace_errors(const struct product_pass *pass, const struct product_reading *r,
                                   size_t at)
{
    const struct parts *p = pass->parts;
    const vector q = absolute(load(pass->q, at));
    const vector last = p->node[r->node] + q * p->node_q[r->node] + r->end_error;
    struct adjoint a = {.later = make_identity()};
    vector size[] = {all(1), all(1)};
    add_errors(&a, (vector[]){last, last}, load_matrix(pass->product, r->node, at));
    for (size_t n = r->node, scalings = n / p->every; n-- > 0;) {
        if (n + 1 == scalings * p->every) {
            const vector scale = load(pass->scale, scalings-- * LANES + at);
            a.later = scale_matrix(a.later, scale);
            a.exponent -= read_exponent(scale);
            size[0] *= scale;
            size[1] *= scale;
        }
        const vector drive = p->node[n] + q * p->node_q[n];
        vector row[] = {p->cross[n] * size[0], p->cross[n] * size[1]};
        a.later = multiply_matrices(a.later, load_matrix(pass->matrix, n, at));
        for (size_t i = 0; i < 2; i++) {
            size[i] = measure_row(a.later, i);
            row[i] += drive * size[i];
        }
        add_errors(&a, row, load_matrix(pass->product, n, at));
    }
    add_errors(&a, (vector[]){r->start_error * size[0], r->start_error * size[1]}, make_identity());
    return a;
}

/* No part has more than one zero. */
INLINE vector count_zeros(const struct product_pass *pass, size_t node, size_t at)
{
    vector count = all(0);
    bits was_negative = {0};
    for (size_t n = 1; n <= node; n++) {
        const bits is_negative = load(pass->product, (4 * n + 1) * LANES + at) < 0;
        count += choose(is_negative ^ was_negative, all(1), all(0));
        was_negative = is_negative;
    }
    return count;
}

static void read(const struct product_pass *pass, const struct product_reading *r,
                 struct transition_matrices *out)
{
    const double unit[] = {1, 1 / r->unit, r->unit, 1};
    for (size_t at = 0; at < pass->lanes; at += WIDTH) {
        const struct adjoint a = trace_errors(pass, r, at);
        const struct matrix m = load_matrix(pass->product, r->node, at);
        const vector scale = choose_scale(m);
        for (size_t k = 0; k < 4; k++) {
            const size_t place = r->is_swapped ? 3 - k : k;
            const vector factor = scale * unit[k];
            const vector value = m.entry[k] * factor;
            store(out->value[place], at, value);
            store(out->error[place], at,
                  a.error.entry[k] * absolute(factor) + CONVERSION_ERROR * absolute(value));
        }
        store(out->exponent, at, a.exponent - read_exponent(scale));
        if (r->counts_zeros)
            store(out->zeros, at, count_zeros(pass, r->node, at));
    }
}

ISA_DEFINE(product_kernel) = {multiply, read};
