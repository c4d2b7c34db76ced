#ifndef COMMON_SOLVER_FLOQUET_RETURN_TIME_H
#define COMMON_SOLVER_FLOQUET_RETURN_TIME_H

#include "common/solver/floquet/background.h"

/* The period of a background: the first time at which its state returns to the initial state within
 * its errors, and at which the time-dependent terms repeat. A background at rest has the period of
 * its fastest small oscillation. A declared period is verified instead. One thread's workspace. */

enum { RETURN_PERIODS_MAX = 32 };

struct found_period {
    double value, error;
    const char *failure; /* a static text, or NULL */
    /* If above 1, the background returns only after so many declared periods. The coefficients may
     * then lack the period (recurrence.h). */
    size_t count;
};

extern const char return_time_not_declared[];

struct return_time;

/* Borrows the background; returns owned. */
struct return_time *return_time_create(const struct background *b, enum isa isa);
void return_time_destroy(struct return_time *w);

/* Returns -1 if the progress callback stopped it. Recent results are cached. */
int return_time_find(struct return_time *w, const double *parameter, struct found_period *out,
                     const struct progress *progress);

#endif
