#ifndef COMMON_SOLVER_OBSERVERS_MOMENT_H
#define COMMON_SOLVER_OBSERVERS_MOMENT_H

#include "common/solver/observers/observer.h"

/* Turns the polynomials of a signal x into those of x - origin or of its square, whose means give a
 * standard deviation in one pass. The origin is subtracted before anything is squared, so a large
 * mean costs no more digits than x itself has lost. Transparent. */

struct moment_signal {
    _Alignas(64) double origin[OBSERVER_LANES_MAX]; /* set by the caller */
    double deviation_error[OBSERVER_LANES_MAX], square_error[OBSERVER_LANES_MAX];
    double rows[]; /* the coefficients of the deviation, and then those of its square */
};

/* Returns owned, to be freed by mem_free. */
struct moment_signal *moment_create(size_t lanes);

/* Returns the signal of the observer's moment, borrowed until the next call. It includes the factor
 * that the exponent of the step stands for. */
struct signal_rows moment_transform(struct moment_signal *m, const struct observer *ob,
                                    const struct dense_step *step, const struct signal_rows *x);

#endif
