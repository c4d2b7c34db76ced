#ifndef COMMON_MODEL_BUILDER_WAIVER_H
#define COMMON_MODEL_BUILDER_WAIVER_H

/* An ambiguous job is refused, or its points fail. A waiver gives it one of its meanings instead,
 * so that results that were stored with that meaning can be read and completed. */
enum model_waiver {
    WAIVER_NONE,
    /* A reset that sets flags waits like any other, the prime of a function ignores its jumps, a
     * pulse is on at rest, and "carry" hands over a state that drifts. */
    WAIVER_MINOR,
    /* Also, averages, counts and extrema cut their windows to the time span, `end` needs no span,
     * and a parameter may hide a built-in output. A factor e is Euler's number. */
    WAIVER_PARTIAL,
    WAIVER_FULL, /* no job is ambiguous */
};

#endif
