#ifndef COMMON_SOLVER_TAYLOR_INTERNAL_H
#define COMMON_SOLVER_TAYLOR_INTERNAL_H

#include "common/base/extremes.h"
#include "common/solver/course/course.h"
#include "common/solver/taylor/ode.h"
#include "common/solver/taylor/taylor.h"

/* Between equation.c (graphs), ode_work.c (rounds of steps), switches.c (kinks and jumps), slides.c
 * (jumps that hold the solution), points.c (points on lanes, outputs), stretches.c (what happens on
 * the way), phases.c (sines that turn fast) and ode.c (what all points share). */

/* The inputs of the graph after time. Component c has z and z' at GRAPH_Z + 2 c and after it. */
enum { GRAPH_A = GRAPH_T + 1, GRAPH_Q, GRAPH_W, GRAPH_Z };
#define GRAPH_COMPONENTS 4
#define GRAPH_INPUTS     (GRAPH_Z + 2 * GRAPH_COMPONENTS)

#define NONE        SIZE_MAX
#define FIRSTS      64
#define LIMITS      32
#define NESTED_MOST 8 /* switches within the arguments of others, or passed at once */
#define UNIT        0x1p-53
#define DOUBTFUL    1e-2 /* of the size: an error that does not grow as one that is small */
#define STEPS_INTERVAL 32 /* between two checks of a lane; it divides the FORECAST constants */
#define STEPS_MANY  1000 /* from here on, a lane is checked for stiffness */
#define SAFE                                                                                       \
    0.8 /* a step so much shorter than its last terms allow has a remainder of no account */

/* ---- what all points share ---- */

/* Inside, times are in a unit that makes the job's span about 1, so that powers of steps are
 * doubles, be it attoseconds or years. It is a power of two: no bit changes. */

/* w between two joints, as powers of (2 t - t0 - t1) / (t1 - t0). */
struct drive_segment {
    double t0, t1, error, coef[TAPE_W_TERMS];
};

/* Where steps end. */
struct stop {
    double t;
    size_t segment; /* of w that begins here, or NONE */
};

struct ode {
    struct expr *ddz;                 /* of t, z, dz, a, q, w; NULL: Hill's form */
    struct expr *f;                   /* coupled: of t */
    struct expr *w, *u, *v, *damping; /* coupled: of t, y, dy; NULL u, v, damping: 0, 1, 0 */
    struct expr *force[3];            /* of Hill's form; NULL: 0 */
    int uses_w;                       /* of t */
    struct drive_segment *drive;
    size_t drive_count;
    int w_terms;      /* the most of a segment */
    int first, count; /* components; those from `first` on are vectors, 0 may be y */
    enum vector_kind vector[GRAPH_COMPONENTS];
    const struct outputs *outputs;
    double share, share_most;   /* see shares.c */
    double centre[2], slope[2]; /* of the logarithm of errors to base 2 */
    double unit;                /* of time, in the job's */
    double *record;             /* outputs', and the end of what reductions look at */
    size_t record_count;
    double from, last, tolerance;
    bool has_amplitude_norm;
    double background_lost; /* in the job's unit of time */
    double *breaks;
    size_t break_count;
    struct stop *stops;
    size_t stop_count;
    double y_start[2], y_error[2]; /* at `from` */
};

/* ---- the equation on a tape (equation.c) ---- */

struct switch_rows {
    const double *argument; /* series, of so many terms */
    int terms;
    double *side; /* its sign, or the whole number below it */
    const double *ceiling; /* of a GRAPH_CEILING; else NULL */
    const double *by_z[GRAPH_COMPONENTS], *by_dz[GRAPH_COMPONENTS]; /* of the argument */
    const double *by_w;
    const double *noise; /* the rounding error of the argument in units of 2^-53; NULL: none */
    enum graph_op kind;
    struct graph_range range; /* of the argument */
    bool is_limit;            /* the argument is taken beside a surface, so its 0 is not exact */
    bool *contains; /* owned; [earlier switch]: the argument depends on it. Of SIGN and FLOOR */
    bool is_divisor; /* the argument of a GRAPH_FALL, ... */
    tape_row peak;   /* ... and its largest value since it last changed its sign */
    /* Of LIFT and DROP, which comes right after it: */
    size_t of;          /* the switch; DROP: LIFT */
    const double *held; /* 1 for lanes that slide along its surface, else 0; other switches: NULL */
    const double *slope; /* of the switch's argument by z' */
};

