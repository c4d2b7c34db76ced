/* Compiled once per instruction set: GCC's
 * vector extensions, no intrinsics. A lane's bits depend neither on the width nor on its place. */
#include "common/hill/methods/propagator/kernel.h"

#include "common/hill/methods/propagator/vector.h"

#define INLINE static inline __attribute__((always_inline))

#define ROOT_HALF 0.7071067811865475 /* of 1/2, not more */

#define BLOCK_VECTORS (PART_BLOCK / WIDTH)

/* Sums a block over the powers of q, the highest first, for `rows` values of q. */
INLINE void contract_block(const double *c, int nq, const double *const *weight, double *const *row,
                           size_t at, int rows)
{
    vector sum[KERNEL_ROWS][BLOCK_VECTORS];
    const vector *term = (const vector *)(const void *)c + (size_t)nq * BLOCK_VECTORS;
    for (int r = 0; r < rows; r++)
        for (int k = 0; k < BLOCK_VECTORS; k++)
            sum[r][k] = term[k] * weight[r][nq];
    for (int j = nq; j-- > 0;) {
        term -= BLOCK_VECTORS;
        for (int r = 0; r < rows; r++)
            for (int k = 0; k < BLOCK_VECTORS; k++)
                sum[r][k] = sum[r][k] + term[k] * weight[r][j];
    }
    for (int r = 0; r < rows; r++)
        for (int k = 0; k < BLOCK_VECTORS; k++)
            ((vector *)(void *)(row[r] + at))[k] = sum[r][k];
}

/* The results of a row evict the coefficients from the cache, and the hardware does not foresee
 * that each block is read backwards. Fetches as many as this part has, further on. */
static inline void prefetch_coefficients(const struct parts *p, const struct part *part)
{
    enum { AHEAD = 512, LINE = 8 };
    const size_t first = part->coef + AHEAD, end = first + part->size;
    for (size_t i = first; i < end && i < p->coef_count; i += LINE)
        __builtin_prefetch(p->coef + i);
}

INLINE void contract_parts(const struct parts *p, const double *const *weight, double *const *row,
                           int rows)
{
    for (size_t n = 0; n < p->count; n++) {
        const struct part part = p->part[n];
        const double *c = p->coef + part.coef;
        prefetch_coefficients(p, &part);
        for (int b = 0; b <= part.na / 2; c += part_block_size(&part, b++))
            contract_block(c, part_block_degree(&part, b), weight, row,
                           part.row + (size_t)b * PART_BLOCK, rows);
    }
}

static void contract_rows(const struct parts *p, const double *const *weight, double *const *row)
{
    contract_parts(p, weight, row, KERNEL_ROWS);
}

static void contract(const struct parts *p, const double *weight, double *row)
{
    contract_parts(p, &weight, &row, 1);
}

/* Vectors that hold the first `lanes` lanes. */
static inline int groups_of(size_t lanes)
{
    return (int)((lanes + WIDTH - 1) / WIDTH);
}

static void propagate(const struct parts *p, const double *row, const double *x, size_t lanes,
                      double *matrix)
{
    const struct lanes *at = lanes_in(x);
    int groups = groups_of(lanes);
    for (size_t n = 0; n < p->count; n++) {
        const struct part *part = &p->part[n];
        const double *c = row + part->row;
        struct lanes *m = lanes_out(matrix + n * 4 * LANES);
        int g = 0;
        for (; g + TOGETHER <= groups; g += TOGETHER)
            horner(c, part->na, &at->v[g], m, g, TOGETHER);
        for (; g + 2 <= groups; g += 2)
            horner(c, part->na, &at->v[g], m, g, 2);
        if (g < groups)
            horner(c, part->na, &at->v[g], m, g, 1);
    }
}

/* Returns the term a^i q^top of a part. The powers must be asked for in decreasing order; *block
 * starts as the end of the part's coefficients. */
static inline const double *find_term(const struct part *part, int i, int top, const double **block)
{
    if (i == part->na || i % 2 != 0)
        *block -= part_block_size(part, i / 2);
    return *block + (size_t)top * PART_BLOCK + (size_t)(i % 2) * 4;
}

