#ifndef COMMON_SOLVER_SEARCH_SHOOTING_H
#define COMMON_SOLVER_SEARCH_SHOOTING_H

#include "common/solver/search/newton.h"

/* Turns guesses into steady states. It runs Newton's method, rejects solutions of the shooting
 * equations that are no steady states, reduces an orbit that is traversed several times, and finds
 * the stability. One thread's workspace; transparent. */

#define STEADY_UNSETTLED                                                                           \
    "the transient does not settle on a solution of this kind, as in chaos; if it is only slow, "  \
    "increase \"after\""

struct shot {
    enum shot_status {
        SHOT_IDLE,
        SHOT_RUNNING,
        SHOT_FOUND,
        SHOT_REVERSED, /* the parameters hold an orbit that crosses the section the wrong way */
    } status;
    const char *failure; /* static text, unless it was found */
    size_t crossings;    /* of the section in one cycle */
    size_t traversals;   /* a prime number of times that the cycle repeats a shorter one, or 1 */
};

struct shooting {
    struct search_points *points;
    struct newton newton;
    struct stability *stability;
    struct shot *shot; /* [capacity] */
};

/* Borrows the points. */
void shooting_init(struct shooting *s, struct search_points *points);
void shooting_fini(struct shooting *s);

/* Starts from the parameters of a point. `amplitude` has a scale for each state, or is NULL. */
void shooting_start(struct shooting *s, size_t index, const struct ball *amplitude);
/* Finishes the running shots. After a transient, a solution must be stable and near the guess. */
void shooting_solve(struct shooting *s);

/* Parts of the outputs of SEARCH_TRANSIENT. The time is the signal after the last state. */
static inline const struct ball *transient_samples(const struct ball *output, size_t signal)
{
    return output + signal * STEADY_SAMPLES;
}

static inline const struct ball *transient_end(const struct ball *output, size_t states)
{
    return transient_samples(output, states + 1);
}

static inline const struct ball *transient_amplitude(const struct ball *output, size_t states)
{
    return transient_end(output, states) + states;
}

#endif
