#ifndef CLIENT_LIBRARY_EXECUTORS_H
#define CLIENT_LIBRARY_EXECUTORS_H

#include "common/executor/executor.h"

/* The idle executors of a plan. They keep their workspaces between calls, so that a point costs no
 * more than its solution. Threads share the pool without a lock. A pool of zeros is empty. */

enum { EXECUTORS_KEPT = 64 }; /* further threads set up their workspaces in every call */

struct executors {
    _Atomic(struct executor *) idle[EXECUTORS_KEPT];
};

void executors_fini(struct executors *pool);

/* Returns an executor for the calling thread alone, or NULL with ERR_NO_MEMORY. */
struct executor *executors_take(struct executors *pool, const struct plan *plan, struct err *err);
void executors_put(struct executors *pool, struct executor *e);

#endif
