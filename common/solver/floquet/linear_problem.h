#ifndef COMMON_SOLVER_FLOQUET_LINEAR_PROBLEM_H
#define COMMON_SOLVER_FLOQUET_LINEAR_PROBLEM_H

#include "common/model/analysis/period.h"
#include "common/model/analysis/structure.h"
#include "common/model/analysis/symmetry.h"
#include "common/solver/method/method.h"

/* A model as a linear periodic system, and what is asked of it. Immutable; transparent. */

#define NOT_OBSERVED SIZE_MAX

/* Rows of the monodromy matrix that are not coupled to any others. */
struct subsystem {
    size_t count, *row;
    enum symmetry symmetry;
    size_t degree; /* of its minimal polynomial, at most */
};

/* Indices of the model's observables, or NOT_OBSERVED. */
struct floquet_observables {
    size_t period, mu, nu, stable, trace[2];
    size_t *multiplier[2], *quasienergy; /* [order]; real and imaginary parts */
    size_t *periodic_state;              /* [structure.count] */
};

/* A *record* is an array of numbers that describes one period at one point. It holds the period at
 * index 0, and the following arrays. If the coefficients are constant and there is no period, it
 * holds the matrix and the forcing of the equations instead. */
struct record_layout {
    size_t re, im;     /* [order][order] the monodromy matrix; im is 0 unless it is complex */
    size_t particular; /* [structure.count] the forced solution from zero; 0 unless needed */
    size_t zeros;      /* of the position that starts at 0, within the period; 0 unless needed */
    size_t length;
};

struct linear_problem {
    struct model_problem source;
    struct model *model; /* a copy, with the nodes of the analysis */
    struct structure structure;
    struct period_terms terms;
    bool is_special_unitary;   /* two levels with a traceless Hamiltonian */
    bool is_constant;          /* no period is needed, because nothing depends on time */
    bool is_period_unverified; /* each point must verify model->period */
    size_t order;              /* the number of multipliers */
    size_t position;           /* for nu: the row whose derivative is a multiple of the other */
    struct subsystem *subsystem;
    size_t subsystem_count;

    struct floquet_observables observed;
    bool needs_matrix, needs_growth, needs_multipliers, needs_quasienergies, needs_periodic_state;
    struct record_layout record;
};

/* Borrows the members of `source`. Refuses observables that the model does not have. In either case
 * linear_problem_fini must follow. */
[[nodiscard]] int linear_problem_init(struct linear_problem *p, const struct model_problem *source,
                                      struct err *err);
void linear_problem_fini(struct linear_problem *p);

/* For nu: returns the index in a record of the velocity (0) or the position (1) of the solution
 * whose zeros are counted. */
static inline size_t linear_problem_find_counted(const struct linear_problem *p, size_t k)
{
    return p->record.re + 2 * (k == 1 ? p->position : 1 - p->position) + 1 - p->position;
}

/* Writes unit[order], at most 1, in which the errors of a record's matrix are balanced. */
void linear_problem_find_units(const struct linear_problem *p, const double *error, double *unit);

/* Returns the largest entry of a record's matrix in those units, or infinity if one is NaN. */
double linear_problem_find_norm(const struct linear_problem *p, const double *record,
                                const double *unit);

/* Sets the symmetry and the degree of s for points at which the parameters in the bit set are 0. */
void linear_problem_find_symmetry(const struct linear_problem *p, uint64_t zeros,
                                  struct subsystem *s);

#endif
