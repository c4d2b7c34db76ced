#ifndef COMMON_SIMD_LOOP_H
#define COMMON_SIMD_LOOP_H

/* Precedes a loop in which no iteration reads or writes what another one writes. Every element that
 * the loop reads under a condition must be readable without that condition.
 *
 * Without this hint, clang runs scalar code if the output array is also the input, or if it cannot
 * bound the indices into neighbouring arrays of one struct. GCC vectorises both cases. The page
 * does not use the hint, which would only make it larger. */
#if defined(__clang__) && !defined(__wasm__)
#pragma clang diagnostic ignored "-Wpass-failed" /* instrumented loops remain scalar */
#define INDEPENDENT_ITERATIONS _Pragma("clang loop vectorize(assume_safety)")
#else
#define INDEPENDENT_ITERATIONS
#endif

#endif
