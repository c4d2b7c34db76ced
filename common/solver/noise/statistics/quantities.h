#ifndef COMMON_SOLVER_NOISE_STATISTICS_QUANTITIES_H
#define COMMON_SOLVER_NOISE_STATISTICS_QUANTITIES_H

#include "common/solver/noise/statistics/combinations.h"
#include "common/solver/noise/paths/group.h"
#include "common/solver/observers/joint_error.h"

/* The functions of a path's observables that are averaged. Immutable; transparent.
 *
 * Each statistic has a quantity for its argument. Each comparison in that argument has another one,
 * its *margin*. With weak noise, both step sizes may put all paths on the wrong side of a
 * comparison, and only the bias of the margin shows that. */

struct quantity {
    size_t statistic; /* its number among the observables */
    bool is_margin;   /* a statistic's margins follow its argument */
    bool has_plateaus;
    size_t length, first_element; /* elements are numbered through all quantities */
    /* Of a quantile: its probability, and the first quantile that has the same argument. */
    struct evaluator *probability;
    size_t source;
    struct evaluator *evaluator;
    struct joint_formula *joint; /* for single runs; may be NULL */
    size_t *input, input_count;  /* the observables that it reads */
};

struct quantities {
    struct quantity *quantity;
    size_t count, element_count;
    struct combinations *combinations;
    /* Only the graph of the quantities, and the borrowed tables. Compiling each of them in the
     * graph of a large system would take long. */
    struct model arguments;
};

void quantities_init(struct quantities *q, const struct scheme *s);
void quantities_fini(struct quantities *q);

/* The values of each path that the quantiles need to keep. */
size_t quantities_count_kept(const struct quantities *q);

/* Evaluates one element on the first `paths` paths of a level's group. Leaves the inputs in
 * `observable`, which has room for all observables. */
void quantities_evaluate(const struct quantity *q, size_t element, const struct level *l,
                         size_t paths, struct variable_values *observable, double *value);

/* For an element that is equal on nearly all paths: returns how far from that value it could lie on
 * a rare path. The result may be infinite. */
double quantities_find_reach(const struct quantity *q, size_t element,
                             const struct path_group *group, struct variable_values *observable);

#endif
