/* Adds the local errors of a step to the tangents (work.h), and finds the global errors from them.
 * Compiled once per instruction set. */
#include "common/solver/taylor/system/lanes.h"

#include "common/simd/elementary.h"

#define LINEARITY_THRESHOLD 1e-5    /* relative error from which the linearisation is checked */
#define SEED_ERROR          0x1p-57 /* relative; see seed_errors */
#define COVARIANCE_MAX      8       /* states */

/* Advances Marsaglia's xorshift generator. */
static inline words draw_bits(words x)
{
    x ^= x << 13;
    x ^= x >> 7;
    return x ^ x << 17;
}

/* Each draw gives four factors of mean 0 and variance 1, from 16 bits each. */
static void inject_into_probes(struct system_work *w, size_t at)
{
    size_t lanes = row_length(w), n = w->state_count, next = n * lanes, count = w->error_tangents;
    for (size_t end = at + group_size(w) * WIDTH; at < end; at += WIDTH) {
        words *random = (words *)(void *)&w->random[at], state = *random;
        for (size_t place = at; place < next; place += lanes) {
            vector local = load(w->local, place) * 3.4641016151377544;
            for (size_t first = 0; first < count; first += 4) {
                double *v = w->tangent + first * next + place;
                state = draw_bits(state);
                FOR_EACH (m, 4) {
                    vector factor = (vector)(state << 16 * m >> 12 | 0x3ff0000000000000) - 1.5;
                    store(v, (size_t)m * next, load(v, (size_t)m * next) + local * factor);
                }
            }
        }
        *random = state;
    }
}

/* Two partial sums halve the latency. */
static inline vector dot(const vector *x, const vector *y, size_t count)
{
    vector even = all(0), odd = all(0);
    FOR_EACH (c, count) {
        vector *sum = c % 2 == 0 ? &even : &odd;
        *sum = c < 2 ? x[c] * y[c] : *sum + x[c] * y[c];
    }
    return even + odd;
}

/* The matrix [L D] of the tangents L and the local errors D, with each row scaled to about 1. */
struct error_matrix {
    vector row[COVARIANCE_MAX][2 * COVARIANCE_MAX], scale[COVARIANCE_MAX];
};

SPECIALISED void load_matrix(const double *tangent, const double *local, size_t lanes, size_t n,
                             struct error_matrix *a)
{
    FOR_EACH (i, n) {
        vector own = load(local, i * lanes), size = own;
        FOR_EACH (m, n)
            size += absolute(load(tangent, (m * n + i) * lanes));
        vector shrink = rough_reciprocal(size);
        a->scale[i] = reciprocal_binade(shrink);
        FOR_EACH (m, n)
            a->row[i][m] = load(tangent, (m * n + i) * lanes) * shrink;
        a->row[i][n + i] = own * shrink;
    }
}

/* Stores column i of the triangular factor, and removes row i from the later rows. Their entries
 * in column n + i are zero until then. */
SPECIALISED void eliminate_row(struct error_matrix *a, size_t n, size_t i, double *column,
                               size_t lanes)
{
    const vector *pivot = a->row[i];
    vector square = dot(pivot, pivot, n + i + 1) + 0x1p-200;
    vector norm = root(square), inverse = 1 / square;
    FOR_EACH (r, n) {
        vector entry = r == i ? keep(square > 0x1p-200, norm * a->scale[i]) : all(0);
        if (r > i) {
            vector share = dot(a->row[r], pivot, n + i) * inverse;
            FOR_EACH (c, n + i)
                a->row[r][c] -= share * pivot[c];
            a->row[r][n + i] = -share * pivot[n + i];
            entry = share * norm * a->scale[r];
        }
        store(column, r * lanes, entry);
    }
}

/* Replaces the matrix L of the tangents by a triangular one with the product L L^T + D^2, where D
 * holds the local errors: the LQ factorisation of [L D], by modified Gram-Schmidt. Cholesky's
 * method would lose the short axes of a long and thin ellipsoid. The vectors of a group take turns,
 * which hides the latency of the roots. There are at most 4 states. */
