#ifndef COMMON_SOLVER_DRIVE_SPEC_H
#define COMMON_SOLVER_DRIVE_SPEC_H

#include "common/outputs/outputs.h"
#include "common/solver/drive/y_solution.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What a job asks of the solver (plan/slice_plan.h). Transparent. */

enum sweep_interpolation {
    SWEEP_EXACT, /* y is integrated to the very nodes of the segments */
    SWEEP_LINEAR,
    SWEEP_CSPLINE,
    SWEEP_AKIMA,
    SWEEP_STEFFEN,
    SWEEP_PERIODIC,  /* a cubic spline whose ends meet smoothly */
    SWEEP_COUPLED,   /* y is integrated along with z, point by point */
    SWEEP_PIECEWISE, /* one polynomial through the 1 to 16 table rows between consecutive breaks */
};

enum sweep_method {
    SWEEP_AUTO,  /* whatever costs least by the plan, which looks at the job alone */
    SWEEP_POINT, /* each point by itself */
    SWEEP_TILE,  /* tile by tile, wherever the check of a tile allows it */
    SWEEP_PHASE, /* each point by itself, by phase and amplitude (for tests) */
};

/* How much of the drive must have the period, which depends on the outputs. */
enum period_check {
    PERIOD_CHECK_ALL,
    PERIOD_CHECK_UNFORCED, /* all but the forcing term */
    PERIOD_CHECK_FIRST,    /* the same, but only within w.t: no output goes beyond one period */
    PERIOD_CHECK_NONE,
};

/* What a parameter is to the user. */
struct sweep_label {
    const char *name; /* for messages; NULL: "q" or "a"; "": it is no axis */
    const struct formula
        *taken;    /* the coefficient of Hill's form, a function of it; NULL: itself */
    bool is_range; /* the axis has what is taken, and points off the grid are solved alone */
};

/* What a force is made of: what is there for all points, and what a and q are factors of. */
enum { FORCE_ALONE, FORCE_BY_A, FORCE_BY_Q, FORCES };

/* All pointers are borrowed until slice_plan_create returns. The variables of the formulas are
 * those of outputs/variables.h. */
struct sweep_spec {
    struct formula_bindings bindings;     /* the outer axes, and w where it is written out */
    const struct formula *f;              /* y'' + f(t) y = 0; NULL when w needs no y */
    const struct formula *const *y_rates; /* any other background: the derivative of each state, */
    const char *const *y_names;           /* a function of t and all of them; f is NULL */
    size_t y_count;
    double y_from, y_to, y_start[Y_VARIABLES_MAX];
    double y_start_error[Y_VARIABLES_MAX]; /* rounding of the expressions of y_start */

    const struct formula *w; /* of t, y, dy; NULL when there is a table */
    double w_from, w_to;
    double period;           /* of w, u, v, damping; 0: none. w.t has one from times[0] on */
    bool period_defines_w;   /* it is w.period: beyond it, w is its first period repeated */
    bool period_is_found;    /* it is the result of period_settle */
    bool period_is_unstated; /* the planner derived it, and the job knows nothing of it */
    enum period_check period_check;
    double period_used_to; /* the latest time that the job mentions */
    int finds_period;      /* it and w.t are to be found (period_find.h) */
    enum sweep_interpolation interpolation;
    size_t knots; /* equidistant over [w_from, w_to]; ignored for SWEEP_EXACT and tables */
    const double *table_t, *table_w;
    const double *table_error; /* error bound of the interpolant near each row; NULL: 0 */
    size_t table_count;        /* table: t increasing, covers [w_from, w_to] */
    const double *breaks;
    size_t break_count; /* jumps and kinks of w, increasing */
    size_t segments_max; /* of all adaptive curves; each may have CURVE_SEGMENTS_MAX in any case */

    const struct formula *u, *v, *damping; /* of t, y, dy; NULL: 0, 1, 0 */
    const struct formula
        *force[FORCES];        /* the same; NULL: 0. Their sum is on the right-hand side */
    const struct formula *ddz; /* z'' as a function of t, z, dz, a, q, w; NULL: the form above */
    const struct formula
        *general;         /* the same where there is that form, if it exceeds the Hill methods' limits */
    const char *not_hill; /* why there is a ddz; NULL: the equation has no other form */
    const struct formula *z_start[2]; /* z, z' at times[0]: functions of a, q */
    const double *times;
    size_t time_count;

    const double *q, *a; /* the axes */
    size_t q_count, a_count;
    struct sweep_label q_label, a_label;

    const struct output_formula *outputs;
    size_t output_count;
    double tolerance;

    enum sweep_method method;
    /* A method from outside the solver that replaces the planner's choice, or NULL; and for it the
     * problem before its equation was brought into Hill's form. It outlives the plan. */
    const struct method *reference;
    const struct sweep_spec *as_written;
    uint32_t q_blocks, a_blocks; /* tiles: block k of n values is [floor(n k / blocks), ..); 0: 1 */
};

static inline int spec_is_forced(const struct sweep_spec *s)
{
    return s->force[FORCE_ALONE] != NULL || s->force[FORCE_BY_A] != NULL ||
           s->force[FORCE_BY_Q] != NULL;
}

/* Whether the period is that of a conservative background, from period_find_orbit. */
static inline bool spec_has_orbit(const struct sweep_spec *s)
{
    return s->period_is_found && s->period_is_unstated;
}

/* Whether Hill's form has more than z'' + [a + q w(t)] z = 0. */
static inline bool spec_has_coefficients(const struct sweep_spec *s)
{
    return s->u != NULL || s->v != NULL || s->damping != NULL || spec_is_forced(s);
}

/* Returns why the problem is not Hill's form with a tabulated drive, or NULL if it is. */
static inline const char *spec_not_hill(const struct sweep_spec *s)
{
    if (s->interpolation == SWEEP_COUPLED)
        return "the job asks to integrate y together with z";
    if (s->ddz == NULL)
        return NULL;
    return s->not_hill != NULL ? s->not_hill
                               : "the equation is nonlinear, or its swept parameters do not "
                                 "appear as they do in Hill's equation";
}

#endif
