#ifndef CLIENT_PLOT_VARIABLE_H
#define CLIENT_PLOT_VARIABLE_H

#include "client/library/hillsweep.h"

/* Returns the index of the variable that a figure of the solution shows by default: the first one
 * that appears in the expression of an output, or else 0. */
size_t variable_choose(const struct hillsweep_plan *plan, const char *expression);

#endif
