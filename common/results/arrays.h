#ifndef COMMON_RESULTS_ARRAYS_H
#define COMMON_RESULTS_ARRAYS_H

#include "common/job/job.h"

/* Results of points that follow one another: the values of each output, of a series all of a
 * point's before the next point's, their errors, and the statuses. */
struct arrays {
    double *value[JOB_OUTPUTS_MAX];
    float *error[JOB_OUTPUTS_MAX]; /* NULL: nobody wants them */
    uint8_t *status;
};

/* Makes arrays of so many points, for arrays_fini. */
void arrays_init(struct arrays *a, const struct job *job, size_t points, bool errors);
void arrays_fini(struct arrays *a);

/* Returns how many points temporary arrays may have, so that they take about 16 MB at most. */
size_t arrays_count_batch(const struct job *job);

/* The caller's arrays; errors may be NULL. */
struct arrays arrays_borrow(const struct job *job, double *const *values, float *const *errors,
                            uint8_t *status);

/* Local error control gives no errors. For such a job, sets those of the first `count` points to
 * NaN, and removes their arrays from *a, so that the solver does not write to them. */
void arrays_withhold_errors(struct arrays *a, const struct job *job, size_t count);

/* The arrays from a point on; borrowed. */
struct arrays arrays_from(const struct arrays *a, const struct job *job, size_t point);

/* Copies points [first, first + count) to where point `at` is and those after it. */
void arrays_copy(const struct job *job, const struct arrays *from, size_t first, size_t count,
                 const struct arrays *to, size_t at);

/* Copies the first `count` points to the given places. */
void arrays_scatter(const struct job *job, const struct arrays *from, size_t count,
                    const size_t *place, const struct arrays *to);

/* The first points have failed: all of their values are NaN. */
void arrays_fail(const struct arrays *a, const struct job *job, size_t count);

#endif