struct equation {
    struct graph graph;
    struct tape *tape;
    int order, count;
    double *t, *a, *q;
    struct taylor_rows component[GRAPH_COMPONENTS];
    const double *by_w[GRAPH_COMPONENTS], *by_y[GRAPH_COMPONENTS], *by_dy[GRAPH_COMPONENTS];
    const double *w; /* for reductions: series, of so many terms; NULL: zero */
    int w_terms;
    int is_linear; /* errors have no influence on how they grow */
    bool has_root; /* of a function with a switch, so that the Jacobian may be infinite there */
    struct switch_rows *switches;
    size_t switch_count;
    size_t own_switch_count; /* the first ones are those of z''; the others serve its slides */
};

/* with_z: 0 is y alone. */
void equation_init(struct equation *e, const struct ode *o, int with_z, enum isa isa);
/* Sets the lanes that have a point. At first there are none. */
void equation_select_lanes(struct equation *e, uint32_t lanes);
void equation_fini(struct equation *e);

/* ---- lanes (ode_work.c) ---- */

/* How a lane's last step ended. */
enum ending {
    ENDING_SMOOTH, /* f goes on as it was, */
    ENDING_STOP,   /* or not; */
    ENDING_SWITCH, /* an argument has left its side; */
    ENDING_SHORT,  /* f was taken as constant for a moment; */
    ENDING_NEW,    /* there was no step */
};

/* A switch that a lane has passed, and da/dt of its argument then. */
struct passage {
    size_t index; /* or NONE */
    double rate;
};

/* The errors after these numbers of steps are extrapolated to the end of a long run. */
#define FORECAST_EARLY 96
#define FORECAST_LATE  (4 * FORECAST_EARLY)

struct lane {
    size_t point;    /* NONE: idle */
    size_t stop;     /* the next one */
    size_t record;   /* the next one to be read */
    double short_at; /* the last step for which f was constant, */
    int shorts;      /* and how many there were in a row */
    int tries;
    double explicit_until;             /* so many steps: implicit ones were not worth while */
    double begun;                      /* when f last became another one */
    size_t surface;                    /* of the switch along which the lane slides, or NONE; */
    int leaves;                        /* or from which it has just been let go */
    double upper;                      /* side of that switch */
    size_t flipped;                    /* ENDING_SWITCH: which switch, or NONE: it was let go; */
    double rate;                       /* da/dt of its argument before, */
    double late;                       /* by how much it had passed, over da/dt, */
    double plateau;                    /* or the error of its time, at a multiple zero; */
    double moved[GRAPH_COMPONENTS][2]; /* what was taken off z or z' to put it there, */
    int at_once;                       /* and how many before took hardly any time: */
    struct passage passed[NESTED_MOST + 2]; /* these, and the last one; */
    double switched;                        /* when the last one was */
    double worst; /* stated error of the method over what is allowed, so far */
    double share; /* of the tolerance, for a step's error */
    double early_error; /* of the method, after FORECAST_EARLY steps */
    double drift, drift_steps; /* see drift.c; the steps that it covers, or infinite */
    double damping;            /* the mean contraction of areas per step, as a logarithm */
    double expansion;          /* the largest one of areas in those steps */
    int is_limited, has_ended;
    bool nears_pole; /* the last step ended just before a possible pole */
    bool is_lost;    /* the linearisation has failed */
    bool has_overshot; /* because a jump was passed too late or too early */
    bool has_onset; /* an early step has missed a force, so those steps are more cautious */
    bool has_result; /* the last attempt gave finite errors */
    bool is_judged;  /* an attempt has reached the final time */
};