SPECIALISED void inject_into_covariance(struct system_work *w, size_t at, size_t n)
{
    struct error_matrix a[GROUP_MAX];
    size_t lanes = row_length(w), count = group_size(w);
    double *tangent = w->tangent + at;
    for (size_t u = 0; u < count; u++)
        load_matrix(tangent + u * WIDTH, w->local + at + u * WIDTH, lanes, n, &a[u]);
    /* Clang unrolls so large a loop only on request, and its count must be a constant by then. */
#pragma GCC unroll 4
    for (size_t i = 0; i < 4; i++)
        for (size_t u = 0; i < n && u < count; u++)
            eliminate_row(&a[u], n, i, tangent + i * n * lanes + u * WIDTH, lanes);
}

static __attribute__((noinline)) void inject_into_large_covariance(struct system_work *w, size_t at)
{
    struct error_matrix a;
    size_t n = w->state_count;
    for (size_t end = at + group_size(w) * WIDTH; at < end; at += WIDTH) {
        load_matrix(w->tangent + at, w->local + at, row_length(w), n, &a);
        for (size_t i = 0; i < n; i++)
            eliminate_row(&a, n, i, tangent_of(w, i, 0) + at, row_length(w));
    }
}

static void inject_into_group(struct system_work *w, size_t at)
{
    if (w->error_tangents < w->state_count)
        inject_into_probes(w, at);
    else if (w->state_count == 2)
        inject_into_covariance(w, at, 2);
    else if (w->state_count == 3)
        inject_into_covariance(w, at, 3);
    else if (w->state_count == 4)
        inject_into_covariance(w, at, 4);
    else
        inject_into_large_covariance(w, at);
}

/* The largest of some magnitudes, and the smallest that is not zero. */
struct range {
    vector smallest, largest;
};

static inline void extend_range(struct range *r, vector size)
{
    r->largest = larger(r->largest, size);
    r->smallest = smaller((vector)((bits)size | (size == 0)), r->smallest);
}

static inline bits fits_single(struct range r)
{
    return r.largest <= SINGLE_RANGE * r.smallest;
}

/* Scales the growth tangent by a power of two, so that its size stays near 1. */
static struct range renormalise(struct system_work *w, size_t at)
{
    struct range range = {.smallest = all(INFINITY)};
    for (size_t i = 0; i < w->state_count; i++)
        extend_range(&range, absolute(load(tangent_of(w, w->error_tangents, i), at)));
    vector shrink = rough_reciprocal(range.largest);
    for (size_t i = 0; i < w->state_count; i++) {
        double *v = tangent_of(w, w->error_tangents, i);
        store(v, at, load(v, at) * shrink);
    }
    store(w->growth_exponent, at, load(w->growth_exponent, at) - rough_log2(shrink));
    return range;
}

/* Sets the tangents of untracked lanes to zero, and those that would become subnormal numbers. */
static void clear_tangents(struct system_work *w, size_t at, bits lanes)
{
    bits is_untracked = lane_mask(w->untracked, at);
    for (size_t i = 0; i < w->error_tangents * w->state_count; i++) {
        vector v = load(w->tangent, i * row_length(w) + at);
        bits is_negligible = lanes & (absolute(v) < 0x1p-60 * STATE_NEGLIGIBLE);
        store(w->tangent, i * row_length(w) + at, keep(~(is_untracked | is_negligible), v));
    }
}

/* Sets the global errors and the scale of the tangents. *is_large receives the lanes on which one
 * of the errors is large. */
static struct range measure_errors(struct system_work *w, size_t at, bits *is_large)
{
    size_t lanes = row_length(w), next = w->state_count * lanes, end = w->error_tangents * next;
    struct range range = {.smallest = all(INFINITY)};
    vector scale = error_scale(w, at);
    bits is_small = ~(bits){0}, is_exact = load(w->steps, at) == 0;
    for (size_t place = at; place < next; place += lanes) {
        vector sum = all(0);
        for (size_t entry = place; entry < end; entry += next)
            sum += absolute(load(w->tangent, entry));
        extend_range(&range, sum);
        is_exact |= sum == 0;
        store(w->error, place, scale * sum);
        is_small &= scale * sum <= LINEARITY_THRESHOLD * load(w->peak, place);
    }
    store(w->tangent_shrink, at, rough_reciprocal(range.largest * (1 / SINGLE_SIZE)));
    w->exact = (w->exact & ~(VECTOR_LANES << at)) | find_lanes(is_exact) << at;
    *is_large = ~is_small;
    return range;
}

/* The weights are relative to the smallest state, so that they fit single precision. The size of a
 * state that starts from zero is known only from its seed. */
