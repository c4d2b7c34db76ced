#ifndef COMMON_REFERENCE_METHOD_H
#define COMMON_REFERENCE_METHOD_H

struct method; /* common/solver/method/method.h */

/* The reference method: GSL's integrators, splines, eigenvalue solver and root finder, applied to
 * the equation as the job wrote it, one point at a time. It shares expressions and the declared or
 * found period with the other methods, and none of their numerics. It skips periods only where the
 * equation depends on time through a drive alone that w.period defines as repeating. The planner
 * takes it on request only, and only programs link it.
 *
 * The errors that it writes are no estimates of the global error. They are the local tolerance
 * times the scale of each number: what the method cannot be expected to resolve. */
extern const struct method reference_method;

/* ---- shared with integrator.h ---- */

#define REFERENCE_POINT_NS 1e6 /* a rough figure; `check` measures the cost */

double reference_local_tolerance(double job_tolerance);

/* Turns off GSL's default error handler, which aborts the process. */
void reference_disable_abort(void);

#endif
