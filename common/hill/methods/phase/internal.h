#ifndef COMMON_HILL_METHODS_PHASE_INTERNAL_H
#define COMMON_HILL_METHODS_PHASE_INTERNAL_H

#include "common/hill/methods/phase/phase.h"
#include "common/hill/methods/phase/kernel.h"

/* Between phase.c (the stretches of a job), coefficients.c (functions of time on a stretch),
 * subdivide.c (lanes on their way) and solve.c (what is read off at the output times). */

/* Functions of time on a stretch. u has the damping d: u - d^2/4 - d'/2. */
struct phase_coefficients {
    double t0, t1;
    double value[PHASE_CURVES][3][PHASE_POINTS]; /* with two derivatives */
    double taylor[PHASE_CURVES][GAUSS_MAX];      /* about the middle, in half lengths */
    int terms;
    double off[PHASE_CURVES], bend[PHASE_CURVES], sharp[PHASE_CURVES],
        jump[PHASE_CURVES][4];                       /* see struct phase_stretch */
    double bound[PHASE_CURVES], error[PHASE_CURVES]; /* mean errors */
    double d[2], d_mean, d_error;
    double support; /* see struct phase_atom */
    int whole;
};

/* The tree of stretches: spans of atoms, between whose ends all curves are polynomials; atoms;
 * pieces of atoms, as many as a first look at the grid found a use for. */
struct phase_span {
    double t0, t1;
    size_t first, last;                      /* atoms [first, last), of which it may be a piece */
    size_t child[2];                         /* PHASE_NONE: not in the tree */
    int depth;                               /* halvings of an atom */
    int skip;                                /* nobody gets through */
    size_t tried, passed;                    /* in the first look */
    _Atomic(struct phase_coefficients *) coefficients; /* NULL: to be made when it is needed */
    _Atomic bool is_rough; /* of several atoms: no polynomial comes near the curves */
};

#define PHASE_NONE   SIZE_MAX
#define PHASE_PIECES 3000 /* spans, beyond which samples are not kept */

struct phase {
    const struct ivp *ivp;
    const struct drive *drive; /* own_drive */
    struct drive own_drive; /* borrows all of the problem's but the segments of w, u and v */
    double a_most, q_most;
    int has[PHASE_CURVES], has_damping;
    bool has_short_atoms; /* it needs phase_atom.support */
    struct gauss gauss;
    struct phase_tables tables;
    double legendre[3][GAUSS_MAX][PHASE_POINTS]; /* P_k and its derivatives at the points */
    double powers[GAUSS_MAX][GAUSS_MAX];         /* [k][i]: what P_k has of x^i */
    double *atom;                                /* where they begin, and where the last one ends */
    struct phase_span *span;
    size_t span_count, span_cap;
    size_t *root; /* a span for each record */
    double point_ns;
    double stretches; /* the mean of a point */
};

/* Fills s for [t0, t1] within one atom. */
void phase_coefficients_read(const struct phase *p, double t0, double t1,
                             struct phase_coefficients *s);

/* For the atoms [first, last): the polynomials that are nearest in the mean. Returns whether they
 * are near enough to be of use. */
int phase_coefficients_fit(const struct phase *p, size_t first, size_t last,
                           struct phase_coefficients *s);

/* What the points of a row see of it. */
void phase_coefficients_combine(const struct phase *p, const struct phase_coefficients *s, double q,
                                struct phase_stretch *out);

/* The stretches that 32 lanes have crossed. */
struct phase_pack {
    double (*entry)[PHASE_ENTRIES][LANES]; /* [n], lane k has count[k] of them */
    size_t cap, count[LANES], most;        /* most: of the counts */
    size_t *record;                        /* [record][32]: stretches before it; NULL in one pass */
};

#define PHASE_PACKS (STRIP / LANES)

/* All points of a strip go together, so that a stretch that few of them need is looked at once. */
struct phase_work {
    const struct phase *p;
    const struct phase_kernel *kernel;
    const struct phase_states_kernel *states_kernel;
    double q, target;
    size_t lanes;
    double *a; /* [STRIP] */
    struct phase_pack pack[PHASE_PACKS];
    double (
        *state)[3][LANES]; /* z, z' and exponent of a pack before each stretch, and at the end */
    size_t state_cap;
    struct phase_forward *forward;          /* [pack][vector], instead of the states, in one pass */
    double phases, leaves, visits;          /* of lanes; visits are stretches that were tried */
    double limit;                           /* of visits: the walk is broken off */
    struct phase *look;                     /* p, in its first look; else NULL */
    struct phase_coefficients coefficients; /* room, one stretch at a time */
};

/* Crosses all stretches for the lanes' a. */
void phase_subdivide(struct phase_work *w);

/* Empties the packs, and crosses the stretches that lead to one record. */
void phase_subdivide_record(struct phase_work *w, size_t record);

/* The curves on the atom that holds t. */
void phase_coefficients_find_atom(const struct phase *p, double t, struct phase_atom *out);

/* A first look at the grid: pieces of atoms that are needed enter the tree, what nobody gets
 * through is skipped from now on. Returns the mean time of a point (phase_point_ns). */
double phase_subdivide_samples(struct phase *p);

/* Returns the coefficients of a span of several atoms, or NULL if it is rough. They are fitted at
 * the first call, because few points need the short spans of a long table. Safe from any thread. */
const struct phase_coefficients *phase_fit_span(const struct phase *p, size_t span);

/* A new span; returns its index. */
size_t phase_add_span(struct phase *p, const struct phase_span *span);

/* What the method may be off in a stretch. */
double phase_target(const struct phase *p, int level);

#endif
