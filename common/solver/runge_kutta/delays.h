#ifndef COMMON_SOLVER_RUNGE_KUTTA_DELAYS_H
#define COMMON_SOLVER_RUNGE_KUTTA_DELAYS_H

#include "common/solver/method/point_table.h"
#include "common/solver/runge_kutta/history.h"
#include "common/solver/runge_kutta/kernel.h"
#include "common/solver/stepping/breakpoints.h"
#include "common/solver/stepping/timeline.h"
#include <math.h>

/* Constant delays in the Runge-Kutta method. The coarse and the fine solution of a lane each have
 * their own history, so their difference includes the errors that return through a delay.
 *
 *     delay_terms.h     the delayed terms of a program
 *     history.h         the interpolants of earlier steps
 *     delay_lanes.c     the memory, and the start of a lane
 *     delay_kernel.c    the terms at the stages of a step
 *     delay_stages.c    a step, which is iterated if it is longer than a delay
 *     delay_instant.c   the terms at one instant, and the breakpoints that it passes or causes
 *
 * A step that is longer than a delay *overlaps*: it reads its own trial piece, and is repeated
 * until the values that it reads have converged. A term whose delay is far below the step is
 * *anchored*. It is then the state of the stage, plus the change of the history over the delay. The
 * shorter the delay is, the faster that iteration converges, and a delay of 0 needs none. */

struct rk_integrator;
struct rk_substep;

enum { SLOTS = 16 }; /* room for the different times of the stages */

/* Which value a delayed term has at an instant at which it jumps. */
enum delay_side {
    SIDE_BEFORE,
    SIDE_AFTER,
    SIDE_LITERAL, /* that before a reset, or that of the expression in "start" at exactly its time
                   */
};

struct delay_lane {
    struct history history[SOLUTIONS];
    struct breakpoints breakpoints;
    double *lag; /* [term] */
    double shortest;
    double memory;     /* the longest delay that reaches the initial time within the span */
    double time_scale; /* see delay_find_slack */
    double initial_time, step_start;
    bool has_tangent_impulse; /* see tangent.c */
    double undefined_time;    /* at which a function before the initial time was NaN; else NaN */
    size_t point;
    enum delay_side side;
    bool is_at_breakpoint;
    bool *has_jumped;    /* [state] it has been reset at the present instant */
    bool has_reset;      /* any state has */
    double jump_shift;   /* of the jump that the lane has arrived at; see delay_instant.c */
    double sharpness;    /* the largest of the pieces that the trial step reads */
    double guard_excess; /* of the functions before the initial time, in the trial step */
};

struct rk_delays {
    struct delay_lane lane[RK_LANES_MAX];
    const struct delay_terms *terms;
    const struct rk_delay_kernel *kernel;
    const struct point_table *points;
    struct timeline timeline; /* of the functions before the initial time */
    size_t lanes, slot_stride;
    double *table;                /* [SLOTS][term] rows; then the storage of the next three */
    double *anchor;               /* [term] rows: 1 if it is anchored, or 0 */
    double *change;               /* [source] rows: of its terms, in the last iteration */
    double *polynomial[SUBSTEPS]; /* [source][PIECE_TERMS] rows */
    double *function, **function_places; /* [value, error][1 + guards_max][SLOTS] */
    bool has_anchor;
};

/* One substep of one solution. */
struct lookup {
    size_t solution;
    const double *start, *length; /* rows */
    uint32_t lanes;
    enum { LOOK_UP_ALL, LOOK_UP_OVERLAPS, COMPARE_OVERLAPS } mode;
};

struct rk_delay_kernel {
    /* Fills the table; or raises `change` to the differences from it. */
    void (*look_up)(struct rk_delays *d, const struct lookup *q);
    /* Writes the rows of the terms. Those of the states must be there already. */
    void (*load_stage)(const struct rk_delays *d, size_t stage, double *rows);
};
ISA_DECLARE(rk_delay_kernel)

/* Times that differ by less than this belong to one breakpoint. */
static inline double delay_find_slack(const struct delay_lane *l, double time)
{
    return 0x1p-49 * (fabs(time) + l->time_scale);
}

static inline bool delay_overlaps(const struct delay_lane *l, double start, double length)
{
    return length > l->shortest + delay_find_slack(l, start + length);
}

/* ---- delay_lanes.c ---- */

/* Borrows the terms. Returns owned, or NULL if there are none. */
struct rk_delays *rk_delays_create(const struct rk_program *p, enum isa isa, size_t lanes);
void rk_delays_destroy(struct rk_delays *d);

/* Evaluates the function of a source before the initial time, at up to SLOTS times. */
void rk_delays_evaluate_history(struct rk_delays *d, size_t k, size_t solution, size_t source,
                                const double *time, size_t count, double *value);

/* Starts the history of a lane whose states and times are set. Returns false after marking
 * the point as failed. */
bool rk_delays_start(struct rk_integrator *w, size_t k);
/* Makes steps end where the delays repeat a jump of the tangent at this time. */
void rk_delays_add_tangent_jump(struct rk_integrator *w, size_t k, double time);
/* Releases the history of a lane. */
void rk_delays_clear(struct rk_delays *d, size_t k);
/* Makes the fine history the only one. */
void rk_delays_stop_checking(struct rk_delays *d, size_t k);
/* Postpones points or sets obstacles, if the histories have become too long. */
void rk_delays_limit_memory(struct rk_integrator *w);

/* ---- delay_stages.c ---- */

/* Returns the time at which the next step must end at the latest. It may shorten the proposal. */
double rk_delays_plan_step(struct rk_integrator *w, size_t k, double stop);
/* Runs all stages of a substep, including those of its interpolant. */
void rk_delays_run_stages(struct rk_integrator *w, const struct rk_substep *s);
/* Rejects a trial step that might pass over a pulse of the past. */
void rk_delays_obey_guards(struct rk_integrator *w);
/* Writes the terms at the end of the trial step to the coarse rows, which hold `state` already. If
 * that is a perturbation of the trial, the terms are perturbed too. */
void rk_delays_load_trial(struct rk_integrator *w, const double *state);
/* Appends the substep, which ends at the times `end`, to the histories of the accepted lanes. */
void rk_delays_append(struct rk_integrator *w, const struct rk_substep *s, const double *end);

/* ---- delay_instant.c ---- */

/* These write the present terms: to the rows of the code, or after the states in w->argument. */
void rk_delays_load_present(struct rk_integrator *w, size_t solution, uint32_t lanes);
void rk_delays_load_arguments(struct rk_integrator *w, size_t k, size_t solution);
/* Returns the squared norm of the tangent's delayed terms, weighted like that of its states. */
double rk_delays_measure_tangent(struct rk_integrator *w, size_t k);
void rk_delays_scale_tangent(struct rk_delays *d, size_t k, double factor);

/* Passes the breakpoints at the end of a step. Returns the lanes on which a term jumps there. */
uint32_t rk_delays_arrive(struct rk_integrator *w, uint32_t lanes);
/* Lists the breakpoints that the switches of the states cause there, and those of `timed` lanes. */
void rk_delays_repeat_switches(struct rk_integrator *w, uint32_t lanes, uint32_t timed);
/* The second lists the breakpoints of the resets that the first has noted at this instant. */
void rk_delays_note_reset(struct rk_delays *d, size_t k, const struct reset *reset);
void rk_delays_repeat_resets(struct rk_integrator *w, size_t k);

#endif
