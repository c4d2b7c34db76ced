/* Adds the local errors of a step to the tangents (work.h), and finds the global errors from them.
 * Compiled once per instruction set. */
#include "common/solver/taylor/step/lanes.h"

#include "common/simd/elementary.h"

#define LINEARITY_THRESHOLD 1e-5    /* relative error from which the linearisation is checked */
#define SEED_ERROR          0x1p-57 /* relative; see seed_errors */

/* Of the growth tangent. A larger limit would add to the exponent of a long chain of equal decays.
 */
#define COMPONENT_MIN 0x1p-100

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
            vector local = load(w->local, place) * 3.4641016151377544, sum = all(0);
            for (size_t first = 0; first < count; first += 4) {
                double *v = w->tangent + first * next + place;
                state = draw_bits(state);
                FOR_EACH (m, 4) {
                    vector factor = (vector)(state << 16 * m >> 12 | 0x3ff0000000000000) - 1.5;
                    vector entry = load(v, (size_t)m * next) + local * factor;
                    store(v, (size_t)m * next, entry);
                    sum += absolute(entry);
                }
            }
            store(w->error, place, sum);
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

/* The Householder reflection that turns a row (d, x) into (norm, 0), apart from the sign. */
struct reflection {
    vector x[COVARIANCE_MAX];
    vector pivot;  /* norm + d */
    vector factor; /* 1 / (norm pivot) */
};

/* Applies the earlier reflections to row i, finds its own, and stores that row of the
 * triangular factor. The row is scaled to about 1 for its squares. */
SPECIALISED void reflect_row(struct system_work *w, size_t at, size_t n, size_t i,
                             struct reflection *r)
{
    const size_t place = i * row_length(w) + at;
    const size_t next = n * row_length(w);
    double *entry = w->tangent + place;
    vector x[COVARIANCE_MAX] = {0}, own = load(w->local, place), size = own, sum = all(-0.0);
    FOR_EACH (m, n) {
        x[m] = load(entry, m * next);
        size = larger(size, absolute(x[m]));
    }
    const vector shrink = rough_reciprocal(size);
    FOR_EACH (j, i) {
        const vector share = dot(x, r[j].x, n) * r[j].factor;
        FOR_EACH (m, n)
            x[m] -= share * r[j].x[m];
        store(entry, j * next, share * r[j].pivot);
        sum += absolute(share * r[j].pivot);
    }
    own *= shrink;
    FOR_EACH (m, n)
        x[m] *= shrink;
    const vector square = dot(x, x, n) + (own * own + 0x1p-200), norm = root(square);
    const vector diagonal = keep(square > 0x1p-200, norm * reciprocal_binade(shrink));
    FOR_EACH (m, n)
        if (m >= i)
            store(entry, m * next, m == i ? diagonal : all(0));
    store(w->error, place, sum + diagonal);
    if (i + 1 == n)
        return;
    FOR_EACH (m, n)
        r[i].x[m] = x[m];
    r[i].pivot = norm + own;
    r[i].factor = 1 / (norm * r[i].pivot);
}

/* Replaces the matrix L of the tangents by a triangular one with the product L L^T + D^2, where D
 * holds the local errors: the LQ factorisation of [D L]. Cholesky's method would lose the short
 * axes of a long and thin ellipsoid. The vectors of a group take turns, which hides the latency of
 * the roots. There are at most 4 states. */
SPECIALISED void inject_into_covariance(struct system_work *w, size_t at, size_t n)
{
    struct reflection r[GROUP_MAX][4];
    const size_t count = group_size(w);
    /* Clang unrolls so large a loop only on request, and its count must be a constant by then. */
#pragma GCC unroll 4
    for (size_t i = 0; i < 4; i++)
        for (size_t u = 0; i < n && u < count; u++)
            reflect_row(w, at + u * WIDTH, n, i, r[u]);
}

static __attribute__((noinline)) void inject_into_large_covariance(struct system_work *w, size_t at)
{
    struct reflection r[COVARIANCE_MAX];
    for (size_t end = at + group_size(w) * WIDTH; at < end; at += WIDTH)
        for (size_t i = 0; i < w->state_count; i++)
            reflect_row(w, at, w->state_count, i, r);
}

/* Also does the work of add_magnitudes, with the same bits. */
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

/* A state that acts on no other, such as an integral, may dominate the growth tangent. The other
 * components would then decay without limit, and could not show an instability that sets in later.
 * They keep a least size, which is smaller for a state of smaller amplitude. */
static void raise_components(struct system_work *w, size_t m, size_t at, bits lanes)
{
    vector amplitude = all(0), norm = all(0);
    for (size_t i = 0; i < w->state_count; i++) {
        const vector weight = load(growth_weight_of(w, i), at);
        amplitude = larger(weight * load(row_of(w, w->peak, i), at), amplitude);
        norm = larger(weight * absolute(load(tangent_of(w, m, i), at)), norm);
    }
    const vector least = keep(lanes, COMPONENT_MIN * norm);
    for (size_t i = 0; i < w->state_count; i++) {
        double *row = tangent_of(w, m, i);
        const vector v = load(row, at);
        const vector own = least * (load(row_of(w, w->peak, i), at) / amplitude);
        store(row, at, choose((absolute(v) < own) & (v != 0), choose(v < 0, -own, own), v));
    }
}

