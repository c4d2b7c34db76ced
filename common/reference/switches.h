#ifndef COMMON_REFERENCE_SWITCHES_H
#define COMMON_REFERENCE_SWITCHES_H

#include "common/expr/expr.h"

/* The jumps, kinks and peaks of an equation whose times depend on the parameters alone. Step size
 * control cannot see a pulse that lies between two stages, so a step has to end at each of them. */

struct reference_switch {
    struct expr_switch of;
    bool is_in_drive; /* whose time lacks the whole periods */
};

/* Starts as zeros. */
struct reference_switches {
    struct reference_switch *all;
    size_t count;
};

/* Adds those of an expression of the equation's inputs, which may be NULL. */
void reference_switches_add(struct reference_switches *s, const struct expr *e, bool is_in_drive);
void reference_switches_fini(struct reference_switches *s);

/* Returns the time in (from, to] at which an argument passes its switching level or has an
 * extremum, or infinity. Two such times of one argument may hide each other. */
double reference_switches_find(const struct reference_switches *s, double a, double q, double shift,
                               double from, double to);

#endif
