#ifndef COMMON_SOLVER_FLOQUET_FINDINGS_H
#define COMMON_SOLVER_FLOQUET_FINDINGS_H

#include "common/solver/method/multipliers.h"
#include "common/solver/floquet/periodic_state.h"

#define ZERO_SETS 13

/* What is known about one point, from which its observables follow. One thread's workspace; the
 * first group of members is public, and holds only what the problem needs. */
struct findings {
    double period, period_error;
    double trace[2], trace_error[2];
    double nu, nu_error;
    struct growth growth;
    double log_radius;
    double log_scale; /* the trace, the radius and the multipliers lack its exponential */
    struct multiplier *multiplier; /* [order] */
    bool is_limited;
    const char *failure;

    const struct linear_problem *problem;
    struct periodic_state periodic;
    struct eigen *eigen;
    struct disc *disc;
    double *scratch;
    /* A cache of the subsystems at points where some parameters are 0. */
    uint64_t zeros[ZERO_SETS];
    struct subsystem *special; /* [ZERO_SETS][subsystem_count] */
};

void findings_init(struct findings *f, const struct linear_problem *p);
void findings_fini(struct findings *f);

/* Returns the subsystems with the symmetries that they have if the parameters in the bit set are 0.
 * They are borrowed until the next call. */
const struct subsystem *findings_classify_subsystems(struct findings *f, uint64_t zeros);

/* Derives the findings of a point of the table from its record and the errors of that. */
void findings_derive(struct findings *f, const struct point_table *t, size_t point,
                     const double *value, const double *error, double log_scale);

/* Whether nu is within the tolerance, and the multipliers that are needed are so relative to the
 * largest one. */
bool findings_are_accurate(const struct findings *f);

/* Writes the observables of a point, or marks it as failed. */
void findings_store(struct findings *f, struct point_table *t, size_t point);

/* Derives and stores only nu. Returns whether it is within the tolerance. */
bool findings_store_rotation_number(struct findings *f, struct point_table *t, size_t point,
                                    const double *value, const double *error);

/* The part of findings_store for the multipliers, which it sorts. */
void findings_store_multipliers(struct findings *f, struct point_table *t, size_t point);

#endif