/* Scales a growth tangent by a power of two, so that its size stays near 1. */
static struct range renormalise(struct system_work *w, size_t m, size_t at)
{
    struct range range = {.smallest = all(INFINITY)};
    for (size_t i = 0; i < w->state_count; i++)
        extend_range(&range, absolute(load(tangent_of(w, m, i), at)));
    const bits is_uneven = range.smallest < COMPONENT_MIN * range.largest;
    if (any(is_uneven))
        raise_components(w, m, at, is_uneven);
    vector shrink = rough_reciprocal(range.largest);
    for (size_t i = 0; i < w->state_count; i++) {
        double *v = tangent_of(w, m, i);
        store(v, at, load(v, at) * shrink);
    }
    double *exponent = row_of(w, w->growth_exponent, m - w->error_tangents);
    store(exponent, at, load(exponent, at) - rough_log2(shrink));
    return range;
}

/* Sets `error` to the sum of the magnitudes of the tangents. */
static void add_magnitudes(struct system_work *w, size_t at)
{
    const size_t next = w->state_count * row_length(w), end = w->error_tangents * next;
    for (size_t place = at; place < next; place += row_length(w)) {
        vector sum = all(0);
        for (size_t entry = place; entry < end; entry += next)
            sum += absolute(load(w->tangent, entry));
        store(w->error, place, sum);
    }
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
    add_magnitudes(w, at);
}

/* After add_magnitudes: sets the global errors, the weights and the scale of the tangents.
 * *is_large receives the lanes on which one of the errors is large.
 *
 * The weights are relative to the smallest state, so that they fit single precision. The size of a
 * state that starts from zero is known only from its seed. */
SPECIALISED struct range measure_errors(struct system_work *w, size_t at, bits is_seeded,
                                        bits *is_large)
{
    const size_t lanes = row_length(w), end = w->state_count * lanes;
    const vector scale = error_scale(w, at);
    struct range range = {.smallest = all(INFINITY)};
    vector largest_weight = all(0);
    bits is_small = ~(bits){0}, is_exact = load(w->steps, at) == 0;
    for (size_t place = at; place < end; place += lanes) {
        const vector sum = load(w->error, place), error = scale * sum, peak = load(w->peak, place);
        const vector size = peak + choose(is_seeded & (peak == 0), error * (1 / SEED_ERROR), error);
        const vector weight = keep(size > 0, rough_reciprocal(size));
        extend_range(&range, sum);
        is_exact |= sum == 0;
        is_small &= error <= LINEARITY_THRESHOLD * peak;
        largest_weight = larger(largest_weight, weight);
        store(w->error, place, error);
        store(w->weight, place, weight);
    }
    for (size_t place = at; place < end; place += lanes)
        store(w->weight, place, load(w->weight, place) * reciprocal_binade(largest_weight));
    store(w->tangent_shrink, at, rough_reciprocal(range.largest * (1 / SINGLE_SIZE)));
    w->exact = (w->exact & ~(VECTOR_LANES << at)) | find_lanes(is_exact) << at;
    *is_large = ~is_small;
    return range;
}

