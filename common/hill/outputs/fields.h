#ifndef COMMON_HILL_OUTPUTS_FIELDS_H
#define COMMON_HILL_OUTPUTS_FIELDS_H

#include "common/hill/outputs/kernel.h"
#include "common/results/point_status.h"
#include "common/hill/outputs/strip.h"
#include "common/hill/outputs/target.h"

/* From the solution to the fields: the outputs of up to STRIP points are evaluated, their errors
 * follow by interval arithmetic, and each point gets its status. Knows nothing of how
 * the points were solved. */

#define FIELDS_REASON_BYTES 320
#define FAULT_BYTES 160

/* Solved points; all arrays over points are [count]. */
struct points {
    size_t count;
    const double *q, *a;
    const double *start[2];           /* z, z' at the first time */
    int starts_finite;                /* known to be */
    const double *value, *error;      /* [quantity][stride] */
    size_t stride;
    const unsigned char *limited;     /* rounding decides */
    const unsigned char *later;       /* points that will be stored again; NULL: none */
    const char (*fault)[FAULT_BYTES]; /* why a point could not be solved, or ""; NULL: all were */
};

struct fields;

/* Borrows the outputs; returns owned. */
struct fields *fields_create(const struct outputs *o, enum isa isa);
void fields_destroy(struct fields *f);

/* Forgets the reason of an earlier block. */
void fields_begin(struct fields *f);

/* Points of the block from `offset` on, in its C order. */
void fields_put(struct fields *f, const struct points *p, const struct target *to, size_t offset);

/* Why the first failed point failed, or "". Borrowed until the next call. */
const char *fields_reason(const struct fields *f);

#endif