static void find_weights(struct system_work *w, size_t at, bits is_seeded)
{
    size_t lanes = row_length(w), end = w->state_count * lanes;
    vector largest = all(0);
    for (size_t place = at; place < end; place += lanes) {
        vector peak = load(w->peak, place), error = load(w->error, place);
        vector size = peak + choose(is_seeded & (peak == 0), error * (1 / SEED_ERROR), error);
        vector weight = keep(size > 0, rough_reciprocal(size));
        store(w->weight, place, weight);
        largest = larger(largest, weight);
    }
    vector shrink = reciprocal_binade(largest);
    for (size_t place = at; place < end; place += lanes)
        store(w->weight, place, load(w->weight, place) * shrink);
}

/* Measures the errors after an injection. Returns the lanes that fit single precision. */
static bits update_errors(struct system_work *w, size_t at, uint32_t *large)
{
    bits is_large;
    if ((w->untracked >> at & VECTOR_LANES) != 0)
        clear_tangents(w, at, (bits){0});
    struct range range = measure_errors(w, at, &is_large);
    bits is_tiny = range.smallest < 0x1p100 * STATE_NEGLIGIBLE;
    if (any(is_tiny)) {
        clear_tangents(w, at, is_tiny);
        measure_errors(w, at, &is_large); /* so that seed_errors changes no other lane */
    }
    *large |= find_lanes(is_large) << at;
    return fits_single(range);
}

static uint32_t inject(struct system_work *w)
{
    uint32_t large = 0, tracked = w->live & ~w->untracked;
    FOR_GROUPS (at, w, tracked)
        inject_into_group(w, at);
    w->fit_single = w->live;
    FOR_VECTORS (at, w, w->live) {
        bits fits = w->error_tangents > 0 ? update_errors(w, at, &large) : ~(bits){0};
        if (w->tangent_count > w->error_tangents)
            fits &= fits_single(renormalise(w, at));
        find_weights(w, at, (bits){0});
        w->fit_single &= ~(find_lanes(~fits) << at);
    }
    return large & tracked;
}

/* Gives each state that moves at least a part of the rounding error of this step. Returns the lanes
 * on which that has changed a tangent. */
static bits add_seeds(struct system_work *w, size_t at, bits lanes)
{
    const struct program *p = &w->program;
    vector step = load(w->step, at), length = step * absolute(load(p->unit, at));
    bits is_seeded = {0};
    for (size_t i = 0; i < w->state_count; i++) {
        vector change = add_first_terms(p->state[i] + at, row_length(w), step);
        vector seed = SEED_ERROR * (absolute(load(p->state[i], at)) + change +
                                    8 * length * finite_magnitude(p->rhs[i].noise, at));
        bits is_due = lanes & (change > 0x1p60 * STATE_NEGLIGIBLE) & (seed < INFINITY) &
                      (seed > load(row_of(w, w->error, i), at));
        double *v = tangent_of(w, i % w->error_tangents, i);
        store(v, at, choose(is_due, load(v, at) + seed, load(v, at)));
        is_seeded |= is_due;
    }
    return is_seeded;
}

/* The tangents keep a step short enough for the variational equation, which the estimate of the
 * local error needs: a solution may be much smoother than its perturbations. They also carry the
 * rounding error of a rate along a chain of states. Both need tangents that are not zero. */
static void seed_errors(struct system_work *w)
{
    const uint32_t lanes = w->exact & w->live & ~w->untracked;
    FOR_VECTORS (at, w, lanes) {
        bits is_seeded = add_seeds(w, at, lane_mask(lanes, at)), is_large;
        if (!any(is_seeded))
            continue;
        struct range range = measure_errors(w, at, &is_large);
        w->fit_single &= ~(find_lanes(is_seeded & ~fits_single(range)) << at);
        find_weights(w, at, is_seeded);
    }
}

static void measure_growth(struct system_work *w)
{
    for (size_t at = 0; at < row_length(w); at += WIDTH) {
        vector square = all(0);
        for (size_t i = 0; i < w->state_count; i++) {
            vector v = load(tangent_of(w, w->error_tangents, i), at);
            square += v * v;
        }
        store(w->log_growth, at, square);
    }
    elementary_log(row_length(w), w->log_growth, w->log_growth);
    for (size_t at = 0; at < row_length(w); at += WIDTH)
        store(w->log_growth, at,
              0.5 * load(w->log_growth, at) + M_LN2 * load(w->growth_exponent, at));
}

ISA_DEFINE(tangent_kernel) = {
    .inject = inject, .seed = seed_errors, .measure_growth = measure_growth};
