#ifndef COMMON_HILL_DRIVE_PEAK_H
#define COMMON_HILL_DRIVE_PEAK_H

#include <stdbool.h>

/* Detects peaks that lie between the samples of a function. The narrow features of exp, sech, tanh
 * and the like (SWITCH_FEATURE) are where their argument comes nearest to zero. The argument
 * is smooth, so its own samples show that place. */

enum { PEAK_NODES = 16 };

/* Returns whether the argument comes much nearer to zero on [from, to] than at any of its samples.
 * The nodes lie inside that interval, in increasing or decreasing order. */
bool peak_is_hidden(double from, double to, const double node[PEAK_NODES],
                    const double argument[PEAK_NODES]);

#endif