/* One part, two vectors of lanes from `g` on. */
static inline void horner_each(const double *coef, const struct part *part,
                               const struct lanes *weight, const struct lanes *x, struct lanes *m,
                               int g)
{
    const double *block = coef + part->size;
    vector zero = {0}, sum[4][2];
    for (int e = 0; e < 4; e++)
        sum[e][0] = sum[e][1] = zero;
    for (int i = part->na; i >= 0; i--) {
        int top = part->degree - i < part->nq ? part->degree - i : part->nq;
        const double *c = find_term(part, i, top, &block);
        vector row[4][2];
        for (int e = 0; e < 4; e++)
            for (int k = 0; k < 2; k++)
                row[e][k] = weight[top].v[g + k] * c[e];
        for (int j = top; j-- > 0;) {
            c -= PART_BLOCK;
            for (int e = 0; e < 4; e++)
                for (int k = 0; k < 2; k++)
                    row[e][k] = row[e][k] + weight[j].v[g + k] * c[e];
        }
        for (int e = 0; e < 4; e++)
            for (int k = 0; k < 2; k++)
                sum[e][k] = sum[e][k] * x->v[g + k] + row[e][k];
    }
    for (int e = 0; e < 4; e++)
        for (int k = 0; k < 2; k++)
            m[e].v[g + k] = sum[e][k];
}

typedef double entries __attribute__((vector_size(4 * sizeof(double)), aligned(8)));

/* As horner_each, with the same bits, for a single point: the vector holds its four entries. */
static void horner_single(const double *coef, const struct part *part, const double *weight,
                          double x, struct lanes *m)
{
    const double *block = coef + part->size;
    entries sum = {0};
    for (int i = part->na; i >= 0; i--) {
        int top = part->degree - i < part->nq ? part->degree - i : part->nq;
        const double *c = find_term(part, i, top, &block);
        entries row = *(const entries *)(const void *)c * weight[(size_t)top * LANES];
        for (int j = top; j-- > 0;) {
            c -= PART_BLOCK;
            row = row + *(const entries *)(const void *)c * weight[(size_t)j * LANES];
        }
        sum = sum * x + row;
    }
    for (int e = 0; e < 4; e++)
        m[e].v[0] = m[e].v[1] = all(1) * sum[e];
}

/* One point does not keep the coefficients in the cache, and reads them backwards. */
static void propagate_single(const struct parts *p, const double *weight, double x, double *matrix)
{
    enum { AHEAD = 3, LINE = 8 };
    for (size_t n = 0, fetched = 0; n < p->count; n++) {
        for (; fetched <= n + AHEAD && fetched < p->count; fetched++) {
            const struct part *part = &p->part[fetched];
            for (size_t i = 0; i < part->size; i += LINE)
                __builtin_prefetch(p->coef + part->coef + i);
        }
        horner_single(p->coef + p->part[n].coef, &p->part[n], weight, x,
                      lanes_out(matrix + n * 4 * LANES));
    }
}

static void propagate_each(const struct parts *p, const double *weight, const double *x,
                           size_t lanes, double *matrix)
{
    int groups = groups_of(lanes);
    if (lanes == 1) {
        propagate_single(p, weight, x[0], matrix);
        return;
    }
    for (size_t n = 0; n < p->count; n++) {
        prefetch_coefficients(p, &p->part[n]);
        for (int g = 0; g < groups; g += 2)
            horner_each(p->coef + p->part[n].coef, &p->part[n], lanes_in(weight), lanes_in(x),
                        lanes_out(matrix + n * 4 * LANES), g);
    }
}

static bits rescale(struct lanes *state, struct lanes *scale, int groups)
{
    vector zero = {0}, one = zero + 1;
    bits any = {0};
    for (int g = 0; g < groups; g++) {
        vector size = absolute(state[0].v[g]) + absolute(state[1].v[g]);
        vector factor = choose(size > KERNEL_LARGE, zero + KERNEL_SHRINK, one);
        bits grows = (size < KERNEL_SMALL) & (size > zero);
        factor = choose(grows, zero + KERNEL_GROW, factor);
        state[0].v[g] = state[0].v[g] * factor;
        state[1].v[g] = state[1].v[g] * factor;
        scale->v[g] = factor;
        any |= factor != one;
    }
    return any;
}

static int forward(const struct parts *p, const double *matrix, size_t lanes, double *state,
                   double *scale)
{
    size_t wait = p->every;
    int groups = groups_of(lanes), found = 0;
    bits any = {0};
    for (size_t n = 0; n < p->count; n++) {
        const struct lanes *m = lanes_in(matrix + n * 4 * LANES);
        struct lanes *now = lanes_out(state + n * 2 * LANES);
        for (int g = 0; g < groups; g++) {
            vector z = now[0].v[g], s = now[1].v[g];
            now[2].v[g] = m[0].v[g] * z + m[1].v[g] * s;
            now[3].v[g] = m[2].v[g] * z + m[3].v[g] * s;
        }
        if (--wait == 0) {
            any |= rescale(now + 2, lanes_out(scale + (n + 1) / p->every * LANES), groups);
            wait = p->every;
        }
    }
    for (int k = 0; k < WIDTH; k++)
        found |= any[k] != 0;
    return found;
}

