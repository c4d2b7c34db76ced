#ifndef COMMON_SOLVER_TAYLOR_INTEGRATOR_CYCLE_H
#define COMMON_SOLVER_TAYLOR_INTEGRATOR_CYCLE_H

#include "common/solver/taylor/integrator/integrator.h"
#include <math.h>

/* Skips the repetitions of a stable limit cycle of a periodically driven system (periodicity.h).
 *
 * Steps end at *stroboscopic samples*, which are whole periods apart. If a sample repeats an
 * earlier one, the time between them is the length of a possible cycle, and the next cycle is a
 * *trial*. The trial succeeds if the cycle closes and is stable:
 *
 * - If errors are tracked, the stated ones are enlarged by a factor during the trial. The cycle
 *   must map that ellipsoid into itself, with its local errors and the gap between its ends added.
 *   By induction, the errors of the trial then hold for all later cycles.
 * - If a Lyapunov exponent is wanted, the largest Floquet exponent must be negative. It is found
 *   from the growth tangent at three samples, by Prony's method. With two states, the second
 *   exponent follows from the growth of an area. No cycles are skipped for other spectra.
 *
 * The lane then moves ahead by as many cycles as the observers and the scheduled events allow. A
 * trial that fails changes neither the state nor the tangents. */

#define CYCLE_SAMPLES 16 /* that are kept */

typedef double cycle_vector[PERIODICITY_STATES_MAX];

struct cycle_sample {
    double index; /* the number of periods since the first sample */
    double time;
    cycle_vector state;
    cycle_vector growth; /* the growth tangent is this times 2^growth_exponent */
    double growth_exponent;
    double log_area; /* between the two growth tangents of a spectrum */
    uint64_t armed;  /* a bit for each event whose condition is false */
};

/* The errors during a trial. Matrices are stored by columns, as the tangents are. */
struct cycle_errors {
    double steps;                               /* of the lane before the trial */
    cycle_vector start[PERIODICITY_STATES_MAX]; /* the triangular factor of the covariance then */
    cycle_vector image[PERIODICITY_STATES_MAX]; /* that times the transition matrix since then */
    cycle_vector saved_image[PERIODICITY_STATES_MAX]; /* see cascade.c */
    cycle_vector largest;                             /* the stated errors */
};

struct cycle_lane {
    struct uncertain period; /* negative in a backward integration */
    double origin;           /* the time of index 0 */
    double index, stride;    /* of the next sample, and between samples */
    double steps;            /* of the lane at the last sample */
    double patience;         /* cycles to wait after the next failure */
    double resume;           /* the index from which trials are allowed again */
    size_t sample_count;
    struct cycle_sample sample[CYCLE_SAMPLES]; /* a ring */

    /* During a trial: */
    struct cycle_sample previous, first; /* one cycle before its start, and at its start */
    cycle_vector turns;                  /* of the angles in one cycle */
    double limit;                        /* the time before which a skip must end */
    double error_factor;                 /* by which the stated errors are enlarged */
    bool is_reliable;                    /* the lane has finite errors */
    struct cycle_errors errors;
};

/* The difference between the end and the start of a cycle, less the turns of the angles. */
struct cycle_gap {
    cycle_vector value, error;
    double time_error; /* the difference between the cycle's length and the exact one */
};

/* What a trial has found out. */
struct cycle_verdict {
    double count; /* of the cycles that can be skipped */
    double error_factor, time_error;
    struct uncertain growth[2]; /* the logarithms of the largest Floquet multipliers */
};

/* The period in a variable; 0 if there is none. */
static inline struct uncertain cycle_read_period(const struct system_work *w, size_t k,
                                                 size_t variable)
{
    const size_t slot = w->system->period_slot[variable];
    if (slot == NO_INDEX || !isfinite(row_of(w, w->point_value, slot)[k]))
        return (struct uncertain){0, 0};
    return (struct uncertain){row_of(w, w->point_value, slot)[k],
                              row_of(w, w->point_error, slot)[k]};
}

static inline double cycle_find_time(const struct cycle_lane *c, double index)
{
    return c->origin + index * c->period.value;
}

/* Of the cycle in a trial. */
static inline double cycle_count_periods(const struct cycle_lane *c)
{
    return c->first.index - c->previous.index;
}

static inline struct uncertain cycle_find_length(const struct cycle_lane *c)
{
    const double periods = cycle_count_periods(c), length = periods * c->period.value;
    return (struct uncertain){length, periods * c->period.error + UNIT_ROUNDOFF * fabs(length)};
}

/* ---- cycle.c ---- */

/* Whether cycles can be skipped in the workspace's system. */
bool cycles_apply(const struct system_work *w);
/* Prepares a lane for a new attempt, and makes its first sample a stop. */
void cycles_start(struct system_work *w, size_t k);
/* Handles the lanes whose accepted step ends at a sample. Returns those that have skipped cycles,
 * which require round_prepare. */
uint32_t cycles_sample(struct system_work *w, uint32_t lanes);

/* ---- cycle_skip.c ---- */

/* Skips cycles at the end of a successful trial. Returns whether the observables are complete. */
bool cycle_skip_repetitions(struct system_work *w, size_t k, const struct cycle_verdict *v);

/* ---- cycle_stability.c ---- */

/* The injection of local errors replaces the tangents. To follow the transition matrix through a
 * trial, `image` is expressed in terms of the tangents after each injection, and turned back into
 * a matrix of states before the next one, and at the end. */
void cycle_attach_image(struct system_work *w, uint32_t lanes);
void cycle_detach_image(struct system_work *w, uint32_t lanes);
/* At the end of a trial: whether its error ellipsoid, enlarged by the factor, is invariant. */
bool cycle_encloses_errors(const struct system_work *w, size_t k, const struct cycle_gap *gap,
                           double factor);
/* Returns the logarithm of the largest Floquet multiplier from three samples, each a cycle after
 * the other. `noise` is the relative error of the tangent over a cycle, and `cycles` the length of
 * the run so far. The result's error is large or NaN if more than two multipliers matter. */
struct uncertain cycle_find_growth(const struct cycle_sample *const sample[3], size_t state_count,
                                   double noise, double cycles);

#endif