/* A point that was solved for the first time: its error over what is allowed. */
struct first_try {
    double worst, share, axis[2];
    bool is_limited; /* whatever its steps */
};

/* What a step's last terms may be, of the speed. */
struct term_limit {
    double term, log2;
};

struct ode_work {
    _Alignas(64) tape_row h, longest, next, least, trusted, source;
    tape_row h_max;                       /* beyond the time span, or 0 on an idle lane */
    tape_row tolerance[GRAPH_COMPONENTS]; /* log2 of a step's last terms over the size */
    tape_row w_error;
    struct term_limit limit[LIMITS]; /* those that were looked up */
    struct taylor_errors errors[GRAPH_COMPONENTS], there;
    struct lane lane[LANES];
    _Alignas(64) tape_row steps; /* so far; here and not in `lane`, as every round needs them */
    unsigned char ending[LANES]; /* enum ending of the last one */
    uint32_t special;            /* lanes whose step wants more than arithmetic, */
    uint32_t stopped;            /* those whose last step did not end smoothly, */
    uint32_t early;              /* and those whose f became another one a moment ago */
    uint32_t shortened;          /* early lanes whose step is far shorter than its series allows */
    uint32_t uncertain;          /* lanes whose error may be too large to be linearised */
    uint32_t due;                /* lanes whose steps are a multiple of STEPS_INTERVAL */
    uint32_t long_running;       /* includes all lanes with STEPS_MANY steps */
    uint32_t pinned; /* lanes that start at rest on a jump whose sides both push them back */
    uint32_t dephased;           /* lanes from which a phase was taken out */
    bool is_trial;               /* points end after their first attempt */
    const struct ode *o;
    enum isa isa;
    const struct taylor *taylor;
    struct equation equation;
    struct ode_batch *batch;
    struct tape_phase *phases;
    size_t phase_count;
    tape_row blur[2], slowest;   /* of lanes without phases: what these do to z and z', and more */
    struct stretches *stretches; /* NULL: there are no reductions */
    struct stiff *stiff;         /* NULL: not needed so far */
    size_t next_point;
    uint32_t live; /* the lanes that have a point */
    struct first_try first[FIRSTS];
    size_t first_count;
    double rounds, lane_steps, ended; /* steps and points so far, for estimates of cost */
};

/* Brings y of a coupled equation from the start of y.t to o->from (y_start.c). */
int y_start_find(struct ode *o, const struct ode_spec *spec, struct err *err);

/* An error of z up to `z` and of z' up to `dz`, of unknown signs, joins those of the method. */
void ode_work_add_error(struct taylor_errors *e, size_t k, double z, double dz);

/* The error of z (row 0) or z' on lane k after so many steps. */
double ode_work_total_error(const struct taylor_errors *e, size_t k, int row, double steps);

/* Of a set of lanes, as bits. */
static inline size_t first_lane(uint32_t lanes)
{
    return (size_t)__builtin_ctz(lanes);
}

/* Makes the errors of those of the lanes infinite on which the linearisation fails (remainder.c).
 * Returns whether it has run tape_run_start at the present state. */
bool remainder_check(struct ode_work *w, uint32_t lanes);

/* Whether f is a finite number where lane k stands. */
int ode_work_is_defined(const struct ode_work *w, size_t k);

/* ---- the errors of the propagators (drift.c) ---- */

/* To be called once the errors of lane k are cleared. */
void drift_start(struct ode_work *w, size_t k);
/* To be called every few steps of a nonlinear equation. */
void drift_update(struct ode_work *w, size_t k);
/* Returns the factor by which the errors of lane k may be too small. */
double drift_find_factor(const struct ode_work *w, size_t k);
/* Whether the errors of lane k are infinite, and more accurate propagators may change that. */
bool drift_explains_loss(const struct ode_work *w, size_t k);

/* ---- the last terms of steps (shares.c) ---- */

void shares_reset(struct ode *o);
/* Of the tolerance, for a point's first try. */
double shares_find(const struct ode *o, const double axis[2]);

/* ---- points (points.c) ---- */

