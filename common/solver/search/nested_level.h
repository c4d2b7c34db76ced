#ifndef COMMON_SOLVER_SEARCH_NESTED_LEVEL_H
#define COMMON_SOLVER_SEARCH_NESTED_LEVEL_H

#include "common/model/evaluator.h"

/* The stage that computes the observables of one level (model/nesting.h) of a model, its *owner*.
 *
 * The *inputs* of a nested observable are the largest parts of it that use inner results and do not
 * vary in time, such as max(x)/2. Their errors define a box. The observable is computed for several
 * *samples* of that box: its centre, which comes first, and its corners. Unlike a derivative, the
 * corners enclose any monotonic dependence on the inputs, even across a jump.
 *
 * Normally the stage has a *copy* of the observable for each sample, and one integration serves
 * them all. But if an input moves a switch, as in mean(x > max(x)/2), the copies would end steps
 * within the errors of each other's crossings, and leave those undecided. Each sample is then a
 * trial of its own. So it is for an observable with many inputs, whose copies would be large.
 * Transparent, and immutable once it has been built. */

/* With more inputs, only 2^4 corners of an enlarged box are sampled. */
enum { NESTED_EXHAUSTIVE_INPUTS = 4 };

/* For copies, an input has a hidden parameter for each place. For trials, it has only one. */
enum input_place { INPUT_CENTRE, INPUT_LOW, INPUT_HIGH, INPUT_PLACES };

struct nested_input {
    enum input_role { ROLE_SIGNAL, ROLE_CONDITION, ROLE_TIME, ROLE_FROM, ROLE_TO } role;
    node_id node;     /* in the owner */
    size_t parameter; /* the first one */
    size_t dimension; /* of the box */
    /* A bound may be the very time at which the observable jumps, as in t > first(spike). All
     * samples then lie on one side of it: 1 for later times, -1 for earlier ones. Otherwise 0. */
    int side;
    bool follows_peak; /* it is the bound of t > argmax(x), and an event resets x */
    /* Under local control no input has an error, and under statistical control only an average. */
    bool has_error;
};

/* The rows that the evaluator computes: the time span, and then those of each nested observable. */
enum { ROW_INITIAL_TIME, ROW_FINAL_TIME };
enum { ROW_FROM, ROW_TO, ROW_INPUTS };

#define NO_GATE SIZE_MAX

struct nested_observable {
    size_t index;               /* in the owner */
    size_t copy_count;          /* consecutive outputs of the stage */
    struct nested_input *input; /* an OBSERVE_VALUE_AT has none, and uses those of `timing` */
    size_t input_count;
    const struct nested_observable *timing; /* as observable_timing */
    size_t first_row, first_output;
    size_t *inner; /* the owner's observables in the inputs */
    size_t inner_count;
    /* A hidden parameter that is 0 if an input does not exist, or NO_GATE. It turns off a signal
     * that arbitrary inputs could make undefined, or slow to integrate. */
    size_t gate;
};

struct nested_level {
    const struct model *owner;
    struct model *model;
    struct nested_observable *observable;
    size_t observable_count;
    struct evaluator *evaluator; /* of nodes of the owner */
    size_t row_count;
    bool *is_threshold; /* for each parameter: whether a condition uses it */
    size_t inputs_max;  /* of an observable */
    size_t trial_count; /* for each point */
    size_t place_count; /* the hidden parameters of an input */
};

/* Borrows the owner. `level_of` comes from nesting_find_levels. */
void nested_level_init(struct nested_level *l, const struct model *owner, const unsigned *level_of,
                       unsigned level);
void nested_level_fini(struct nested_level *l);

enum input_place nested_level_choose_place(const struct nested_input *input, size_t sample);

#endif
