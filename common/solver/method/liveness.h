#ifndef COMMON_SOLVER_METHOD_LIVENESS_H
#define COMMON_SOLVER_METHOD_LIVENESS_H

/* Reports from a long computation that certainly ends, but lies within one step of a solver and so
 * has no points or times to report. An example is a large factorisation. Without these reports, a
 * worker would take it for a stalled solver. */

typedef void liveness_fn(void *arg);

/* Sets the calling thread's observer. NULL removes it. */
void liveness_observe(liveness_fn *observer, void *arg);

/* Calls the observer, and then cancel_poll (common/base/arena.h). A loop that might never end must
 * call only cancel_poll. */
void liveness_report(void);

#endif
