#ifndef CLIENT_CROSSCHECK_SELECTION_H
#define CLIENT_CROSSCHECK_SELECTION_H

#include "client/results/points.h"
#include "common/results/arrays.h"

/* The stored points that a cross-check solves again. Transparent. */

struct selection {
    uint64_t *point; /* their numbers in the job, increasing */
    size_t count;
    size_t by_error;      /* how many of them were chosen for their large errors */
    struct arrays stored; /* without errors if the job has none */
};

/* Chooses `random` points by the seed, or all of a smaller job, and up to a fifth as many with the
 * largest finite errors relative to 1 + |value|. Of very large results only evenly spread parts are
 * searched for those. `all` must be open and have all outputs. *s needs selection_fini in any case.
 */
[[nodiscard]] int selection_read(struct selection *s, const struct points *all, size_t random,
                                 uint64_t seed, struct err *err);
void selection_fini(struct selection *s);

#endif
