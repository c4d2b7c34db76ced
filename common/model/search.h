#ifndef COMMON_MODEL_SEARCH_H
#define COMMON_MODEL_SEARCH_H

#include "common/model/model.h"

/* The keys "steady", "find" and "carry" as a transformation of the model. Everything that a search
 * varies becomes a *hidden parameter*, numbered after the job's axes. Each step of the search is
 * then an ordinary model of these parameters, called a *stage*, which any method can solve.
 *
 * The model that owns the search has only the job's axes. Its equations contain the guesses, and
 * serve only for estimates. Its output k is its observable k, of the kind OBSERVE_SEARCHED, which
 * stands for output k of the stage SEARCH_RESULTS. Transparent. */

#define STEADY_STATES_MAX  32
#define STEADY_RETURNS_MAX 16
#define STEADY_SAMPLES     (STEADY_RETURNS_MAX + 1)
#define FIND_UNKNOWNS_MAX  8
#define CARRY_COPIES       4 /* of a carried state: itself, and those that estimate its error */

/* The stages, and their outputs for n states. A Jacobian is stored by rows. */
enum search_stage {
    /* The first value of each hidden parameter, and then the *requirements*. A requirement must be
     * positive, and its name is the reason for a failure. That of a range comes first. */
    SEARCH_SETUP,
    /* STEADY_SAMPLES values of each state and of the elapsed time: on the section, or evenly spaced
     * for an equilibrium. Then the n final states, and for an orbit the n amplitudes within the
     * window. */
    SEARCH_TRANSIENT,
    /* The residuals of the n states, of the phase condition and of the conservation laws; their
     * Jacobian; a number that is positive if the solution is admissible; and the period. */
    SEARCH_SHOOTING,
    /* The differences of the two sides of "such_that", and for guesses their Jacobian. */
    SEARCH_CONDITIONS,
    /* The job's outputs. A carried state adds the n final states and n intermediate ones. */
    SEARCH_RESULTS,
    SEARCH_STAGES
};

/* Indices of hidden parameters. Those that the search does not need are undefined. */
struct search_layout {
    size_t unknown; /* those of "find"; the first hidden parameter */
    size_t range;   /* the two ends of a range */
    /* The unknowns of a steady state are consecutive: the initial state, the period of an
     * autonomous orbit, and a slack variable for each conservation law. */
    size_t state, cycle, slack;
    size_t returns;
    size_t after, span, window; /* times of a transient; for a forced orbit, numbers of sections */
    size_t mu, stable, multiplier; /* each multiplier has a real and an imaginary part */
};

struct steady_search {
    enum steady_kind { STEADY_NONE, STEADY_EQUILIBRIUM, STEADY_FORCED, STEADY_AUTONOMOUS } kind;
    bool has_transient;
    bool uses_spectrum;
    bool is_period_unverified; /* each point must verify the period of SEARCH_SETUP */
    size_t law_count;
    uint32_t angles; /* a bit for each state in which the system has the period 2 pi */
};

enum find_relation { FIND_ZERO, FIND_POSITIVE, FIND_NONNEGATIVE };

struct find_search {
    size_t count;      /* of unknowns */
    size_t scan_count; /* values of a range; 0 for guesses */
    bool is_logarithmic;
    enum find_relation relation; /* of the condition of a range */
};

struct carry_search {
    size_t length;       /* of a line; 0 if nothing is carried */
    int axis, direction; /* parameters; the second may be -1 */
};

struct model_search {
    struct model *stage[SEARCH_STAGES]; /* NULL where it is not needed */
    size_t state_count, parameter_count;
    struct search_layout at;
    struct steady_search steady;
    struct find_search find;
    struct carry_search carry;
    bool has_unknown_times; /* the output times depend on the result of the search */
    bool has_unknown_start; /* even the first one does */
    bool is_strict;         /* a point without a solution fails, so that it has a reason */
};

/* Returns an owned copy, or NULL for NULL. */
struct model_search *search_copy(const struct model_search *from);
void search_destroy(struct model_search *s);

/* Replaces the outputs of the owner by the first `count` outputs of SEARCH_RESULTS. */
void search_link_outputs(struct model *owner, size_t count);

/* Returns the nodes that define the flow, owned, with room for `extra` more: the right-hand sides,
 * the resets, and the conditions of the events that are not scheduled. */
node_id *search_list_flow(const struct model *m, size_t extra, size_t *count);

/* Completes parameter[s->parameter_count], which has values of the axes, with the first values of
 * the hidden parameters. For estimates only. */
void search_guess_parameters(const struct model_search *s, double *parameter);

/* The number of neutral directions of a steady state: its phase and its conserved quantities. */
static inline size_t search_count_neutral(const struct model_search *s)
{
    return (s->steady.kind == STEADY_AUTONOMOUS) + s->steady.law_count;
}

/* Whether a line carries the final state, rather than a solution as the next guess. */
static inline bool search_carries_state(const struct model_search *s)
{
    return s->steady.kind == STEADY_NONE && s->find.count == 0;
}

#endif
