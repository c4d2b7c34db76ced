#ifndef COMMON_SOLVER_PROPAGATOR_MAP_BUILDER_H
#define COMMON_SOLVER_PROPAGATOR_MAP_BUILDER_H

#include "common/solver/propagator/pieces.h"

/* Integrates the nodes of a rectangle through its pieces, and writes their records (record.h). The
 * records of a piece do not depend on which other pieces were built. One thread's workspace. */

struct map_builder;

/* Borrows both. Returns owned. */
struct map_builder *map_builder_create(struct step_mesh *m, const struct pieces *p, enum isa isa);
void map_builder_destroy(struct map_builder *b);

/* Replaces `out` by the records of some pieces. It is empty afterwards if they are not finite, or
 * would exceed `bytes_max`. Returns -1 if the progress callback stopped it. */
[[nodiscard]] int map_builder_run(struct map_builder *b, struct index_range pieces,
                                  size_t bytes_max, struct buf *out,
                                  const struct progress *progress);

#endif
