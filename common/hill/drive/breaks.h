#ifndef COMMON_HILL_DRIVE_BREAKS_H
#define COMMON_HILL_DRIVE_BREAKS_H

#include "common/hill/drive/function.h"

/* Times at which functions have jumps, kinks, or features so narrow that no sample meets them:
 * those that a job lists, and those that its expressions show (term.h). Transparent. */

struct breaks {
    double *t;   /* increasing */
    double *off; /* by how much each may be misplaced */
    size_t count, cap;
    size_t count_max; /* at which a search stops; CURVE_SEGMENTS_MAX unless it is raised */
    struct touches touches;
    bool rests_on_jump; /* the background stays on the level of a jump for some time */
};

#define BREAKS_OFF_UNKNOWN -1.0 /* until a function that breaks there, too, tells */

void breaks_init(struct breaks *b);
void breaks_fini(struct breaks *b);

/* Adds one, unless there is one already, give or take `near`. */
void breaks_add(struct breaks *b, double t, double off, double near);

/* Adds those of a function between `from` and `to`. The argument of each switch becomes a curve of
 * its own, whose zeros are isolated and then placed by the argument itself. The search stops after
 * b->count_max breaks. Returns -1 where they are too dense to be listed. */
[[nodiscard]] int breaks_find(struct breaks *b, const struct function *f, const struct gauss *g,
                              double from, double to, struct err *err);

/* Adds to the errors of the curve of f what misplaced jumps and uncertain touches amount to. */
void breaks_blur(const struct breaks *b, struct function *f, struct curve *c);

#endif
