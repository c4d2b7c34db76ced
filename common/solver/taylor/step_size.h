#ifndef COMMON_SOLVER_TAYLOR_STEP_SIZE_H
#define COMMON_SOLVER_TAYLOR_STEP_SIZE_H

/* Arithmetic for the step sizes of the Taylor method. A step size is a root of high order, so a
 * rough logarithm and exponential suffice, and cost far less than those of simd/elementary.h. */

#include "common/simd/vector.h"
#include "common/solver/taylor/tape.h"

typedef uint64_t words __attribute__((vector_size(VECTOR_BYTES)));

/* The bits of -|x| as a number: about log2 |x| + LOG_BIAS. Differences are exact. */
#define LOG_BIAS (0x1p12 + 0x1p11 + 1023)
static inline vector raw_log2(vector x)
{
    return (vector)((words)x >> 12 | 0x40b8000000000000);
}

/* log2 |x| within 0.09. It is -1023 for 0, and at least 1024 unless x is finite. */
static inline vector rough_log2(vector x)
{
    return raw_log2(x) - LOG_BIAS;
}

/* The inverse of rough_log2, for -1000 < x < 1000: 2^x, or up to 6.2 % more. */
static inline vector invert_rough_log2(vector x)
{
    return (vector)((words)(x + (0x1p12 + 1023)) << 12);
}

/* 1 / k, for the orders of a series. */
#define RECIPROCALS(k) 1.0 / (k), 1.0 / ((k) + 1), 1.0 / ((k) + 2), 1.0 / ((k) + 3)
static const double reciprocal[TAPE_ORDER_MOST + 1] = {0,
                                                       RECIPROCALS(1),
                                                       RECIPROCALS(5),
                                                       RECIPROCALS(9),
                                                       RECIPROCALS(13),
                                                       RECIPROCALS(17),
                                                       RECIPROCALS(21),
                                                       RECIPROCALS(25)};

/* The same orders as numbers, which saves their conversion in a loop. */
#define INTEGERS(k) (k), (k) + 1, (k) + 2, (k) + 3
static const double integer[TAPE_ORDER_MOST + 1] = {
    0,           INTEGERS(1), INTEGERS(5), INTEGERS(9), INTEGERS(13), INTEGERS(17), INTEGERS(21),
    INTEGERS(25)};

#define LOG_RADIUS_FRACTION (-0.85) /* of the longest step over the radius of convergence */

/* raw_log2 of the larger of two consecutive terms, over the power of the step in the later one. */
static inline vector measure_term_pair(const double *term, size_t lanes, vector log_step)
{
    return larger(raw_log2(load(term, 0)), raw_log2(load(term - lanes, 0)) - log_step);
}

/* Returns log2 of the longest step within the radius of convergence, which follows from the last
 * terms of a series and those in its middle. A tolerance alone would let a step come close to a
 * weak singularity, where the terms decrease too slowly for an estimate of their sum. `log_step`
 * meets the tolerance 2^log_tolerance. Terms below the rounding error may be noise, and need not
 * converge. */
static inline vector limit_by_radius(const double *series, size_t lanes, size_t last,
                                     vector log_step, vector log_tolerance)
{
    const size_t half = last / 2;
    vector fall = measure_term_pair(series + (last - half) * lanes, lanes, log_step) -
                  measure_term_pair(series + last * lanes, lanes, log_step);
    return larger(fall * reciprocal[half] + LOG_RADIUS_FRACTION,
                  log_step - (53 + log_tolerance) * reciprocal[last]);
}

/* 2^x within 0.3 %, and exact for integers, with x limited to [-1000, 1000]. */
static inline vector rough_exp2(vector x)
{
    const words y = (words)invert_rough_log2(larger(smaller(x, all(1000)), all(-1000)));
    const vector m = (vector)((y & 0x000fffffffffffff) | 0x3ff0000000000000);
    return (vector)y - (vector)(y & 0x7ff0000000000000) * 0.34 * ((m - 1) * (2 - m));
}

#endif
