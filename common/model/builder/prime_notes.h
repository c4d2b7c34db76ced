#ifndef COMMON_MODEL_BUILDER_PRIME_NOTES_H
#define COMMON_MODEL_BUILDER_PRIME_NOTES_H

#include "common/model/builder/builder.h"

/* Collects the functions with a prime that may jump (model/primes.h), while the texts are parsed.
 *
 * The derivative of a step is the constant 0, which would vanish from its equation. So a prime in
 * an equation gets a *marker* as an addend, which shows in which branches it appears. */

/* A call of a function with a prime. Its nodes are those of the builder's model. */
struct prime_call {
    node_id variable; /* the node that stands for the argument in the function */
    node_id argument;
};

/* Begins a pass, or ends the last one. */
void prime_notes_clear(struct builder *b);

/* Notes that `function` is differentiated once more, and that the call has the value *result. That
 * node may get a marker. */
void prime_notes_add(struct builder *b, struct prime_call call, node_id function, node_id *result);

/* Replaces nodes in the arguments and the conditions that have been noted. */
void prime_notes_substitute(struct builder *b, const node_id *from, const node_id *to,
                            size_t count);

/* Reads the markers in the parsed equations, and removes them from these and from the definitions.
 * The equations have `count[k]` nodes in `list[k]`, for k < lists. */
void prime_notes_take_markers(struct builder *b, node_id *const *list, const size_t *count,
                              size_t lists);

/* Gives the finished model, or the stages of its search, their primes. The job is ambiguous if each
 * point passes a jump. */
void prime_notes_finish(struct builder *b, struct model *m);

#endif
