#ifndef COMMON_SOLVER_RUNGE_KUTTA_COINCIDENCE_TESTS_H
#define COMMON_SOLVER_RUNGE_KUTTA_COINCIDENCE_TESTS_H

#include "common/model/evaluator.h"
#include "common/solver/stepping/conditions.h"

/* What coincidence.c needs to know about a model. Transparent and immutable. */

struct node_test {
    struct evaluator *evaluator; /* NULL if the count is 0 */
    size_t count;
};

struct coincidence_tests {
    /* [state][words] a bit for each moving threshold whose margin reads the state, and one more if
     * an observable reads it at an event or at a crossing. */
    uint64_t *readers;
    size_t words, observer_bit;
    bool observes_events;

    /* The single times that are observed, and then the periods of the stroboscopic sections. */
    struct node_test times;
    size_t first_period;
    struct node_test crossings;    /* the triggers at which observables read the states */
    struct node_test *reset_jumps; /* [condition] values that change where its reset jumps */
    size_t condition_count, largest_count;
};

/* Borrows the model, and adds nodes to its graph. `states` includes any tangents. */
void coincidence_tests_init(struct coincidence_tests *t, struct model *m,
                            const struct conditions *c, size_t states);
void coincidence_tests_fini(struct coincidence_tests *t);

/* Whether a reset changes a state that has the bit among its readers. */
bool coincidence_tests_is_read(const struct coincidence_tests *t, const struct reset *reset,
                               size_t bit);

#endif
