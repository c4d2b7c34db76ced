#ifndef COMMON_SOLVER_FLOQUET_LATE_PROBLEM_H
#define COMMON_SOLVER_FLOQUET_LATE_PROBLEM_H

#include "common/model/analysis/structure.h"
#include "common/solver/charts/chart_route.h"
#include "common/solver/floquet/derived.h"
#include "common/solver/floquet/propagation.h"

/* A model whose trajectory is observed only at given times, and only in states that obey a linear
 * system with a period. That period must be stated or proven, because no search could exclude a
 * weak damping of a background. Reductions may accompany those values if their windows end early.
 * Immutable; transparent. */

enum { LATE_SLOTS_MAX = 16 };

/* Over fewer periods, the whole span is always affordable, and its errors are no larger. */
constexpr double LATE_FEW_PERIODS = 32;

/* A period takes about this many Taylor steps, and one more for each piece of a table. */
constexpr double LATE_STEPS_PER_PERIOD = 8;

/* Integrating a column over one period takes as long as so many periods of the whole span. */
constexpr double LATE_PERIODS_PER_COLUMN = 2;

/* The point nodes. The trace is that of the system's matrix, or 0 if it varies. The initial
 * conditions follow, and then the distinct times of single values. */
enum { LATE_FROM, LATE_LAST, LATE_PERIOD, LATE_TRACE, LATE_INITIAL };

struct late_problem {
    const struct model_problem *source;
    /* The states that the observables need. Its observable j has their signal j, or a constant. */
    struct derived system;
    struct structure structure;
    struct model *early; /* with reductions: the source, with its values at the initial time */

    node_id *node;
    size_t time_count;  /* of single values */
    size_t *time;       /* [observable_count] its number, for those observables */
    size_t total_times; /* with those of the series */
    size_t remainders;  /* of those times (remainders.h), as far as that is known in advance */
    /* An integration gives one column at the end of the period, and at slots - 1 remainders. */
    size_t columns, slots;
    double periods_min;  /* fewer are not worth the shortcut */
    double period_steps; /* of the Taylor method */
    double grid_points;
    struct propagation propagation;
    struct chart_shared *charts; /* for the columns on a grid */

    bool finds_period; /* each point must find or verify it, so its node is only an estimate */
    bool may_drift;    /* the terms have the period only to machine precision */
    bool is_reducible; /* some state does not depend on all the others */
    bool has_constant_trace;
    bool has_logarithms; /* the columns are also observed beyond overflow */
    bool is_uniform;     /* all points have the same times and the same period */
};

static inline bool late_problem_computes(const struct observable *o)
{
    return o->kind <= OBSERVE_LNABS;
}

/* Borrows the problem. Returns owned; or NULL if it is of another kind, or too short. */
struct late_problem *late_problem_create(const struct model_problem *source);
void late_problem_destroy(struct late_problem *p);

/* Sets up the propagation if the system qualifies. Borrows the propagator. */
void late_problem_borrow_propagator(struct late_problem *p,
                                    const struct transition_method *propagator);

/* Fewer times need only one integration, so their remainders are kept apart. */
static inline bool late_problem_merges_times(const struct late_problem *p)
{
    return p->total_times >= LATE_SLOTS_MAX;
}

/* Two states that act on each other, without a forcing term. */
static inline bool late_problem_is_oscillator(const struct late_problem *p)
{
    return p->columns == 2 && p->structure.count == 2 && !p->is_reducible;
}

/* The cost of the powers of one point, in Taylor steps of one solution. */
double late_problem_count_power_steps(const struct late_problem *p);

/* Of one column over one period, for each point. */
double late_problem_count_integrations(const struct late_problem *p);

/* Derives the model of the columns, whose observables are [slots][states], and then their
 * logarithms if it has them. Its parameters are the number of the column, those of the source, and
 * a duration with its error for each slot. So each column is a whole grid. derived_fini must
 * follow. */
int late_problem_derive_columns(const struct late_problem *p, struct derived *d);

#endif
