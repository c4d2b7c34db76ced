#ifndef COMMON_SOLVER_OBSERVERS_OCCUPATION_H
#define COMMON_SOLVER_OBSERVERS_OCCUPATION_H

#include "common/solver/observers/peel.h"
#include "common/solver/observers/scanner.h"

/* Finds the share of each step in which a comparison holds, from the arcs of its continuous side.
 * If its truth value were a signal, each change would end a step, and the means of many comparisons
 * would take quadratic time. The error is the time that the side spends within its error of the
 * level. Transparent. */

struct occupation_setup {
    node_id argument; /* of the step; NODE_NONE if the mean does not use this file */
    struct peeled f;
    size_t signal, level;
    bool is_strict; /* the comparison is 1 - step(argument) */
};

struct occupation {
    struct scanner scanner;
    _Alignas(64) double share[OBSERVER_LANES_MAX], error[OBSERVER_LANES_MAX];
    bool is_negative[OBSERVER_LANES_MAX]; /* the argument, at the end of the last step */
    const struct occupation_setup *setup;
};

/* Whether the model has many such means, and nothing that could hold a side on its level. */
bool occupation_suits(const struct model *m);

struct occupation_setup occupation_plan(struct observer_plan *plan, const struct observable *what);

/* The observer's workspace must begin with a struct occupation, whose scanner has started. Returns
 * a constant signal, borrowed until the next call, with the share of the part in the window. */
struct signal_rows occupation_measure(struct observer *ob, const struct dense_step *step,
                                      uint32_t lanes);

#endif
