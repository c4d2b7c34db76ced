#ifndef COMMON_SOLVER_SEARCH_TRANSIENT_H
#define COMMON_SOLVER_SEARCH_TRANSIENT_H

#include "common/solver/search/points.h"

/* The trajectories from which steady states are guessed, integrated in consecutive parts.
 *
 * They have only local error control. After transient chaos, or on the boundary of a basin, the
 * integration errors decide which attractor is reached. Each trajectory is therefore compared with
 * two *copies* that have a coarser tolerance.
 *
 * The exact solution may also stay on an invariant set that repels its neighbours, such as the
 * plane of a symmetry. Rounding errors then push every tolerance off it, often to the same side.
 * The rates of the copies are therefore perturbed in opposite directions, so that they leave to
 * opposite sides.
 *
 * Following a decay down to underflow takes hundreds of steps. A trajectory may therefore *drop* a
 * state that has died out, which sets it to 0. It fails if that state comes back, or if a state
 * that has always had one sign returns from underflow with the other. One thread's workspace;
 * transparent. */

#define TRANSIENT_TOLERANCE 1e-8 /* at most; local */
#define TRANSIENT_COPIES    2
#define TRANSIENT_REST      1e-6 /* of its peak: a state that changes less has almost stopped */

struct transient_state {
    double value, copy[TRANSIENT_COPIES]; /* at the end of the last part */
    double low, high;                     /* of all checkpoints so far */
    double initial;
    double peak;   /* the largest magnitude so far */
    bool is_faint; /* it has been so small that it may have underflowed */
    bool is_dropped;
};

struct transient_range {
    double low, high;
};

struct transient {
    /* The caller sets these three for the next part. A part that fails clears is_running. */
    bool is_running;
    double span;   /* a time; for a forced orbit, a number of periods */
    int steps_max; /* 0: the limit of the job */

    bool has_failed;
    bool has_remnants;     /* a state has been dropped */
    double elapsed;        /* the sum of the spans */
    double largest_peak;   /* of the states that are searched, after a part */
    int steps;             /* of the last part */
    struct ball *output;   /* of the last part */
    double previous;       /* the value of that parameter (search_layout) in the next part */
    double first_previous; /* the same in the first part */
    size_t separations[TRANSIENT_COPIES]; /* checkpoints at which each copy was far away */
    bool ends_apart[TRANSIENT_COPIES];    /* from a trajectory that is to come to rest */
    struct transient_state *state;
};

struct transients {
    struct search_points *points;
    struct transient *of;              /* [capacity] */
    bool omits_copies, drops_remnants; /* set by the caller */
};

/* Borrows the points. */
void transients_init(struct transients *all, struct search_points *points);

/* Starts a trajectory from the parameters of its point. */
void transients_start(struct transients *all, size_t index);
/* Returns a trajectory to that start. */
void transient_rewind(const struct model_search *s, struct transient *t);
/* Continues another trajectory, whose last outputs are not copied. */
void transient_copy(const struct model_search *s, struct transient *to,
                    const struct transient *from);
/* Integrates the next part of the running trajectories. Returns false if there were none. */
bool transients_advance(struct transients *all);

/* Loads a trial that continues a trajectory over the span. */
void transients_load_span(const struct transients *all, size_t index, double span,
                          struct ball *parameter);
/* Loads a trial of SEARCH_COARSE that repeats all parts so far, with a multiple of the perturbation
 * of the copies. */
void transients_load_repetition(const struct transients *all, size_t index, double factor,
                                struct ball *parameter);

/* Whether two trials with these outputs move far apart, on the scales of the trajectory. */
bool transient_separates(const struct model_search *s, const struct transient *t,
                         const struct ball *first, const struct ball *second);
/* Whether the course of the trajectory depends on the integration errors. */
bool transient_is_sensitive(const struct transient *t);

/* Whether any state has come near underflow, or to exactly 0. */
bool transient_may_have_underflowed(const struct model_search *s, const struct transient *t);

/* Whether a state oscillates in the last part of a transient to an equilibrium. */
bool transient_oscillates(const struct model_search *s, const struct transient *t, size_t state);
/* These need an equilibrium that falls back. They return the extrema of a state in the last part,
 * and the number of states in which a solution lies outside those. */
struct transient_range transient_get_extrema(const struct model_search *s,
                                             const struct transient *t, size_t state);
size_t transient_count_outside(const struct model_search *s, const struct transient *t,
                               const struct ball *solution);

/* Reduces a value or a difference of a state to [-pi, pi], if that state is an angle. */
double transient_wrap(const struct model_search *s, size_t state, double x);

/* Whether a state has different values in two solutions. */
bool transient_tell_apart(const struct model_search *s, size_t state, struct ball x, struct ball y);

/* Returns the distance within which a sample cannot be told from its rounding errors. */
double transient_find_noise(const struct transient *t, size_t state, struct ball sample);

/* Returns the fastest rate of the Jacobian among the outputs of SEARCH_SHOOTING, or else 1. */
double transient_find_rate(const struct model_search *s, const struct ball *shooting);

/* These read the outputs of SEARCH_TRANSIENT. The amplitude of an angle is at most pi. A sample is
 * counted backward from the last one, and the time is the signal after the last state. The only
 * sample of an equilibrium's transient is its end. The range is that of the checkpoints. */
const struct ball *transient_get_checkpoints(const struct model_search *s,
                                             const struct ball *output, size_t state);
struct transient_range transient_find_range(const struct model_search *s, const struct ball *output,
                                            size_t state);
double transient_get_amplitude(const struct model_search *s, const struct ball *output,
                               size_t state);
struct ball transient_get_sample(const struct model_search *s, const struct ball *output,
                                 size_t signal, size_t age);

#endif
