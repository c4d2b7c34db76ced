#ifndef COMMON_SOLVER_RUNGE_KUTTA_PASSED_LOOKUPS_H
#define COMMON_SOLVER_RUNGE_KUTTA_PASSED_LOOKUPS_H

#include "common/model/model.h"
#include "common/solver/stepping/node_list.h"

/* The lookups of the rates whose knots the steps *pass* instead of locating them (passing/). They
 * are evaluated without switches. Each of their arguments is a further result of the code, and has
 * an *offset*: a variable that is added to the lookup, and is 0 except to measure its effect.
 *
 * A kink of max, min or abs may be passed in the same way. It has one knot, and its argument is the
 * difference of its two branches. */

struct rk_argument {
    const struct model_table *table; /* NULL for a kink, which has no other members either */
    int axis;                        /* 1 for a second argument, which follows the first one */
    /* [pieces + 2] where the intervals of the axis lie, on a scale on which a step may cover at
     * most 1. Interval k ends at knot k. */
    const double *place;
};

/* Zeros are an empty list. */
struct rk_passed_lookups {
    size_t count; /* of the arguments */
    struct rk_argument *argument;
    double **places; /* [table][axis] NULL unless an argument has it */
    size_t tables;
    bool has_kinks; /* the rates then need no switches of the states */
};

struct rk_lookup_survey {
    size_t count, pieces; /* of the lookups in the rates, and of all their tables together */
    size_t kinks;         /* in the rates */
    /* The lowest derivative that jumps inside those tables, at most 3. It is 0 if the rates jump
     * with the states in any way, or contain derivatives of lookups. */
    unsigned smoothness;
};

struct rk_lookup_survey rk_passed_lookups_survey(const struct model *m);

/* Rewrites the lookups of the rates wherever they occur in the model and in the roots, and appends
 * their arguments to the roots. The offsets are the states from `first_row` on. */
void rk_passed_lookups_init(struct rk_passed_lookups *l, struct model *m, size_t first_row,
                            struct node_list *roots);
/* Afterwards, this does the same for the kinks, but only in the rates, which must have no jumps. */
void rk_passed_lookups_add_kinks(struct rk_passed_lookups *l, struct model *m, size_t first_row,
                                 struct node_list *roots);
void rk_passed_lookups_fini(struct rk_passed_lookups *l);

#endif
