#ifndef COMMON_SOLVER_MAJORANT_MAJORANT_H
#define COMMON_SOLVER_MAJORANT_MAJORANT_H

#include "common/solver/method/method.h"

/* Bounds the error of interpolating a linear system over a rectangle of two parameters, before any
 * node is solved. README.md derives the bound. A *field* is one value of an observable. One
 * thread's workspace. */

/* The logarithms of the parameters rho of the Bernstein ellipses that are tried, ascending. */
enum { MAJORANT_ELLIPSES = 15 };
extern const double majorant_ellipse[MAJORANT_ELLIPSES];

/* Returns 4 rho^(1 - nodes) / (rho - 1). If a function stays within M of a constant in that
 * ellipse, this multiple of M bounds the error of its interpolant in Chebyshev points of either
 * kind. */
double majorant_find_factor(double log_rho, double nodes);

/* Returns the number of nodes with which that factor is at most exp(-log_excess), unrounded. */
double majorant_invert_factor(double log_rho, double log_excess);

struct majorant;

/* `axis` names two parameters, or one twice. Copies the model. Returns owned, or NULL if the model
 * does not qualify. */
struct majorant *majorant_create(const struct model_problem *problem, const size_t axis[2],
                                 enum isa isa);
void majorant_destroy(struct majorant *s);

/* Solves point[parameter_count]. Writes its number of steps, or 0 if nothing can be bounded.
 * Cutting each step into more `parts` tightens the bounds. Returns -1 if the progress callback
 * stopped it. */
int majorant_set_centre(struct majorant *s, const double *point, size_t parts, size_t *steps,
                        const struct progress *progress);

/* Returns the number of nodes along axis d with which the errors are within target[field], and
 * adds those errors to error[field]. They hold for all real values of the other axis. The
 * rectangle has the half-widths `half`. The result may be infinite. */
double majorant_count_nodes(struct majorant *s, const double half[2], size_t d,
                            const double *target, double *error);

/* Returns the logarithm of the largest change along the real axis d, in units of the targets. */
double majorant_find_change(struct majorant *s, const double half[2], size_t d,
                            const double *target);

#endif
