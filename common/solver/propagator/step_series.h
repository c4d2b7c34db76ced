#ifndef COMMON_SOLVER_PROPAGATOR_STEP_SERIES_H
#define COMMON_SOLVER_PROPAGATOR_STEP_SERIES_H

#include "common/solver/propagator/comparison.h"
#include "common/solver/propagator/factor_samples.h"

/* The coefficients on one step as polynomials in its time tau, at all nodes, and what follows from
 * them for the series of the map: its number of terms, and bounds on its size and its error.
 *
 * The errors of the samples have a *systematic* part, from the background and from rounded
 * constants, and a *random* part, from the rounding of each operation. README.md explains how they
 * add up. One thread's workspace; the first group of members is public. */

struct factor_series {
    size_t terms;
    double size[STEP_SAMPLES]; /* the largest modulus of each term */
    double sum;                /* of those sizes */
    double error, mean_error;  /* of the polynomial: at any time, and in its effect on the map */
    double *term;              /* [terms] for all nodes, or [terms][stride] if it is mixed */
};

struct step_series {
    size_t terms;              /* of the map */
    size_t *coefficient_terms; /* [coefficient] */
    double *size, *error;      /* [coefficient] at any time of the step */
    struct square growth;      /* bounds the map from the start to any time of the step */
    struct square local_error; /* of those maps */
    double discount;           /* of the random errors; set by the owner */
    double half;               /* dt/dtau */
    double to_powers[SIGNAL_SAMPLES_MAX][SIGNAL_SAMPLES_MAX]; /* [power][T_k] */

    const struct step_mesh *mesh;
    const struct node_grid *grid;
    struct factor_samples samples;
    double *weight, *weight_size, *weight_error; /* [weight][stride], and [weight] */
    struct factor_series *factor;
    double *mean_error, *tail, *numbers;
};

/* Borrows the mesh and the grid. */
void step_series_init(struct step_series *s, const struct step_mesh *m, const struct node_grid *g);
void step_series_fini(struct step_series *s);

/* `time_error` is that of any time at which the map is used. Returns false if the step is too long
 * for its series. With `is_final`, an unresolved coefficient only gets a large error. */
[[nodiscard]] bool step_series_expand(struct step_series *s, const struct course_step *step,
                                      double time_error, bool is_final);

/* Writes out[coefficient][STEP_SAMPLES] in a range of coefficients, as struct lane_step has
 * them, for the row of nodes that begins with `first`. */
void step_series_assemble(const struct step_series *s, struct index_range coefficients,
                          size_t first, struct row *out);

#endif
