/* Propagates the tangents (work.h) by a stored transition matrix. A system with constant
 * coefficients that is driven by a uniformly sampled table repeats the same step, so it needs the
 * series of the variational equation only once. Compiled once per instruction set. */
#include "common/solver/taylor/system/lanes.h"

#define LENGTH_MISMATCH 0x1p-16 /* relative; the times of the samples are rounded */
#define ORDER           16
#define LAST_TERMS_MAX  0x1p-40 /* allows about two radians or e-folds in a step */

/* Returns the lanes whose step has the stored length and Jacobian. The others store their own. */
static uint32_t find_repeated(struct system_work *w, size_t at, uint32_t lanes)
{
    struct transition *t = &w->transition;
    const vector length = load(w->step, at) * load(w->program.unit, at);
    const bits is_own = lane_mask(lanes, at);
    bits repeats = absolute(length - load(t->length, at)) < LENGTH_MISMATCH * absolute(length);
    double *entry = t->jacobian;
    for (const struct function *f = w->program.rhs; f < w->program.rhs + w->state_count; f++)
        for (size_t j = 0; j < f->partial_count; j++, entry += row_length(w)) {
            repeats &= load(entry, at) == load(f->partial[j].value, at);
            store_lanes(entry, at, is_own, load(f->partial[j].value, at));
        }
    store_lanes(t->length, at, is_own & ~repeats, length);
    return find_lanes(is_own & repeats) << at;
}

static void multiply_by_jacobian(const struct system_work *w, size_t at, vector factor,
                                 const vector *x, vector *product)
{
    for (size_t i = 0; i < w->state_count; i++) {
        const struct function *f = &w->program.rhs[i];
        product[i] = all(0);
        for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++)
            product[i] += factor * load(d->value, at) * x[d->state];
    }
}

/* Sums column j of the exponential series. Returns the lanes on which it converges. The diagonal
 * decides that, because it does not depend on the units of the states. */
static uint32_t find_column(struct system_work *w, size_t at, uint32_t lanes, size_t j)
{
    const vector half = 0.5 * load(w->transition.length, at);
    vector term[ORDER + 1][COVARIANCE_MAX] = {0};
    term[0][j] = all(1);
    for (int k = 1; k <= ORDER; k++)
        multiply_by_jacobian(w, at, half * reciprocal[k], term[k - 1], term[k]);
    bits converges = absolute(term[ORDER][j]) + absolute(term[ORDER - 1][j]) < LAST_TERMS_MAX;
    for (size_t i = 0; i < w->state_count; i++) {
        vector sum = all(0);
        for (int k = ORDER; k >= 0; k--)
            sum += term[k][i];
        converges &= is_finite(sum);
        store_lanes(row_of(w, w->transition.matrix, i * w->state_count + j), at,
                    lane_mask(lanes, at), sum);
    }
    return find_lanes(converges) << at;
}

static uint32_t prepare(struct system_work *w, uint32_t lanes)
{
    struct transition *t = &w->transition;
    uint32_t repeated = 0;
    FOR_VECTORS (at, lanes)
        repeated |= find_repeated(w, at, lanes);
    const uint32_t missing = repeated & ~t->computed;
    t->computed = (t->computed & ~lanes) | repeated;
    t->diverged &= ~missing;
    FOR_VECTORS (at, missing)
        for (size_t j = 0; j < w->state_count; j++)
            t->diverged |= missing & VECTOR_LANES << at & ~find_column(w, at, missing, j);
    return repeated & ~t->diverged;
}

/* Takes a tangent over half a step, and adds the magnitudes of the result to `size`. */
SPECIALISED void take_half_step(const struct system_work *w, size_t at, size_t n, const vector *x,
                                vector *next, vector *size)
{
    for (size_t i = 0; i < n; i++) {
        vector sum = all(-0.0);
        for (size_t j = 0; j < n; j++)
            sum += load(row_of(w, w->transition.matrix, i * n + j), at) * x[j];
        next[i] = sum;
        size[i] += absolute(sum);
    }
}

SPECIALISED void propagate_vector(struct system_work *w, size_t at, bits lanes, size_t n)
{
    vector middle_size[COVARIANCE_MAX] = {0}, end_size[COVARIANCE_MAX] = {0};
    for (size_t m = 0; m < n; m++) {
        vector x[COVARIANCE_MAX], middle[COVARIANCE_MAX];
        for (size_t i = 0; i < n; i++)
            x[i] = load(row_of(w, w->tangent, m * n + i), at);
        take_half_step(w, at, n, x, middle, middle_size);
        take_half_step(w, at, n, middle, x, end_size);
        for (size_t i = 0; i < n; i++)
            store_lanes(row_of(w, w->next_tangent, m * n + i), at, lanes, x[i]);
    }
    const vector scale = error_scale(w, at);
    for (size_t i = 0; i < n; i++) {
        const vector later = scale * larger(middle_size[i], end_size[i]);
        store_lanes(row_of(w, w->step_error, i), at, lanes,
                    BETWEEN_SAMPLES * larger(load(row_of(w, w->error, i), at), later));
    }
}

static void propagate(struct system_work *w, uint32_t lanes)
{
    FOR_VECTORS (at, lanes) {
        if (w->state_count == 2)
            propagate_vector(w, at, lane_mask(lanes, at), 2);
        else
            propagate_vector(w, at, lane_mask(lanes, at), w->state_count);
    }
}

ISA_DEFINE(transition_kernel) = {.prepare = prepare, .propagate = propagate};
