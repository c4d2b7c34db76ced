#ifndef COMMON_OUTPUTS_QUANTITIES_H
#define COMMON_OUTPUTS_QUANTITIES_H

#include "common/expr/formula.h"
#include "common/outputs/variables.h"
#include <stddef.h>

/* What an output may be made of beside a and q. A new quantity is one line in one of the lists and,
 * where it follows from the monodromy matrix, its formula in floquet.c: what reads jobs, solves
 * them, expands leaves or gives advice goes by these lists. */

/* The vectors a point can carry along: its own start values and the two fundamental solutions. */
enum vector_kind { VECTOR_START, VECTOR_ONE, VECTOR_TWO, VECTOR_COUNT };

/* Of a time, as in z(T): name, vector, row (0: z, 1: z'), whether it is the logarithm of |z|. */
#define QUANTITIES_OF_TIME(LINE)                                                                   \
    LINE(z, VECTOR_START, 0, 0)                                                                    \
    LINE(dz, VECTOR_START, 1, 0)                                                                   \
    LINE(z1, VECTOR_ONE, 0, 0)                                                                     \
    LINE(dz1, VECTOR_ONE, 1, 0)                                                                    \
    LINE(z2, VECTOR_TWO, 0, 0)                                                                     \
    LINE(dz2, VECTOR_TWO, 1, 0)                                                                    \
    LINE(lnabs, VECTOR_START, 0, 1)

/* Of a period: name, and its enum derived_kind (outputs.h). */
#define QUANTITIES_OF_PERIOD(LINE)                                                                 \
    LINE(trace, DERIVED_TRACE)                                                                     \
    LINE(mu, DERIVED_MU)                                                                           \
    LINE(nu, DERIVED_NU)                                                                           \
    LINE(stable, DERIVED_STABLE)
#define QUANTITIES_OF_PERIOD_TEXT  "trace, mu, nu and stable"
#define QUANTITIES_OF_PERIOD_NAMES "trace", "mu", "nu", "stable"

struct quantity_of_time {
    enum vector_kind vector;
    int row, is_log;
};
/* In the order of their names in the scope. */
extern const struct quantity_of_time quantities_of_time[];

#define QUANTITIES_ONE(...) +1
enum { QUANTITIES_SOLUTIONS = QUANTITIES_OF_TIME(QUANTITIES_ONE) };

/* What reductions such as max(abs(z)) see: functions of time, and the parameters. w comes last, and
 * is not there where a job has none. */
enum { FUNCTION_T, FUNCTION_Z, FUNCTION_DZ, FUNCTION_A, FUNCTION_Q, FUNCTION_W, FUNCTION_COUNT };

/* What outputs see: variables a, q and, with a period, those that belong to it; solutions of a
 * time. The times are borrowed; the lists of names end in NULL. */
enum {
    QUANTITIES_GRID = 2,      /* variables before those of a period */
    QUANTITIES_VARIABLES = 6, /* with these */
};
struct expr_names;
struct expr_scope quantities_scope(int with_period, const double *times, size_t time_count,
                                   struct expr_names names);

/* The inputs of a compiled output, in that same order. Borrows the times and the bindings. */
struct formula_context quantities_context(bool with_period, const double *times, size_t time_count,
                                          struct formula_bindings bindings);

#endif
