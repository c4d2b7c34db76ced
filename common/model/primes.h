#ifndef COMMON_MODEL_PRIMES_H
#define COMMON_MODEL_PRIMES_H

#include "common/expr/graph.h"

/* The functions and tables that a job differentiates with a prime, and that may jump. The graph of
 * the model has only their derivatives, which omit the impulse at a jump. A point that passes a
 * jump is therefore ambiguous, and fails (analysis/jump_finder.h). Transparent. */

/* What a function reads besides its argument and the parameters: the indices of two NODE_STATE. */
enum { PRIME_OTHER_TIME, PRIME_OTHER_STATES, PRIME_OTHERS };

/* A prime of order n has an entry for the function, and for each of its first n - 1 derivatives. */
struct prime {
    node_id function; /* of NODE_TIME, which stands for the argument */
    node_id argument; /* of the model's time, states and parameters */
    node_id is_taken; /* likewise; it is 0 while the equations take a branch without the prime */
};

struct prime_list {
    struct expr_graph graph; /* its parameters and tables are those of the model */
    struct prime *prime;
    size_t count;
    /* A periodic solution passes a whole period, whatever the model's times are. The period is a
     * node of the parameters, or NODE_NONE if the solver must find it. */
    bool is_periodic;
    node_id period;
    bool is_harmless; /* no point of the job passes a jump, although a longer curve may */
};

/* Both accept nullptr. The copy is returned owned. */
struct prime_list *primes_copy(const struct prime_list *from);
void primes_destroy(struct prime_list *list);

#endif
