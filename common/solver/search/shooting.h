#ifndef COMMON_SOLVER_SEARCH_SHOOTING_H
#define COMMON_SOLVER_SEARCH_SHOOTING_H

#include "common/solver/search/newton.h"
#include "common/solver/search/transient.h"

/* Turns guesses into steady states. It runs Newton's method, rejects solutions of the shooting
 * equations that are no steady states, reduces an orbit that is traversed several times, and finds
 * the stability. One thread's workspace; transparent. */

#define STEADY_UNSETTLED                                                                           \
    "the transient does not settle on a solution of this kind, as in chaos; if it is slow, "       \
    "increase \"after\", or integrate for a long time instead"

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
    struct shot *shot;    /* [capacity] */
    struct ball *scratch; /* [parameter_count] */
    bool needs_attractor; /* set by the caller: a solution must be stable and near its guess */
};

/* Borrows the points. */
void shooting_init(struct shooting *s, struct search_points *points);

/* Starts from the parameters of a point. `transient` has the outputs of SEARCH_TRANSIENT, whose
 * amplitudes become the scales of the states, or is NULL. */
void shooting_start(struct shooting *s, size_t index, const struct ball *transient);
/* Finishes the running shots. */
void shooting_solve(struct shooting *s);

/* Finds the stability and the accuracy of the equilibrium in the parameters of a point, without
 * Newton's method. `output` is that of SEARCH_SHOOTING there. Returns false if an event excludes
 * the equilibrium. */
bool shooting_examine(struct shooting *s, size_t index, const struct ball *output);

/* Whether only those states could leave a solution that have always been exactly 0. Overwrites its
 * Jacobian. */
bool shooting_is_unstable_only_in_zeros(struct shooting *s, size_t index,
                                        const struct transient_state *state);

/* These describe a solution. The period of an equilibrium is 0. */
struct ball shooting_get_cycle(const struct shooting *s, size_t index);
/* Whether a state is `reported` (steady_search), and its rate vanishes. */
bool shooting_is_resting(const struct shooting *s, size_t index, size_t state);

/* Whether the outputs of SEARCH_SHOOTING for an equilibrium show that an event's condition holds.
 */
bool shooting_is_within_event(const struct shooting *s, const struct ball *output);

#endif
