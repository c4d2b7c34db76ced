#ifndef BROKER_JOB_ASSEMBLY_H
#define BROKER_JOB_ASSEMBLY_H

#include "broker/results/piece_data.h"
#include "broker/results/tile.h"
#include "common/base/err.h"
#include "common/protocol/wire.h"
#include <zmq.h>

/* Puts parts of results together to whole tiles. A part is kept as the message that it came in
 * (moved, not copied); results of a few bytes that travel together are copied. Parts under one
 * lease token never mix with those that another worker sends for the same tile. The caller has
 * checked the token; this module checks sizes, order and checksums. */

struct assembly;

/* The layout that a tile's result must have. */
struct assembly_shape {
    const struct job *job; /* borrowed */
    uint32_t tile_points;
};

struct assembly *assembly_create(void);
void assembly_destroy(struct assembly *a);

enum assembly_added {
    ASSEMBLY_MORE,     /* kept */
    ASSEMBLY_REPEATED, /* a repetition, or what follows a gap: dropped */
    ASSEMBLY_COMPLETE, /* *out is the whole result, returned owned */
    ASSEMBLY_BAD,      /* malformed: err says why; the part is dropped */
};

/* Adds the part m (decoded from frame, which is moved away when the part is kept). */
enum assembly_added assembly_add(struct assembly *a, uint32_t worker, const struct wire_msg *m,
                                 zmq_msg_t *frame, const struct assembly_shape *shape,
                                 struct result **out, struct err *err);

/* Copies a result out of a RESULTS message. Returns it owned, or NULL with err when it is
 * malformed. */
struct result *assembly_add_whole(struct assembly *a, uint32_t worker, uint32_t job,
                                  const struct wire_whole *whole,
                                  const struct assembly_shape *shape, struct err *err);

/* Drop incomplete results of one worker: all, or those for which `wanted` returns false (each a
 * tile or piece under a token). The latter returns the bytes of data dropped. */
void assembly_forget_worker(struct assembly *a, uint32_t worker);
typedef bool assembly_wanted_fn(void *arg, const struct wire_holding *result);
uint64_t assembly_drop_unwanted(struct assembly *a, uint32_t worker, assembly_wanted_fn *wanted,
                                void *arg);

/* Keeps a complete piece of a tile that was cut (taken) until all pieces of the tile are there. */
void assembly_keep_piece(struct assembly *a, struct result *piece);
/* The same for a piece from storage, which is copied. */
void assembly_keep_stored(struct assembly *a, uint32_t job, const struct job *spec,
                          const struct piece_data *piece);
#define ASSEMBLY_ALL_TILES UINT32_MAX
void assembly_forget_pieces(struct assembly *a, uint32_t job, uint32_t tile);

/* Returns all kept pieces of the tile as one result, owned, with the `failed` points (ascending
 * indices in the tile) added as NaN with status 2. Its worker is 0 (each part has its own), and so
 * are its data_bytes: no window waits for it. */
struct result *assembly_join_pieces(struct assembly *a, uint32_t job, uint32_t tile,
                                    const struct assembly_shape *shape, const uint32_t *failed,
                                    size_t failed_count);

#endif
