#ifndef BROKER_SCHEDULER_SCHEDULER_H
#define BROKER_SCHEDULER_SCHEDULER_H

#include "broker/queue/types.h"

/* The scheduler decides which worker computes which tiles of which job, and what becomes of their
 * results. Pure: it opens no socket and no file, reads no clock, has no randomness of its own.
 * Events come in as function calls with the time now_ms; what is to be done comes out as actions,
 * to be fetched with scheduler_next after each event. The same code runs under the broker's loop
 * and in the simulator (tests/sim).
 *
 * Every event may be late, repeated or nonsense from a confused peer: it is then counted and
 * ignored. Broken invariants of our own are asserted (scheduler_check). */

void scheduler_config_default(struct queue_config *config); /* all but random */
struct queue *scheduler_create(const struct queue_config *config, int64_t now_ms);
void scheduler_destroy(struct queue *q);

/* --- jobs ------------------------------------------------------------------------------------ */

/* A new job (durable already) or one recovered at start. */
void scheduler_job_add(struct queue *q, int64_t now_ms, const struct queue_job *job);
void scheduler_job_remove(struct queue *q, int64_t now_ms, uint32_t job); /* after delete */
/* 0, or -1 with a reason when the state does not allow it ("job 7 is done already"). */
[[nodiscard]] int scheduler_job_pause(struct queue *q, int64_t now_ms, uint32_t job,
                                      struct err *err);
[[nodiscard]] int scheduler_job_resume(struct queue *q, int64_t now_ms, uint32_t job,
                                       struct err *err);
[[nodiscard]] int scheduler_job_cancel(struct queue *q, int64_t now_ms, uint32_t job,
                                       struct err *err);
[[nodiscard]] int scheduler_job_priority(struct queue *q, int64_t now_ms, uint32_t job,
                                         int32_t priority, struct err *err);
void scheduler_job_finished(struct queue *q, int64_t now_ms,
                            uint32_t job); /* its files are named */
void scheduler_job_fail(struct queue *q, int64_t now_ms, uint32_t job, const char *reason);
void scheduler_frontier_durable(struct queue *q, int64_t now_ms, uint32_t job, uint32_t frontier);

/* --- workers --------------------------------------------------------------------------------- */

/* Returns -1 with ERR_VERSION if the worker of this HELLO has other revisions than the broker. Its
 * host is then logged and listed as refused. */
[[nodiscard]] int scheduler_worker_check_version(struct queue *q, int64_t now_ms,
                                                 const struct wire_msg *hello, struct err *err);
/* HELLO. Returns the worker's number (the same for the same session), or 0 with err when it is
 * refused (its host is in quarantine: err says why; *retry_ms how long). Adopts its holdings:
 * leases of tiles that are open or held; what is not wanted comes out as ACTION_DROP. */
uint32_t scheduler_worker_hello(struct queue *q, int64_t now_ms, uint64_t session,
                                const struct wire_msg *hello, uint32_t *retry_ms, struct err *err);
/* Whether this HELLO (its tag counts the conversations of a session) has been answered already: it
 * came twice (the worker's number: WELCOME again), or is older than the latest one (0: no answer).
 * Then scheduler_worker_hello is not to be called: what it says is no longer so. */
bool scheduler_worker_greeted(const struct queue *q, uint64_t session, uint64_t tag,
                              uint32_t *worker);
void scheduler_worker_heartbeat(struct queue *q, int64_t now_ms, uint32_t worker,
                                const struct wire_msg *heartbeat);
void scheduler_worker_heard(struct queue *q, int64_t now_ms, uint32_t worker); /* other messages */
/* Bulk data have arrived from the worker, or were sent to it (common/protocol/link.h). */
void scheduler_data_received(struct queue *q, int64_t now_ms, uint32_t worker, size_t bytes);
void scheduler_data_sent(struct queue *q, int64_t now_ms, uint32_t worker, size_t bytes);
void scheduler_worker_unreachable(struct queue *q, int64_t now_ms,
                                  uint32_t worker); /* sending to it failed */
void scheduler_worker_return(struct queue *q, int64_t now_ms, uint32_t worker,
                             const struct wire_msg *give_back);
void scheduler_worker_job_fail(struct queue *q, int64_t now_ms, uint32_t worker,
                               const struct wire_msg *fail);
void scheduler_worker_bye(struct queue *q, int64_t now_ms, uint32_t worker);

/* Orders of the admin: no work for this worker; percent (1 to 100) of its threads' time. It is told
 * at once, and again in every PONG for as long as its session is known. A worker says in its HELLO
 * what it was told, so that the orders outlive a restart of the broker. -1: there is no such
 * worker.
 */
int scheduler_worker_pause(struct queue *q, int64_t now_ms, uint32_t worker, bool paused);
int scheduler_worker_limit(struct queue *q, int64_t now_ms, uint32_t worker, uint8_t percent);

/* The worker gets no more work, and is told to exit once its results are durable. */
void scheduler_worker_stop(struct queue *q, int64_t now_ms, uint32_t worker);

/* The latest worker of the host has ended only because its connection failed. Its points are not
 * blamed for that, whether or not the loss has been noticed already. */
void scheduler_host_disconnected(struct queue *q, int64_t now_ms, const char *host);

/* Ends the quarantine of a host. */
void scheduler_host_release(struct queue *q, int64_t now_ms, const char *host);

/* The worker's send window: RESULT data bytes since its WELCOME (cumulative). */
uint64_t scheduler_worker_window(const struct queue *q, uint32_t worker);

/* --- results --------------------------------------------------------------------------------- */