/* The backward passes take several vectors of lanes through the parts together. Their chains of
 * operations overlap, and a long job's matrices are read in the order of their addresses. */
#define FOR_GROUPS(lanes, pass, ...)                                                               \
    for (int g = 0, groups = groups_of(lanes); g < groups;)                                        \
        if (g + TOGETHER <= groups) {                                                              \
            pass(__VA_ARGS__, g, TOGETHER);                                                        \
            g += TOGETHER;                                                                         \
        } else {                                                                                   \
            pass(__VA_ARGS__, g++, 1);                                                             \
        }

/* One vector of lanes on its way back. */
struct back {
    vector z, p;            /* the row */
    vector cross, weighted; /* sums */
    vector most;            /* the largest |row| |state| */
};

/* Back over part n, the one that ends at node n + 1. */
INLINE void step_back(struct back *b, const struct parts *p, const struct backward_pass *pass,
                      size_t n, int g)
{
    const struct lanes *m = lanes_in(pass->matrix + (n - pass->first) * 4 * LANES);
    const struct lanes *before = lanes_in(pass->state + (n - pass->first) * 2 * LANES);
    const vector size = absolute(before[0].v[g]) + absolute(before[1].v[g]);
    const vector z = b->z, late = absolute(z) + absolute(b->p);
    b->z = z * m[0].v[g] + b->p * m[2].v[g];
    b->p = z * m[1].v[g] + b->p * m[3].v[g];
    const vector early = absolute(b->z) + absolute(b->p);
    b->cross += late * size * p->cross[n];
    b->most = larger(b->most, early * size);
    b->weighted += early * size * pass->node[n];
}

/* The matrices and states of a long job do not stay in the cache. */
enum { FAR_NODE = 256, NODES_AHEAD = 6 };

INLINE void prefetch_node(const struct backward_pass *pass, size_t n, int g, int count)
{
    for (int lane = g * WIDTH; lane < (g + count) * WIDTH; lane += 8) {
        for (size_t e = 0; e < 4; e++)
            __builtin_prefetch(pass->matrix + (n * 4 + e) * LANES + lane);
        for (size_t e = 0; e < 2; e++)
            __builtin_prefetch(pass->state + (n * 2 + e) * LANES + lane);
    }
}

/* The rows of backward_pass.carry: those of struct back, then those of the conditioning. */
enum {
    CARRY_BACK = sizeof(struct back) / sizeof(vector),
    CARRY_Z = CARRY_BACK,
    CARRY_P,
    CARRY_MOST
};
_Static_assert(CARRY_MOST + 1 == KERNEL_CARRY, "all rows have room");

INLINE struct back begin_back(const struct backward_pass *pass, int g)
{
    if (pass->passed > 0) {
        const struct lanes *c = lanes_in(pass->carry);
        return (struct back){c[0].v[g], c[1].v[g], c[2].v[g], c[3].v[g], c[4].v[g]};
    }
    const struct lanes *end = lanes_in(pass->state + (pass->at - pass->first) * 2 * LANES);
    const vector size = absolute(end[0].v[g]) + absolute(end[1].v[g]);
    return (struct back){.z = all(pass->row == 0),
                         .p = all(pass->row == 1),
                         .weighted = size * pass->node[pass->at],
                         .most = size};
}

INLINE void keep_back(const struct backward_pass *pass, const struct back *b, int g)
{
    const vector row[] = {b->z, b->p, b->cross, b->weighted, b->most};
    for (int i = 0; pass->carry != NULL && i < CARRY_BACK; i++)
        lanes_out(pass->carry)[i].v[g] = row[i];
}

INLINE void pass_backward(const struct parts *p, const struct backward_pass *pass,
                          double *sum, int g, int count)
{
    struct back b[TOGETHER];
    for (int k = 0; k < count; k++)
        b[k] = begin_back(pass, g + k);
    for (size_t n = pass->at - pass->passed, scaling = n / p->every; n-- > pass->first;) {
        if (n + 1 == scaling * p->every) {
            const struct lanes *factor = lanes_in(pass->scale + scaling-- * LANES);
            for (int k = 0; k < count; k++) {
                b[k].z *= factor->v[g + k];
                b[k].p *= factor->v[g + k];
            }
        }
        if (n - pass->first >= FAR_NODE)
            prefetch_node(pass, n - pass->first - NODES_AHEAD, g, count);
        for (int k = 0; k < count; k++)
            step_back(&b[k], p, pass, n, g + k);
    }
    for (int k = 0; k < count; k++) {
        lanes_out(sum)[0].v[g + k] = b[k].cross;
        lanes_out(sum)[1].v[g + k] = b[k].weighted;
        lanes_out(sum)[2].v[g + k] = b[k].most;
        keep_back(pass, &b[k], g + k);
    }
}

