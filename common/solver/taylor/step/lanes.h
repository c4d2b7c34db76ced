#ifndef COMMON_SOLVER_TAYLOR_STEP_LANES_H
#define COMMON_SOLVER_TAYLOR_STEP_LANES_H

#include "common/simd/lanes_vector.h"
#include "common/solver/taylor/step_size.h"
#include "common/solver/taylor/step/step.h"

/* Vector operations of the kernels. `at` is the first lane of a vector. */

/* A function that is compiled again for each constant loop count that it is called with. With
 * sanitizers that would take minutes. */
#ifdef SANITIZED
#define SPECIALISED static __attribute__((noinline))
#else
#define SPECIALISED static inline __attribute__((always_inline))
#endif

#define VECTOR_LANES ((1U << WIDTH) - 1)

/* Loops over the vectors that have a lane of the set. */
#define FOR_VECTORS(at, set)                                                                       \
    for (size_t at = 0, rest_ = (set); rest_ != 0; (at) += WIDTH, rest_ >>= WIDTH)                 \
        if ((rest_ & VECTOR_LANES) != 0)

#define LOG_UNLIMITED   1000.0 /* log2 of a step that nothing limits */
#define BETWEEN_SAMPLES 1.4    /* an error may be larger between start, middle and end */

/* A group is as many vectors as a kernel works on at a time, to hide the latency of each. */
#define GROUP_MAX 4

static inline size_t group_size(const struct system_work *w)
{
    return row_length(w) >= (size_t)GROUP_MAX * WIDTH && !w->is_sparse ? GROUP_MAX : 1;
}

/* Loops over the groups that have a lane of the set. */
#define FOR_GROUPS(at, w, set)                                                                     \
    for (size_t at = 0; (at) < row_length(w) && (at) < LANES; (at) += group_size(w) * WIDTH)       \
        if (((uint64_t)(set) >> (at) & (((uint64_t)1 << group_size(w) * WIDTH) - 1)) != 0)

static inline vector keep(bits mask, vector x)
{
    return (vector)((bits)x & mask);
}

static inline void store_lanes(double *row, size_t at, bits lanes, vector x)
{
    store(row, at, choose(lanes, x, load(row, at)));
}

static inline bits is_finite(vector x)
{
    return absolute(x) < INFINITY;
}

static inline vector load_or_zero(const double *row, size_t at)
{
    return row != NULL ? load(row, at) : all(0);
}

/* The magnitude of an entry of a row, or 0 if it is not finite, as at a singularity. */
static inline vector finite_magnitude(const double *row, size_t at)
{
    vector x = absolute(load_or_zero(row, at));
    return keep(x < INFINITY, x);
}

/* The power of two at or below |x|, and its reciprocal; |x| must lie in [2^-1000, 2^1000]. */
static inline vector binade(vector x)
{
    return (vector)((bits)x & 0x7ff0000000000000);
}

static inline vector reciprocal_binade(vector x)
{
    return (vector)(0x7fe0000000000000 - (words)binade(x));
}

/* The reciprocal of a magnitude within a factor of 2, as a power of two; any x >= 0 is allowed. */
static inline vector rough_reciprocal(vector x)
{
    return reciprocal_binade(larger(smaller(x, all(0x1p1000)), all(0x1p-1000)));
}

/* The reciprocal of a signed power of two. */
static inline vector reciprocal_unit(vector unit)
{
    return (vector)((bits)reciprocal_binade(unit) | ((bits)unit & INT64_MIN));
}

/* See step_min_length. */
static inline vector min_step(const struct system_work *w, size_t at)
{
    return 0x1p-51 * larger(absolute(load(w->program.time, at)), load(w->time_floor, at));
}

/* Distant entries of a fundamental matrix rise from 0 like high powers of t, and relative accuracy
 * would take hundreds of short steps. They have a floor until they first reach it. Unlike an atol,
 * it costs a matrix that decays no digits. An entry that is small only by its units either feeds
 * a larger one, whose series then limits the step, or affects no eigenvalue. */
static inline vector find_state_floor(const struct system_work *w, size_t i, size_t at)
{
    if (!w->system->model->state[i].is_matrix_entry)
        return all(w->floor[i]);
    const vector floor = load(w->rise_floor, at);
    return keep(load(row_of(w, w->peak, i), at) < floor, floor) + w->floor[i];
}

/* Rounds a step so that its end time is a double, and stores both. */
static inline vector set_step(struct system_work *w, size_t at, bits lanes, vector step)
{
    vector time = load(w->program.time, at), unit = load(w->program.unit, at);
    vector end = time + step * unit;
    step = choose(lanes, (end - time) * reciprocal_unit(unit), load(w->step, at));
    store(w->step, at, step);
    store(w->end_time, at, choose(lanes, end, load(w->end_time, at)));
    return step;
}

/* Moves the time to the end of the step, and chooses the next time unit. */
static inline void begin_next_step(struct system_work *w, size_t at)
{
    const struct program *p = &w->program;
    vector unit = load(p->unit, at);
    vector next = binade(larger(load(w->natural_step, at) * absolute(unit), min_step(w, at)));
    next = (vector)((bits)larger(next, all(0x1p-1000)) | ((bits)unit & INT64_MIN));
    store(p->time, at, load(w->end_time, at));
    store(p->time, row_length(w) + at, next);
    store(p->unit, at, next);
}

/* The sum of the magnitudes of the terms of order 1 to 4. */
static inline vector add_first_terms(const double *series, size_t lanes, vector step)
{
    const vector low = absolute(load(series, lanes)) + absolute(load(series, 2 * lanes)) * step;
    const vector high =
        absolute(load(series, 3 * lanes)) + absolute(load(series, 4 * lanes)) * step;
    return low * step + high * (step * step * step);
}

/* Global errors are this multiple of the sum of the magnitudes of the tangents. */
static inline vector error_scale(const struct system_work *w, size_t at)
{
    return load(w->error_weight, at) * root(load(w->steps, at) + 1);
}

#endif
