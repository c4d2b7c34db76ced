#ifndef CLIENT_LIBRARY_CONTINUATION_H
#define CLIENT_LIBRARY_CONTINUATION_H

#include "client/library/tally.h"

/* Lets a call for a whole grid continue one that was interrupted, with any number of threads. It
 * then gives the results, the reason and the causes of an uninterrupted call.
 *
 * The statuses record what is kept: they start as zeros, and a point gets its status only together
 * with its final results. Everything else is in struct continuation. This serves Python's `solve`,
 * and is not part of the public interface. */

struct arrays;
struct part;
struct piece_solver;

/* It starts as zeros, and contains no pointers. */
struct continuation {
    size_t kept; /* points */
    double done; /* at each report of progress: its points, with fractions of the running ones */
    cause_set causes;
    size_t reason_point;
    char reason[sizeof((struct tally *)0)->reason];
};

/* These enclose the work of all threads. */
void continuation_begin(struct continuation *c, struct tally *tally);
void continuation_end(struct continuation *c, const struct tally *tally,
                      const struct hillsweep_plan *plan, uint8_t *status);

/* As piece_solver_fill_part, but it skips the kept points, and keeps further ones on its way. */
[[nodiscard]] int continuation_fill_part(const struct continuation *c, struct piece_solver *p,
                                         const struct part *part, const struct arrays *grid,
                                         struct err *err);

#endif