/* The next point of the batch comes onto lane k, or the lane is idle. */
void points_next(struct ode_work *w, size_t k);
/* The records within lane k's step are read; the step becomes shorter where the series does not
 * reach one. */
void points_read(struct ode_work *w, size_t k);
/* Lane k's step has ended: the last record is read, the point judged, solved again or left. */
void points_arrive(struct ode_work *w, size_t k);
/* Starts the present attempt of lane k again, because an early step has missed a force. */
void points_restart(struct ode_work *w, size_t k);
/* The point ends here, and the lane is free when the round is over. */
void points_fail(struct ode_work *w, size_t k, const char *what);
/* Returns whether lane k's point is too large to go on, and then ends it. */
int points_overflow(struct ode_work *w, size_t k);

/* What lane k's last step was off by, where the next one cannot tell. */
void points_add_remainders(struct ode_work *w, size_t k);

/* An error of z (row 0) or z' with that state, by its parts: whether the point can be left as it is
 * depends on it. Returns what is stated. */
struct points_error {
    double method, rounding, drive;
};
double points_judge(struct ode_work *w, const struct taylor_errors *e, size_t k, int row,
                    const double *state, const struct points_error *error);

/* Bounds for what the series of z and z' lack a time s after the step began, and what has been put
 * right there. */
void points_find_remainder(const struct ode_work *w, int c, size_t k, double s,
                           const struct taylor_errors *there, double *remainder);

/* ---- what happens on the way (stretches.c) ---- */

struct stretches *stretches_create(const struct ode *o);
void stretches_destroy(struct stretches *s);

/* Lane k's point is at its start. */
void stretches_start(struct ode_work *w, size_t k);
/* To be called before the lanes move, and after it. */
void stretches_keep(struct ode_work *w);
void stretches_follow(struct ode_work *w);
/* The reductions of lane k's point go to its batch. cut: it has overflowed. */
void stretches_read(struct ode_work *w, size_t k, int cut);

/* ---- phases (phases.c) ---- */

/* Lane k has all of them again. */
void phases_reset(struct ode_work *w, size_t k);
/* Takes those out that turn too fast to matter; to be called before a round. */
void phases_find(struct ode_work *w);

/* ---- decay (stiff.c) ---- */

/* Returns the lanes, as bits, whose last steps were short because something decays. To be called
 * before the tape runs again. */
uint32_t stiff_find(const struct ode_work *w);
/* They come a long way by other steps. */
void stiff_advance(struct ode_work *w, uint32_t lanes);
void stiff_destroy(struct stiff *s);

/* ---- switches (switches.c) ---- */

/* Sides for the lanes that are new, or whose last step ended at a stop or a switch. */
void switches_set(struct ode_work *w);
/* Evaluates the tape again after the side of a switch has changed, with comparisons of a floor. */
void switches_refresh(struct ode_work *w, const struct switch_rows *changed);
/* No step is longer than the arguments' series hold, be z'' constant meanwhile. */
void switches_limit(struct ode_work *w);
/* Steps end where an argument leaves its side. */
void switches_find(struct ode_work *w);
/* Lanes that have passed a switch unseen, by a rounding, and whose f is not a number there turn to
 * the other side. Returns whether there are any. The tape must have the series; they are computed
 * again if the side of a locally constant argument changes first. */
int switches_cross(struct ode_work *w);
/* What the place of a jump was off by, now that f after it is known. */
void switches_settle(struct ode_work *w, size_t k);

/* ---- jumps that hold the solution (slides.c) ---- */

/* Lanes that have come to a surface slide along it where both of its sides lead there. */
void slides_find(struct ode_work *w);
/* No step is longer than what tells when it ends. */
void slides_limit(struct ode_work *w);
/* Returns the lanes that slide along the level of a second switch, whose side is then arbitrary,
 * if the model plan can take them over or one of the two is a floor. */
uint32_t slides_find_coincident(const struct ode_work *w);
/* Lane k is let go where its step ends: the argument of `s`, LIFT or DROP, has left its side with
 * that rate. */
void slides_leave(struct ode_work *w, size_t k, const struct switch_rows *s, double rate);

#endif