static void backward(const struct parts *p, const struct backward_pass *pass, double *sum)
{
    FOR_GROUPS (pass->lanes, pass_backward, p, pass, sum)
}

INLINE void pass_conditioning(const struct parts *p, const struct backward_pass *pass,
                              double *kappa_squared, int g, int count)
{
    const double ratio = p->omega / p->rate, inverse = 1 / ratio;
    struct lanes *carry = lanes_out(pass->carry);
    vector most[TOGETHER], z[TOGETHER], s[TOGETHER];
    for (int k = 0; k < count; k++) {
        most[k] = pass->passed > 0 ? carry[CARRY_MOST].v[g + k] : all(0);
        z[k] = pass->passed > 0 ? carry[CARRY_Z].v[g + k] : all(pass->row == 0);
        s[k] = pass->passed > 0 ? carry[CARRY_P].v[g + k] : all(pass->row == 1 ? p->omega : 0);
    }
    for (size_t n = pass->at - pass->passed, scaling = n / p->every;; n--) {
        const struct lanes *now = lanes_in(pass->state + (n - pass->first) * 2 * LANES);
        for (int k = 0; k < count; k++) {
            vector slope = now[1].v[g + k] * ratio, part = s[k] * inverse;
            vector size = now[0].v[g + k] * now[0].v[g + k] + slope * slope;
            most[k] = larger(most[k], size * (z[k] * z[k] + part * part));
        }
        if (n == pass->first)
            break;
        const struct lanes *m = lanes_in(pass->matrix + (n - 1 - pass->first) * 4 * LANES);
        for (int k = 0; k < count; k++) {
            vector next = z[k] * m[0].v[g + k] + s[k] * m[2].v[g + k];
            s[k] = z[k] * m[1].v[g + k] + s[k] * m[3].v[g + k];
            z[k] = next;
        }
        if (n != scaling * p->every)
            continue;
        const struct lanes *factor = lanes_in(pass->scale + scaling-- * LANES);
        for (int k = 0; k < count; k++) {
            z[k] *= factor->v[g + k];
            s[k] *= factor->v[g + k];
        }
    }
    for (int k = 0; k < count; k++)
        lanes_out(kappa_squared)->v[g + k] = most[k];
    for (int k = 0; carry != NULL && k < count; k++) {
        carry[CARRY_MOST].v[g + k] = most[k];
        carry[CARRY_Z].v[g + k] = z[k];
        carry[CARRY_P].v[g + k] = s[k];
    }
}

static void conditioning(const struct parts *p, const struct backward_pass *pass,
                         double *kappa_squared)
{
    FOR_GROUPS (pass->lanes, pass_conditioning, p, pass, kappa_squared)
}

static int read(const double *state, const double *sum, size_t lanes, struct reading *r)
{
    const struct lanes *z = lanes_in(state), *cross = lanes_in(sum);
    bits any = {0};
    for (int g = 0; g < groups_of(lanes); g++) {
        vector by_z = absolute(z[0].v[g]), by_slope = absolute(z[1].v[g]) * r->slope;
        vector most = larger(by_z, by_slope), sum_of_both = by_z + by_slope;
        vector size = larger(most, sum_of_both * ROOT_HALF) + 1, allowed = size * r->tolerance;
        vector own = cross[0].v[g] * r->unit, rounding = cross[2].v[g] * r->rounding;
        bits doubt = ~((own <= allowed) & (rounding <= allowed));
        vector error = own + cross[1].v[g] * (r->unit * r->driven);
        *((loose *)(void *)r->value + g) = z[r->row].v[g] * r->unit;
        *((loose *)(void *)r->error + g) = error;
        *((loose *)(void *)r->size + g) = size;
        *((loose_bits *)(void *)r->doubtful + g) = doubt;
        any |= doubt;
    }
    int64_t found = 0;
    for (int k = 0; k < WIDTH; k++)
        found |= any[k];
    return found != 0;
}

ISA_DEFINE(kernel) = {contract, contract_rows, propagate,    propagate_each,
                      forward,  backward,      conditioning, read,           ISA_COMPILED};
