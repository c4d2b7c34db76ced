#ifndef COMMON_SOLVER_OBSERVERS_SECTION_DIGEST_H
#define COMMON_SOLVER_OBSERVERS_SECTION_DIGEST_H

#include "common/solver/observers/observers.h"

/* A section with a `depth` (model.h) stores a single number, its *digest*, instead of its entries.
 */

/* Returns the number of entries that a method must keep for an observable. */
static inline size_t section_digest_count_entries(const struct observable *o)
{
    return o->kind == OBSERVE_SECTION && o->depth > 0 ? o->depth : o->length;
}

/* Returns the digest of the entries, which are in the order of time. Without a `distance`, that is
 * the first entry. With one, it is the smallest p <= depth / 2 such that all entries p apart agree
 * within the distance, or 0. The error of p is 0 if the errors decide it, and otherwise infinite.
 */
struct uncertain section_digest_compute(const struct observable *o, struct observed entries,
                                        struct uncertain distance);

#endif
