#ifndef COMMON_SOLVER_OBSERVERS_ZIGZAG_H
#define COMMON_SOLVER_OBSERVERS_ZIGZAG_H

#include "common/solver/observers/observers.h"

/* Finds the peaks in a sequence of values, for all methods. A *peak* is a maximum to which the
 * values rise, and from which they fall, by at least the *drop*. It is thus known only after that
 * fall. Until then, the highest value of the rise is the *top*, whose time the caller must keep.
 *
 * The sequence must include all turning points of the signal. Transparent; starts as zeros. */

struct zigzag {
    struct uncertain origin, extreme; /* the first and the farthest value of this rise or fall */
    double previous;
    double rival; /* the height of any other summit of this rise, including its error */
    bool has_started, is_rising;
    bool has_retreated;   /* from the extreme */
    bool may_have_turned; /* within the errors, that retreat may have reached the drop */
    bool is_weak;         /* within the errors, this rise or fall may be less than the drop */
};

enum zigzag_news {
    ZIGZAG_TOP = 1,   /* the value is a new top */
    ZIGZAG_PEAK = 2,  /* the top was a peak, ... */
    ZIGZAG_TIE = 4,   /* ... but the errors leave open which of two summits is higher */
    ZIGZAG_DOUBT = 8, /* the true signal may have one peak more or fewer */
};

/* Returns a union of news. A retreat below `noise` is no turn, even if it exceeds the drop. */
unsigned zigzag_add(struct zigzag *z, struct uncertain x, struct uncertain drop, double noise);

/* Whether the number of peaks would be in doubt if the sequence ended here. */
static inline bool zigzag_is_undecided(const struct zigzag *z)
{
    return z->is_rising ? z->may_have_turned : z->is_weak;
}

#endif