/* Whether a part of a result may be taken from this worker: the token is one that this tile (piece)
 * was leased under to it, now or earlier in this run, and the tile is not durable. */
enum queue_verdict scheduler_result_part(struct queue *q, int64_t now_ms, uint32_t worker,
                                         const struct wire_msg *result);

/* Whether more parts of this result (one tile or piece under a token) may be taken. */
bool scheduler_result_wanted(const struct queue *q, uint32_t worker,
                             const struct wire_holding *result);
/* Parts that were taken turned out useless, or are of a result that is not wanted any more, and
 * have been dropped: their window is renewed. */
void scheduler_parts_dropped(struct queue *q, int64_t now_ms, uint32_t worker, uint64_t data_bytes);

/* All parts of a result are there. */
enum queue_complete scheduler_result_complete(struct queue *q, int64_t now_ms, uint32_t worker,
                                              const struct wire_msg *result, uint64_t data_bytes);

/* The points of a cut tile that killed their workers, ascending indices in the tile; borrowed until
 * the next event. */
const uint32_t *scheduler_tile_failed_points(const struct queue *q, uint32_t job, uint32_t tile,
                                             size_t *count);

/* A piece that was given to storage is durable. */
void scheduler_piece_durable(struct queue *q, int64_t now_ms, uint32_t job,
                             struct queue_piece piece);
/* Storage has found a durable piece of an unfinished tile. Returns whether the caller must keep its
 * result, as after COMPLETE_PIECE. */
bool scheduler_piece_found(struct queue *q, int64_t now_ms, uint32_t job, struct queue_piece piece);

/* From storage. data_bytes as given to scheduler_result_complete: its window is renewed. */
void scheduler_tile_durable(struct queue *q, int64_t now_ms, uint32_t job, uint32_t tile,
                            uint32_t worker, uint64_t data_bytes, uint32_t points_failed);
void scheduler_tile_compared(struct queue *q, int64_t now_ms, uint32_t job, uint32_t tile,
                             uint32_t worker, uint64_t data_bytes, uint32_t points_failed,
                             bool same, uint32_t crc); /* of the worker's bytes */
/* A result was not stored: its job is over (reason NULL), or it does not fit its tile. Then the
 * tile goes out again and the worker gets no more of the job; of a tile that came in pieces, the
 * worker that sent the piece that does not fit (0: unknown). */
void scheduler_tile_dropped(struct queue *q, int64_t now_ms, uint32_t job, uint32_t tile,
                            uint32_t worker, uint64_t data_bytes, const char *reason);

/* The bytes of a durable tile on disk are not what was stored: it goes out again, and a job that
 * was done runs again; of one that failed or was cancelled the tile is just not done. */
void scheduler_tile_damaged(struct queue *q, int64_t now_ms, uint32_t job, uint32_t tile,
                            uint32_t points_failed);

/* The same for a tile whose failed points are to be tried again. */
void scheduler_tile_retried(struct queue *q, int64_t now_ms, uint32_t job, uint32_t tile,
                            uint32_t points_failed);

/* Storage cannot write (reason), or can again (NULL): nothing is leased meanwhile. */
void scheduler_storage_stalled(struct queue *q, int64_t now_ms, const char *reason);
const char *scheduler_stall_reason(const struct queue *q); /* NULL: it can */

/* --- checkpoints ----------------------------------------------------------------------------- */

/* Whether the worker has these points to solve, so that a checkpoint of them may be taken. */
bool scheduler_checkpoint_wanted(const struct queue *q, uint32_t worker, uint32_t job,
                                 struct queue_piece points);
/* Such a checkpoint had new points. */
void scheduler_checkpoint_advanced(struct queue *q, uint32_t worker, uint32_t job,
                                   struct queue_piece points);
/* A worker has been told to continue the tile from its checkpoint. */
void scheduler_checkpoint_used(struct queue *q, uint32_t job, uint32_t tile);
/* Sets the number of the job's points that are durable in checkpoints alone. */
void scheduler_checkpoint_stored(struct queue *q, uint32_t job, uint64_t points);

/* --- time and actions ------------------------------------------------------------------------ */

/* Does all that is due; returns the time of the next thing that will be (INT64_MAX: nothing). */
int64_t scheduler_tick(struct queue *q, int64_t now_ms);

/* Fetches the next action; false when there is none. What events have put out comes first; then
 * work is given out, to a few workers a call. */
bool scheduler_next(struct queue *q, struct queue_action *action);
/* The same, but gives out no work: for a caller that has no time for that now. */
bool scheduler_pending(struct queue *q, struct queue_action *action);

/* --- what is shown --------------------------------------------------------------------------- */

/* Both 0, or -1: no such job. */
int scheduler_job_info(const struct queue *q, int64_t now_ms, uint32_t job,
                       struct queue_job_info *info);
int scheduler_job_why(struct queue *q, int64_t now_ms, uint32_t job, struct queue_why *why);

/* Returns the number of points that a host has solved. NULL stands for all hosts. */
uint64_t scheduler_host_points(const struct queue *q, const char *host);

/* The first worker at *place of the table or behind it (0: the first of all), then hosts that are
 * in quarantine or refused; *place is moved behind it. False past the end. */
bool scheduler_worker_next(struct queue *q, int64_t now_ms, uint64_t *place,
                           struct queue_worker_info *info);

/* All invariants, asserted. Called after every step by tests. */
void scheduler_check(const struct queue *q);

/* Returns the processor time that workers have used for a job; 0 if there is no such job. */
uint64_t scheduler_job_cpu_us(const struct queue *q, uint32_t job);

#endif
