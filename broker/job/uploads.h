#ifndef BROKER_JOB_UPLOADS_H
#define BROKER_JOB_UPLOADS_H

#include "common/base/err.h"
#include "common/protocol/wire.h"

/* Documents and checkpoints that arrive in parts of LINK_PART_BYTES, in any order, perhaps
 * repeatedly. Bounded: UPLOADS_MAX sets at a time with UPLOADS_BYTES_MAX in all, WIRE_BLOB_MAX
 * bytes each; a set that gets no part for 30 s is dropped. When a new set needs room, the oldest
 * one of the user with the most sets goes (the new one counts already), so that no user keeps
 * others out. But nobody's new set pushes out those of the same user that still get parts: of many
 * that come at once, none would ever be whole. */

#define UPLOADS_MAX       256
#define UPLOADS_BYTES_MAX (272u << 20)
#define UPLOADS_AGE_MS    30000
#define UPLOADS_BUSY_MS   3000 /* a set without a part for so long may be left for good */

struct uploads;

struct uploads *uploads_create(void);
void uploads_destroy(struct uploads *u);

/* Adds a part to the set `key` of a user; -1 when it cannot belong to it. *complete: whether all
 * bytes are there. */
[[nodiscard]] int uploads_add(struct uploads *u, int64_t now_ms, uint32_t user, uint64_t key,
                              uint32_t total, uint32_t offset, struct wire_span data,
                              bool *complete, struct err *err);

/* Returns the bytes of a complete set (borrowed until the next call on u), or NULL. */
const void *uploads_get(const struct uploads *u, uint64_t key, size_t *len);
void uploads_remove(struct uploads *u, uint64_t key);
void uploads_expire(struct uploads *u, int64_t now_ms);

#endif
