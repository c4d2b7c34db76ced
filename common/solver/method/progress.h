#ifndef COMMON_SOLVER_METHOD_PROGRESS_H
#define COMMON_SOLVER_METHOD_PROGRESS_H

#include "common/base/err.h"
#include "common/solver/method/batch.h"

/* For callers that divide their points among several calls. */

/* A solver_yield_fn for a struct progress whose `done` points precede the current call. */
static inline int progress_forward(void *progress, size_t points_done)
{
    const struct progress *p = progress;
    return p->yield != NULL && p->yield(p->arg, p->done + points_done) != 0;
}

/* Sets the error of a call that yield has stopped; returns -1. */
static inline int progress_stopped(struct err *err)
{
    return err_set(err, ERR_CANCELLED, "cancelled");
}

#endif
