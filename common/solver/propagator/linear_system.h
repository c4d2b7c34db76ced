#ifndef COMMON_SOLVER_PROPAGATOR_LINEAR_SYSTEM_H
#define COMMON_SOLVER_PROPAGATOR_LINEAR_SYSTEM_H

#include "common/model/model.h"

/* A model as the linear system x' = A x + b, whose n states are those that depend on two axes. All
 * other states are its *background*. The vector x gets a last component 1, so b is column n of A.
 *
 * Each observable reads a *signal*, which is a polynomial of degree 1 or 2 in x. At any time, a
 * signal is therefore linear in the products x[a] x[b] of an earlier time, its *features*.
 *
 * Immutable; transparent. */

constexpr size_t LINEAR_STATES_MAX = 16;
constexpr size_t LINEAR_COLUMNS_MAX = LINEAR_STATES_MAX + 1;

struct index_range {
    size_t first, end;
};

struct matrix_place {
    size_t row, column;
};

/* The product of a function of the axes and a function of the time, by their numbers. */
struct linear_term {
    size_t weight, factor;
};

/* An entry of A or of the matrix of a reset, or the coefficient of x[row] x[column] in a signal. It
 * is the sum of its terms. */
struct linear_coefficient {
    node_id node;
    size_t row, column;
    struct index_range terms;
};

struct linear_signal {
    size_t observable;
    enum { SIGNAL_VALUES, SIGNAL_MEAN, SIGNAL_PEAK } use;
    /* A minimum is the negated peak of the negated signal. A peak may be that of the modulus, and
     * the observable may be the square root of the result. */
    bool is_negated, is_modulus, is_root;
    bool is_quadratic;
    size_t first_moment; /* the signal that belongs to a second moment, or SIZE_MAX */
    struct index_range coefficients;
    struct index_range features; /* of `place`, each with row >= column */
};

struct linear_system {
    struct model *model; /* a copy with all further nodes */
    bool *depends;       /* [graph.count] on the axes */
    size_t axis[2];
    uint64_t ignored; /* a bit for each other axis that changes only the initial x or the outputs */

    size_t n, state[LINEAR_STATES_MAX];
    size_t columns; /* n + 1 with a forcing term or a dose, and otherwise n */
    bool has_background;

    struct linear_coefficient *coefficient;
    struct index_range rates;  /* the entries of A, ordered by rows */
    struct index_range *reset; /* [event_count] the entries of each event that changes x */
    bool *changes_states;      /* [event_count] */
    struct linear_signal *signal;
    struct linear_term *term;
    node_id *weight;
    node_id *factor; /* the last `mixed_count` also depend on the axes */
    size_t coefficient_count, signal_count, weight_count, factor_count, mixed_count;

    /* The first `entry_count` are the entries of a transition map that can differ from 0. */
    struct matrix_place *place;
    size_t entry_count, place_count;
    size_t diameter; /* the longest of the shortest chains of couplings between two states */
};

/* `axis` names two parameters, or one twice. Returns owned, or NULL if the model is no such system.
 * The observables that need no trajectory are left to other methods. */
struct linear_system *linear_system_create(const struct model *m, const size_t axis[2]);
void linear_system_destroy(struct linear_system *s);

static inline size_t index_range_count(struct index_range r)
{
    return r.end - r.first;
}

#endif
