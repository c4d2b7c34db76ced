#ifndef WORKER_SESSION_LEASES_H
#define WORKER_SESSION_LEASES_H

#include "common/job/job.h"
#include "common/sweep/tile_result.h"
#include "common/protocol/wire.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Every lease that the broker granted, and the state of each of its pieces (a whole tile, or the
 * one piece of a tile that a lease of a piece means). It accounts for the memory that answers take,
 * so that the worker stops solving before it grows, and keeps an answer until the broker says that
 * it is durable. Solved pieces of tiles that were cut do not count against that memory: they wait
 * for each other, and the last one must find room. Pure: no threads, no sockets, no clock. Pieces
 * have ids that are never used again; an id whose piece is gone changes nothing.
 *
 *         take, put back        put
 *   WAITING <--------> SOLVING -----> SOLVED
 *      |                  |             |
 *      +------------------+-------------+--> GONE     (ack, drop, give back)
 */

struct leases;

/* hold_bytes: what it may hold; never less than two pieces of the largest kind in hand. */
struct leases *leases_create(uint64_t hold_bytes);
void leases_destroy(struct leases *all);
/* Joint leases and tiles above JOB_TILE_BYTES would leave threads idle within that bound. While it
 * has such work, it may hold two tasks for each thread, but at most bytes_max. A joint lease that
 * takes more than half of bytes_max is solved tile by tile. */
void leases_allow_large(struct leases *all, unsigned threads, uint64_t bytes_max);

struct lease_terms {
    uint32_t job, first_tile, tile_count, first, count; /* count 0: whole tiles */
    struct token token;
    uint16_t flags; /* those of the LEASE */
};

/* A new lease. False when it makes no sense (no tiles, a piece of several tiles, too many). A token
 * that is known already changes nothing. The pieces wait until the job is opened. */
bool leases_add(struct leases *all, const struct lease_terms *lease);

/* The job's shape is known and its solver ready: its leases may be solved, later ones after another
 * call. Leases that do not fit the job are forgotten; returns how many. */
size_t leases_open(struct leases *all, uint32_t job, const struct job *shape);

struct lease_piece {
    uint64_t id;
    uint32_t job, tile, first, count;
    uint16_t flags; /* those of the LEASE for a whole tile, else only what must be fetched */
    bool has_more;  /* of a joint lease: leases_take will return its next tile */
};

/* The next piece to solve, first lease first; it is then SOLVING. False: nothing waits, that lease
 * is not open yet, or there is no room for its answer. The broker relies on this order. */
bool leases_take(struct leases *all, struct lease_piece *pick);
bool leases_is_solving(const struct leases *all, uint64_t id);
/* Makes a piece that is SOLVING wait again. */
void leases_put_back(struct leases *all, uint64_t id);

/* The answer of a suspended piece takes no room, so that the pieces ahead of it can be solved. */
void leases_note_suspended(struct leases *all, uint64_t id, bool is_suspended);
/* Returns the id of the first piece that waits, or UINT64_MAX. */
uint64_t leases_first_waiting(struct leases *all);

/* Finds the id of the first piece of a lease. False: the token is unknown. */
bool leases_find(const struct leases *all, struct token token, uint64_t *id);

/* Moves the lease of the piece `from` directly before the earlier lease of the piece `to`. Ids are
 * in the order of solving, so those of both leases and all between them change. The caller must
 * pass every id that it holds through leases_renumber before any lease leaves. */
struct leases_move {
    uint64_t from, to;
};
void leases_advance(struct leases *all, struct leases_move move);
uint64_t leases_renumber(const struct leases *all, struct leases_move move, uint64_t id);

/* The answer to a piece, and the solver's CPU time; takes the result. False when it is not wanted
 * (and destroyed). */
bool leases_put(struct leases *all, uint64_t id, struct tile_result *result, uint32_t cpu_us);

/* Ack: the run is durable, and its tiles leave, solved or not; of a piece of a tile only an answer
 * that has been sent whole. Drop: the run is not wanted, and all of it leaves. Both return the
 * number of pieces that left. */
size_t leases_ack(struct leases *all, const struct wire_tiles *tiles);
size_t leases_drop(struct leases *all, const struct wire_tiles *tiles);
size_t leases_forget_job(struct leases *all, uint32_t job);
void leases_release(struct leases *all, struct token token); /* one whole lease leaves */
void leases_clear(struct leases *all);

/* Removes one run of unsolved pieces, to be given back to the broker. False: there is none. */
bool leases_give_back(struct leases *all, struct wire_holding *run);

/* --- sending -------------------------------------------------------------------------------- */

struct leases_part {
    uint64_t id;
    uint32_t job, tile, first, count, solve_us;
    struct token token;
    struct tile_result_part part;
};

/* The next part that has not been sent, in the order of solving; at most `room` bytes. Repeats
 * itself until leases_part_sent says that it is on its way. */
bool leases_part(struct leases *all, uint64_t room, struct leases_part *out);
void leases_part_sent(struct leases *all, const struct leases_part *part, int64_t now_ms);

/* The same for an answer to a whole tile that nothing has been sent of and that is short enough to
 * go in one piece (tile_result_whole). False: what comes next is not such a one. */
struct leases_whole {
    uint64_t id;
    uint32_t job;
    struct token token;
    struct wire_whole whole; /* borrowed from data and codings */
};
bool leases_whole(struct leases *all, uint64_t room, struct leases_whole *out);
void leases_whole_sent(struct leases *all, uint64_t id, int64_t now_ms);
void leases_whole_unsent(struct leases *all, uint64_t id); /* the connection did not take it */

/* How many such answers, of so many bytes or fewer, wait to be sent, at most max; 0 when something
 * else waits among them: a long answer, or a piece of a tile that kills. */
size_t leases_count_wholes(const struct leases *all, uint64_t bytes, size_t max);

/* Sends every answer again from its beginning. */
void leases_send_again(struct leases *all);

/* Sends the last plane, a byte as a rule, of answers again that were sent whole before `before_ms`
 * and are not acknowledged: the broker answers with the lost ACK. Now and then all of the answer.
 * Returns how many. */
size_t leases_nudge(struct leases *all, int64_t before_ms);

/* --- what the broker is told ---------------------------------------------------------------- */

/* Runs of pieces with the same fate, at most max; returns the number. */
size_t leases_holdings(const struct leases *all, struct wire_holding *out, size_t max);

/* Every lease with a piece that is not gone, at most max; ids[i] (may be NULL) is the id of its
 * first piece, for leases_same. */
size_t leases_progress(const struct leases *all, struct wire_progress *out, uint64_t *ids,
                       size_t max);
bool leases_same(uint64_t id, uint64_t other);
uint32_t leases_job(const struct leases *all, uint64_t id); /* of a lease that has not left */

struct leases_totals {
    size_t leases, waiting, solving, solved; /* the latter three: pieces */
    uint64_t bytes;                          /* of answers solved or being solved */
    uint64_t hold_bytes;
};
struct leases_totals leases_totals(const struct leases *all);
bool leases_uses_job(const struct leases *all, uint32_t job);

/* All invariants, asserted (tests). */
void leases_check(const struct leases *all);

#endif
