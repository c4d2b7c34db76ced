#ifndef COMMON_SOLVER_RUNGE_KUTTA_STEPPER_H
#define COMMON_SOLVER_RUNGE_KUTTA_STEPPER_H

#include "common/simd/isa.h"
#include "common/solver/runge_kutta/tableau.h"

/* A kind of step, described for one program. Each kind has a folder whose function fills in this
 * struct, and method/method.c chooses among them. The integrator knows none of those folders. */

struct rk_integrator;
struct rk_substep;

enum rk_lane_demand { RK_ANY_LANES, RK_PREFERS_ONE_LANE, RK_NEEDS_MANY_LANES };

struct rk_stepper {
    const char *name;              /* in the counts of work; NULL: that of the method */
    const struct tableau *tableau; /* the integrator sees each step as the stages of this one */
    int order;                     /* for the control of the step size: 2, 5 or 8 */
    double stages;                 /* explicit ones that take as long as a step; 0: the tableau's */
    enum rk_lane_demand lanes;
    size_t lanes_max;               /* for RK_NEEDS_MANY_LANES; 0: no limit */
    const struct rk_stepper *inner; /* NULL unless these steps add rules to those */

    /* These steps take the deferred points. If it is NULL, another method does. */
    const struct rk_stepper *next;
    bool is_tentative; /* any difficulty defers a point, even if no other method could take it */
    bool is_explicit;  /* an explicit pair, whose stages have the exact slopes */
    bool is_implicit;  /* the steps damp fast states, with their rounding errors and seeds */
    bool is_undamped;  /* a rough displacement would persist, so they get none (kernel.h) */

    double tolerance;               /* the local one of a first attempt */
    double peak_share, floor_share; /* see struct rk_scales; 0: the usual ones of lane.c */
    double displacement_share;      /* of the usual displacement of the coarse solution */
    double interpolation_share;     /* of the interpolants' difference, in the error of the fine */
    double error_margin;            /* a further factor of the errors of the signals; 0: none */
    double integrand_share;         /* the same for an integrand; 0: as for a state */

    /* Only for a multistep method, which needs neither stages nor the next three functions. It
     * takes, judges and commits the planned steps of both solutions, and writes their polynomials.
     */
    void (*take_steps)(struct rk_integrator *w);

    /* Writes the stages from `first` up to `end`; a step that is not explicit writes all at once.
     * The coarse solution also extends the guards' ranges. */
    void (*run_stages)(struct rk_integrator *w, const struct rk_substep *s, size_t first,
                       size_t end);
    /* After the errors of the trial steps are measured. It may raise their excesses. */
    void (*check_trials)(struct rk_integrator *w);
    void (*review_step)(struct rk_integrator *w, size_t k, bool is_accepted); /* once judged */

    /* The other functions may be NULL. Any function may set the obstacle of a lane. */
    void *(*create)(const struct rk_integrator *w, enum isa isa); /* returns owned w->steps */
    void (*destroy)(void *steps);
    void (*start)(struct rk_integrator *w, uint32_t lanes);   /* once past their initial times */
    void (*prepare_steps)(struct rk_integrator *w);           /* before they are planned */
    void (*follow_step)(struct rk_integrator *w, size_t k);   /* after its commit */
    void (*check_attempt)(struct rk_integrator *w, size_t k); /* once it is complete */
    /* At a located crossing, which the fine solution reaches `lag` earlier or later. */
    void (*check_lag)(struct rk_integrator *w, size_t k, double lag);
    /* Returns the results of the code at the trial, borrowed; by default, those of STAGE_RESULT. */
    const double *(*evaluate_end)(struct rk_integrator *w);
};

#endif