/* Measures the errors after an injection. Returns the lanes that fit single precision. */
static bits update_errors(struct system_work *w, size_t at, uint32_t *large)
{
    bits is_large;
    if ((w->untracked >> at & VECTOR_LANES) != 0)
        clear_tangents(w, at, (bits){0});
    struct range range = measure_errors(w, at, (bits){0}, &is_large);
    bits is_tiny = range.smallest < 0x1p100 * STATE_NEGLIGIBLE;
    if (any(is_tiny)) {
        clear_tangents(w, at, is_tiny);
        measure_errors(w, at, (bits){0}, &is_large); /* so that seed_errors changes no other lane */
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
    FOR_VECTORS (at, w->live) {
        bits fits = w->error_tangents > 0 ? update_errors(w, at, &large) : ~(bits){0};
        for (size_t m = w->error_tangents; m < w->tangent_count; m++)
            fits &= fits_single(renormalise(w, m, at));
        w->fit_single &= ~(find_lanes(~fits) << at);
    }
    return large & tracked;
}

/* Gives each moving state at least a part of the rounding error of this step. A state at rest gets
 * it too if its rate has a rounding error, because the equilibrium may be unstable. That does not
 * apply to sliding, which is exact. Returns the lanes on which a tangent has changed. */
static bits add_seeds(struct system_work *w, size_t at, bits lanes)
{
    const struct program *p = &w->program;
    vector step = load(w->step, at), length = step * absolute(load(p->unit, at));
    bits is_seeded = {0};
    for (size_t i = 0; i < w->state_count; i++) {
        vector change = add_first_terms(p->state[i] + at, row_length(w), step);
        const vector noise = 8 * length * finite_magnitude(p->rhs[i].noise, at);
        vector seed = SEED_ERROR * (absolute(load(p->state[i], at)) + change + noise);
        change += p->surface_count == 0 ? noise : all(0);
        bits is_due = lanes & (change > 0x1p60 * STATE_NEGLIGIBLE) & (seed < INFINITY) &
                      (seed > load(row_of(w, w->error, i), at));
        double *v = own_tangent_of(w, i);
        store(v, at, choose(is_due, load(v, at) + seed, load(v, at)));
        is_seeded |= is_due;
    }
    return is_seeded;
}

/* The tangents keep a step short enough for the variational equation, which the estimate of the
 * local error needs: a solution may be much smoother than its perturbations. They also carry the
 * rounding error of a rate along a chain of states. Both need tangents that are not zero. An
 * implicit step does both by itself, and its seeds would ignore the damping of the fast modes. */
static void seed_errors(struct system_work *w)
{
    const uint32_t lanes = w->exact & w->live & ~(w->untracked | w->stepping_implicitly);
    FOR_VECTORS (at, lanes) {
        bits is_seeded = add_seeds(w, at, lane_mask(lanes, at)), is_large;
        if (!any(is_seeded))
            continue;
        add_magnitudes(w, at);
        struct range range = measure_errors(w, at, is_seeded, &is_large);
        w->fit_single &= ~(find_lanes(is_seeded & ~fits_single(range)) << at);
    }
}

/* ---- Lyapunov exponents ---- */

static inline vector multiply_tangents(const struct system_work *w, size_t a, size_t b, size_t at)
{
    const double *u = tangent_of(w, a, 0), *v = tangent_of(w, b, 0);
    vector sum = all(0);
    for (size_t place = at; place < w->state_count * row_length(w); place += row_length(w)) {
        const vector weight = load(w->balance->weight, place);
        sum += (load(u, place) * weight) * (load(v, place) * weight);
    }
    return sum;
}

/* Subtracts a multiple of the tangent j from the tangent m. */
static inline void subtract_tangent(struct system_work *w, size_t m, size_t j, size_t at,
                                    vector factor, bits lanes)
{
    double *v = tangent_of(w, m, 0), *shift = row_of(w, w->time_shift, m);
    const double *u = tangent_of(w, j, 0);
    for (size_t place = at; place < w->state_count * row_length(w); place += row_length(w))
        store_lanes(v, place, lanes, load(v, place) - factor * load(u, place));
    const uint32_t shifted = w->shifted | w->mid_jump;
    if (shifted != 0)
        store_lanes(shift, at, lanes & lane_mask(shifted, at),
                    load(shift, at) - factor * load(row_of(w, w->time_shift, j), at));
}

/* The innermost loops are over the vectors, whose chains of operations are independent. */
static void orthogonalise_tangent(struct system_work *w, size_t m, uint32_t lanes)
{
    double *square = row_of(w, w->growth_square, m - w->error_tangents);
    _Alignas(64) tape_row removed;
    FOR_VECTORS (at, lanes)
        store(removed, at, all(0));
    for (size_t j = w->error_tangents; j < m; j++)
        FOR_VECTORS (at, lanes) {
            const vector other = load(row_of(w, w->growth_square, j - w->error_tangents), at);
            const vector product = multiply_tangents(w, j, m, at);
            const vector factor = keep(other > 0, product / other);
            subtract_tangent(w, m, j, at, factor, lane_mask(lanes, at));
            store(removed, at, load(removed, at) + factor * product);
        }
    FOR_VECTORS (at, lanes) {
        const vector own = multiply_tangents(w, m, m, at);
        const bits has_collapsed =
            lane_mask(lanes, at) & (own < COLLAPSED_SHARE * COLLAPSED_SHARE * load(removed, at));
        if (any(has_collapsed))
            subtract_tangent(w, m, m, at, all(1), has_collapsed);
        store(square, at, keep(~has_collapsed, own));
    }
}

static void orthogonalise(struct system_work *w, uint32_t lanes)
{
    for (size_t m = w->error_tangents; lanes != 0 && m < w->tangent_count; m++)
        orthogonalise_tangent(w, m, lanes);
}

static void measure_growth(struct system_work *w)
{
    const size_t end = count_growth_tangents(w) * row_length(w);
    for (size_t m = w->error_tangents; m < w->tangent_count; m++)
        for (size_t at = 0; at < row_length(w); at += WIDTH)
            store(row_of(w, w->log_growth, m - w->error_tangents), at,
                  multiply_tangents(w, m, m, at));
    elementary_log(end, w->log_growth, w->log_growth);
    for (size_t at = 0; at < end; at += WIDTH)
        store(w->log_growth, at,
              0.5 * load(w->log_growth, at) + M_LN2 * load(w->growth_exponent, at));
}

ISA_DEFINE(tangent_kernel) = {.inject = inject,
                              .seed = seed_errors,
                              .orthogonalise = orthogonalise,
                              .measure_growth = measure_growth};
