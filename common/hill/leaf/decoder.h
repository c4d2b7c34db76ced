#ifndef COMMON_HILL_LEAF_DECODER_H
#define COMMON_HILL_LEAF_DECODER_H

#include "common/hill/leaf/encoder.h"

/* From leaves (encoder.h) to the fields, errors and statuses of a tile: what a solver did with the
 * same polynomials, point by point, by the same code. What comes in is not believed: whatever the
 * bytes, nothing outside them is read, and expanding them costs no more than some hundred
 * operations a point beyond what the job's own outputs cost. One thread's workspace for one job. */

struct leaf_decoder;

/* What of a job matters. All pointers are borrowed until leaf_decoder_create returns. */
struct leaf_decoder_spec {
    const struct hill_slice *slice;
    const double *q, *a; /* the axes */
    size_t q_count, a_count;
    bool is_transposed; /* a is the first axis of the results */
    bool is_one_column; /* axes with one value follow, so that each point is a row of the results */
    bool errors; /* they are asked for */
    enum isa isa;
};

/* NULL with err when no tile of the job can come as leaves. Returns owned. */
struct leaf_decoder *leaf_decoder_create(const struct leaf_decoder_spec *spec, struct err *err);
void leaf_decoder_destroy(struct leaf_decoder *e);

/* Where a tile goes: fields[k], errors[k] (NULL: not asked for) and status, from the place of its
 * first point on, row by row; a row begins `stride` elements after the one before, at least as many
 * as the tile has columns. What lies between is left alone. */
struct leaf_decoder_target {
    double *const *fields;
    float *const *errors;
    uint8_t *status;
    size_t stride;
};

/* Expands the tile `at` (rows and columns of the results). -1 when the bytes are no such tile; err
 * says why (what lies in its places then means nothing). */
int leaf_decoder_run(struct leaf_decoder *e, const struct leaf_block *at, const void *data,
                     size_t len, const struct leaf_decoder_target *to, struct err *err);

/* If an output evaluated to NaN in the tiles expanded so far, returns why the lowest failed point
 * of those tiles failed, with its index in the grid; but each reason only once. Otherwise NULL.
 * Borrowed until the next expansion. */
const char *leaf_decoder_take_failure(struct leaf_decoder *e, uint64_t *point);

/* A longer time series is never interpolated, and so never travels as leaves. */
#define LEAF_TIMES_MAX 64

#endif
